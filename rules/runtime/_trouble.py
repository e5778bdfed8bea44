"""Classifies what is wrong with a resource or fence device, as Pacemaker reports it."""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.node.action_failures import effective_exit_code
from hadoctor.facts.node.cluster import ClusterState, Failure, ResourceState
from hadoctor.facts.node.instances import Instances, by_resource

NO_PERMISSION = 4
"""OCF_ERR_PERM, which Pacemaker also reports if the agent itself is not executable."""

INCONCLUSIVE_CODES = (2, 3, NO_PERMISSION, 5, 6)
"""The exit codes of an agent that could not check its service, for example because it is not installed."""


class TroubleKind(Enum):
    """The kinds of trouble, the worst first. A resource has only one of them."""

    BLOCKED = "is blocked"
    ACTIVE_ON_SEVERAL_NODES = "is active on several nodes"
    FAILED = "has failed"
    STOPPED = "is stopped"
    FAILED_STATE_UNKNOWN = "has failed, and may or may not be running"
    ORPHANED = "is no longer configured"
    BANNED = "can no longer run on some nodes"
    RECOVERED = "failed earlier"


class ResourceTrouble(NamedTuple):
    """A resource with all its instances, and the kind of trouble that it is in."""

    instances: Instances
    kind: TroubleKind
    agent: str = ""
    """The agent according to the configuration. A status does not show the agent of a clone."""
    pasted: bool = False
    """Whether it comes from a pasted status. The message then names all failures, because the short forms
    of a finding have no notes."""

    @property
    def failures(self) -> tuple[Failure, ...]:
        """Returns the failures, first the one that explains the trouble: a failed stop, if the resource is
        blocked."""
        blocked = self.kind is TroubleKind.BLOCKED
        return tuple(
            sorted(
                self.instances.failures,
                key=lambda failure: not (blocked and failure.task == "stop"),
            )
        )


def find_troubles(
    cluster: ClusterState, *kinds: TroubleKind, of_fence_devices: bool = False
) -> Iterator[ResourceTrouble]:
    """Yields the resources with one of these kinds of trouble. With `of_fence_devices`, yields the fence
    devices instead."""
    for trouble in _all_troubles(cluster):
        if trouble.kind in kinds and trouble.instances.is_fencing == of_fence_devices:
            yield trouble


@lru_cache(maxsize=4)
def _all_troubles(cluster: ClusterState) -> tuple[ResourceTrouble, ...]:
    """Returns all resources in trouble, with a cache because each kind has its own rule."""
    online = cluster.online_names
    return tuple(
        ResourceTrouble(instances, kind, pasted=cluster.is_pasted)
        for instances in by_resource(cluster)
        if (kind := _classify(instances, cluster, online))
    )


def _classify(
    resource: Instances, cluster: ClusterState, online: frozenset[str]
) -> TroubleKind | None:
    """Returns the worst kind of trouble that a resource has, or None if there is nothing to report."""
    if not resource.first.role:
        return TroubleKind.FAILED_STATE_UNKNOWN
    # Without quorum the cluster starts nothing, unless its policy is to ignore that. The policy is empty
    # for a pasted status, which does not show it.
    quorate = cluster.quorate or cluster.no_quorum_policy in ("ignore", "")
    may_start = quorate and not cluster.stop_all_resources and not cluster.maintenance
    # Pacemaker also counts a resource as active on a node where its agent could not check it. Such nodes do
    # not show that it runs twice.
    known_nodes = online - {
        failure.node
        for failure in resource.failures
        if effective_exit_code(failure) in INCONCLUSIVE_CODES
    }
    # A pasted status may end before its failed actions. It is then unknown whether the agent could check
    # the resource, so failed instances do not count.
    is_truncated = cluster.is_pasted and not resource.failures
    active_twice = any(
        _is_active_twice(instance, known_nodes)
        for instance in resource.instances
        if not (is_truncated and instance.failed)
    )
    # With multiple-active=block, a resource that is active twice is also blocked.
    if any(instance.blocked for instance in resource.instances) and (
        resource.failures or not active_twice
    ):
        return TroubleKind.BLOCKED
    if active_twice:
        return TroubleKind.ACTIVE_ON_SEVERAL_NODES
    if any(instance.failed and not instance.ignored for instance in resource.instances):
        return TroubleKind.FAILED
    if (
        resource.should_run
        and may_start
        and not resource.nodes
        and (resource.fail_counts_at_threshold or resource.failures)
    ):
        return TroubleKind.STOPPED
    if resource.first.orphaned and resource.nodes:
        return TroubleKind.ORPHANED
    if resource.fail_counts_at_threshold:
        return TroubleKind.BANNED
    # A failed promote is not RECOVERED while no instance is promoted. For a pasted status, RUN280 reports
    # the resource and quotes that failure.
    awaits_promotion = (
        cluster.is_pasted
        and resource.unpromoted
        and any(failure.task == "promote" for failure in resource.failures)
    )
    return TroubleKind.RECOVERED if resource.failures and not awaits_promotion else None


def _is_active_twice(instance: ResourceState, known_nodes: frozenset[str]) -> bool:
    """Returns whether an instance that may run only once is active on several nodes.

    `known_nodes` are the nodes whose state the cluster knows. Several nodes may use a fence device."""
    moving = instance.role.lower() == "migrating"
    fencing = instance.agent.startswith("stonith:")
    return (
        not (instance.is_clone_instance or fencing or moving)
        and len(known_nodes & set(instance.nodes)) > 1
    )
