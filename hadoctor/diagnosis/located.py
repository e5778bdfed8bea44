"""Findings with the nodes that they were made on."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.diagnosis.members import Roster
from hadoctor.engine.registry import files
from hadoctor.facts.subject import FLEET, PEERS
from hadoctor.finding import Reported, Severity

IN_CONF = ("COR", "TOT", "QUO", "SEC011", "RUN003")
GIVEAWAYS = {
    "CLU001": IN_CONF,
    "CLU002": ("SEC005", "SEC006", "SEC007"),
    "CLU003": ("RUN003",),
    "CLU004": ("RUN003",),
    "CLU009": ("NET013", "NET021"),
    "CLU010": ("NET010",),
    "CLU014": ("RUN003",),
    "CLU020": ("SYS023", "SYS024"),
    "CLU021": ("TIM001", "TIM003"),
    "CLU025": ("RUN003",),
    "CLU026": ("NET021",),
}
"""For a difference between nodes, the findings on one of them that show which side is wrong."""


class Located(NamedTuple):
    reported: Reported
    on: frozenset[str]
    """The node that reports it; for a comparison, the nodes that it blames."""
    named: frozenset[str]
    """The nodes that it is about."""
    giveaways: tuple[int, ...] = ()
    """For a comparison: the positions of the findings that show the defect on the blamed nodes."""

    @property
    def key(self) -> Hashable:
        return key(self.reported)

    @property
    def compares(self) -> bool:
        return compares(self.reported.code)


def key(reported: Reported) -> Hashable:
    """Equal for the same finding on different nodes."""
    return reported.code, reported.severity, reported.finding.message, reported.finding.about


@cache
def compares(code: str) -> bool:
    """Whether the rule looks at several nodes."""
    return any(file.code == code and file.scope in (PEERS, FLEET) for file in files())


def located(findings: Iterable[Reported], roster: Roster) -> list[Located]:
    found = [Located(r, frozenset({roster.owner(r.finding.at)}), roster.named(r)) for r in findings]
    seen: dict[Hashable, frozenset[str]] = {}
    for one in found:
        seen[one.key] = seen.get(one.key, one.on) | one.on
    everyone = frozenset(roster.asked)
    peculiar = [
        (number, one)
        for number, one in enumerate(found)
        if not one.compares and one.reported.severity > Severity.INFO and seen[one.key] != everyone
    ]
    for number, one in enumerate(found):
        if one.compares:
            minority = 2 * len(seen[one.key]) < len(everyone)
            blamed = one.named or (one.on if minority else everyone)
            found[number] = _narrowed(one._replace(on=blamed), peculiar)
    return found


def _narrowed(comparison: Located, peculiar: Sequence[tuple[int, Located]]) -> Located:
    """Two nodes have no majority, but often one of them has a finding of its own."""
    codes = GIVEAWAYS.get(comparison.reported.code, ())
    clues = {
        n: one for n, one in peculiar if one.reported.within(codes) and one.on <= comparison.on
    }
    # A file that changed under a running daemon is the best clue: the edit may well have
    # cured what the other nodes still report.
    best = {n: one for n, one in clues.items() if one.reported.within(("RUN003",))} or clues
    blamed = frozenset(name for one in best.values() for name in one.on) or comparison.on
    shown = tuple(number for number, one in clues.items() if one.on <= blamed)
    return comparison._replace(on=blamed, giveaways=shown)
