"""Chooses the pasted lines that a report quotes next to its findings.

The catalogue may call a line harmless or outdated, or not know it at all. It can still be the cause."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.pasted.log_facts import notable_records
from hadoctor.collect.pasted.readers.log import PERSONAL
from hadoctor.collect.snapshots import QuotedLine
from hadoctor.defect import UnexplainedLines
from hadoctor.diagnosis.pasted_parts import ParsedPart
from hadoctor.facts.logs.complaints import Complaint, is_harmless, trouble_of
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.trouble import Trouble
from hadoctor.finding import Finding

MAX_LINES = 30
_FIRST_FEW = 5
"""How many lines with trouble a short report has, and how many that were not read."""


def quoted_lines(
    parts: Sequence[ParsedPart], roots: Sequence[Finding], now: float
) -> tuple[QuotedLine, ...]:
    """Returns the distinct lines that look like trouble or were not read, in the order of the text. The line
    of the first finding in `roots` is left out, as the report begins with it."""
    first = roots[0]
    distinct: dict[str, QuotedLine] = {}
    for line in _candidates(parts, now):
        distinct.setdefault(_shape(line.text), line)
    # A short report has room for one note.
    places = (first.at, *(note.at for note in first.notes if len(first.notes) == 1))
    own = (
        [first.data.line]
        if isinstance(first.data, Complaint)
        else [at.source.text for at in places]
    )
    shown = set(map(_shape, own))
    logged = [line for line in distinct.values() if line.is_read and trouble_of(line.text)]
    # If there are too many lines, routine ones must not take the place of the others.
    logged.sort(key=lambda line: trouble_of(line.text) is Trouble.NOTICE or is_harmless(line.text))
    # No finding quotes the gravest unexplained line, so it must be among the first few.
    gravest = {
        _shape(root.data.gravest) for root in roots if isinstance(root.data, UnexplainedLines)
    }
    logged.sort(key=lambda line: _shape(shorten_and_mask(line.text)) not in gravest)
    unread = [line for line in distinct.values() if not line.is_read]
    ranks = {line: rank for kind in (logged, unread) for rank, line in enumerate(kind[:MAX_LINES])}
    return tuple(
        line._replace(
            text=" ".join(shorten_and_mask(line.text).split()), is_detail=ranks[line] >= _FIRST_FEW
        )
        for line in distinct.values()
        if line in ranks and _shape(shorten_and_mask(line.text)) not in shown
    )


def _candidates(parts: Sequence[ParsedPart], now: float) -> Iterator[QuotedLine]:
    for part in parts:
        log = part.extracted.log
        records = notable_records(log, now) if log else ()
        lines = [QuotedLine(record.line, part.node) for record in records]
        for line in part.unread:
            # A word on its own says little, and may be a key or the answer to a prompt for a password.
            if len(line.split()) > 1 and not PERSONAL.search(line) and "\ufffd" not in line:
                lines.append(QuotedLine(line, part.node, is_read=False))
        yield from _in_order_of(part.source.part.text, lines) if part.unread else lines


def _in_order_of(text: str, lines: list[QuotedLine]) -> list[QuotedLine]:
    """Sorts a few lines by their place in a text. One that was masked or shortened, and so is not found,
    stays behind its predecessor."""
    if len(lines) > 2 * MAX_LINES:
        return lines
    offsets, offset = {}, 0
    for line in lines:
        offset = text.index(line.text) if line.text in text else offset
        offsets[line] = offset
    return sorted(lines, key=offsets.__getitem__)


def _shape(line: str) -> str:
    """Returns a line without its times and counters. The digits in a name such as `node1` stay."""
    return re.sub(r"\b\d[\da-fx]*|\s", "", line)
