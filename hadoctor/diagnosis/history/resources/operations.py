"""The operations of resources. Their node and the DC each log a part of one, and either may be missing."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from hadoctor.diagnosis.history.incident import Seen, merged
from hadoctor.facts.logs.events import NodeLog

TIMED_OUT, NOT_RUNNING = "timed out", "not running"
_TASKS = ("start", "stop", "monitor", "probe", "promote", "demote", "migrate_to", "migrate_from")
_HEALTHY = ("ok", "master", "promoted", "ocf_degraded", "service is ")
_NOT_HERE = (NOT_RUNNING, "not installed", "invalid parameter")
"""What a probe normally says on a node that does not run the resource."""
_BY_CODE = {
    "0": "ok",
    "2": "invalid parameter",
    "5": "not installed",
    "6": "not configured",
    "7": NOT_RUNNING,
    "8": "promoted",
}
_SECONDS = {"d": 86400, "h": 3600, "m": 60, "s": 1, "ms": 0.001}
_ECHO = 5.0
"""Seconds within which other nodes log the same result."""
_SYNCING = 60.0
"""Seconds after a join in which a node learns the old fail counts."""


@dataclass(eq=False)
class Operation:
    """One start, stop, monitor or other action of a resource."""

    resource: str
    task: str
    node: str
    began: float | None = None
    ended: float | None = None
    failure: str = ""
    """The result in lower case, unless it was the expected one."""
    reason: str = ""
    """The agent's exit reason."""
    timeout: float = 0.0
    """In seconds, if it timed out and the logs say when."""
    interval: float = 0.0
    count: str = ""
    """The fail count afterwards."""
    plan: Seen | None = None
    """The line that announced its transition."""
    seen: list[Seen] = field(default_factory=list)

    @property
    def time(self) -> float:
        return self.began or self.ended or 0.0

    @property
    def done(self) -> float:
        return self.ended or self.time

    @property
    def succeeded(self) -> bool:
        return self.ended is not None and not self.failure

    @property
    def evidence(self) -> Seen:
        """The line that says most about the result."""
        order = ("result", "recalled", "confirmed", "fail-count", "initiated")
        return min(self.seen, key=lambda one: order.index(one.kind))


def operations(logs: Sequence[NodeLog]) -> list[Operation]:
    """In order of time. Probes that found nothing are left out."""
    reader = _Reader()
    readers = {
        "initiated": reader.initiated,
        "result": reader.result,
        "confirmed": reader.result,
        "recalled": reader.recalled,
        "fail-count": reader.counted,
        "calculated": reader.calculated,
        "transition-ended": reader.transition_ended,
        "lost": reader.lost,
        "joined": reader.joined,
        "pacemakerd": reader.joined,
    }
    for one in merged(logs, readers):
        readers[one.kind](one)
    for found in reader.found:
        if found.task == "monitor" and not found.interval:
            found.interval = reader.intervals.get(found.resource, 0.0)
    return sorted(reader.found, key=lambda one: one.time)


