"""Finds the incidents in the logs of a cluster's nodes."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.history.clocks import align_clocks
from hadoctor.diagnosis.history.merged_events import merge_events
from hadoctor.diagnosis.history.node_names import with_cluster_names
from hadoctor.diagnosis.history.nodes.event_index import EventIndex
from hadoctor.diagnosis.history.nodes.losses import find_losses, incidents_without_loss
from hadoctor.diagnosis.history.nodes.pauses import with_all_pauses
from hadoctor.diagnosis.history.resources.advice import Adviser
from hadoctor.diagnosis.history.resources.chains import build_chains
from hadoctor.diagnosis.history.resources.change_index import ChangeIndex
from hadoctor.diagnosis.history.resources.evidence import FailureEvidence
from hadoctor.diagnosis.history.resources.incidents import IncidentFormatter
from hadoctor.diagnosis.history.resources.operations import read_operations
from hadoctor.diagnosis.history.resources.outages import ServiceTimeline
from hadoctor.diagnosis.history.resources.plans import read_plans
from hadoctor.diagnosis.history.sudo_commands import sudo_commands
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.logs.incidents import History, Incident

_FENCE_DEVICE_WORDS = ("fenc", "stonith", "sbd", "ipmi")
"""Parts of resource names that suggest a fence device, for devices that the logs do not identify as
such."""


def build_history(logs: Sequence[NodeLog], complete: bool = True) -> History:
    """Returns all incidents in the logs, on one common clock. Unless the logs are `complete`, no incident
    says that something did not happen."""
    logs, clock, zone, skews = align_clocks(with_cluster_names(logs))
    times = [
        time
        for log in logs
        for stretch in log.covered_periods
        for time in (stretch.first, stretch.last)
    ]
    incidents = sorted(_find_incidents(logs, complete), key=lambda incident: incident.start)
    period = min(times, default=0.0), max(times, default=0.0)
    nodes = tuple(log.node for log in logs)
    return History(tuple(incidents), nodes, *period, clock, zone, skews, complete)


def _find_incidents(logs: Sequence[NodeLog], complete: bool) -> list[Incident]:
    user_commands, resource_operations = sudo_commands(logs), read_operations(logs)
    scheduler_plans, changes, evidence = (
        read_plans(logs, resource_operations),
        ChangeIndex(logs, user_commands),
        FailureEvidence(logs, user_commands),
    )
    for operation in resource_operations:
        if operation.failure_text:
            operation.agent_messages = evidence.agent_errors(operation)
    names = {action.resource for plan in scheduler_plans for action in plan.actions}
    devices = {name for name in names if any(part in name.lower() for part in _FENCE_DEVICE_WORDS)}
    devices |= {
        event.get("device") for event in merge_events(logs, ("fence-device", "fence-device-result"))
    }
    differences = merge_events(logs, ("cib-difference",))
    shell = next(
        (command.tool for command in reversed(user_commands) if command.tool in ("pcs", "crm")), ""
    )
    formatter = IncidentFormatter(
        ServiceTimeline(resource_operations, scheduler_plans, devices),
        evidence,
        Adviser(changes, evidence, shell),
        # The group or clone of each resource, from the paths in the logged changes of the CIB.
        {
            difference.get("owner"): difference.get("parent")
            for difference in differences
            if difference.get("parent")
        },
        frozenset(log.node for log in logs),
        complete,
    )
    index = EventIndex(logs, complete)
    node_losses = find_losses(index)
    incidents = map(
        formatter.to_incident,
        build_chains(node_losses, resource_operations, scheduler_plans, changes, devices),
    )
    found = [*filter(None, incidents), *incidents_without_loss(index, node_losses)]
    return with_all_pauses(index, found)
