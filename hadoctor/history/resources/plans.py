"""The transitions that the scheduler calculated, with the operations that carried them out."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from hadoctor.history.evidence import Seen, merged
from hadoctor.history.logged import NodeLog
from hadoctor.history.resources.operations import Operation

_PRIMARY = ("Master", "Promoted")
_REPLICA = ("Slave", "Unpromoted")
_ROLES = ("Started", "Stopped", *_REPLICA, *_PRIMARY)
_NOTES = ("threshold", "recalled", "too-active")
_VERBS = {"migrate_to": "Migrate", "migrate_from": "Start"}
_CALCULATING = 30.0
"""Seconds that the scheduler may take for one plan."""


class Action(NamedTuple):
    verb: str
    resource: str
    source: str
    """Where the resource is; empty if it is stopped."""
    target: str
    due_to: str = ""
    """In the words of the scheduler."""
    clone: bool = False
    role: str = ""
    """The one that it has now, if the line says so."""
    seen: Seen | None = None
    blocked: bool = False

    @property
    def primary(self) -> bool:
        return self.role in _PRIMARY

    @property
    def promotable(self) -> bool:
        return self.verb == "Promote" or self.role in (*_PRIMARY, *_REPLICA)

    @property
    def disturbs(self) -> bool:
        return self.verb not in ("Start", "Promote") and not self.blocked


@dataclass(eq=False)
class Plan:
    """One transition of the scheduler."""

    time: float
    seen: Seen | None
    """None if the DC's log is missing: then one operation represents the plan."""
    actions: list[Action] = field(default_factory=list)
    notes: list[Seen] = field(default_factory=list)
    """What the scheduler said about failures."""
    operations: list[Operation] = field(default_factory=list)
    finished: float | None = None
    """None if it was interrupted, or replaced before it began."""


def plans(logs: Sequence[NodeLog], operations: Sequence[Operation]) -> list[Plan]:
    """In order of time, of every node that was or believed to be the DC."""
    found: dict[int, Plan] = {}
    by_line: dict[tuple[str, float, str], Plan] = {}
    latest: dict[str, Plan] = {}
    said: dict[str, list[Seen]] = defaultdict(list)
    for one in merged(logs, ("action", "calculated", "transition-ended", *_NOTES)):
        if one.kind == "calculated":
            lines = [old for old in said.pop(one.node, ()) if one.time - old.time < _CALCULATING]
            actions = [_action(line) for line in lines if line.kind == "action"]
            notes = [line for line in lines if line.kind != "action"]
            plan = Plan(one.time, one, [action for action in actions if action], notes)
            found[id(plan)] = latest[one.node] = by_line[_key(one)] = plan
        elif one.kind != "transition-ended":
            said[one.node].append(one)
        elif one.node in latest and (one.get("status"), one.get("incomplete")) == ("Complete", "0"):
            announced = latest[one.node].seen
            if announced and announced.get("number") == one.get("number"):
                latest[one.node].finished = one.time
    for operation in operations:
        if operation.task not in ("monitor", "probe"):
            plan = by_line[_key(operation.plan)] if operation.plan else Plan(operation.time, None)
            found.setdefault(id(plan), plan).operations.append(operation)
    for plan in found.values():
        listed = {action.resource for action in plan.actions}
        plan.actions += [_implied(one) for one in plan.operations if one.resource not in listed]
    return sorted(found.values(), key=lambda one: one.time)


def _key(calculated: Seen) -> tuple[str, float, str]:
    """Numbers repeat, as each new DC counts from 0."""
    return calculated.node, calculated.time, calculated.get("number")


def _action(one: Seen) -> Action | None:
    words, verb = one.get("places").split(), one.get("verb").capitalize()
    nodes = [word for word in words if word not in (*_ROLES, "->", "-", "blocked")]
    blocked = "blocked" in words or one.get("why").endswith(("blocked", "(blocked)"))
    if not nodes or (blocked and verb in ("Start", "Promote")):
        return None
    source = "" if verb in ("Start", "Promote") else nodes[0]
    target = "" if verb in ("Stop", "Demote") else nodes[-1]
    why, clone = one.get("why").removeprefix("due to "), bool(one.get("instance"))
    role = words[0] if words[0] in _ROLES else ""
    return Action(verb, one.get("resource"), source, target, why, clone, role, one, blocked)


def _implied(operation: Operation) -> Action:
    verb = _VERBS.get(operation.task, operation.task.capitalize())
    places = ("", operation.node) if verb in ("Start", "Promote") else (operation.node, "")
    return Action(verb, operation.resource, *places, role="Promoted" if verb == "Demote" else "")
