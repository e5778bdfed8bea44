"""Arranges the findings of all nodes as root causes with their consequences.

Each cause names the nodes that have the defect, and the nodes that it affects."""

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
    """Returns the root causes, the likeliest first, and the findings of severity info.

    A finding that several nodes report appears once."""
    placed = located(findings, roster)
    tree = Explanations(placed)
    consequences_by_root: dict[Hashable, list[Located]] = {}
    for parent in sorted(
        tree.parents, key=lambda n: (-placed[n].reported.severity, not placed[n].role.compares)
    ):
        consequences_by_root.setdefault(placed[tree.root(parent)].key, []).append(placed[parent])
    scored = []
    for root in _merged(
        finding for n, finding in enumerate(placed) if finding.matters and n not in tree.parents
    ):
        consequences = consequences_by_root.pop(root.key, [])
        cause = _cause(root, consequences, roster)
        scored.append(
            (urgency(cause, _causes_doubt(root, consequences, cause, roster)), root, cause)
        )
    infos = _merged(finding for finding in placed if not finding.matters)
    ranked = [(root, cause) for _, root, cause in sorted(scored, key=lambda entry: entry[0])]
    return (
        defects_first(ranked, roster.asked),
        [info.reported._replace(on=roster.ordered(_where(info))) for info in infos],
    )


def _where(finding: Located) -> frozenset[str]:
    """Returns the nodes that have the defect, which need not be the nodes that report it."""
    data = finding.reported.finding.data
    on_peer = isinstance(data, FailedOn) or (isinstance(data, Trail) and data.at_fault)
    elsewhere = (
        finding.named and (on_peer or finding.role.shows & ELSEWHERE) and not finding.role.compares
    )
    return finding.named if elsewhere else finding.on


def _causes_doubt(
    root: Located, consequences: Sequence[Located], cause: Cause, roster: Roster
) -> tuple[int, bool]:
    """Returns a sort key that is higher the more likely the real defect is somewhere else.

    If several nodes were examined, any defect on them ranks before a symptom that nothing explains. If two
    partitions report each other as missing, the smaller one has probably dropped out; if they are equally
    large, the one without quorum has."""
    if not root.role.hearsay or len(roster.asked) == 1:
        return 0, False
    lacks_quorum = any(consequence.role.shows & Condition.NO_QUORUM for consequence in consequences)
    return len(cause.finding.on), lacks_quorum and bool(root.role.shows & Condition.NODE_ABSENT)


def _merged(findings: Iterable[Located]) -> list[Located]:
    """Returns the findings with equal ones from different nodes merged. A finding that one node reports
    twice, for two lines of a file, is not merged."""
    by_key: dict[Hashable, list[Located]] = {}
    for finding in findings:
        group = by_key.setdefault(finding.key, [])
        position = next((n for n, earlier in enumerate(group) if not earlier.on & finding.on), None)
        if position is not None:
            best = best_informed(group[position].reported, finding.reported)
            group[position] = group[position]._replace(
                reported=best, on=group[position].on | finding.on
            )
        else:
            group.append(finding)
    return [finding for group in by_key.values() for finding in group]


def _points_to_one(root: Located, roster: Roster) -> bool:
    """Returns whether a symptom points to a defect on the one node that it names.

    That is so if several other nodes have the same trouble with that node. If ssh cannot reach the node
    either, weaker evidence is enough: one failed link, or packets that several other nodes drop."""
    if len(root.named) != 1:
        return False
    shows, several = root.role.shows, len(root.on) > 1 and not root.role.compares
    if several and shows & FROM_PEERS:
        return True
    weak_evidence = shows == Condition.LINK_DOWN or (several and bool(shows & Condition.CUT_OFF))
    return weak_evidence and root.named.isdisjoint(roster.asked)


def _cause(root: Located, consequences: list[Located], roster: Roster) -> Cause:
    """Returns the cause for a root finding, with the nodes at fault and the nodes affected."""
    blamed = root.named if _points_to_one(root, roster) else _where(root)
    affected = root.on.union(*(consequence.on for consequence in consequences)) - blamed
    return Cause(
        root.reported._replace(on=roster.ordered(blamed), affects=roster.ordered(affected)),
        tuple(
            consequence.reported._replace(
                on=roster.ordered(consequence.on), follows_from=root.reported.code
            )
            for consequence in _merged(consequences)
        ),
    )


# Which finding explains which. A finding can explain another one if it causes a condition that the other
# one shows, or shows a condition that leads to it. On one node, both must also be about the same link,
# resource or file. A defect on another node must be on the network path that the symptom is about.


