"""Limits the size of a text. The limits are checked before it is parsed, because parsing takes hundreds of
bytes of memory for each line.

Together with `syntax/size_budget.py`, they ensure that checking any text of 20 MB takes less than 300
MB of memory.

An input may have `SIZE_MAX` bytes, also after decompression. The limits on statements and elements allow
about 20,000 resources. Templates, the commands of playbooks, and archives have limits of their own, next
to their readers. A text beyond a limit is refused with a message that names the limit.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.syntax.size_budget import scale_limit

SIZE_MAX = 64 * 1024 * 1024
"""Larger files are rejected: no configuration is that large, and input may be hostile."""


def too_large(kind: str, data: bytes) -> str:
    """Returns a message about the limit that a text exceeds; empty if there is none."""
    if len(data) < _BELOW_ALL_LIMITS:
        return ""
    return exceeded_limit(kind, data)


CIB_WITH_STATUS = "cib with status"
"""The kind of a CIB whose history of operations is read too."""
MIB = 1024 * 1024
MAX_LINES = 1_000_000
_MAX_JSON_VALUES = 1_000_000
_BELOW_ALL_LIMITS = 65536
"""A text with fewer bytes than this cannot exceed any limit."""
_PLAIN_ASCII = bytes(range(32, 127)) + b"\0\t\r\n"

Count = tuple[str, int, int]
"""What is counted, its number, and the limit."""


def exceeded_limit(kind: str, data: bytes) -> str:
    """Returns a message about the first limit that a text exceeds. Without a `kind`, it checks the limit
    for all texts."""
    for what, count, limit in _COUNTS.get(kind, _general_counts)(data):
        if count > limit:
            return f"too large: {count:,} {what}; the limit is {limit:,}"
    return ""


def _count_lines(data: bytes) -> int:
    if b"\r" not in data:
        return data.count(b"\n")
    # A CR is a line end of its own unless an LF follows it, in UTF-16 after a NUL byte.
    return data.count(b"\n") + data.count(b"\r") - data.count(b"\r\n") - data.count(b"\r\0\n")


def _general_counts(data: bytes) -> Iterator[Count]:
    if len(data) > MAX_LINES:
        yield "lines", _count_lines(data), scale_limit(MAX_LINES, len(data))


def _corosync_counts(data: bytes) -> Iterator[Count]:
    yield "bytes in a corosync.conf", len(data), 8 * MIB
    yield "lines in a corosync.conf", _count_lines(data), 120_000
    yield "closing braces", data.count(b"}"), 120_000
    yield "bytes that are not plain ASCII", len(data.translate(None, _PLAIN_ASCII)), 200_000


def _crm_counts(data: bytes) -> Iterator[Count]:
    count = longest = start = 0
    # Matches a continued line, or the end of a statement, for which group 1 is set. The set of characters
    # in front makes the search fast.
    for end in re.finditer(rb"[\\\r\n](?:(?<=\\)[ \t]*[\r\n]+|(?<!\\)([\r\n]*))", data):
        if end.lastindex:
            count, longest, start = count + 1, max(longest, end.start() - start), end.end()
    yield "statements and comments", count, scale_limit(150_000, len(data))
    yield "bytes in one statement", max(longest, len(data) - start), MIB // 2
    yield "bytes that are not plain ASCII", len(data.translate(None, _PLAIN_ASCII)), 2_000_000


def _pcs_counts(data: bytes) -> Iterator[Count]:
    yield "bytes in a text with pcs commands", len(data), 8 * MIB
    yield "words in a text with pcs commands", _count_words(data), 500_000


def _count_words(data: bytes) -> int:
    """Counts the words, of which each parenthesis is one, without making an object for each."""
    blanks_and_letters = bytes(32 if byte in b" \t\n\r\f\v()" else 120 for byte in range(256))
    beginnings = (b" " + data.translate(blanks_and_letters)).count(b" x")
    return beginnings + data.count(b"(") + data.count(b")")


def _cib_counts(data: bytes) -> Iterator[Count]:
    # The XML parser collects all attributes of a tag before they can be counted, so they are counted here.
    # A shorter tag cannot exceed the limit, as an attribute takes more than 4 bytes.
    long = (tag[0].count(b"=") for tag in re.finditer(rb"<[^<]{400000,}", data))
    yield "attributes in one element", max(long, default=0), 100_000


def _status_counts(data: bytes) -> Iterator[Count]:
    from hadoctor.syntax.xml import MAX_ATTRIBUTES, MAX_ELEMENTS

    yield from _cib_counts(data)
    tags = data.count(b"<") - data.count(b"</") - data.count(b"<!") - data.count(b"<?")
    yield "elements in a CIB with its status", tags, MAX_ELEMENTS
    attributes = data.count(b'="') + data.count(b"='") + data.count(b"<!--")
    yield "attributes in a CIB with its status", attributes, MAX_ATTRIBUTES


def _facts_counts(data: bytes) -> Iterator[Count]:
    if len(data) > _MAX_JSON_VALUES:
        separators = len(data) - len(data.translate(None, b",[{"))
        yield "JSON values", separators, scale_limit(_MAX_JSON_VALUES, len(data))


_COUNTS = {
    "corosync.conf": _corosync_counts,
    "crm": _crm_counts,
    "pcs": _pcs_counts,
    "cib": _cib_counts,
    CIB_WITH_STATUS: _status_counts,
    "facts": _facts_counts,
}
