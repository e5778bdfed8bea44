"""Groups the instances in the cluster's status by primitive, and finds those that are down."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.node.cluster import (
    ClusterState,
    FailCount,
    Failure,
    ResourceState,
    without_instance_number,
)

INFINITY = 1_000_000


class Instances(NamedTuple):
    """The instances of one primitive."""

    id: str
    instances: tuple[ResourceState, ...]
    failures: tuple[Failure, ...]
    fail_counts: tuple[FailCount, ...]
    """The fail counts of the primitive."""

    @property
    def first(self) -> ResourceState:
        return self.instances[0]

    @property
    def is_fencing(self) -> bool:
        return self.first.agent.startswith("stonith:")

    @property
    def nodes(self) -> tuple[str, ...]:
        """Returns the nodes on which the primitive is active."""
        if len(self.instances) == 1 and len(nodes := self.first.nodes) <= 1:
            return nodes
        return tuple(dict.fromkeys(node for instance in self.instances for node in instance.nodes))

    @property
    def unpromoted(self) -> bool:
        """Returns whether it is promotable and runs, but only in the lower role."""
        roles = {instance.role for instance in self.instances if instance.active}
        return bool(roles) and roles <= {"Unpromoted", "Slave"}

    @property
    def fail_counts_at_threshold(self) -> tuple[FailCount, ...]:
        """Returns the fail counts that are high enough to ban the primitive from their nodes."""
        return tuple(
            count
            for count in self.fail_counts
            if count.failures >= INFINITY
            or (0 < count.threshold <= count.failures and count.threshold < INFINITY)
        )

    @property
    def nodes_with_failed_start(self) -> set[str]:
        """Returns the nodes on which its start has failed.

        Pacemaker lists only the last failure on a node, which can be the demote that follows a failed start.
        The fail count still shows that start, because a failed demote does not raise it to INFINITY."""
        banned = {count.node for count in self.fail_counts if count.failures >= INFINITY}
        return {
            failure.node
            for failure in self.failures
            if failure.task == "start" or (failure.task == "demote" and failure.node in banned)
        }

    @property
    def stopped(self) -> bool:
        """Returns whether somebody has stopped it, or its group or clone."""
        return any(
            instance.target_role.lower() == "stopped" or instance.disabled
            for instance in self.instances
        )

    @property
    def should_run(self) -> bool:
        """Returns whether it should run, according to its own settings."""
        return not self.stopped and all(
            instance.managed and not instance.orphaned for instance in self.instances
        )


@lru_cache(maxsize=4)
def by_resource(cluster: ClusterState) -> tuple[Instances, ...]:
    """Returns the instances grouped by primitive, in crm_mon's order. The IDs have no instance numbers:
    `ping:1` becomes `ping`."""
    instances: dict[str, list[ResourceState]] = {}
    for resource in cluster.resources:
        instances.setdefault(without_instance_number(resource.id), []).append(resource)
    failures: dict[str, list[Failure]] = {}
    for failure in cluster.failures:
        failures.setdefault(without_instance_number(failure.resource), []).append(failure)
    counts: dict[str, list[FailCount]] = {}
    for count in cluster.fail_counts:
        counts.setdefault(without_instance_number(count.resource), []).append(count)
    return tuple(
        Instances(name, tuple(states), tuple(failures.get(name, ())), tuple(counts.get(name, ())))
        for name, states in instances.items()
    )


def can_start_resources(cluster: ClusterState) -> bool:
    """Returns whether the cluster could start resources, and is not already doing so."""
    has_usable_node = any(
        node.online and not (node.standby or node.maintenance or node.pending)
        for node in cluster.nodes
    )
    quorate = cluster.quorate or cluster.no_quorum_policy == "ignore"
    # Work in progress means that resources may be about to start. That does not apply while a node
    # is unclean: the cluster then stays in transition until fencing succeeds, which may be never.
    busy = cluster.in_transition and not any(node.unclean for node in cluster.nodes)
    return (
        has_usable_node
        and quorate
        and not (cluster.maintenance or cluster.stop_all_resources or busy)
    )


def stopped_resources(cluster: ClusterState) -> dict[str, Instances]:
    """Returns the primitives that run nowhere, by ID and without fence devices. A bundle of which nothing
    runs is listed instead of its parts."""
    return {resource.id: resource for resource in _stopped(cluster)}


@lru_cache(maxsize=4)
def _stopped(cluster: ClusterState) -> tuple[Instances, ...]:
    merged = with_bundles_merged(cluster)
    return tuple(resource for resource in merged if not (resource.nodes or resource.is_fencing))


def with_bundles_merged(cluster: ClusterState) -> Iterator[Instances]:
    """Yields the primitives outside of bundles, then each bundle as one resource."""
    bundles: dict[str, list[Instances]] = {}
    for resource in by_resource(cluster):
        if resource.first.parent_kind == "bundle" and resource.first.parents:
            bundles.setdefault(resource.first.parents[0], []).append(resource)
        else:
            yield resource
    for name, parts in bundles.items():
        yield Instances(
            name,
            tuple(instance._replace(parents=()) for part in parts for instance in part.instances),
            tuple(failure for part in parts for failure in part.failures),
            tuple(count for part in parts for count in part.fail_counts),
        )
