"""Reduces a large pasted log to the lines that matter, before anything else reads it."""

from __future__ import annotations

import re
import time

from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.restore_lines import restored_stream
from hadoctor.collect.pasted.log_facts import ORIGIN
from hadoctor.facts.logs.catalogue import search_keys
from hadoctor.facts.logs.scan import BLOCK_SIZE, CLUE_MARK, SKIPPED, Scanner, has_times

LARGE_LOG_BYTES = 2 * 1024 * 1024
_UNTIMED = re.compile(rb"\n(?!2\d{3}-\d\d-\d\d[T ]\d|[A-Z][a-z]{2} [ \d]\d \d\d:)([^\n]*)")
_KEPT_HEAD_BYTES = 16 * 1024


def condense_log(data: bytes) -> tuple[bytes, bool]:
    """Returns a large log without its routine lines, and whether other lines are lost too. It uses the
    scanner of `hadoctor history`. Any other text is returned unchanged."""
    if len(data) < LARGE_LOG_BYTES or not has_times(data[:BLOCK_SIZE]):
        return data, False
    starts = range(0, len(data), BLOCK_SIZE)
    chunks, alterations = restored_stream(data[at : at + BLOCK_SIZE] for at in starts)
    text = b"".join(chunks) if alterations else data
    begin = text.find(b"\n", _KEPT_HEAD_BYTES) + 1
    # The lines without a time may be a status or a configuration, so all of them stay.
    untimed = b"\n".join(match[1] for match in _UNTIMED.finditer(text, max(begin - 1, 0)))
    if len(untimed) > len(text) // 2:
        return data, False
    scanner = Scanner(search_keys(pasted=True), (0, 0), time.time())
    starts = range(begin, len(text), BLOCK_SIZE)
    scanner.add(ORIGIN, (text[at : at + BLOCK_SIZE] for at in starts))
    # Each line of the scanner's text is a line number, a mark and the log line. CLUE_MARK marks a line that
    # matched a search key, and SKIPPED marks the edge of a part that the scanner had to drop.
    kept = re.findall(r"(?m)^\d+(.)(.*\n)", scanner.scans()[0].text.decode())
    lines = "".join(line for mark, line in kept if mark == CLUE_MARK).encode()
    lost = Alteration.CUT in alterations or any(mark == SKIPPED for mark, _ in kept)
    return b"".join((text[:begin], lines, b"\n", untimed)), lost
