"""Reads the failures of resources from a diagnosis, and the facts of the nodes where they happened."""

from __future__ import annotations

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import best_member_view, pacemaker_name
from hadoctor.diagnosis.services import ServiceState, service_overview
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.facts.node.lasting_causes import cause_is_gone, lasting_cause


def facts_by_uname(snapshots: Snapshots) -> dict[str, Facts]:
    """Returns the facts of the examined nodes, by Pacemaker's names for them."""
    view = best_member_view(snapshots)
    if view is None:
        return {}
    return {pacemaker_name(member, view.state): member.facts for member in snapshots.members}


def instances_of(resource: str, snapshots: Snapshots) -> Instances | None:
    view = best_member_view(snapshots)
    return view and instances_in(resource, view.state)


def instances_in(resource: str, state: ClusterState) -> Instances | None:
    return next((item for item in by_resource(state) if item.id == resource), None)


def nodes_with_failures(resource: Instances, state: ClusterState) -> list[str]:
    """Returns the online nodes on which a cleanup of the resource would erase something."""
    failed = [item.node for item in resource.failures]
    failed += (count.node for count in resource.fail_counts)
    return [node for node in dict.fromkeys(failed) if node in state.online_names]


def cause_in_view(resource: str, node: str, snapshots: Snapshots) -> str:
    """Returns why a resource would fail again on a node, if that can be seen."""
    facts = facts_by_uname(snapshots).get(node)
    return "" if facts is None else lasting_cause(facts, resource) or ""


def is_cause_gone(resource: str, node: str, snapshots: Snapshots) -> bool:
    """Returns whether the cause of a resource's failure on a node is seen to be gone."""
    facts = facts_by_uname(snapshots).get(node)
    return facts is not None and cause_is_gone(facts, resource)


def has_outage(snapshots: Snapshots) -> bool:
    """Returns whether a service is down, or Pacemaker runs nowhere."""
    overview = service_overview(snapshots)
    states = {service.state for service in overview.services}
    return overview.has_outage or ServiceState.NOT_IN_PARTITION in states