class Explanations:
    """A forest in which the parent of each finding is the finding that explains it best.

    Findings are identified by their position in `findings`."""

    def __init__(self, findings: Sequence[Located]) -> None:
        self.findings = findings
        self.parents: dict[int, int] = {}
        """The position of the best explanation for each finding that has one, the most urgent finding
        first."""
        ranks = {n: rank(finding.reported) for n, finding in enumerate(findings) if finding.matters}
        order = sorted(ranks, key=ranks.__getitem__)
        self._resources = [_resources(finding) for finding in findings]
        # A large cluster has thousands of findings but few kinds of them, so they are tested by kind.
        self._by_kind: dict[Hashable, list[int]] = {}
        self._by_key: dict[Hashable, list[Located]] = {}
        for number in order:
            finding = findings[number]
            self._by_key.setdefault(finding.key, []).append(finding)
            blocks = finding.reported.finding.blocks
            if finding.role.effects or finding.role.shows or finding.role.explains or blocks:
                kind = finding.reported.code, finding.reported.severity, finding.role, blocks
                self._by_kind.setdefault(kind, []).append(number)
        for number in order:
            best = next(
                (n for n in self._candidates(findings[number]) if self.root(n) != number), -1
            )
            if best >= 0:
                self.parents[number] = best

    def root(self, number: int) -> int:
        """Returns the position of the root cause of the finding at position `number`."""
        while number in self.parents:
            number = self.parents[number]
        return number

    def _candidates(self, symptom: Located) -> Iterator[int]:
        """Yields the positions of the findings that can explain `symptom`, the best one first."""
        clues = (
            clue
            for clue in symptom.clues
            if self.findings[clue].reported.severity >= symptom.reported.severity
        )
        yield from sorted(clues, key=lambda n: self.findings[n].reported.finding.blocks is None)
        possible = self._possible_causes(symptom, symptom.role.shows)
        peer_conditions = symptom.role.shows & FROM_PEERS
        if not (peer_conditions and symptom.role.compares):
            yield from self._local_causes(symptom, possible, symptom.on)
        if possible and symptom.role.shows & SHARED:
            everywhere = symptom.on.union(*(same.on for same in self._by_key[symptom.key]))
            yield from self._local_causes(symptom, possible, everywhere)
        if peer_conditions:
            remote = self._possible_causes(symptom, peer_conditions)
            yield from on_the_way(
                symptom, {n: cause for n, cause in remote.items() if not cause.role.hearsay}
            )

    def _possible_causes(self, symptom: Located, shown: Condition) -> dict[int, Located]:
        """Returns the findings, on any node, that can explain the conditions `shown` of `symptom`."""
        kinds = (
            numbers
            for numbers in self._by_kind.values()
            if _can_explain(self.findings[numbers[0]], symptom, shown)
        )
        return {number: self.findings[number] for numbers in kinds for number in numbers}

    def _local_causes(
        self, symptom: Located, possible: dict[int, Located], on: frozenset[str]
    ) -> list[int]:
        # Comparing the resources first is much faster than a full comparison if a thousand resources are
        # down.
        """Returns the positions of the `possible` causes that are on the nodes `on` and are about the same
        things as `symptom`, the best one first."""
        resources, resources_of = _resources(symptom), self._resources
        local = {
            n: cause
            for n, cause in possible.items()
            if not (resources and resources_of[n] and resources.isdisjoint(resources_of[n]))
            and cause.on & on
        }
        if symptom.role.shows & FROM_PEERS:
            local = {n: cause for n, cause in local.items() if not cause.role.compares}
        about = symptom.reported.finding.about
        several_links = sum(component.kind is Kind.LINK for component in about) > 1
        fitting = []
        for number, cause in local.items():
            cause_about = cause.reported.finding.about
            if several_links:
                # Several links only fail together if all of them have the same fault.
                same_rule = (
                    other.reported
                    for other in local.values()
                    if other.reported.code == cause.reported.code
                )
                cause_about += tuple(
                    component
                    for reported in same_rule
                    for component in reported.finding.about
                    if component.kind is Kind.LINK
                )
            if related(cause_about, about):
                fitting.append(number)
        fitting += self._file_rejections(symptom, on)
        return sorted(fitting, key=lambda n: self._sort_key(n, symptom))

    def _file_rejections(self, symptom: Located, on: frozenset[str]) -> Iterator[int]:
        """Yields the positions of the findings that make the daemon of `symptom` reject a file that it
        needs."""
        files = tuple(
            component.name
            for component in symptom.reported.finding.about
            if component.kind is Kind.FILE
        )
        for numbers in self._by_kind.values() if files else ():
            sample = self.findings[numbers[0]].reported
            blocking = sample.finding.blocks and sample.severity >= symptom.reported.severity
            for number in numbers if blocking and sample.code != symptom.reported.code else ():
                cause = self.findings[number]
                if cause.on & on and cause.reported.finding.at.source.name.endswith(files):
                    yield number

    def _sort_key(self, number: int, symptom: Located) -> tuple[object, ...]:
        """Returns a key that is lower the better the finding at position `number` explains `symptom`."""
        cause = self.findings[number].reported
        common = set(cause.finding.about).intersection(symptom.reported.finding.about)
        return (
            # A constraint on the same resource is a better explanation than a lost node.
            not any(component.kind is Kind.RESOURCE for component in common),
            # An error is listed anyway, but a warning would look unimportant without its effects.
            self.findings[self.root(number)].reported.severity >= symptom.reported.severity,
            not common,
            rank(cause),
            number,
        )


