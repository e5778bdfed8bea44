"""Places findings on their nodes and in the graph of conditions, and ranks them by urgency."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cache, reduce
from operator import or_
from typing import NamedTuple

from hadoctor.collect.snapshots import Roster
from hadoctor.condition import Condition
from hadoctor.engine import Cause
from hadoctor.engine.registry import files, rule_of
from hadoctor.facts.node.cluster import FailedOn
from hadoctor.facts.node.packet_paths import OnPath
from hadoctor.facts.peers import Paths
from hadoctor.facts.subject import FLEET, PEERS
from hadoctor.finding import Note, Reported, Severity
from hadoctor.rule import FAMILIES, LAYERS, When
from hadoctor.thing import Kind, Thing

# Which condition leads to which, and how far it reaches.
#
# Only direct steps count. A blocked port explains a stopped resource only by way of a finding that
# shows a missing node, as the cluster may well be using another link.

C = Condition
UNSEEN = C.CUT_OFF | C.COROSYNC_HANGS | C.PACEMAKER_HANGS
"""Hardly any finding shows these, so their causes directly explain what they lead to."""

_NO_COROSYNC = C.COROSYNC_DOWN | C.COROSYNC_HANGS
_NO_PACEMAKER = C.PACEMAKER_DOWN | C.PACEMAKER_FAILING | C.PACEMAKER_HANGS
_NO_STACK = _NO_COROSYNC | _NO_PACEMAKER
_APART = C.NO_RING | C.NODE_ABSENT

LEADS: tuple[tuple[C, C], ...] = (
    (C.CUT_OFF | _NO_COROSYNC, C.MEMBER_LOST | C.LINK_DOWN | C.PACKETS_LOST | C.NO_QUORUM),
    (C.CUT_OFF, C.COROSYNC_SILENT | C.DIVERGING | C.FENCING_FAILED | C.FENCED),
    (C.LINK_DOWN | C.LARGE_PACKETS_LOST | _APART | C.FENCED, C.PACKETS_LOST),
    (_NO_COROSYNC, C.COROSYNC_LOST | C.STALE_SETTINGS),
    (_NO_PACEMAKER, C.NO_DC | C.NOT_JOINED | C.NODE_UNCLEAN),
    (_NO_STACK, C.RESOURCE_DOWN | C.DIVERGING),
    (_NO_STACK | C.SBD_DOWN, C.FENCING_BROKEN | C.FENCED),
    (C.SBD_DOWN, C.PACEMAKER_DOWN),
    (C.NO_RING, C.MEMBER_LOST),
    (_APART, C.NO_QUORUM | C.NODE_UNCLEAN),
    (C.FENCED, C.NODE_ABSENT | C.NOT_JOINED | C.NODE_UNCLEAN),
    (
        _APART | C.NO_DC | C.NODE_UNCLEAN | C.FENCED,
        C.DIVERGING | C.FENCING_PENDING | C.RESOURCE_STOPPED,
    ),
    (C.NO_FENCE_DEVICE | C.FENCE_DEVICE_FAILED, C.FENCING_FAILED),
    (C.FENCING_FAILED, C.NODE_UNCLEAN),
    (C.NO_QUORUM | C.NOT_JOINED | C.FENCING_FAILED | C.STANDBY, C.RESOURCE_STOPPED),
)
"""Each condition on the left can lead to each one on the right."""

FROM_PEERS = (
    C.LINK_DOWN
    | C.PACKETS_LOST
    | C.LARGE_PACKETS_LOST
    | C.PACKETS_REJECTED
    | C.RING_UNSTABLE
    | C.MEMBER_LOST
    | C.NO_QUORUM
    | C.DIVERGING
    | C.FENCING_PENDING
    | C.FENCED
)
"""What a node notices of a defect on another node, or on the way there. All other conditions have
their cause on the same node."""
SHARED = C.NOT_JOINED | C.NODE_UNCLEAN | C.FENCING_BROKEN | C.FENCED | C.RESOURCE_DOWN | C.STANDBY
"""Pacemaker's state, which all nodes report alike: what explains it on one explains it on all."""
ELSEWHERE = SHARED | C.NODE_ABSENT | C.QDEVICE_LOST | C.MAINTENANCE
"""The defect is on the nodes that the finding names, not on the one that reports it."""


@cache
def leads_to(conditions: C) -> C:
    return reduce(or_, (effects for causes, effects in LEADS if causes & conditions), C.NONE)


# How urgent a finding is.
#
# Current problems come before future risks, oversights before choices, errors before warnings, and
# then lower layers first.

TIMES = (When.NOW, When.STATE, When.SETUP, When.PAST)
"""The most urgent first."""


def layer(code: str) -> str:
    """The layer of the rule with this code."""
    rule = rule_of(code)
    return rule.layer if rule is not None else FAMILIES.get(code.rstrip("0123456789"), LAYERS[0])


def layer_of(reported: Reported) -> str:
    return reported.finding.layer or layer(reported.code)


def when(reported: Reported) -> When:
    """The time that a finding is about."""
    rule = rule_of(reported.code)
    return When.SETUP if rule is None else rule.when


def deliberate(reported: Reported) -> bool:
    rule = rule_of(reported.code)
    return rule is not None and rule.deliberate


def current(findings: Iterable[Reported]) -> bool:
    """Returns whether a cause or one of its consequences is a problem now: something is down or cannot
    start again."""
    return any(one.finding.blocks is not None or when(one) is When.NOW for one in findings)


def section(findings: Sequence[Reported]) -> When:
    """Where a report lists a cause, which is given with its consequences."""
    return When.NOW if current(findings) else when(findings[0])


def pressing(causes: Sequence[Sequence[Reported]]) -> int:
    """How many of the ranked causes are current problems, or were put before one."""
    return max((n for n, findings in enumerate(causes, 1) if current(findings)), default=0)


def urgency(cause: Cause, doubt: tuple[int, bool]) -> tuple[object, ...]:
    """The sort key of a cause. `doubt`: higher if the real defect is probably elsewhere."""
    one = cause.finding
    # An error in the configuration is only as urgent as what it does now.
    now = max((reported.severity for reported in cause.findings if current((reported,))), default=0)
    last = not now and (deliberate(one) or when(one) is When.PAST)
    harm = max((follow.severity for follow in cause.follows), default=0)
    return not now, last, doubt, -now, -one.severity, -harm, rank(one)


def rank(reported: Reported) -> tuple[int, int, int, bool, str]:
    """The sort key of a finding by itself."""
    return (
        -reported.severity,
        TIMES.index(when(reported)),
        LAYERS.index(layer_of(reported)),
        # A failed action says more than the move that revealed it.
        not isinstance(reported.finding.data, FailedOn),
        reported.code,
    )


# Findings with their nodes, and with the conditions that they show and cause.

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
        """Returns whether it is only what one node notices of a defect that may be anywhere."""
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
    """Returns whether the rule looks at several nodes."""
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


# Joins what several nodes have measured of one fault. Each reports the paths from its own end.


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
    apart = frozenset(frozenset((a, name)) for a in blamed for name in roster.names if a != name)
    return first.reported._replace(finding=finding), blamed, Paths(pairs, separated=apart)
