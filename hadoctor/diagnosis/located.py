"""Findings with their nodes, and with the conditions that they show and cause."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import FROM_PEERS, UNSEEN, leads_to
from hadoctor.diagnosis.measurements import is_measured, joined
from hadoctor.diagnosis.snapshots import Roster
from hadoctor.engine.registry import files, rule_of
from hadoctor.facts.peers import Paths
from hadoctor.facts.subject import FLEET, PEERS
from hadoctor.finding import Reported, Severity
from hadoctor.rule import When

LOGGED, OBSERVED, COMPARED = range(3)
"""How much a finding knows. Of two that show the same condition, the better informed one explains
the other."""


class Role(NamedTuple):
    """What a finding means to the others."""

    evidence: int = OBSERVED
    shows: Condition = Condition.NONE
    causes: Condition = Condition.NONE
    """What it causes or may cause."""
    effects: Condition = Condition.NONE
    """That, and what follows from it by the graph."""
    certain: Condition = Condition.NONE
    """The effects that may be more severe than the finding itself."""
    explains: tuple[str, ...] = ()

    @property
    def compares(self) -> bool:
        return self.evidence == COMPARED

    @property
    def hearsay(self) -> bool:
        """Whether it is only what one node notices of a defect that may be anywhere."""
        return not self.compares and bool(self.shows & FROM_PEERS)


def role(reported: Reported) -> Role:
    rule, found = rule_of(reported.code), reported.finding
    if rule is None:
        return Role()
    if found.shows:
        effects = found.causes | leads_to(found.shows)
        certain = effects if found.causes else Condition.NONE
        return Role(LOGGED, found.shows & ~found.causes, found.causes, effects, certain)
    if rule.when is When.PAST:
        return Role(LOGGED, rule.shows, explains=rule.explains)
    sure = rule.causes | found.causes
    causes = sure | rule.may_cause
    harmless = (found.severity or rule.severity) < rule.severity
    return Role(
        COMPARED if compares(rule.code) else OBSERVED,
        rule.shows,
        causes,
        causes | leads_to(rule.shows | causes & UNSEEN),
        Condition.NONE if harmless else sure | leads_to(sure & UNSEEN),
        rule.explains,
    )


class Located(NamedTuple):
    reported: Reported
    role: Role
    on: frozenset[str]
    """The node that reports it; for a comparison, the nodes that it blames."""
    named: frozenset[str]
    """The nodes that it is about."""
    paths: Paths | None
    clues: tuple[int, ...] = ()
    """For a comparison: the positions of the findings that show the defect on the blamed nodes."""

    @property
    def key(self) -> Hashable:
        return key(self.reported)

    @property
    def matters(self) -> bool:
        """An info finding is neither a cause nor a consequence."""
        return self.reported.severity > Severity.INFO


def key(reported: Reported) -> Hashable:
    """Equal for the same finding on different nodes."""
    found = reported.finding
    return reported.code, reported.severity, found.common or found.message, found.about


@cache
def compares(code: str) -> bool:
    """Whether the rule looks at several nodes."""
    return any(file.code == code and file.scope in (PEERS, FLEET) for file in files())


def located(findings: Iterable[Reported], roster: Roster) -> list[Located]:
    """A finding that several nodes share comes once for each of them."""
    found, measured = [], []
    for reported in findings:
        if is_measured(reported) and roster.names[1:]:
            measured.append(reported)
            continue
        meaning, named, paths = role(reported), roster.named(reported), roster.paths(reported)
        for at in (reported.finding.at, *reported.copies):
            found.append(Located(reported, meaning, frozenset({roster.owner(at)}), named, paths))
    comparisons = [one.reported for one in found if one.role.compares]
    for reported, blamed, paths in joined(measured, comparisons, roster):
        found.append(Located(reported, role(reported), blamed, roster.named(reported), paths))
    seen: dict[Hashable, set[str]] = {}
    for one in found:
        seen.setdefault(one.key, set()).update(one.on)
    everyone = frozenset(roster.asked)
    peculiar = [
        (number, one)
        for number, one in enumerate(found)
        if not one.role.compares and one.matters and seen[one.key] != everyone
    ]
    for number, one in enumerate(found):
        if one.role.compares:
            minority = 2 * len(seen[one.key]) < len(everyone)
            blamed = one.named or (one.on if minority else everyone)
            found[number] = _narrowed(one._replace(on=blamed), peculiar, roster)
    return found


def _narrowed(
    comparison: Located, peculiar: Sequence[tuple[int, Located]], roster: Roster
) -> Located:
    """Two nodes have no majority, but often one of them has a finding of its own."""
    reported, rule = comparison.reported, rule_of(comparison.reported.code)
    codes = rule.clues if rule else ()
    clues = {
        n: one for n, one in peculiar if one.reported.within(codes) and one.on <= comparison.on
    }
    # A file that changed under a running daemon is the best clue: the edit may well have
    # cured what the other nodes still report.
    best = [one for one in clues.values() if one.role.shows & Condition.STALE_SETTINGS]
    blamed = frozenset(name for one in best or clues.values() for name in one.on) or comparison.on
    if not clues and comparison.role.causes == Condition.COROSYNC_DOWN:
        # A file can only stop the daemon that reads it.
        blamed = frozenset({roster.owner(reported.finding.at)})
    mirror = reported.finding.mirror
    if mirror and roster.owner(reported.finding.at) not in blamed:
        reported = reported._replace(finding=mirror)
    shown = tuple(number for number, one in clues.items() if one.on <= blamed)
    return comparison._replace(reported=reported, on=blamed, clues=shown)