def _resources(finding: Located) -> frozenset[str]:
    return frozenset(
        component.name
        for component in finding.reported.finding.about
        if component.kind is Kind.RESOURCE
    )


def _can_explain(cause: Located, symptom: Located, shown: Condition) -> bool:
    """Returns whether `cause` can explain the conditions `shown` of `symptom`, regardless of their
    nodes."""
    cause_report, symptom_report = cause.reported, symptom.reported
    if cause_report.code == symptom_report.code and not cause_report.finding.shows:
        return False
    if cause.role.shows & FROM_PEERS and shown & Condition.CUT_OFF:
        # `cause` is itself only a symptom of the network failure that `symptom` has measured.
        return False
    if shown_by_both := cause.role.shows & symptom.role.shows:
        effects = shown_by_both if cause.role.evidence > symptom.role.evidence else Condition.NONE
    elif cause.role.compares and not shown & FROM_PEERS:
        # A difference between nodes explains a local symptom only if it causes that directly.
        effects = cause.role.causes
    else:
        effects = cause.role.effects
    if cause_report.severity < symptom_report.severity:
        return bool(effects & shown & cause.role.certain)
    return bool(effects & shown) or symptom_report.within(cause.role.explains)


# A symptom that nothing explains gives the user nothing to act on, however severe it is. So defects that
# probably contribute to it are ranked before it, without the claim that they explain it.

_OF_PATHS = Condition.CUT_OFF | Condition.NODE_ABSENT | Condition.LINK_DOWN | Condition.PACKETS_LOST
_Ranked = tuple[Located, Cause]


def defects_first(ranked: Sequence[_Ranked], examined: Sequence[str]) -> list[Cause]:
    """Returns the causes in order, with contributing defects moved before the first unexplained symptom.

    `examined` names the nodes whose facts are known."""

    def move_before(at: int, entries: Sequence[_Ranked]) -> list[_Ranked]:
        later = sorted(
            entries[at:], key=lambda entry: not _has_a_part(entry, entries[at], examined)
        )
        return [*entries[:at], *later]

    unexplained = (
        n for n, (root, _) in enumerate(ranked) if root.role.hearsay and not root.role.causes
    )
    ranked = move_before(next(unexplained, len(ranked)), ranked)
    if ranked and _lacks_a_reason(ranked[0][0]):
        ranked = move_before(0, ranked)
    return [cause for _, cause in ranked]


def _lacks_a_reason(root: Located) -> bool:
    """Returns whether a finding says where the trouble is, but not why."""
    stopped = (
        root.role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
        and not root.role.causes
    )
    return bool(stopped or root.role.shows & Condition.CUT_OFF or _is_bad_path(root))


def _is_bad_path(root: Located) -> bool:
    """Returns whether a finding has measured loss or delay on the network, which does not reveal the
    reason."""
    rule = rule_of(root.reported.code)
    return is_measured(root.reported) and bool(rule and rule.may_cause & Condition.CUT_OFF)


def _has_a_part(candidate: _Ranked, symptom: _Ranked, examined: Sequence[str]) -> bool:
    """Returns whether `candidate` probably contributes to the unexplained `symptom`."""
    (root, cause), (symptom_root, symptom_cause) = candidate, symptom
    if root is symptom_root or not root.role.causes:
        return False
    if _is_bad_path(symptom_root):
        return bool(root.role.certain & _OF_PATHS and root.on & symptom_root.on) and _as_grave(
            candidate, symptom_root
        )
    same_subject = related(root.reported.finding.about, symptom_root.reported.finding.about)
    if symptom_root.role.shows & Condition.CUT_OFF:
        # The node itself drops the packets, so a local finding that could drop them is more than a risk.
        is_local = (
            bool(root.on & symptom_root.on)
            and not root.role.shows
            and not is_measured(root.reported)
        )
        return (
            is_local
            and same_subject
            and bool(root.role.causes & Condition.CUT_OFF)
            and current(cause.findings)
        )
    if not symptom_root.role.hearsay:
        return _sets_apart(root, symptom_cause, symptom_root, examined)
    rule = rule_of(root.reported.code)
    may_cut = (
        rule and rule.may_cause & Condition.CUT_OFF and root.role.effects & symptom_root.role.shows
    )
    return _as_grave(candidate, symptom_root) or bool(
        may_cut and current(cause.findings) and same_subject
    )


