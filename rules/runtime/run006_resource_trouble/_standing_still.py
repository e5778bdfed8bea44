"""Finds resources that run nowhere, although they should and nobody has stopped them.

A resource that waits for another one that is disabled or has failed is reported with that one. The stop may
be intended, and the finding is less severe, if dates or tickets decide it, or if a related resource is out of
service. Other rules and capacities lower it only while the scheduler has not confirmed a reason."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.instances import (
    Instances,
    by_resource,
    can_start_resources,
    stopped_resources,
)
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.facts.waits import WaitFinder
from hadoctor.facts.wanted_state import STATE_ATTRIBUTES, WantedState, related_resources
from hadoctor.finding import Fix, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker


class StoppedResource(NamedTuple):
    """A resource that is not running or not promoted, and how severe that is."""

    instances: Instances
    severity: Severity
    why_intended: str = ""
    """Why the stop may be intended: the resource runs only at some hours, or at one of several sites."""


def is_explainable(cluster: ClusterState, pacemaker: Pacemaker) -> bool:
    """Returns whether enough is known to say why a resource does not run. Pasted text may be an excerpt."""
    if not cluster.is_pasted:
        return True
    in_status = {instances.id for instances in by_resource(cluster) if instances.first.role}
    complete = pacemaker.is_complete and in_status == {
        primitive.id for primitive in pacemaker.primitives
    }
    return complete and "nodes" not in cluster.missing_parts


def find_not_started(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons
) -> Iterator[StoppedResource]:
    """Yields the resources that are active on no node and have not failed."""
    stopped = stopped_resources(cluster)
    # For each stopped resource, the first one in the chain of resources that it waits for.
    roots = WaitFinder(pacemaker, cluster).root_blockers(stopped)
    # Other rules report the resources that are disabled or have failed.
    reported = {
        id_
        for id_, instances in stopped.items()
        if instances.stopped or _is_down_after_failure(instances)
    }
    candidates = [
        instances
        for id_, instances in stopped.items()
        if instances.should_run and not {id_, roots[id_]} & reported
    ]
    return rate_stopped(cluster, pacemaker, reasons, candidates)


def _is_down_after_failure(instances: Instances) -> bool:
    return (
        instances.should_run
        and not instances.nodes
        and bool(instances.failures or instances.fail_counts_at_threshold)
    )


def rate_stopped(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons, candidates: list[Instances]
) -> Iterator[StoppedResource]:
    """Yields those `candidates` that the cluster is not about to start or promote, each with its
    severity."""
    if not (candidates and is_explainable(cluster, pacemaker) and can_start_resources(cluster)):
        return
    # Resources that depend on each other in any way form a related set, which is named after one of them.
    related_set_of, pending = (
        pacemaker.cached(related_resources),
        {without_instance_number(name) for name in cluster.pending_resources},
    )
    rule_based = (
        resource.id
        for resource in pacemaker.resources.values()
        if any(map(resource.meta_depends_on_rule, STATE_ATTRIBUTES))
    )
    # The sets of related resources with a running operation, or whose state a Pacemaker rule decides.
    unsettled = {related_set_of.get(name) for name in (*pending, *rule_based)}
    out_of_service = (
        instances
        for instances in by_resource(cluster)
        if _is_down_after_failure(instances) or not instances.should_run
    )
    # The sets in which a resource has failed, or is disabled or unmanaged.
    partly_out_of_service = {
        related_set_of.get(instances.id)
        for instances in out_of_service
        if not instances.first.orphaned
    }
    wanted = WantedState(pacemaker, cluster, reasons)
    by_capacity = bool(pacemaker.properties.get("placement-strategy"))
    # The constraints that somebody has limited to a period.
    time_limited = {
        location.id
        for location in pacemaker.locations
        if any(
            element.tag == "date_expression" for rule in location.rules for element in rule.walk()
        )
    }
    for instances in candidates:
        resource = pacemaker.resources.get(instances.id)
        if resource is None or resource.is_fencing:
            continue
        related_set, answer = (
            related_set_of[instances.id],
            reasons.of(WhyDownQuestion(instances.id, bool(instances.nodes))),
        )
        is_uncertain = (
            related_set in unsettled
            or related_set in partly_out_of_service
            or resource.outermost.kind == "bundle"
        )
        # The resource may be about to start: the scheduler says so, or it names no obstacle while the set
        # is unsettled.
        if (is_uncertain and answer.can_start) or (related_set in unsettled and not answer.reasons):
            continue
        if purpose := wanted.stop_purpose(WhyDownQuestion(instances.id, bool(instances.nodes))):
            yield StoppedResource(instances, Severity.INFO, purpose)
        # Without the scheduler's answer, constraints with tickets, rules or patterns, or the capacities,
        # may still be meant to keep the resource down, so that is only a warning.
        elif is_uncertain or (
            not wanted.stop_purposes.get(related_set)
            and not instances.nodes
            and (related_set in wanted.stop_purposes or by_capacity)
            and all(reason.element_ids & time_limited for reason in answer.reasons)
        ):
            yield StoppedResource(instances, Severity.WARNING)
        else:
            yield StoppedResource(instances, Severity.ERROR)


def confirmed_remedy(reasons: Reasons, question: WhyDownQuestion) -> Fix | None:
    """Returns the steps with which the scheduler starts or promotes a resource, if it knows any."""
    remedy = reasons.of(question).remedy
    return guided(remedy) if remedy else None
