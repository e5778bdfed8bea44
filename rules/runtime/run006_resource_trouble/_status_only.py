"""Explains idle resources from the cluster status alone, when the configuration is not available."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.thing import Thing, resources

from .._fence_device_blame import stopped_unfencing_device
from ._standing_still import is_explainable


class IdleResource(NamedTuple):
    """A resource that is stopped or not promoted for no visible reason."""

    instances: Instances
    waiting_members: list[str]
    """The later members of the resource's group, which wait for it."""

    @property
    def description(self) -> str:
        if self.instances.unpromoted:
            return f"no instance of '{self.instances.id}' is promoted"
        also = f", and with it {quoted(self.waiting_members)}" if self.waiting_members else ""
        return f"resource '{self.instances.id}' is stopped{also}"

    @property
    def line(self) -> str:
        # The text that a finding quotes as evidence from crm_mon.
        return f'id="{self.instances.id}" role="{self.instances.first.role}"'

    @property
    def about(self) -> tuple[Thing, ...]:
        return resources(self.instances.id, *self.waiting_members, *self.instances.first.parents)


def find_idle(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Iterator[IdleResource]:
    """Yields the resources that are stopped or not promoted, although they have not failed and nobody has
    stopped them."""
    if (
        cluster.maintenance
        or cluster.stop_all_resources
        or cluster.pending_resources
        or cluster.in_transition
    ):
        return
    if cluster.starting or (
        isinstance(pacemaker, Pacemaker) and is_explainable(cluster, pacemaker)
    ):
        return
    statuses = by_resource(cluster)
    active_bundles = {
        resource.first.parents
        for resource in statuses
        if resource.nodes and resource.first.parent_kind == "bundle"
    }
    by_parent: dict[tuple[str, ...], IdleResource] = {}
    for resource in statuses:
        if (
            (resource.nodes and not resource.unpromoted)
            or resource.is_fencing
            or resource.first.parents in active_bundles
        ):
            continue
        entry = by_parent.setdefault(
            resource.first.parents or (resource.id,), IdleResource(resource, [])
        )
        if entry.instances is not resource:
            entry.waiting_members.append(resource.id)
    for entry in by_parent.values():
        resource = entry.instances
        demoted = any(
            instance.target_role in ("Slave", "Unpromoted") for instance in resource.instances
        )
        failed = any(instance.failed for instance in resource.instances)
        # Other rules report resources that somebody has stopped or demoted, or that have failed.
        if (
            resource.should_run
            and not (demoted or failed)
            and (resource.unpromoted or not (resource.failures or resource.fail_counts))
        ):
            yield entry


def cluster_obstacle(cluster: ClusterState) -> str:
    """Returns what keeps the cluster from starting any resource, or an empty string if the status shows
    nothing."""
    device = stopped_unfencing_device(cluster)
    return obstacle_to_devices(cluster) or (
        device and f"it probably waits for '{device}' to unfence the nodes"
    )


def obstacle_to_devices(cluster: ClusterState) -> str:
    """Returns the obstacle if it is not a fence device, and so may hold back the fence devices too."""
    online = [node for node in cluster.nodes if node.online]
    # With no-quorum-policy=ignore, resources run without quorum. So missing quorum is only an obstacle if
    # nothing runs.
    running = any(
        cluster.online_names.intersection(resource.nodes) for resource in cluster.resources
    )
    if not cluster.dc and "dc" not in cluster.missing_parts:
        return "there is no designated controller"
    if not cluster.quorate and not running:
        return "the cluster has no quorum"
    if cluster.lacks_fence_device and not running:
        return "fencing is enabled, but there is no fence device"
    if online and all(node.standby or node.maintenance for node in online):
        return "every node that is online is in standby or maintenance"
    if cluster.quorate and any(node.unclean for node in cluster.nodes):
        return "a node has to be fenced first"
    return ""
