"""Follows the guests that the HA manager of Proxmox VE recovers and moves."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.diagnosis.history.merged_events import NodeEvent
from hadoctor.diagnosis.history.nodes.absences import Absence
from hadoctor.diagnosis.history.nodes.event_index import EventIndex
from hadoctor.facts.logs.incidents import Incident, Outage, Step, Trigger

GUEST_RECOVERY_WINDOW = 600.0
"""Seconds within which the HA manager recovers a guest and the guest starts."""
MIGRATION_REQUEST_WINDOW = 60.0
"""The maximum seconds from a migration request to the round of the HA manager that carries it out."""


def with_guests(
    index: EventIndex, absence: Absence, incident: Incident, down_by: float
) -> Incident:
    """Returns the incident with the steps and outages of the node's guests. `down_by` is the time by which
    the node was certainly down."""
    node, until = absence.node, min(absence.next_absence_at, absence.end + GUEST_RECOVERY_WINDOW)
    steps: list[Step] = []
    outages: dict[str, Outage] = {}
    if shutdown := absence.first("ha-shutdown"):
        for event in index.find("guest-stopping", on=node, since=shutdown.time, until=absence.end):
            guest = event.get("guest")
            outages.setdefault(guest, Outage(guest, event.time, event.time, None, node))
    for event in index.find("guest-recovered", "guest-stranded", since=incident.start, until=until):
        if event.get("source") == node:
            guest = event.get("guest")
            if event.kind == "guest-stranded" and guest not in outages:
                steps.append(event.step(f"found no node for '{guest}'"))
            outage = outages.get(guest, Outage(guest, incident.start, down_by, None, node))
            outages[guest] = outage._replace(node_after=event.get("to"))
            if event.get("to"):
                steps.append(event.step(f"moved '{guest}' to {event.get('to')}"))
    for guest, outage in outages.items():
        if started := _find_guest_start(index, guest, outage.latest_start, until):
            outages[guest] = outage._replace(end=started.time, node_after=started.node)
            steps.append(started.step(f"started '{guest}'"))
    # The log of the node that took a guest over may be missing.
    missing = {outage.node_after for outage in outages.values() if outage.end is None} - {
        "",
        *index.logs,
    }
    return incident._replace(
        steps=tuple(sorted((*incident.steps, *steps), key=lambda step: step.time)),
        end=max([incident.end, *(step.time for step in steps)]),
        outages=(*incident.outages, *outages.values()),
        resources=(*incident.resources, *outages),
        logs_wanted_from=(
            *incident.logs_wanted_from,
            *sorted(missing - set(incident.logs_wanted_from)),
        ),
    )


def guest_migrations(index: EventIndex) -> Iterator[Incident]:
    """Yields an incident for each migration of a guest that a user requested."""
    for move in index.find("guest-moving"):
        guest, target = move.get("guest"), move.get("to")
        tasks = index.find(
            "pve-task", since=move.time - MIGRATION_REQUEST_WINDOW, until=move.time + 1
        )
        # A guest is named like "vm:103", but the task has only the number.
        number = guest.partition(":")[2]
        task = next(
            (
                task
                for task in tasks[::-1]
                if (task.get("task"), task.get("number")) == ("hamigrate", number)
            ),
            None,
        )
        if not task:
            continue
        steps = [
            task.step(f"{task.get('user')} asked to migrate '{guest}'", decisive=True),
            move.step(f"began to move '{guest}' to {target}"),
        ]
        outages = []
        started = _find_guest_start(index, guest, move.time, move.time + GUEST_RECOVERY_WINDOW)
        if started and started.node == target:
            steps.append(started.step(f"started '{guest}'"))
            outages.append(
                Outage(
                    resource=guest,
                    earliest_start=move.time,
                    latest_start=started.time,
                    end=started.time,
                    node_before=task.node,
                    node_after=target,
                )
            )
        yield Incident(
            trigger=Trigger.COMMAND,
            cause=f"'{guest}' was moved to {target} because {task.get('user')} requested it"
            + ("; nothing failed" if index.has_all_lines else ""),
            node=task.node,
            start=task.time,
            end=steps[-1].time,
            steps=tuple(steps),
            outages=tuple(outages),
            resources=(guest,),
        )


def _find_guest_start(
    index: EventIndex, guest: str, since: float, until: float
) -> NodeEvent | None:
    starts = index.find("guest-started", since=since, until=until)
    return next((start for start in starts if start.get("guest") == guest), None)
