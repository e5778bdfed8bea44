"""Restores a log of any size, block by block."""

from __future__ import annotations

import codecs
import re
from collections.abc import Iterable, Iterator
from itertools import chain

from hadoctor.collect.inputs.line_breaks import cut_lines
from hadoctor.collect.inputs.line_kinds import LOG_LINE, OWN_LINE
from hadoctor.collect.inputs.restore import (
    BOM,
    TERMINAL_ESCAPES,
    Alteration,
    alteration_by,
    as_displayed,
    restore,
)
from hadoctor.facts.logs.timestamps import parse_stamp
from hadoctor.util.encoding import as_utf8, wide_encoding

_SAMPLE_SIZE = 65536
_BLOCK_SIZE = 131072


def restored_stream(chunks: Iterable[bytes]) -> tuple[Iterator[bytes], tuple[Alteration, ...]]:
    """Restores a log of any size. Returns its chunks, and the alterations that its head shows. If the head
    shows none, colour codes are still removed from all chunks, as journalctl colours only a few lines."""
    head, stream = peek(chunks)
    decoded: tuple[Alteration, ...] = ()
    if as_utf8(head) != head:
        encoding = wide_encoding(head)
        decoded = (alteration_by(encoding),)
        texts = codecs.iterdecode(stream, encoding, "replace")
        head, stream = peek(text.replace("\ufeff", "").encode() for text in texts)
    alterations = _restore_block(head)[1]
    if not alterations:
        escapes = TERMINAL_ESCAPES.encode()
        return (re.sub(escapes, b"", part) if b"\x1b" in part else part for part in stream), decoded
    return (_restore_block(block)[0] for block in _blocks(stream)), (*decoded, *alterations)


def peek(chunks: Iterable[bytes]) -> tuple[bytes, Iterator[bytes]]:
    """Returns the head of a stream, and the whole stream. If the stream breaks off within its head, the
    error is raised only after the data before it."""
    rest, taken = iter(chunks), list[bytes]()

    def failing(error: Exception) -> Iterator[bytes]:
        yield from ()  # makes this a generator, so that the error is raised only when it is read
        raise error

    try:
        while sum(map(len, taken)) < _SAMPLE_SIZE and (chunk := next(rest, None)) is not None:
            taken.append(chunk)
    except Exception as error:
        if not any(taken):
            raise
        rest = failing(error)
    return b"".join(taken)[:_SAMPLE_SIZE], chain(taken, rest)


def count_log_lines(head: bytes) -> tuple[int, list[str]]:
    """Returns the number of lines with a readable time in a restored log, and the lines that should have
    one: those that look like a log line, or directly follow one."""
    timed, untimed, follows = 0, [], False
    for line in head.decode("utf-8", "replace").replace("\0", "").splitlines():
        start = LOG_LINE.match(line)
        if readable := bool(start and (parse_stamp(line) or "]:" in start[0])):
            timed += 1
        elif start or (
            not OWN_LINE.match(line)
            and (follows or re.match(r".{0,40}\d\d:\d\d:\d\d.{0,99}\[\d+\]", line))
        ):
            untimed.append(line)
        follows = readable
    return timed, untimed


def _blocks(chunks: Iterable[bytes]) -> Iterator[bytes]:
    """Yields a stream in blocks that end before a line with a time, so that wrapped lines stay together."""
    block = b""
    for chunk in chunks:
        if len(block) >= _BLOCK_SIZE:
            starts = re.finditer(rb"\n(?=.{0,80}\d\d:\d\d:\d\d)", block[-8192:])
            end = max((start.end() - 8192 for start in starts), default=len(block))
            yield block[:end]
            block = block[end:]
        block += chunk
    yield block


def _restore_block(data: bytes) -> tuple[bytes, tuple[Alteration, ...]]:
    """Restores some lines of a log. A cut line also loses its last word, which may be half a name."""
    text, alterations, _ = restore(as_displayed(data))
    restored = text.removeprefix(BOM).encode("latin-1").replace(b"\r\n", b"\n")
    if Alteration.CUT in alterations:
        lines = restored.decode("utf-8", "surrogateescape").split("\n")
        for at in cut_lines(lines):
            lines[at] = lines[at].rpartition(" ")[0]
        restored = "\n".join(lines).encode("utf-8", "surrogateescape")
    return restored, alterations
