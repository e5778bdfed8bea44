"""Arranges the findings of all nodes as root causes with their consequences.

Each cause names the nodes that have the defect, and the nodes that it affects."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from functools import reduce
from itertools import chain
from operator import or_

from hadoctor.collect.snapshots import Roster
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import (
    CLUSTER_WIDE,
    DEFECT_ON_NAMED_NODES,
    PEER_SYMPTOMS,
    UNOBSERVABLE,
    LocatedFinding,
    causal_role,
    cause_sort_key,
    finding_sort_key,
    is_current_problem,
    is_measured,
    locate_findings,
    may_be_deliberate,
    when_of,
)
from hadoctor.engine import Cause
from hadoctor.engine.duplicates import best_informed
from hadoctor.engine.registry import is_selected, rule_of
from hadoctor.facts.node.cluster import FailedOn
from hadoctor.facts.node.packet_paths import Trail
from hadoctor.finding import Reported, Severity
from hadoctor.rule import When
from hadoctor.thing import ThingKind, related


def group_by_cause(
    findings: Iterable[Reported], roster: Roster
) -> tuple[list[Cause], list[Reported]]:
    """Returns the root causes, the likeliest first, and the findings of severity info.

    A finding that several nodes report appears once."""
    located = locate_findings(findings, roster)
    tree = CauseTree(located)
    consequences_by_root: dict[Hashable, list[LocatedFinding]] = {}
    for parent in sorted(
        # The consequences are listed with the most severe first, and comparisons before the findings of
        # single nodes.
        tree.parents,
        key=lambda n: (-located[n].reported.severity, not located[n].role.compares_nodes),
    ):
        consequences_by_root.setdefault(located[tree.root(parent)].key, []).append(located[parent])
    scored = []
    for root in _merge_across_nodes(
        finding
        for n, finding in enumerate(located)
        if finding.is_warning_or_error and n not in tree.parents
    ):
        consequences = consequences_by_root.pop(root.key, [])
        cause = _build_cause(root, consequences, roster)
        scored.append(
            (cause_sort_key(cause, _indirectness(root, consequences, cause, roster)), root, cause)
        )
    infos = _merge_across_nodes(finding for finding in located if not finding.is_warning_or_error)
    ranked = [(root, cause) for _, root, cause in sorted(scored, key=lambda entry: entry[0])]
    return (
        defects_first(ranked, roster.examined_names),
        [info.reported._replace(on=roster.ordered(_defect_nodes(info))) for info in infos],
    )


def _defect_nodes(finding: LocatedFinding) -> frozenset[str]:
    """Returns the nodes that have the defect, which need not be the nodes that report it."""
    data = finding.reported.finding.data
    # A failed resource names the nodes where it failed. A traced packet path says whether the other node is
    # at fault.
    on_peer = isinstance(data, FailedOn) or (isinstance(data, Trail) and data.peer_at_fault)
    elsewhere = (
        finding.named_nodes
        and (on_peer or finding.role.shows & DEFECT_ON_NAMED_NODES)
        and not finding.role.compares_nodes
    )
    return finding.named_nodes if elsewhere else finding.on_nodes


def _indirectness(
    root: LocatedFinding, consequences: Sequence[LocatedFinding], cause: Cause, roster: Roster
) -> tuple[int, bool]:
    """Returns a sort key that is higher the more likely the real defect is somewhere else.

    If several nodes were examined, any defect on them ranks before a symptom that nothing explains. If two
    partitions report each other as missing, the smaller one has probably dropped out; if they are equally
    large, the one without quorum has."""
    if not root.role.is_peer_symptom or len(roster.examined_names) == 1:
        return 0, False
    lacks_quorum = any(consequence.role.shows & Condition.NO_QUORUM for consequence in consequences)
    return len(cause.finding.on), lacks_quorum and bool(root.role.shows & Condition.NODE_ABSENT)


def _merge_across_nodes(findings: Iterable[LocatedFinding]) -> list[LocatedFinding]:
    """Returns the findings with equal ones from different nodes merged. A finding that one node reports
    twice, for two lines of a file, is not merged."""
    by_key: dict[Hashable, list[LocatedFinding]] = {}
    for finding in findings:
        group = by_key.setdefault(finding.key, [])
        position = next(
            (n for n, earlier in enumerate(group) if not earlier.on_nodes & finding.on_nodes), None
        )
        if position is not None:
            best = best_informed(group[position].reported, finding.reported)
            group[position] = group[position]._replace(
                reported=best, on_nodes=group[position].on_nodes | finding.on_nodes
            )
        else:
            group.append(finding)
    return [finding for group in by_key.values() for finding in group]


def _blames_named_node(root: LocatedFinding, roster: Roster) -> bool:
    """Returns whether a symptom points to a defect on the one node that it names.

    That is so if several other nodes have the same trouble with that node. If ssh cannot reach the node
    either, weaker evidence is enough: one failed link, or packets that several other nodes drop."""
    if len(root.named_nodes) != 1:
        return False
    shows, several = root.role.shows, len(root.on_nodes) > 1 and not root.role.compares_nodes
    if several and shows & PEER_SYMPTOMS:
        return True
    weak_evidence = shows == Condition.LINK_DOWN or (several and bool(shows & Condition.CUT_OFF))
    return weak_evidence and root.named_nodes.isdisjoint(roster.examined_names)


def _build_cause(root: LocatedFinding, consequences: list[LocatedFinding], roster: Roster) -> Cause:
    """Returns the cause for a root finding, with the nodes at fault and the nodes affected."""
    blamed = root.named_nodes if _blames_named_node(root, roster) else _defect_nodes(root)
    affected = root.on_nodes.union(*(consequence.on_nodes for consequence in consequences)) - blamed
    return Cause(
        root.reported._replace(on=roster.ordered(blamed), affects=roster.ordered(affected)),
        tuple(
            consequence.reported._replace(
                on=roster.ordered(consequence.on_nodes), follows_from=root.reported.code
            )
            for consequence in _merge_across_nodes(consequences)
        ),
    )


class CauseTree:
    """A forest in which the parent of each finding is the finding that explains it best.

    Findings are identified by their position in `findings`."""

    def __init__(self, findings: Sequence[LocatedFinding]) -> None:
        self.findings = findings
        self.parents: dict[int, int] = {}
        """The position of the best explanation for each finding that has one, the most urgent finding
        first."""
        ranks = {
            n: finding_sort_key(finding.reported)
            for n, finding in enumerate(findings)
            if finding.is_warning_or_error
        }
        order = sorted(ranks, key=ranks.__getitem__)
        self._resources = [_resource_names(finding) for finding in findings]
        # A large cluster has thousands of findings but few kinds of them, so they are tested by kind.
        self._by_kind: dict[Hashable, list[int]] = {}
        self._by_key: dict[Hashable, list[LocatedFinding]] = {}
        for number in order:
            finding = findings[number]
            self._by_key.setdefault(finding.key, []).append(finding)
            blocks = finding.reported.finding.blocks
            if finding.role.effects or finding.role.shows or finding.role.explains or blocks:
                kind = finding.reported.code, finding.reported.severity, finding.role, blocks
                self._by_kind.setdefault(kind, []).append(number)
        blockers = [n for n in order if _prevents_fencing(findings[n])]
        self._fencing_blockers = {
            number: own
            for number in order
            if (own := [n for n in blockers if _waits_for_fencing(findings[number], findings[n])])
        }
        """For each finding that waits for a fencing: the findings that say why it cannot work."""
        for number in order:
            # Skip a candidate that this finding itself explains, as that would make a cycle.
            candidates = chain(
                self._fencing_blockers.get(number, ()), self._candidates(findings[number])
            )
            best = next((n for n in candidates if self.root(n) != number), -1)
            if best >= 0:
                self.parents[number] = best

    def root(self, number: int) -> int:
        """Returns the position of the root cause of the finding at position `number`."""
        while number in self.parents:
            number = self.parents[number]
        return number

    def _candidates(self, symptom: LocatedFinding) -> Iterator[int]:
        """Yields the positions of the findings that can explain `symptom`, the best one first."""
        # For a comparison of nodes, the findings that show the defect on the blamed nodes come first, and
        # among them those that keep a daemon from starting.
        clues = (
            clue
            for clue in symptom.supporting_findings
            if self.findings[clue].reported.severity >= symptom.reported.severity
        )
        yield from sorted(clues, key=lambda n: self.findings[n].reported.finding.blocks is None)
        possible = self._possible_causes(symptom, symptom.role.shows)
        # The owner of an address notices that a second host uses it, but that host is at fault.
        if is_measured(symptom.reported):
            for component in symptom.reported.finding.about:
                if component.kind is ThingKind.ADDRESS:
                    yield from (
                        n
                        for n, cause in possible.items()
                        if component in (cause.reported.finding.data, *cause.reported.finding.about)
                    )
        peer_conditions = symptom.role.shows & PEER_SYMPTOMS
        # Then come the causes on the same node, except for a comparison that shows trouble between nodes.
        # Then those on any node that reports the same cluster-wide symptom, and last those on the network
        # paths.
        if not (peer_conditions and symptom.role.compares_nodes):
            yield from self._local_causes(symptom, possible, symptom.on_nodes)
        if possible and symptom.role.shows & CLUSTER_WIDE:
            everywhere = symptom.on_nodes.union(
                *(same.on_nodes for same in self._by_key[symptom.key])
            )
            yield from self._local_causes(symptom, possible, everywhere)
        if peer_conditions:
            remote = self._possible_causes(symptom, peer_conditions)
            yield from causes_on_paths(
                symptom, {n: cause for n, cause in remote.items() if not cause.role.is_peer_symptom}
            )

    def _possible_causes(
        self, symptom: LocatedFinding, shown: Condition
    ) -> dict[int, LocatedFinding]:
        """Returns the findings, on any node, that can explain the conditions `shown` of `symptom`."""
        kinds = (
            numbers
            for numbers in self._by_kind.values()
            if _can_explain(self.findings[numbers[0]], symptom, shown)
        )
        return {number: self.findings[number] for numbers in kinds for number in numbers}

    def _local_causes(
        self, symptom: LocatedFinding, possible: dict[int, LocatedFinding], nodes: frozenset[str]
    ) -> list[int]:
        """Returns the positions of the `possible` causes that are on `nodes` and are about the same
        things as `symptom`, the best one first."""
        # Leave out the causes that are about other resources. `related` below would do that too, but much
        # more slowly if a thousand resources are down.
        resources, resources_of = _resource_names(symptom), self._resources
        local = {
            n: cause
            for n, cause in possible.items()
            if not (resources and resources_of[n] and resources.isdisjoint(resources_of[n]))
            and cause.on_nodes & nodes
        }
        if symptom.role.shows & PEER_SYMPTOMS:
            # A comparison explains trouble between nodes only if it concerns the network paths of that
            # symptom, so it is left to `causes_on_paths`.
            local = {n: cause for n, cause in local.items() if not cause.role.compares_nodes}
        about = symptom.reported.finding.about
        several_links = sum(component.kind is ThingKind.LINK for component in about) > 1
        fitting = []
        for number, cause in local.items():
            cause_about = cause.reported.finding.about
            if several_links:
                # `related` requires a cause to affect all links of the symptom. So the findings of one rule
                # about different links count together.
                same_rule = (
                    sibling.reported
                    for sibling in local.values()
                    if sibling.reported.code == cause.reported.code
                )
                cause_about += tuple(
                    component
                    for reported in same_rule
                    for component in reported.finding.about
                    if component.kind is ThingKind.LINK
                )
            if related(cause_about, about):
                fitting.append(number)
        fitting += self._file_rejections(symptom, nodes)
        return sorted(fitting, key=lambda n: self._sort_key(n, symptom))

    def _file_rejections(self, symptom: LocatedFinding, nodes: frozenset[str]) -> Iterator[int]:
        """Yields the positions of the findings that make the daemon of `symptom` reject a file that it
        needs."""
        files = tuple(
            component.name
            for component in symptom.reported.finding.about
            if component.kind is ThingKind.FILE
        )
        if not files:
            return
        for numbers in self._by_kind.values():
            # All findings of a kind have the same code and severity, so the first one stands for them.
            sample = self.findings[numbers[0]].reported
            blocking = sample.finding.blocks and sample.severity >= symptom.reported.severity
            if not blocking or sample.code == symptom.reported.code:
                continue
            for number in numbers:
                cause = self.findings[number]
                if cause.on_nodes & nodes and cause.reported.finding.at.source.name.endswith(files):
                    yield number

    def _sort_key(self, number: int, symptom: LocatedFinding) -> tuple[object, ...]:
        """Returns a key that is lower the better the finding at position `number` explains `symptom`."""
        cause = self.findings[number].reported
        common = set(cause.finding.about).intersection(symptom.reported.finding.about)
        return (
            # A constraint on the same resource is a better explanation than a lost node.
            not any(component.kind is ThingKind.RESOURCE for component in common),
            # Resources do not wait for a lost node, but for its fencing.
            number not in self._fencing_blockers,
            # Prefer a cause whose root is less severe than the symptom. An error is listed anyway, but a
            # warning would look unimportant without its effects.
            self.findings[self.root(number)].reported.severity >= symptom.reported.severity,
            not common,
            finding_sort_key(cause),
            number,
        )


def _prevents_fencing(finding: LocatedFinding) -> bool:
    """Returns whether a finding says that fencing cannot work now, for the nodes that it names or for all."""
    role, reported = finding.role, finding.reported
    return (
        bool(
            (role.shows | role.certain_effects)
            & (Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED)
        )
        # A cut network or a hung daemon makes fencing fail only as one of many consequences.
        and not role.causes & UNOBSERVABLE
        and reported.severity is Severity.ERROR
        and bool(finding.named_nodes or not _resource_names(finding))
    )


def _waits_for_fencing(symptom: LocatedFinding, blocker: LocatedFinding) -> bool:
    """Returns whether `symptom` waits for a fencing that `blocker` prevents."""
    waiting = Condition.NODE_UNCLEAN | Condition.FENCING_PENDING | Condition.RESOURCE_STOPPED
    return bool(
        symptom is not blocker
        and symptom.role.shows & waiting
        and symptom.named_nodes & (blocker.named_nodes or symptom.named_nodes)
    )


def _resource_names(finding: LocatedFinding) -> frozenset[str]:
    return frozenset(
        component.name
        for component in finding.reported.finding.about
        if component.kind is ThingKind.RESOURCE
    )


def _can_explain(cause: LocatedFinding, symptom: LocatedFinding, shown: Condition) -> bool:
    """Returns whether `cause` can explain the conditions `shown` of `symptom`, regardless of their
    nodes."""
    cause_report, symptom_report = cause.reported, symptom.reported
    # A rule does not explain itself, unless its findings each state what they show, as those about log
    # messages do.
    if cause_report.code == symptom_report.code and not cause_report.finding.shows:
        return False
    if cause.role.shows & PEER_SYMPTOMS and shown & Condition.CUT_OFF:
        # `cause` is itself only a symptom of the network failure that `symptom` has measured.
        return False
    # If both show the same condition, the one with the better evidence explains the other.
    if shown_by_both := cause.role.shows & symptom.role.shows:
        effects = shown_by_both if cause.role.evidence > symptom.role.evidence else Condition.NONE
    elif cause.role.compares_nodes and not shown & PEER_SYMPTOMS:
        # A difference between nodes explains a local symptom only if it causes that directly.
        effects = cause.role.causes
    else:
        effects = cause.role.effects
    # A less severe finding explains only what it certainly causes. Otherwise, a rule may also list the
    # findings that it `explains`.
    if cause_report.severity < symptom_report.severity:
        return bool(effects & shown & cause.role.certain_effects)
    return bool(effects & shown) or is_selected(symptom_report, cause.role.explains)


_PATH_CONDITIONS = (
    Condition.CUT_OFF | Condition.NODE_ABSENT | Condition.LINK_DOWN | Condition.PACKETS_LOST
)
_RankedCause = tuple[LocatedFinding, Cause]


def defects_first(ranked: Sequence[_RankedCause], examined_nodes: Sequence[str]) -> list[Cause]:
    """Returns the causes in order, with contributing defects moved before the first unexplained symptom."""

    def move_before(at: int, entries: Sequence[_RankedCause]) -> list[_RankedCause]:
        later = sorted(
            entries[at:], key=lambda entry: not _contributes_to(entry, entries[at], examined_nodes)
        )
        return [*entries[:at], *later]

    unexplained = (
        n
        for n, (root, _) in enumerate(ranked)
        if root.role.is_peer_symptom and not root.role.causes
    )
    ranked = move_before(next(unexplained, len(ranked)), ranked)
    if ranked and _lacks_a_reason(ranked[0][0]):
        ranked = move_before(0, ranked)
    return [cause for _, cause in _measured_first(ranked)]


_SEPARATING = (
    _PATH_CONDITIONS & ~Condition.PACKETS_LOST | Condition.PACKETS_REJECTED | Condition.NO_RING
)
"""The conditions that can split nodes from each other."""


def _measured_first(ranked: Sequence[_RankedCause]) -> list[_RankedCause]:
    """Returns the causes with each guess moved below the measured defects that can separate the same nodes. A
    guess is a finding whose cause is only what remains after others were ruled out."""
    ordered = list(ranked)
    for guess in (entry for entry in ranked if entry[0].reported.finding.by_exclusion):
        at = next(n for n, entry in enumerate(ordered) if entry is guess)
        ordered[at:] = sorted(ordered[at:], key=lambda entry: not _outranks(entry[0], guess[0]))
    return ordered


def _outranks(measured: LocatedFinding, guess: LocatedFinding) -> bool:
    """Returns whether `measured` is a present defect that can separate the nodes that `guess` is about."""
    role, reported = measured.role, measured.reported
    separates = role.certain_effects & _SEPARATING or (
        is_measured(reported) and role.causes & _SEPARATING
    )
    nodes = guess.on_nodes.union(guess.named_nodes, *(guess.paths.pairs if guess.paths else ()))
    links = link_names(measured)
    return bool(
        separates
        and not reported.finding.by_exclusion
        and when_of(reported) in (When.NOW, When.NOW_WITHOUT_OUTAGE)
        and measured.on_nodes & nodes
        and (not measured.named_nodes or not guess.named_nodes or measured.named_nodes <= nodes)
        and (not links or links >= link_names(guess))
    )


def _lacks_a_reason(root: LocatedFinding) -> bool:
    """Returns whether a finding says where the trouble is, but not why."""
    stopped = (
        root.role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
        and not root.role.causes
    )
    return bool(stopped or root.role.shows & Condition.CUT_OFF or _is_bad_path(root))


def _is_bad_path(root: LocatedFinding) -> bool:
    """Returns whether a finding has measured loss or delay on the network, which does not reveal the
    reason."""
    rule = rule_of(root.reported.code)
    return is_measured(root.reported) and bool(rule and rule.may_cause & Condition.CUT_OFF)


def _contributes_to(
    candidate: _RankedCause, symptom: _RankedCause, examined_nodes: Sequence[str]
) -> bool:
    """Returns whether `candidate` probably contributes to the unexplained `symptom`."""
    (root, cause), (symptom_root, symptom_cause) = candidate, symptom
    if root is symptom_root or not root.role.causes:
        return False
    if _is_bad_path(symptom_root):
        return bool(
            root.role.certain_effects & _PATH_CONDITIONS and root.on_nodes & symptom_root.on_nodes
        ) and _has_equally_severe_effect(candidate, symptom_root)
    same_subject = related(root.reported.finding.about, symptom_root.reported.finding.about)
    if symptom_root.role.shows & Condition.CUT_OFF:
        # The symptom shows that packets are being dropped on this node. So a finding on the same node that
        # could drop them is probably the reason, and not just a risk.
        is_local = (
            bool(root.on_nodes & symptom_root.on_nodes)
            and not root.role.shows
            and not is_measured(root.reported)
        )
        return (
            is_local
            and same_subject
            and bool(root.role.causes & Condition.CUT_OFF)
            and is_current_problem(cause.findings)
        )
    if not symptom_root.role.is_peer_symptom:
        return _is_only_on_failing_nodes(root, symptom_cause, symptom_root, examined_nodes)
    rule = rule_of(root.reported.code)
    may_cut = (
        rule and rule.may_cause & Condition.CUT_OFF and root.role.effects & symptom_root.role.shows
    )
    return _has_equally_severe_effect(candidate, symptom_root) or bool(
        may_cut and is_current_problem(cause.findings) and same_subject
    )


def _has_equally_severe_effect(candidate: _RankedCause, symptom: LocatedFinding) -> bool:
    """Returns whether `candidate` is a defect with a current consequence at least as severe as
    `symptom`."""
    root, cause = candidate
    severe = [
        consequence
        for consequence in cause.consequences
        if consequence.severity >= symptom.reported.severity
    ]
    return not root.role.shows and is_current_problem(severe)


def _is_only_on_failing_nodes(
    root: LocatedFinding,
    symptom_cause: Cause,
    symptom: LocatedFinding,
    examined_nodes: Sequence[str],
) -> bool:
    """Returns whether only the failing nodes have the error `root`, and it alone would cause the same
    symptoms. Starting their daemons would not help in that case."""
    shown = reduce(or_, (causal_role(reported).shows for reported in symptom_cause.findings))
    return (
        # The error is only on nodes with the symptom, and at least one examined node lacks the symptom.
        root.on_nodes <= symptom.on_nodes < frozenset(examined_nodes)
        and root.reported.severity >= symptom.reported.severity
        and bool(root.role.certain_effects & shown)
        and not (root.role.shows or may_be_deliberate(root.reported))
    )


NodePath = frozenset[str]


def causes_on_paths(symptom: LocatedFinding, causes: Mapping[int, LocatedFinding]) -> list[int]:
    """Returns the positions of the `causes` that cut the paths of `symptom`, the best one first."""
    by_path = [_causes_cutting(causes, symptom, path) for path in _symptom_paths(symptom)]
    # Every path needs a cause, unless the paths were only inferred (not observed) and may include some that
    # work.
    if not all(by_path) and (symptom.paths is None or symptom.paths.is_observed):
        return []
    return sorted(
        {n for positions in by_path for n in positions},
        key=lambda n: (_remote_cause_key(causes[n]), n),
    )


def _remote_cause_key(cause: LocatedFinding) -> tuple[bool, bool]:
    """Returns a key that is lower the better `cause` explains why its node is missing.

    A daemon that is down or hangs is the best explanation. A cause that was only inferred from the symptoms
    comes last."""
    role = cause.role
    down = role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
    hangs = role.causes & (Condition.COROSYNC_HANGS | Condition.PACEMAKER_HANGS)
    return not (down or (hangs and not role.shows)), role.compares_nodes and bool(role.shows)


def _symptom_paths(symptom: LocatedFinding) -> frozenset[NodePath]:
    """Returns the paths that a symptom is about. A symptom that names no other node has one path, which
    contains only the reporting node."""
    if symptom.paths:
        return symptom.paths.pairs
    return frozenset(symptom.on_nodes | {name} for name in symptom.named_nodes) or frozenset(
        {symptom.on_nodes}
    )


def _causes_cutting(
    causes: Mapping[int, LocatedFinding], symptom: LocatedFinding, path: NodePath
) -> list[int]:
    """Returns the positions of the causes that cut `path`, if together they cover all links of the
    symptom."""
    symptom_links = link_names(symptom)
    cut_links = {
        n: link_names(cause) or symptom_links
        for n, cause in causes.items()
        if _cuts_path(cause, symptom, path)
    }
    if not symptom_links <= {link for links in cut_links.values() for link in links}:
        return []
    return [
        number for number, links in cut_links.items() if links & symptom_links or not symptom_links
    ]


def _cuts_path(cause: LocatedFinding, symptom: LocatedFinding, path: NodePath) -> bool:
    """Returns whether `cause` can interrupt `path`, one of the paths of `symptom`."""
    if symptom.role.shows & Condition.QDEVICE_LOST:
        # Each node has its own connection to the quorum device.
        return not cause.role.compares_nodes and cause.on_nodes <= symptom.named_nodes
    if len(path) == 1 and not symptom.named_nodes:
        # The symptom names no other node, so a cause on any node may explain it.
        return True
    if cause.paths:
        # A ring needs all paths, so corosync drops the node at one end of a broken path. That node
        # then also loses the nodes that it can still reach.
        absent = symptom.role.is_peer_symptom and bool(symptom.role.shows & Condition.NODE_ABSENT)
        return path in cause.paths.pairs or (absent and path in cause.paths.separated_pairs)
    # A cause that names no peer cuts all paths of its node. One that names peers cuts only the paths to
    # them.
    if cause.role.compares_nodes or not cause.named_nodes:
        return bool(cause.on_nodes & path)
    return cause.on_nodes <= path and path - cause.on_nodes <= cause.named_nodes


def link_names(finding: LocatedFinding) -> set[str]:
    return {
        component.name
        for component in finding.reported.finding.about
        if component.kind is ThingKind.LINK
    }
