"""Adds hints to each current problem on how its nodes differ from the healthy ones."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import cache, cached_property

from hadoctor.collect.probe.inventory import STANDARD_PATHS
from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.comparison.differences import (
    Anonymizer,
    ItemDifference,
    differences_between_nodes,
    make_anonymizer,
)
from hadoctor.diagnosis.comparison.items import FlatSnapshot, flatten
from hadoctor.diagnosis.comparison.relevance import (
    SymptomProfile,
    sort_by_relevance,
    symptom_profile,
)
from hadoctor.diagnosis.correlation import Effect, effects_of_name
from hadoctor.diagnosis.graph import causal_role, compares_nodes
from hadoctor.diagnosis.hints.origins import is_deliberate
from hadoctor.diagnosis.hints.suspects import dependencies_of_cause
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Cause
from hadoctor.facts.compared import SymptomTopic
from hadoctor.hint import Hint, HintKind
from hadoctor.phrase import listed

MAX_NODES = 4
"""The maximum number of faulty nodes to compare, and of healthy nodes to compare each of them with."""
MAX_HINTS = 6
_PACKAGES = "Inventory/packages"
"""The collection of the installed packages."""


class NodeComparer:
    """Compares faulty nodes with healthy ones. Each difference is reported once, for the first cause that
    it fits."""

    def __init__(self, snapshots: Snapshots, problems: Sequence[Cause]) -> None:
        self._members = {member.name: member for member in snapshots.members}
        self._tools = {
            origin.node: origin.tool for origin in snapshots.bundle_origins if origin.used
        }
        self._roster = Roster(snapshots.members)
        self._all_faulty = {name for problem in problems for name in self._faulty_nodes(problem)}
        self._flat_snapshot = cache(self._flatten)
        self._cached_differences = cache(self._differences)
        self._already_hinted: set[frozenset[object]] = set()

    def hints_for(self, cause: Cause) -> Iterator[Hint]:
        """Yields hints on how the nodes of `cause` differ from the healthy nodes."""
        faulty = self._faulty_nodes(cause)
        others = [name for name in self._members if name not in faulty]
        healthy = [name for name in others if name not in self._all_faulty] or others
        if not healthy and len(faulty) == 2:
            # Nothing shows which of the two nodes is at fault. One comparison is enough, as a hint names
            # both.
            faulty, healthy = faulty[:1], faulty[1:]
        for name in faulty[:MAX_NODES]:
            # Each tool collects different data, so bundles from two tools would always differ.
            peers = [peer for peer in healthy if self._tools.get(peer) == self._tools.get(name)][
                :MAX_NODES
            ]
            profile = symptom_profile([cause], self._members[name].facts)
            differences = (
                sort_by_relevance(self._cached_differences(name, tuple(peers)), profile)
                if peers
                else []
            )
            # A finding that shows no condition is a defect and not a symptom, so it is its own explanation.
            explained = not causal_role(cause.finding).shows
            depends_on = dependencies_of_cause(cause, [self._members[name].facts])
            relevant = [
                difference
                for difference in differences
                if profile.is_named_in(difference)
                or (not explained and _can_affect_failure(difference, profile, depends_on))
            ]
            for difference in relevant[:MAX_HINTS]:
                if (key := frozenset(difference)) not in self._already_hinted:
                    self._already_hinted.add(key)
                    yield Hint(
                        HintKind.DIFFERENCE, _describe_difference(difference, name, listed(peers))
                    )

    def _faulty_nodes(self, cause: Cause) -> list[str]:
        """Returns the examined nodes that a cause names, or else those that it is on."""
        blamed = self._roster.nodes_about(cause.finding) or cause.finding.on
        return [name for name in self._members if name in blamed]

    def _flatten(self, name: str) -> FlatSnapshot:
        return flatten(self._members[name].facts)

    @cached_property
    def _anonymizer(self) -> Anonymizer:
        return make_anonymizer(member.facts for member in self._members.values())

    def _differences(self, name: str, peers: tuple[str, ...]) -> list[ItemDifference]:
        """Returns the differences between a node and all of `peers`. A value in which the peers also differ
        from each other is left out."""
        anonymize = self._anonymizer

        def key(difference: ItemDifference) -> object:
            return difference.actual, difference.reference and (
                anonymize(difference.reference.label),
                anonymize(difference.reference.value or ""),
            )

        first, *more = (
            differences_between_nodes(
                self._flat_snapshot(name), self._flat_snapshot(peer), anonymize
            )
            for peer in peers
        )
        common = set(map(key, first)).intersection(*(map(key, differences) for differences in more))
        return [difference for difference in first if key(difference) in common]


def _can_affect_failure(
    difference: ItemDifference, profile: SymptomProfile, depends_on: Effect
) -> bool:
    """Returns whether the failing daemon or resource depends on a differing item, although the finding does
    not name that item. `depends_on` has the kinds of changes that can cause the failure."""
    item = difference.item
    if item.collection == _PACKAGES:
        return bool(effects_of_name(item.label.rpartition(" ")[2]) & depends_on)
    # A path counts if the cluster's own software uses it, but not if only another resource does.
    path = re.match(r"(?:mount )?(/[^\s,]*)", item.label)
    if path and path[1] not in STANDARD_PATHS:
        return bool(effects_of_name(path[1]) & depends_on)
    if SymptomTopic.NETWORK in item.topic and SymptomTopic.DAEMONS not in item.topic:
        return profile.has_topic_of(difference) and bool(depends_on & Effect.CONNECTIVITY)
    return profile.has_topic_of(difference) and bool(depends_on & ~Effect.CIB)


def _describe_difference(difference: ItemDifference, node: str, peers: str) -> str:
    label = difference.item.label
    if difference.item.value is None:
        present, missing = (node, peers) if difference.actual else (peers, node)
        return f"{label}: on {present}, but not on {missing}"
    actual, reference = ((item.value or "empty") if item else "none" for item in difference)
    return f"{label}: {actual} on {node}, but {reference} on {peers}"


MAX_COMPARED_CAUSES = 20
"""The number of causes for which nodes are compared."""


def with_differences(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with hints on how their nodes differ from the healthy ones.

    Only current problems get such hints. A finding that compares nodes already names the difference."""
    if snapshots.pasted or len(snapshots.members) < 2:
        return causes
    problems = {
        n: cause
        for n, cause in enumerate(causes[:MAX_COMPARED_CAUSES])
        if is_current_problem(cause.findings)
    }
    if not problems:
        return causes
    comparer = NodeComparer(snapshots, list(problems.values()))
    return [
        cause._replace(leads=(*cause.leads, *comparer.hints_for(cause)))
        if n in problems
        and not is_deliberate(cause)
        and (causal_role(cause.finding).shows or not compares_nodes(cause.finding.code))
        else cause
        for n, cause in enumerate(causes)
    ]