def _as_grave(candidate: _Ranked, symptom: Located) -> bool:
    """Returns whether `candidate` is a defect with a current consequence at least as severe as
    `symptom`."""
    root, cause = candidate
    severe = [
        consequence
        for consequence in cause.follows
        if consequence.severity >= symptom.reported.severity
    ]
    return not root.role.shows and current(severe)


def _sets_apart(
    root: Located, symptom_cause: Cause, symptom: Located, examined: Sequence[str]
) -> bool:
    """Returns whether only the failing nodes have the error `root`, and it alone would cause the same
    symptoms. Starting their daemons would not help in that case."""
    shown = reduce(or_, (role(reported).shows for reported in symptom_cause.findings))
    return (
        root.on <= symptom.on < frozenset(examined)
        and root.reported.severity >= symptom.reported.severity
        and bool(root.role.certain & shown)
        and not (root.role.shows or deliberate(root.reported))
    )


# Whether a defect is on the network path that a symptom is about. A symptom such as a missing node concerns
# the paths from the reporting node to the nodes that it names. It is explained only if each of these paths
# is cut on each of its links. So a firewall on n2 that blocks n1 explains the failed link between the two,
# but not why n3 is missing.

Path = frozenset[str]


def on_the_way(symptom: Located, causes: Mapping[int, Located]) -> list[int]:
    """Returns the positions of the `causes` that cut the paths of `symptom`, the best one first."""
    by_path = [_cutting(causes, symptom, path) for path in _paths(symptom)]
    if not all(by_path) and (symptom.paths is None or symptom.paths.exact):
        return []
    return sorted(
        {n for positions in by_path for n in positions}, key=lambda n: (_across_doubt(causes[n]), n)
    )


def _across_doubt(cause: Located) -> tuple[bool, bool]:
    """Returns a key that is lower the better `cause` explains why its node is missing.

    A daemon that is down or hangs is the best explanation. A cause that was only inferred from the symptoms
    comes last."""
    role = cause.role
    down = role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
    hangs = role.causes & (Condition.COROSYNC_HANGS | Condition.PACEMAKER_HANGS)
    return not (down or (hangs and not role.shows)), role.compares and bool(role.shows)


def _paths(symptom: Located) -> frozenset[Path]:
    """Returns the paths that a symptom is about. A symptom that names no other node has one path, which
    contains only the reporting node."""
    if symptom.paths:
        return symptom.paths.pairs
    return frozenset(symptom.on | {name} for name in symptom.named) or frozenset({symptom.on})


def _cutting(causes: Mapping[int, Located], symptom: Located, path: Path) -> list[int]:
    """Returns the positions of the causes that cut `path`, if together they cover all links of the
    symptom."""
    symptom_links = _links(symptom)
    cut_links = {
        n: _links(cause) or symptom_links
        for n, cause in causes.items()
        if _cuts(cause, symptom, path)
    }
    if not symptom_links <= {link for links in cut_links.values() for link in links}:
        return []
    return [
        number for number, links in cut_links.items() if links & symptom_links or not symptom_links
    ]


def _cuts(cause: Located, symptom: Located, path: Path) -> bool:
    """Returns whether `cause` can interrupt `path`, one of the paths of `symptom`."""
    if symptom.role.shows & Condition.QDEVICE_LOST:
        # Each node has its own connection to the quorum device.
        return not cause.role.compares and cause.on <= symptom.named
    if len(path) == 1 and not symptom.named:
        return True
    if cause.paths:
        # A ring needs all paths, so corosync drops the node at one end of a broken path. That node
        # then also loses the nodes that it can still reach.
        absent = symptom.role.hearsay and bool(symptom.role.shows & Condition.NODE_ABSENT)
        return path in cause.paths.pairs or (absent and path in cause.paths.separated)
    if cause.role.compares or not cause.named:
        return bool(cause.on & path)
    return cause.on <= path and path - cause.on <= cause.named


def _links(finding: Located) -> set[str]:
    return {
        component.name
        for component in finding.reported.finding.about
        if component.kind is Kind.LINK
    }
