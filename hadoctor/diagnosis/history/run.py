"""Finds the incidents in the logs of a cluster's nodes."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.logs.hosts import Logs, Period
from hadoctor.diagnosis.history.clocks import aligned, renamed
from hadoctor.diagnosis.history.incident import History, Incident, commands, merged
from hadoctor.diagnosis.history.nodes import losses, without_loss
from hadoctor.diagnosis.history.nodes.splits import Index
from hadoctor.diagnosis.history.resources import Adviser, Teller
from hadoctor.diagnosis.history.resources.chains import chains
from hadoctor.diagnosis.history.resources.changes import Changes
from hadoctor.diagnosis.history.resources.evidence import Services, Witnesses
from hadoctor.diagnosis.history.resources.operations import operations, plans
from hadoctor.facts.logs.events import NodeLog

_DEVICE_NAMES = ("fenc", "stonith", "sbd", "ipmi")
"""Parts of resource names that suggest a fence device, for devices that the logs do not identify as
such."""


def history(logs: Sequence[NodeLog]) -> History:
    """Returns all incidents in the logs, on one common clock."""
    logs, clock, zone, skews = aligned(renamed(logs))
    times = [
        time for log in logs for stretch in log.covered for time in (stretch.first, stretch.last)
    ]
    incidents = sorted(_incidents(logs), key=lambda incident: incident.start)
    period = min(times, default=0.0), max(times, default=0.0)
    return History(tuple(incidents), tuple(log.node for log in logs), *period, clock, zone, skews)


def _incidents(logs: Sequence[NodeLog]) -> list[Incident]:
    user_commands, resource_operations = commands(logs), operations(logs)
    scheduler_plans, changes, evidence = (
        plans(logs, resource_operations),
        Changes(logs, user_commands),
        Witnesses(logs, user_commands),
    )
    names = {action.resource for plan in scheduler_plans for action in plan.actions}
    devices = {name for name in names if any(part in name.lower() for part in _DEVICE_NAMES)}
    devices |= {
        event.get("device") for event in merged(logs, ("fence-device", "fence-device-result"))
    }
    differences = merged(logs, ("cib-difference",))
    shell = next(
        (command.tool for command in reversed(user_commands) if command.tool in ("pcs", "crm")), ""
    )
    formatter = Teller(
        Services(resource_operations, scheduler_plans, devices),
        evidence,
        Adviser(changes, evidence, shell),
        {
            difference.get("owner"): difference.get("parent")
            for difference in differences
            if difference.get("parent")
        },
        frozenset(log.node for log in logs),
    )
    index = Index(logs)
    node_losses = losses(index)
    incidents = map(
        formatter.to_incident,
        chains(node_losses, resource_operations, scheduler_plans, changes, devices),
    )
    return [*filter(None, incidents), *without_loss(index, node_losses)]


# Selecting the incidents of a period.

_LEAD = 120
"""Seconds before an incident in which its cause may have been logged."""


class OutsideError(Exception):
    """The logs do not overlap the requested period. `whole` is the history of all that they cover."""

    def __init__(self, full_history: History) -> None:
        self.whole = full_history


def selected(logs: Logs, period: Period, current_time: float) -> History:
    """Returns the incidents that overlap `period`, each from its beginning.

    Incidents whose evidence was partly skipped are left out. Raises OutsideError if the logs do not overlap
    the period."""
    full_history = history(logs.nodes)
    live = bool(period.length)
    since, until = period.limits(
        current_time,
        full_history.zone or 0,
        current_time if live else full_history.last or current_time,
    )
    until = until or float("inf")
    first, last = (
        max(full_history.first, since),
        min(current_time if live else full_history.last, until),
    )
    if first > last:
        raise OutsideError(full_history)
    within = (
        incident
        for incident in full_history.incidents
        if incident.end >= since and incident.start <= until
    )
    incidents = tuple(incident for incident in within if _is_whole(incident, logs))
    return full_history._replace(incidents=incidents, first=first, last=last)


def _is_whole(incident: Incident, logs: Logs) -> bool:
    """Returns whether the relevant logs of the incident's node were read in full. A skipped part of a log
    must not be mistaken for a silent node."""
    parts = logs.skipped.get(incident.node or "", ())
    incomplete = {
        part.origin
        for part in parts
        if part.first <= incident.end and incident.start - _LEAD <= part.last
    }
    quoted = {
        line.origin for step in incident.steps for line in step.lines if line.node == incident.node
    }
    return not incomplete or (bool(quoted) and incomplete.isdisjoint(quoted))
