"""Compares nodes with facts that were saved while they were healthy, for `diagnose --compare`."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.collect.snapshots import Member, make_member
from hadoctor.diagnosis.comparison.differences import ItemDifference, differences_over_time
from hadoctor.diagnosis.comparison.items import FlatSnapshot, SnapshotItem, flatten
from hadoctor.diagnosis.comparison.relevance import sort_by_relevance, symptom_profile
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Cause
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import Nature, SymptomTopic
from hadoctor.facts.node.identity import Identity
from hadoctor.hint import Comparison, FactDifference
from hadoctor.host_name import short_name
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.clusters import Cluster
from hadoctor.model.corosync import Corosync
from hadoctor.model.public.saved_cib import withheld_cib
from hadoctor.model.versions.descriptions import describe_edit
from hadoctor.model.versions.drift import add_missing_digests
from hadoctor.model.versions.edits import split_into_edits
from hadoctor.model.versions.parts import Objects, config_objects
from hadoctor.phrase import listed
from hadoctor.target import Targets
from hadoctor.util.masks import Masks

_SET_BY_PACEMAKER = ("last-lrm-refresh", "dc-version")
"""The cluster properties that Pacemaker and its tools change by themselves, and that are not compared."""


class MismatchError(Exception):
    """The saved facts are not those of these nodes. The text is for the user."""


def compare_with_saved(
    members: Sequence[Member], causes: Sequence[Cause], saved: Mapping[str, NodeSnapshot]
) -> tuple[Comparison, ...]:
    """Returns the comparison of each node with its saved facts.

    `saved` maps the path of each file to its snapshot. Raises MismatchError if the files do not match the
    nodes."""
    results = tuple(_compare_node(causes, member, saved) for member in members)
    if not any(result.path for result in results):
        saved_names, live_names = (
            listed(snapshot.name for snapshot in saved.values()),
            listed(member.name for member in members),
        )
        raise MismatchError(f"these are the facts of {saved_names}, not of {live_names}")
    return results


def _compare_node(
    causes: Sequence[Cause], live: Member, saved: Mapping[str, NodeSnapshot]
) -> Comparison:
    """Returns the comparison of one node with its saved facts, which is empty if there are none."""
    node = live.facts.get(NodeSnapshot)
    paths = _paths_for_node(node, saved) if isinstance(node, NodeSnapshot) else []
    if not paths:
        return Comparison(live.name)
    if paths[1:]:
        raise MismatchError(f"{listed(paths)} are all facts of {live.name}; name one of them")
    (path,) = paths
    earlier = make_member(path, saved[path], live.targets)
    if _is_other_cluster(live.facts, earlier.facts):
        raise MismatchError(f"these are the facts of a node {live.name} in another cluster")
    flattened = flatten(live.facts), flatten(earlier.facts)
    profile = symptom_profile(
        (cause for cause in causes if is_current_problem(cause.findings)),
        live.facts,
    )
    unsorted = [*_cib_differences(*flattened, live.targets), *differences_over_time(*flattened)]
    differences = tuple(map(_describe_change, sort_by_relevance(unsorted, profile)))
    # The facts and texts that only one of the two snapshots has, and that could not be compared.
    one_sided = tuple(sorted(flattened[0].part_names ^ flattened[1].part_names))
    return Comparison(live.name, path, saved[path].collected_at, differences, one_sided)


def _paths_for_node(node: NodeSnapshot, saved: Mapping[str, NodeSnapshot]) -> list[str]:
    """Returns the paths of the saved facts that have the same short host name as `node`."""
    name = short_name(node.name)
    return [path for path, snapshot in saved.items() if short_name(snapshot.name) == name]


def _is_other_cluster(live: Facts, saved: Facts) -> bool:
    """Returns whether saved facts come from a node with the same name in another cluster.

    Many clusters have a node1. If the machine is the same, another cluster name or nodelist is only a
    difference to report."""
    machines = {
        identity.machine_id_hash
        for facts in (live, saved)
        if isinstance(identity := facts.get(Identity), Identity)
    }
    new, old = live.get(Corosync), saved.get(Corosync)
    if len(machines) < 2 or isinstance(new, Unknown) or isinstance(old, Unknown):
        return False
    new_cluster, old_cluster = Cluster([new]), Cluster([old])
    return new_cluster.name != old_cluster.name or bool(
        new_cluster.hosts and new_cluster.hosts.isdisjoint(old_cluster.hosts)
    )


def _cib_differences(
    live: FlatSnapshot, saved: FlatSnapshot, targets: Targets
) -> Iterator[ItemDifference]:
    """Yields the differences between the two CIBs. Values are masked as in saved facts, or they would
    all differ."""
    new, old = (
        _cib_objects(withheld_cib(Masks([snapshot.cib]).text(snapshot.cib)), targets)
        for snapshot in (live, saved)
    )
    if new is None or old is None:
        return
    add_missing_digests(old, new)
    for parts in split_into_edits(old, new):
        if not all(part.name in _SET_BY_PACEMAKER for part in parts):
            text = f"CIB, {describe_edit(parts, old, new)}"
            yield ItemDifference(
                SnapshotItem(text, collection=CIB, topic=SymptomTopic.RESOURCES), None
            )


def _cib_objects(cib: bytes, targets: Targets) -> Objects | None:
    """Returns the objects in the configuration section of a CIB, or None if it cannot be read."""
    pacemaker = pacemaker_of(NodeText(CIB, cib), targets) if cib else None
    return config_objects(deep_copy(pacemaker.configuration)) if pacemaker else None


def _describe_change(difference: ItemDifference) -> FactDifference:
    item = difference.item
    # `_cib_differences` has already put the whole description into the label.
    if item.collection == CIB:
        text = item.label
    elif item.value is None:
        text = f"{item.label}: {'new' if difference.actual else 'gone'}"
    else:
        new, old = ((version.value or "empty") if version else "none" for version in difference)
        text = f"{item.label}: {new} (was {old})"
    return FactDifference(text, item.nature is Nature.STATE)
