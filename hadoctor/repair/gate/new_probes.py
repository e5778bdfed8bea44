"""Says what a new probe or a resumed monitor may set off. The simulation lets each of them succeed."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from hadoctor.collect.snapshots import Snapshots
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import Instances
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.services import UNIT_CLASSES
from hadoctor.phrase import listed
from hadoctor.repair.gate.cib_effects import Cleanup
from hadoctor.repair.gate.prediction import Unchecked
from hadoctor.repair.observe.failures import instances_in, is_cause_gone
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.observe.interruptions import Instance
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.observe.strays import examine
from hadoctor.repair.observe.unwatched import unwatched
from hadoctor.repair.work.step import Harm


def effects_of_probes(
    cleanups: Sequence[Cleanup],
    cluster: ClusterState,
    starts: Collection[Instance],
    snapshots: Snapshots | None,
) -> Iterator[Unchecked]:
    """Yields what the probes after a cleanup may set off, or leave untested.

    Pacemaker considers a resource active if its probe has failed, and restarts one that is active twice."""
    resource = instances_in(cleanups[0].resource, cluster)
    if resource is None:
        return
    doubtful = [
        cleanup.node
        for cleanup in cleanups
        if cleanup.node not in resource.nodes
        and not (snapshots and is_cause_gone(*cleanup, snapshots))
    ]
    # With only a fail count, a cleanup keeps the history, and probes nothing.
    probed = [node for node in doubtful if any(item.node == node for item in resource.failures)]
    unstarted = [node for node in doubtful if (resource.id, node) not in starts]
    is_unit = resource.first.agent.partition(":")[0] in UNIT_CLASSES
    is_single = not (resource.first.is_clone_instance or resource.is_fencing)
    if resource.nodes and probed and is_single and not is_unit:
        text = (
            f"this will probe {resource.id} on {listed(probed)}. If the probe fails too, Pacemaker"
            f" will restart it on {listed(resource.nodes)}, with everything that depends on it"
        )
        yield Unchecked(text, harm=Harm.RESTART, subjects=(resource.id,))
    elif resource.nodes and unstarted:
        yield Unchecked(
            f"this will not start {resource.id} on {listed(unstarted)}. If the cause is still there, only"
            " a later failure will show it"
        )


def effects_of_monitors(
    access: NodeAccess, status: ClusterStatus, state: ResourceHealth
) -> Iterator[Unchecked]:
    """Yields the restart of what may have stopped during maintenance, and whose monitor resumes."""
    seen = {
        (sighting.resource, status.uname(name))
        for name in status.nodes
        for sighting in examine(access.world(name), state.pacemaker)
        if sighting.runs
    }
    unseen = [
        resource.id
        for resource in unwatched(state.cluster)
        if any((resource.id, node) not in seen for node in _serving_nodes(resource))
    ]
    if unseen:
        text = (
            f"hadoctor has not seen {listed(unseen)} running. Pacemaker will restart anything that"
            " has stopped, with everything that depends on it"
        )
        yield Unchecked(text, harm=Harm.RESTART, subjects=tuple(unseen))


def _serving_nodes(resource: Instances) -> list[str]:
    """Returns where a restart would interrupt the service. Of a clone, only the primary counts."""
    return [
        node
        for instance in resource.instances
        if not instance.is_clone_instance or is_promoted(instance.role)
        for node in instance.nodes
    ]
