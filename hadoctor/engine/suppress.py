"""Suppressions: a comment on the line above tells hadoctor to ignore a finding.

    # hadoctor: ignore[TOT006] the lab is small
    # hadoctor: ignore[TOT006,SEC001] until 2027-03-01 the switch comes in spring

It has to be on the line above, because text after a value is part of the value. In crm text it
applies to the whole next statement, in XML (`<!-- hadoctor: ignore[FEN001] a lab -->`) to the next
element. Codes are required; `ignore-file[...]` applies to the whole file. Suppressions that are
unused, expired or malformed are reported.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple, TypeVar

from hadoctor.source import Span, suggest
from hadoctor.syntax.remarks import Remark

if TYPE_CHECKING:
    from datetime import date

    from hadoctor.finding import Finding, Reported

_COMMENT = (
    r"(?s)hadoctor:\s*(ignore|ignore-file)\[([A-Za-z0-9,\s]*[A-Za-z0-9][A-Za-z0-9,\s]*)\]\s*(.*)"
)
_UNTIL = r"(?is)until\b[\s:]*(\S*)|.*?\buntil[\s:]+(\d\S*)"
"""A date right at the start, or anywhere in the reason, where other words can follow `until`."""
_WORDS = ("ignore", "ignore-file")
_ALIKE = ("disable", "suppress", "skip", "noqa", "allow")
"""The keywords of other linters."""
R = TypeVar("R", bound="Reported")


class Suppression(NamedTuple):
    codes: tuple[str, ...]
    first: int
    """The first line that it applies to; 0 for the whole file."""
    last: int
    at: Span
    until: str
    """The last day on which it applies, as ISO date; empty if it does not expire."""
    fault: str = ""
    """Why it is not applied."""


class Unused(NamedTuple):
    """An unused suppression, and why."""

    at: Span
    why: str
    codes: tuple[str, ...] = ()
    """Its codes, unless it is malformed or expired."""


def find(remarks: Iterable[Remark]) -> list[Suppression]:
    return list(_find(remarks))


def _find(remarks: Iterable[Remark]) -> Iterator[Suppression]:
    for remark in remarks:
        match = re.fullmatch(_COMMENT, remark.text)
        if match is None:
            if _is_meant(remark.text):
                fault = "suppression not applied: expected ignore[CODES] or ignore-file[CODES]"
                yield Suppression((), 0, 0, remark.at, "", fault)
            continue
        codes = tuple(code.strip().upper() for code in match[2].split(",") if code.strip())
        first, last = (0, 0) if match[1] == "ignore-file" else (remark.first, remark.last)
        until = re.match(_UNTIL, match[3])
        day = (until[1] or until[2] or "").rstrip(".,;:)") if until else ""
        fault = f"suppression not applied: expected until YYYY-MM-DD, not {day[:40]!r}"
        valid = until is None or _is_date(day)
        yield Suppression(codes, first, last, remark.at, day, "" if valid else fault)


def _is_meant(text: str) -> bool:
    """Whether a comment looks like a malformed suppression."""
    found = re.match(r"(?i)hadoctor:\s*([a-z-]+)", text)
    if found is None:
        return False
    word = found[1].lower()
    return word.startswith(("ignore", *_ALIKE)) or suggest(word, _WORDS) is not None


def _is_date(text: str) -> bool:
    from datetime import date

    try:
        return date.fromisoformat(text).isoformat() == text
    except ValueError:
        return False


def apply(
    reported: Iterable[R], suppressions: list[Suppression], today: date | None
) -> tuple[list[R], int, list[Unused]]:
    """The remaining findings, the number of suppressed ones, and the unused suppressions.

    A finding about several files can be suppressed in each of them.
    """
    if not suppressions:
        return list(reported), 0, []
    kept: list[R] = []
    used: set[Suppression] = set()
    suppressed = 0
    valid = [s for s in suppressions if not s.fault and not _expired(s, today)]
    lookup: dict[tuple[str, int, str], list[Suppression]] = {}
    for one in valid:
        for code in one.codes:
            for line in range(one.first, one.last + 1):
                lookup.setdefault((one.at.source.name, line, code), []).append(one)
    commented = {s.at.source.name for s in valid}
    for item in reported:
        by = [
            s
            for at in _places(item.finding)
            if at.source.name in commented
            for line in (0, at.line)
            for code in (item.code, item.group)
            for s in lookup.get((at.source.name, line, code), ())
        ]
        used.update(by)
        suppressed += bool(by)
        if not by:
            kept.append(item)
    unused = [Unused(s.at, "unused suppression", s.codes) for s in valid if s not in used]
    unused += [Unused(s.at, s.fault) for s in suppressions if s.fault]
    unused += [
        Unused(s.at, f"suppression expired on {s.until}")
        for s in suppressions
        if _expired(s, today)
    ]
    return kept, suppressed, unused


def _places(finding: Finding) -> list[Span]:
    """The places above which a comment can be: the finding's own, and the first one in each other
    file."""
    first = {finding.at.source.name: finding.at}
    for note in finding.notes:
        first.setdefault(note.at.source.name, note.at)
    return list(first.values())


def _expired(suppression: Suppression, today: date | None) -> bool:
    if suppression.fault or not suppression.until:
        return False
    if today is None:
        from datetime import date

        today = date.today()
    return today.isoformat() > suppression.until
