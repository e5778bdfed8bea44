"""Reads the scheduler's plans from the logs, with the operations that carried them out.

A plan is what Pacemaker calls a transition. The kinds of events are defined in
facts/logs/messages/pacemaker.txt."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import NodeEvent, merge_events
from hadoctor.diagnosis.history.resources.operations import LoggedOperation
from hadoctor.facts.logs.events import NodeLog

_PRIMARY_ROLES = ("Master", "Promoted")
_REPLICA_ROLES = ("Slave", "Unpromoted")
_ROLES = ("Started", "Stopped", *_REPLICA_ROLES, *_PRIMARY_ROLES)
_FAILURE_NOTE_KINDS = ("threshold", "recalled", "too-active")
_VERB_BY_TASK = {"migrate_to": "Migrate", "migrate_from": "Start"}
_MAX_SCHEDULER_TIME = 30.0
"""Seconds that the scheduler may take for one plan."""


class SchedulerAction(NamedTuple):
    """One action in a plan of the scheduler, such as "Move vip ( node1 -> node2 )"."""

    verb: str
    resource: str
    source: str
    """The node on which the resource runs; empty if it is stopped."""
    target: str
    """The node on which the resource is to run; empty for a stop or a demotion."""
    due_to: str = ""
    """The reason for the action, in the words of the scheduler."""
    is_clone_instance: bool = False
    role: str = ""
    """The current role of the resource, if the log line states it."""
    scheduler_event: NodeEvent | None = None
    """The scheduler's line; None if the action is inferred from an operation."""
    blocked: bool = False
    """Whether the scheduler marked the action as blocked, so that it is not carried out."""

    @property
    def is_primary(self) -> bool:
        """Returns whether the resource is the promoted instance of its clone."""
        return self.role in _PRIMARY_ROLES

    @property
    def promotable(self) -> bool:
        return self.verb == "Promote" or self.role in (*_PRIMARY_ROLES, *_REPLICA_ROLES)

    @property
    def interrupts_service(self) -> bool:
        """Returns whether the action interrupts a running resource."""
        return self.verb not in ("Start", "Promote") and not self.blocked


@dataclass(eq=False)
class SchedulerPlan:
    """One transition of the scheduler."""

    time: float
    dc_announcement: NodeEvent | None
    """The DC's message that it calculated the transition. None if the DC's log is missing; the plan is then
    inferred from a single operation."""
    actions: list[SchedulerAction] = field(default_factory=list)
    notes: list[NodeEvent] = field(default_factory=list)
    """The scheduler's messages about failures."""
    operations: list[LoggedOperation] = field(default_factory=list)
    finished_at: float | None = None
    """When the transition was completed. None if it was interrupted, or replaced before it began."""


def read_plans(
    logs: Sequence[NodeLog], operations: Sequence[LoggedOperation]
) -> list[SchedulerPlan]:
    """Returns the plans in order of time, from every node that was the DC or believed that it was."""
    # All plans by their `id()`; the announced ones by `_plan_key`; and for each node its latest plan, and
    # the scheduler's lines that precede its next one.
    by_identity: dict[int, SchedulerPlan] = {}
    by_line: dict[tuple[str, float, str], SchedulerPlan] = {}
    latest: dict[str, SchedulerPlan] = {}
    pending: dict[str, list[NodeEvent]] = defaultdict(list)
    for event in merge_events(
        logs, ("action", "calculated", "transition-ended", *_FAILURE_NOTE_KINDS)
    ):
        if event.kind == "calculated":
            lines = [
                old
                for old in pending.pop(event.node, ())
                if event.time - old.time < _MAX_SCHEDULER_TIME
            ]
            actions = [_parse_action(line) for line in lines if line.kind == "action"]
            notes = [line for line in lines if line.kind != "action"]
            plan = SchedulerPlan(event.time, event, [action for action in actions if action], notes)
            by_identity[id(plan)] = latest[event.node] = by_line[_plan_key(event)] = plan
        elif event.kind != "transition-ended":
            pending[event.node].append(event)
        elif event.node in latest and (event.get("status"), event.get("incomplete")) == (
            "Complete",
            "0",
        ):
            announced = latest[event.node].dc_announcement
            if announced and announced.get("number") == event.get("number"):
                latest[event.node].finished_at = event.time
    for operation in operations:
        if operation.task not in ("monitor", "probe"):
            plan = (
                by_line[_plan_key(operation.plan_event)]
                if operation.plan_event
                else SchedulerPlan(operation.time, None)
            )
            by_identity.setdefault(id(plan), plan).operations.append(operation)
    for plan in by_identity.values():
        planned = {action.resource for action in plan.actions}
        plan.actions += [
            _implied_action(operation)
            for operation in plan.operations
            if operation.resource not in planned
        ]
    return sorted(by_identity.values(), key=lambda plan: plan.time)


def _plan_key(calculated: NodeEvent) -> tuple[str, float, str]:
    """Returns a key for a transition. Its number alone is not unique, as each new DC counts from 0."""
    return calculated.node, calculated.time, calculated.get("number")


def _parse_action(event: NodeEvent) -> SchedulerAction | None:
    """Returns the action in a line of the scheduler, or None if it has no node or is a blocked start."""
    # `places` is the text in parentheses, with nodes and roles: "Slave -> Master node2".
    words, verb = event.get("places").split(), event.get("verb").capitalize()
    nodes = [word for word in words if word not in (*_ROLES, "->", "-", "blocked")]
    blocked = "blocked" in words or event.get("why").endswith(("blocked", "(blocked)"))
    if not nodes or (blocked and verb in ("Start", "Promote")):
        return None
    source = "" if verb in ("Start", "Promote") else nodes[0]
    target = "" if verb in ("Stop", "Demote") else nodes[-1]
    why, clone = event.get("why").removeprefix("due to "), bool(event.get("instance"))
    role = words[0] if words[0] in _ROLES else ""
    return SchedulerAction(
        verb=verb,
        resource=event.get("resource"),
        source=source,
        target=target,
        due_to=why,
        is_clone_instance=clone,
        role=role,
        scheduler_event=event,
        blocked=blocked,
    )


def _implied_action(operation: LoggedOperation) -> SchedulerAction:
    """Returns the action that an operation implies, for when the scheduler's line is missing."""
    verb = _VERB_BY_TASK.get(operation.task, operation.task.capitalize())
    places = ("", operation.node) if verb in ("Start", "Promote") else (operation.node, "")
    return SchedulerAction(
        verb, operation.resource, *places, role="Promoted" if verb == "Demote" else ""
    )
