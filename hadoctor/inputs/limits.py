"""Limits that can be counted before a text is parsed, which takes hundreds of bytes for each line.

Together with the budget in `syntax/element.py`, they keep 20 MB of any text below 300 MB of memory.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.syntax.element import scaled

MIB = 1024 * 1024
LINES = 1_000_000
_ORDINARY = bytes(range(32, 127)) + b"\0\t\r\n"

Count = tuple[str, int, int]
"""What is counted, its number, and the limit."""


def exceeded(kind: str, data: bytes) -> str:
    """The first limit that a text exceeds, for the user. Without a `kind`: the limit for all texts."""
    for what, count, limit in _COUNTS.get(kind, _any)(data):
        if count > limit:
            return f"too large: {count:,} {what}; the limit is {limit:,}"
    return ""


def _lines(data: bytes) -> int:
    return data.count(b"\n") + data.count(b"\r") - data.count(b"\r\n") - data.count(b"\r\0\n")


def _any(data: bytes) -> Iterator[Count]:
    yield "lines", _lines(data), scaled(LINES, len(data))


def _corosync(data: bytes) -> Iterator[Count]:
    yield "bytes in a corosync.conf", len(data), 8 * MIB
    yield "lines in a corosync.conf", _lines(data), 120_000
    yield "closing braces", data.count(b"}"), 120_000
    yield "bytes that are not plain ASCII", len(data.translate(None, _ORDINARY)), 200_000


def _crm(data: bytes) -> Iterator[Count]:
    count = longest = start = 0
    # A continued line, or the end of a statement. A set of characters in front makes the search fast.
    for end in re.finditer(rb"[\\\r\n](?:(?<=\\)[ \t]*[\r\n]+|(?<!\\)([\r\n]*))", data):
        if end.lastindex:
            count, longest, start = count + 1, max(longest, end.start() - start), end.end()
    yield "statements and comments", count, scaled(150_000, len(data))
    yield "bytes in one statement", max(longest, len(data) - start), MIB // 2
    yield "bytes that are not plain ASCII", len(data.translate(None, _ORDINARY)), 2_000_000


def _pcs(data: bytes) -> Iterator[Count]:
    yield "bytes in a text with pcs commands", len(data), 8 * MIB
    yield (
        "words in a text with pcs commands",
        sum(1 for _ in re.finditer(rb"[^\s()]+|[()]", data)),
        500_000,
    )


def _cib(data: bytes) -> Iterator[Count]:
    # The XML parser collects all attributes of a tag before they can be counted.
    long = (tag[0].count(b"=") for tag in re.finditer(rb"<[^<]{400000,}", data))
    yield "attributes in one element", max(long, default=0), 100_000


def _facts(data: bytes) -> Iterator[Count]:
    yield "JSON values", sum(map(data.count, (b",", b"[", b"{"))), scaled(1_000_000, len(data))


_COUNTS = {"corosync.conf": _corosync, "crm": _crm, "pcs": _pcs, "cib": _cib, "facts": _facts}
