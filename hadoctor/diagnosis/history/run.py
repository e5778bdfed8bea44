"""From the logs of the nodes to their incidents."""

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
"""For fence devices that the logs do not name as such."""


def history(logs: Sequence[NodeLog]) -> History:
    logs, clock, zone, skews = aligned(renamed(logs))
    times = [time for log in logs for one in log.covered for time in (one.first, one.last)]
    found = sorted(_incidents(logs), key=lambda one: one.start)
    period = min(times, default=0.0), max(times, default=0.0)
    return History(tuple(found), tuple(log.node for log in logs), *period, clock, zone, skews)


def _incidents(logs: Sequence[NodeLog]) -> list[Incident]:
    typed, done = commands(logs), operations(logs)
    planned, changes, witnesses = plans(logs, done), Changes(logs, typed), Witnesses(logs, typed)
    names = {action.resource for plan in planned for action in plan.actions}
    devices = {name for name in names if any(part in name.lower() for part in _DEVICE_NAMES)}
    devices |= {one.get("device") for one in merged(logs, ("fence-device", "fence-device-result"))}
    differences = merged(logs, ("cib-difference",))
    shell = next((one.tool for one in reversed(typed) if one.tool in ("pcs", "crm")), "")
    teller = Teller(
        Services(done, planned, devices),
        witnesses,
        Adviser(changes, witnesses, shell),
        {
            difference.get("owner"): difference.get("parent")
            for difference in differences
            if difference.get("parent")
        },
        frozenset(log.node for log in logs),
    )
    index = Index(logs)
    lost = losses(index)
    found = map(teller.incident, chains(lost, done, planned, changes, devices))
    return [*filter(None, found), *without_loss(index, lost)]


# The incidents of a period, as far as their evidence was kept.

_LEAD = 120
"""Seconds before an incident in which its cause may have been logged."""


class OutsideError(Exception):
    """No log reaches into the period."""

    def __init__(self, whole: History) -> None:
        self.whole = whole


def selected(logs: Logs, period: Period, now: float) -> History:
    """An incident that reaches into the period is told from its beginning."""
    found = history(logs.nodes)
    live = bool(period.length)
    since, until = period.limits(now, found.zone or 0, now if live else found.last or now)
    until = until or float("inf")
    first, last = max(found.first, since), min(now if live else found.last, until)
    if first > last:
        raise OutsideError(found)
    within = (
        incident
        for incident in found.incidents
        if incident.end >= since and incident.start <= until
    )
    incidents = tuple(one for one in within if _is_whole(one, logs))
    return found._replace(incidents=incidents, first=first, last=last)


def _is_whole(incident: Incident, logs: Logs) -> bool:
    """A part of its node's log that was left out must not pass for silence."""
    parts = logs.skipped.get(incident.node or "", ())
    cut = {
        part.origin
        for part in parts
        if part.first <= incident.end and incident.start - _LEAD <= part.last
    }
    quoted = {
        line.origin for step in incident.steps for line in step.lines if line.node == incident.node
    }
    return not cut or (bool(quoted) and cut.isdisjoint(quoted))
