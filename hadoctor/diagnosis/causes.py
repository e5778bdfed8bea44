"""The findings of all nodes as a tree of causes, each with where it is and whom it affects."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from functools import reduce
from operator import or_

from hadoctor.collect.snapshots import Roster
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import (
    ELSEWHERE,
    FROM_PEERS,
    SHARED,
    Located,
    current,
    deliberate,
    is_measured,
    located,
    rank,
    role,
    urgency,
)
from hadoctor.engine import Cause
from hadoctor.engine.judge import best_informed
from hadoctor.engine.registry import rule_of
from hadoctor.facts.node.cluster import FailedOn
from hadoctor.facts.node.packet_paths import Trail
from hadoctor.finding import Reported
from hadoctor.thing import Kind, related


def by_cause(findings: Iterable[Reported], roster: Roster) -> tuple[list[Cause], list[Reported]]:
    """The causes, the likeliest first, and the info findings. What several nodes report alike comes
    once."""
    found = located(findings, roster)
    tree = Explanations(found)
    follows: dict[Hashable, list[Located]] = {}
    for parent in sorted(
        tree.parents, key=lambda n: (-found[n].reported.severity, not found[n].role.compares)
    ):
        follows.setdefault(found[tree.root(parent)].key, []).append(found[parent])
    made = []
    for root in _merged(
        one for n, one in enumerate(found) if one.matters and n not in tree.parents
    ):
        own = follows.pop(root.key, [])
        cause = _cause(root, own, roster)
        made.append((urgency(cause, _causes_doubt(root, own, cause, roster)), root, cause))
    infos = _merged(one for one in found if not one.matters)
    ranked = [(root, cause) for _, root, cause in sorted(made, key=lambda one: one[0])]
    return (
        defects_first(ranked, roster.asked),
        [info.reported._replace(on=roster.ordered(_where(info))) for info in infos],
    )


def _where(one: Located) -> frozenset[str]:
    """The nodes with the defect, which need not be those that see it."""
    data = one.reported.finding.data
    theirs = isinstance(data, FailedOn) or (isinstance(data, Trail) and data.at_fault)
    elsewhere = one.named and (theirs or one.role.shows & ELSEWHERE) and not one.role.compares
    return one.named if elsewhere else one.on


def _causes_doubt(
    root: Located, follows: Sequence[Located], cause: Cause, roster: Roster
) -> tuple[int, bool]:
    """If several nodes were asked, any defect on them comes before a symptom that nothing explains.
    Of two sides that miss each other, the smaller one has probably dropped out; if they are equally
    large, the one without quorum."""
    if not root.role.hearsay or len(roster.asked) == 1:
        return 0, False
    outvoted = any(follow.role.shows & Condition.NO_QUORUM for follow in follows)
    return len(cause.finding.on), outvoted and bool(root.role.shows & Condition.NODE_ABSENT)


def _merged(found: Iterable[Located]) -> list[Located]:
    """What one node reports twice, for two lines of a file, stays apart."""
    alike: dict[Hashable, list[Located]] = {}
    for one in found:
        known = alike.setdefault(one.key, [])
        free = next((n for n, first in enumerate(known) if not first.on & one.on), None)
        if free is not None:
            best = best_informed(known[free].reported, one.reported)
            known[free] = known[free]._replace(reported=best, on=known[free].on | one.on)
        else:
            known.append(one)
    return [one for known in alike.values() for one in known]


def _points_to_one(root: Located, roster: Roster) -> bool:
    """A node is the suspect if several others have the same trouble with it. If ssh cannot reach it
    either, one failed link is enough, and so are packets that the others drop."""
    if len(root.named) != 1:
        return False
    shows, several = root.role.shows, len(root.on) > 1 and not root.role.compares
    if several and shows & FROM_PEERS:
        return True
    weaker = shows == Condition.LINK_DOWN or (several and bool(shows & Condition.CUT_OFF))
    return weaker and root.named.isdisjoint(roster.asked)


def _cause(root: Located, follows: list[Located], roster: Roster) -> Cause:
    blamed = root.named if _points_to_one(root, roster) else _where(root)
    affected = root.on.union(*(follow.on for follow in follows)) - blamed
    return Cause(
        root.reported._replace(on=roster.ordered(blamed), affects=roster.ordered(affected)),
        tuple(
            one.reported._replace(on=roster.ordered(one.on), follows_from=root.reported.code)
            for one in _merged(follows)
        ),
    )


# Which finding explains which.
#
# A finding can explain another one if it causes a condition that the other one shows, or shows a
# condition that leads to it. On one node, both must also be about the same things. A defect on
# another node must lie on the way (`across`).


class Explanations:
    """The best explanation of each finding, by position."""

    def __init__(self, found: Sequence[Located]) -> None:
        self.found = found
        self.parents: dict[int, int] = {}
        """The consequences, the most urgent first."""
        ranks = {n: rank(one.reported) for n, one in enumerate(found) if one.matters}
        order = sorted(ranks, key=ranks.__getitem__)
        self._resources = [_resources(one) for one in found]
        # A large cluster has thousands of findings, but few kinds of them.
        self._kinds: dict[Hashable, list[int]] = {}
        self._twins: dict[Hashable, list[Located]] = {}
        for number in order:
            one = found[number]
            self._twins.setdefault(one.key, []).append(one)
            blocks = one.reported.finding.blocks
            if one.role.effects or one.role.shows or one.role.explains or blocks:
                kind = one.reported.code, one.reported.severity, one.role, blocks
                self._kinds.setdefault(kind, []).append(number)
        for number in order:
            best = next((n for n in self._candidates(found[number]) if self.root(n) != number), -1)
            if best >= 0:
                self.parents[number] = best

    def root(self, number: int) -> int:
        while number in self.parents:
            number = self.parents[number]
        return number

    def _candidates(self, one: Located) -> Iterator[int]:
        """The best one first."""
        clues = (
            clue
            for clue in one.clues
            if self.found[clue].reported.severity >= one.reported.severity
        )
        yield from sorted(clues, key=lambda n: self.found[n].reported.finding.blocks is None)
        suspects = self._suspects(one, one.role.shows)
        far = one.role.shows & FROM_PEERS
        if not (far and one.role.compares):
            yield from self._nearby(one, suspects, one.on)
        if suspects and one.role.shows & SHARED:
            everywhere = one.on.union(*(twin.on for twin in self._twins[one.key]))
            yield from self._nearby(one, suspects, everywhere)
        if far:
            able = self._suspects(one, far)
            yield from on_the_way(one, {n: c for n, c in able.items() if not c.role.hearsay})

    def _suspects(self, one: Located, shown: Condition) -> dict[int, Located]:
        """The findings that can explain these conditions of it, wherever they are."""
        kinds = (ns for ns in self._kinds.values() if _can_explain(self.found[ns[0]], one, shown))
        return {number: self.found[number] for numbers in kinds for number in numbers}

    def _nearby(self, one: Located, suspects: dict[int, Located], on: frozenset[str]) -> list[int]:
        # Much faster than `related`, if a thousand resources are down.
        own, theirs = _resources(one), self._resources
        here = {
            n: cause
            for n, cause in suspects.items()
            if not (own and theirs[n] and own.isdisjoint(theirs[n])) and cause.on & on
        }
        if one.role.shows & FROM_PEERS:
            here = {n: cause for n, cause in here.items() if not cause.role.compares}
        about = one.reported.finding.about
        several = sum(thing.kind is Kind.LINK for thing in about) > 1
        fitting = []
        for number, cause in here.items():
            things = cause.reported.finding.about
            if several:
                # Several links only fail together if all of them have the same fault.
                alike = (
                    c.reported for c in here.values() if c.reported.code == cause.reported.code
                )
                things += tuple(t for r in alike for t in r.finding.about if t.kind is Kind.LINK)
            if related(things, about):
                fitting.append(number)
        fitting += self._rejected_files(one, on)
        return sorted(fitting, key=lambda n: self._distance(n, one))

    def _rejected_files(self, one: Located, on: frozenset[str]) -> Iterator[int]:
        """The findings that block a file which the daemon of this finding needs."""
        files = tuple(t.name for t in one.reported.finding.about if t.kind is Kind.FILE)
        for numbers in self._kinds.values() if files else ():
            first = self.found[numbers[0]].reported
            blocking = first.finding.blocks and first.severity >= one.reported.severity
            for number in numbers if blocking and first.code != one.reported.code else ():
                cause = self.found[number]
                if cause.on & on and cause.reported.finding.at.source.name.endswith(files):
                    yield number

    def _distance(self, number: int, one: Located) -> tuple[object, ...]:
        cause = self.found[number].reported
        common = set(cause.finding.about).intersection(one.reported.finding.about)
        return (
            # A constraint on the very resource explains more than a lost node.
            not any(thing.kind is Kind.RESOURCE for thing in common),
            # An error is listed anyway, but a warning would look unimportant without its effects.
            self.found[self.root(number)].reported.severity >= one.reported.severity,
            not common,
            rank(cause),
            number,
        )


def _resources(one: Located) -> frozenset[str]:
    return frozenset(t.name for t in one.reported.finding.about if t.kind is Kind.RESOURCE)


def _can_explain(cause: Located, symptom: Located, shown: Condition) -> bool:
    first, second = cause.reported, symptom.reported
    if first.code == second.code and not first.finding.shows:
        return False
    if cause.role.shows & FROM_PEERS and shown & Condition.CUT_OFF:
        # It only notices what the other one has measured.
        return False
    if both := cause.role.shows & symptom.role.shows:
        effects = both if cause.role.evidence > symptom.role.evidence else Condition.NONE
    elif cause.role.compares and not shown & FROM_PEERS:
        # What lies between the nodes says little about the inside of one.
        effects = cause.role.causes
    else:
        effects = cause.role.effects
    if first.severity < second.severity:
        return bool(effects & shown & cause.role.certain)
    return bool(effects & shown) or second.within(cause.role.explains)


# Puts the defects that have a part in the trouble before a symptom that nothing explains.
#
# Such a symptom tells nobody what to do, however severe it is. The defects only come first: they are not
# said to explain it.

C = Condition
_OF_PATHS = C.CUT_OFF | C.NODE_ABSENT | C.LINK_DOWN | C.PACKETS_LOST
_Ranked = tuple[Located, Cause]


def defects_first(ranked: Sequence[_Ranked], asked: Sequence[str]) -> list[Cause]:
    def before(at: int, some: Sequence[_Ranked]) -> list[_Ranked]:
        later = sorted(some[at:], key=lambda one: not _has_a_part(one, some[at], asked))
        return [*some[:at], *later]

    hearsay = (n for n, (one, _) in enumerate(ranked) if one.role.hearsay and not one.role.causes)
    ranked = before(next(hearsay, len(ranked)), ranked)
    if ranked and _lacks_a_reason(ranked[0][0]):
        ranked = before(0, ranked)
    return [cause for _, cause in ranked]


def _lacks_a_reason(root: Located) -> bool:
    """Returns whether it says where the trouble is, but not why."""
    stopped = root.role.shows & (C.COROSYNC_DOWN | C.PACEMAKER_DOWN) and not root.role.causes
    return bool(stopped or root.role.shows & C.CUT_OFF or _is_bad_path(root))


def _is_bad_path(root: Located) -> bool:
    """Loss and delay are measured, but their reason is not."""
    rule = rule_of(root.reported.code)
    return is_measured(root.reported) and bool(rule and rule.may_cause & C.CUT_OFF)


def _has_a_part(candidate: _Ranked, symptom: _Ranked, asked: Sequence[str]) -> bool:
    (root, cause), (seen, trouble) = candidate, symptom
    if root is seen or not root.role.causes:
        return False
    if _is_bad_path(seen):
        return bool(root.role.certain & _OF_PATHS and root.on & seen.on) and _as_grave(
            candidate, seen
        )
    same = related(root.reported.finding.about, seen.reported.finding.about)
    if seen.role.shows & C.CUT_OFF:
        # The node drops the packets itself, so what may drop them there is no longer a mere risk.
        here = bool(root.on & seen.on) and not root.role.shows and not is_measured(root.reported)
        return here and same and bool(root.role.causes & C.CUT_OFF) and current(cause.findings)
    if not seen.role.hearsay:
        return _sets_apart(root, trouble, seen, asked)
    rule = rule_of(root.reported.code)
    may_cut = rule and rule.may_cause & C.CUT_OFF and root.role.effects & seen.role.shows
    return _as_grave(candidate, seen) or bool(may_cut and current(cause.findings) and same)


def _as_grave(candidate: _Ranked, symptom: Located) -> bool:
    root, cause = candidate
    grave = [follow for follow in cause.follows if follow.severity >= symptom.reported.severity]
    return not root.role.shows and current(grave)


def _sets_apart(root: Located, trouble: Cause, symptom: Located, asked: Sequence[str]) -> bool:
    """Returns whether only the failing nodes have this error, and it would do the same harm by itself. Then
    it does not help to start their daemons."""
    shown = reduce(or_, (role(reported).shows for reported in trouble.findings))
    return (
        root.on <= symptom.on < frozenset(asked)
        and root.reported.severity >= symptom.reported.severity
        and bool(root.role.certain & shown)
        and not (root.role.shows or deliberate(root.reported))
    )


# Whether a defect lies on the way between a node and what it misses.
#
# A symptom such as a missing node is about paths: from the node that reports it to those that it
# names. It is explained only if each of these paths is cut on each of its links. So a firewall on
# n2 that blocks n1 explains the link between the two, but not why n3 is missing.

Path = frozenset[str]


def on_the_way(symptom: Located, suspects: Mapping[int, Located]) -> list[int]:
    """The positions of the suspects that explain it, the best one first."""
    by_path = [_cutting(suspects, symptom, path) for path in _paths(symptom)]
    if not all(by_path) and (symptom.paths is None or symptom.paths.exact):
        return []
    return sorted(
        {n for some in by_path for n in some}, key=lambda n: (_across_doubt(suspects[n]), n)
    )


def _across_doubt(cause: Located) -> tuple[bool, bool]:
    """A daemon that does not run explains its node's absence better than anything else. What was
    only inferred from the symptoms comes last."""
    role = cause.role
    down = role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
    hangs = role.causes & (Condition.COROSYNC_HANGS | Condition.PACEMAKER_HANGS)
    return not (down or (hangs and not role.shows)), role.compares and bool(role.shows)


def _paths(symptom: Located) -> frozenset[Path]:
    """A symptom that names no other node has one path, with an open end."""
    if symptom.paths:
        return symptom.paths.pairs
    return frozenset(symptom.on | {name} for name in symptom.named) or frozenset({symptom.on})


def _cutting(suspects: Mapping[int, Located], symptom: Located, path: Path) -> list[int]:
    """The causes on a path, if together they cover all links of the symptom."""
    wanted = _links(symptom)
    hit = {n: _links(one) or wanted for n, one in suspects.items() if _cuts(one, symptom, path)}
    if not wanted <= {link for links in hit.values() for link in links}:
        return []
    return [number for number, links in hit.items() if links & wanted or not wanted]


def _cuts(cause: Located, symptom: Located, path: Path) -> bool:
    if symptom.role.shows & Condition.QDEVICE_LOST:
        # Each node has its own connection to the quorum device.
        return not cause.role.compares and cause.on <= symptom.named
    if len(path) == 1 and not symptom.named:
        return True
    if cause.paths:
        # A ring needs all paths, so corosync drops one end of a broken one. Then that node also
        # loses the nodes that it can still reach.
        absent = symptom.role.hearsay and bool(symptom.role.shows & Condition.NODE_ABSENT)
        return path in cause.paths.pairs or (absent and path in cause.paths.separated)
    if cause.role.compares or not cause.named:
        return bool(cause.on & path)
    return cause.on <= path and path - cause.on <= cause.named


def _links(one: Located) -> set[str]:
    return {thing.name for thing in one.reported.finding.about if thing.kind is Kind.LINK}
