"""Decides which finding explains which.

A finding can explain another one if it causes a condition that the other one shows, or shows a
condition that leads to it. On one node, both must also be about the same link, resource or file. A
defect on another node must be on the network path that the symptom is about."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from itertools import chain

from hadoctor.condition import Condition
from hadoctor.defect import FailedWhileCutOff
from hadoctor.diagnosis.graph import CLUSTER_WIDE, PEER_SYMPTOMS, prevents_fencing
from hadoctor.diagnosis.root_causes.located import LocatedFinding
from hadoctor.diagnosis.root_causes.measurements import is_path_measurement
from hadoctor.diagnosis.root_causes.network_paths import causes_on_paths
from hadoctor.diagnosis.urgency import finding_sort_key
from hadoctor.engine.registry import is_selected
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.votequorum import DecisiveVote
from hadoctor.thing import ThingKind, related


class CauseTree:
    """A forest in which the parent of each finding is the finding that explains it best.

    Findings are identified by their position in `findings`."""

    def __init__(self, findings: Sequence[LocatedFinding]) -> None:
        self.findings = findings
        self.parents: dict[int, int] = {}
        """The position of the best explanation for each finding that has one, the most urgent finding
        first."""
        self.explained_nodes: dict[int, frozenset[str]] = {}
        """For each failure that is explained only on some of its nodes: those nodes. It has no parent."""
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
            lacking = self._nodes_lacking_needs(findings[number], best)
            if lacking and not findings[number].named_nodes <= lacking:
                self.explained_nodes[number] = lacking
            elif best >= 0:
                self.parents[number] = best

    def root(self, number: int) -> int:
        """Returns the position of the root cause of the finding at position `number`."""
        while number in self.parents:
            number = self.parents[number]
        return number

    def _nodes_lacking_needs(self, symptom: LocatedFinding, best: int) -> frozenset[str]:
        """If the best explanation of a failure is something that a node lacks for this resource, returns
        all nodes that lack something. It explains nothing on the others."""
        if best < 0 or not isinstance(symptom.reported.finding.data, FailedOn):
            return frozenset()
        cause = self.findings[best]
        if not (cause.named_nodes and self._resources[best] and cause.reported.finding.causes):
            return frozenset()
        return frozenset(
            name
            for other, resources in zip(self.findings, self._resources, strict=True)
            if other.reported.code == cause.reported.code and resources == self._resources[best]
            for name in other.named_nodes
        )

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
        if is_path_measurement(symptom.reported):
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
            # The lost node is to blame only if the quorum device cannot make up for it.
            not isinstance(cause.finding.data, DecisiveVote),
            # Prefer a cause whose root is less severe than the symptom. An error is listed anyway, but a
            # warning would look unimportant without its effects.
            self.findings[self.root(number)].reported.severity >= symptom.reported.severity,
            not common,
            finding_sort_key(cause),
            number,
        )


def _prevents_fencing(finding: LocatedFinding) -> bool:
    """Returns whether a finding says that fencing cannot work now, for the nodes that it names or for all."""
    return prevents_fencing(finding.reported, finding.role) and bool(
        finding.named_nodes or not _resource_names(finding)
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
    # A daemon's log only guesses why it is cut off. A defect that certainly does so is the better answer.
    was_cut_off = isinstance(symptom_report.finding.data, FailedWhileCutOff)
    if was_cut_off and cause.role.certain_effects & Condition.CUT_OFF and not cause.role.shows:
        return True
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
