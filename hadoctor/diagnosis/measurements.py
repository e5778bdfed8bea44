"""Joins what several nodes have measured of one fault. Each reports the paths from its own end."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.snapshots import Roster
from hadoctor.engine.registry import rule_of
from hadoctor.facts.node.measured import OnPath
from hadoctor.facts.peers import Paths
from hadoctor.finding import Note, Reported
from hadoctor.thing import Kind, Thing


class _Seen(NamedTuple):
    reported: Reported
    on: frozenset[str]
    named: frozenset[str]


def is_measured(reported: Reported) -> bool:
    return isinstance(reported.finding.data, OnPath)


def joined(
    measured: Sequence[Reported], comparisons: Sequence[Reported], roster: Roster
) -> Iterator[tuple[Reported, frozenset[str], Paths]]:
    """One finding for each rule and link, with the nodes that it blames. None if a comparison of
    both ends reports the same."""

    def seen(one: Reported) -> _Seen:
        return _Seen(one, frozenset({roster.owner(one.finding.at)}), roster.named(one))

    alike: dict[tuple[str, tuple[Thing, ...]], list[_Seen]] = {}
    for one in map(seen, measured):
        # A node that was asked has looked for a second host with its address itself.
        refuted = one.reported.finding.data == OnPath(owner=True) and one.named <= set(roster.asked)
        if not refuted and not any(_repeats(one, seen(other)) for other in comparisons):
            alike.setdefault((one.reported.code, _places(one)), []).append(one)
    return (_as_one(some, roster) for some in alike.values())


def _places(one: _Seen) -> tuple[Thing, ...]:
    return tuple(t for t in one.reported.finding.about if t.kind in (Kind.LINK, Kind.ADDRESS))


def _repeats(one: _Seen, comparison: _Seen) -> bool:
    rule = rule_of(comparison.reported.code)
    return (
        one.reported.within(rule.explains if rule else ())
        and _places(one) == _places(comparison)
        and not comparison.named.isdisjoint(one.on | one.named)
    )


def _pairs(one: _Seen, roster: Roster) -> Iterator[frozenset[str]]:
    """A finding about the node's own address names no other node."""
    return (one.on | {name} for name in one.named or set(roster.names) - one.on)


def _as_one(some: Sequence[_Seen], roster: Roster) -> tuple[Reported, frozenset[str], Paths]:
    pairs = frozenset(pair for one in some for pair in _pairs(one, roster))
    # The node that all faulty paths have in common; both ends if there is only one path.
    blamed = frozenset.intersection(*pairs) or frozenset().union(*pairs)
    if any(thing.kind is Kind.ADDRESS for thing in _places(some[0])):
        blamed = some[0].named or some[0].on
    first, *others = sorted(some, key=lambda one: (-one.reported.severity, not one.on <= blamed))
    finding = first.reported.finding
    # The opposite direction of a path adds nothing.
    told = set(_pairs(first, roster))
    more = (one.reported.finding for one in others if not told.issuperset(_pairs(one, roster)))
    finding = finding._replace(
        notes=(*finding.notes, *(Note(one.at, one.message) for one in more)),
        about=tuple(dict.fromkeys(t for one in some for t in one.reported.finding.about)),
    )
    # A ring needs all paths, so a blamed node may lose the others as well.
    apart = frozenset(frozenset((a, b)) for a in blamed for b in roster.names if a != b)
    return first.reported._replace(finding=finding), blamed, Paths(pairs, separated=apart)
