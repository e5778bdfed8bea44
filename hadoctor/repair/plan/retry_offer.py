"""Decides whether a run offers to retry a failed resource.

The plan, the order of its jobs and the last line all read this answer. So "run this again" is only said if
a retry will follow."""

from __future__ import annotations

from enum import Enum, auto

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.facts.node.action_failures import effective_exit_code
from hadoctor.facts.node.instances import Instances
from hadoctor.repair.observe.failures import (
    cause_in_view,
    instances_of,
    is_cause_gone,
    nodes_with_failures,
)
from hadoctor.repair.plan.planners.failures import HARD_ERRORS, may_have_left_copy, was_not_executed


class RetryOffer(Enum):
    NOW = auto()
    AFTER_CORRECTION = auto()
    """The cause is in view on each node where the resource has failed."""
    ONLY_WITH_SELECT = auto()
    """It would move a service that runs to a node where it may fail again."""
    BY_HAND = auto()
    """A copy may be left that its agent can no longer find."""


def retry_offer(resource: str, snapshots: Snapshots, *, interrupts: bool = False) -> RetryOffer:
    """Returns when the retry of a resource is offered. `interrupts` says that the gate predicts an outage
    of a service that clients can use."""
    instances, nodes = instances_of(resource, snapshots), nodes_to_retry(resource, snapshots)
    if instances and may_have_left_copy(instances) and _has_hard_error(instances):
        return RetryOffer.BY_HAND
    if not (instances and nodes):
        return RetryOffer.AFTER_CORRECTION
    # A clone that lacks an instance has no other way to get it back.
    moves_it = interrupts and instances.nodes and not instances.first.is_clone_instance
    if moves_it and not all(is_cause_gone(resource, node, snapshots) for node in nodes):
        return RetryOffer.ONLY_WITH_SELECT
    return RetryOffer.NOW


def nodes_to_retry(resource: str, snapshots: Snapshots) -> list[str]:
    """Returns the nodes where a resource has failed, and where the cause is not in view. Many corrections
    leave no trace, such as a server that answers again."""
    instances, view = instances_of(resource, snapshots), best_member_view(snapshots)
    failed = nodes_with_failures(instances, view.state) if instances and view else []
    return [node for node in failed if not cause_in_view(resource, node, snapshots)]


def _has_hard_error(resource: Instances) -> bool:
    """Returns whether its agent has reported a hard error. One that could not be run has reported nothing."""
    return any(
        effective_exit_code(failure) in HARD_ERRORS and not was_not_executed(failure)
        for failure in resource.failures
    )