class _Reader:
    def __init__(self) -> None:
        self.found: list[Operation] = []
        self.intervals: dict[str, float] = {}
        self._latest: dict[tuple[str, str, str], Operation] = {}
        self._plans: dict[str, Seen] = {}
        self._running: dict[str, dict[tuple[str, str], Operation]] = defaultdict(dict)
        self._joined: dict[str, float] = {}

    def calculated(self, one: Seen) -> None:
        self._plans[one.node] = one

    def joined(self, one: Seen) -> None:
        if one.get("peer") in ("", one.node):
            self._plans.pop(one.node, None)
            self._running.pop(one.node, None)
        self._joined[one.node] = one.time

    def lost(self, one: Seen) -> None:
        running = self._running[one.node]
        for key in [key for key in running if key[1] == one.get("peer")]:
            del running[key]

    def transition_ended(self, one: Seen) -> None:
        for operation in self._running.pop(one.node, {}).values():
            operation.ended = operation.ended or one.time

    def initiated(self, one: Seen) -> None:
        resource, task, node = key = _operations_key(one)
        by_dc = bool(one.get("interval"))
        if task not in _TASKS or task == "probe":
            return
        # The DC's journal has no successful results of other nodes, but it waits for them.
        if by_dc and (before := self._running[one.node].pop((resource, node), None)):
            before.ended = before.ended or one.time
        if task == "monitor":
            self.intervals[resource] = _interval(one)
            return
        operation = self._latest.get(key)
        if not operation or _has(operation, one) or one.time - operation.done > _ECHO:
            operation = self._new(key)
        operation.seen.append(one)
        operation.began = operation.began or min(one.time, operation.ended or one.time)
        if by_dc:
            operation.plan = self._plans.get(one.node)
            self._running[one.node][resource, node] = operation

    def result(self, one: Seen) -> None:
        task = _operations_key(one)[1]
        result = (one.get("result") or _BY_CODE.get(one.get("rc"), "error")).lower().strip()
        if task not in _TASKS or result in ("cancelled", "pending"):
            return
        if task == "probe" and result in _NOT_HERE:
            return
        if (
            one.kind == "confirmed"
            and result == NOT_RUNNING
            and not one.get("expected") + one.get("rc")
        ):
            return
        failure = "" if result.startswith(_HEALTHY) and "failed" not in result else result
        if one.get("expected") and task == "monitor":
            failure = failure or "in the wrong role"
        operation = self._ended(one, bool(failure)) or self._new(_operations_key(one))
        if one.kind == "result" or not any(seen.kind == "result" for seen in operation.seen):
            operation.ended, operation.failure = one.time, failure
        _add(operation, one)

    def counted(self, one: Seen) -> None:
        if one.get("value") in ("", "0"):
            return
        operation = self._ended(one, failed=True)
        if not operation:
            if (
                _operations_key(one)[1] not in _TASKS
                or one.time - self._joined.get(one.node, 0) < _SYNCING
            ):
                return
            operation = self._new(_operations_key(one))
        operation.ended = operation.ended or one.time
        operation.failure, operation.count = operation.failure or "failed", one.get("value")
        _add(operation, one)

    def recalled(self, one: Seen) -> None:
        operation = self._latest.get(_operations_key(one))
        if operation and operation.failure and not _has(operation, one):
            if operation.failure == "failed":
                operation.failure = one.get("result").lower().strip()
            _add(operation, one)

    def _ended(self, one: Seen, failed: bool) -> Operation | None:
        """The known operation whose end this line reports."""
        operation = self._latest.get(_operations_key(one))
        if not operation or _has(operation, one):
            return None
        if operation.ended is None:
            return operation
        same = operation.began is not None or failed == bool(operation.failure)
        return operation if same and one.time - operation.ended <= _ECHO else None

    def _new(self, key: tuple[str, str, str]) -> Operation:
        self._latest[key] = Operation(*key)
        self.found.append(self._latest[key])
        return self._latest[key]


def _operations_key(one: Seen) -> tuple[str, str, str]:
    probe = one.get("task") == "monitor" and one.get("interval") == "0"
    return one.get("resource"), "probe" if probe else one.get("task"), one.get("where")


def _has(operation: Operation, one: Seen) -> bool:
    """Returns whether the node has already said this, so that it now speaks of another operation."""
    return any(
        (seen.node, seen.kind) == (one.node, one.kind)
        and (one.kind != "initiated" or seen.get("interval") == one.get("interval"))
        for seen in operation.seen
    )


def _add(operation: Operation, one: Seen) -> None:
    operation.seen.append(one)
    operation.interval = operation.interval or _interval(one)
    parts = re.findall(r"(\d{1,9}(?:\.\d+)?)(ms|[dhms])", one.get("timeout"))
    timeout = sum(float(n) * _SECONDS[unit] for n, unit in parts) or int(one.get("ms") or 0) / 1000
    if operation.failure and (timeout or "time" in operation.failure):
        operation.failure, operation.timeout = TIMED_OUT, timeout or operation.timeout
    # The reason of a systemd resource is the state of its unit.
    elif not operation.reason and one.get("reason") != "failed":
        operation.reason = one.get("reason")


def _interval(one: Seen) -> float:
    return int(one.get("interval") or 0) / 1000


# The transitions that the scheduler calculated, with the operations that carried them out.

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
            found[id(plan)] = latest[one.node] = by_line[_plans_key(one)] = plan
        elif one.kind != "transition-ended":
            said[one.node].append(one)
        elif one.node in latest and (one.get("status"), one.get("incomplete")) == ("Complete", "0"):
            announced = latest[one.node].seen
            if announced and announced.get("number") == one.get("number"):
                latest[one.node].finished = one.time
    for operation in operations:
        if operation.task not in ("monitor", "probe"):
            plan = (
                by_line[_plans_key(operation.plan)]
                if operation.plan
                else Plan(operation.time, None)
            )
            found.setdefault(id(plan), plan).operations.append(operation)
    for plan in found.values():
        listed = {action.resource for action in plan.actions}
        plan.actions += [
            _implied(operation) for operation in plan.operations if operation.resource not in listed
        ]
    return sorted(found.values(), key=lambda one: one.time)


def _plans_key(calculated: Seen) -> tuple[str, float, str]:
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
