"""Reads the operations of resources from the logs.

The executing node and the DC each log a part of an operation, and either log may be missing.

The kinds of events are defined in facts/logs/messages/pacemaker.txt. "initiated" is the request for an
operation, "result" its outcome, "confirmed" the DC's comparison of that outcome with the expected one, and
"recalled" the scheduler's reminder of an earlier failure."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field

from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR, NodeEvent, merge_events
from hadoctor.facts.logs.agent_output import informative_reason
from hadoctor.facts.logs.events import Event, NodeLog
from hadoctor.facts.logs.failed_actions import CRASHED, STOPPED, UNIT_STATES
from hadoctor.facts.logs.headline import Headline, choose_headline

TIMED_OUT, NOT_RUNNING = "timed out", "not running"
_TASKS = ("start", "stop", "monitor", "probe", "promote", "demote", "migrate_to", "migrate_from")
_SUCCESS_RESULTS = ("ok", "master", "promoted", "ocf_degraded", "service is ")
"""The beginnings of the results that mean success, in the wordings of various releases."""
_NORMAL_PROBE_RESULTS = (NOT_RUNNING, "not installed", "invalid parameter")
"""The normal results of a probe on a node that does not run the resource."""
_RESULT_BY_EXIT_CODE = {
    "0": "ok",
    "2": "invalid parameter",
    "5": "not installed",
    "6": "not configured",
    "7": NOT_RUNNING,
    "8": "promoted",
}
_SECONDS_PER_UNIT = {"d": 86400, "h": 3600, "m": 60, "s": 1, "ms": 0.001}
_SAME_RESULT_WINDOW = 5.0
"""Seconds within which other nodes log the same result."""
_FAIL_COUNT_SYNC_TIME = 60.0
"""Seconds after a join in which a node learns the old fail counts."""


@dataclass(eq=False)
class LoggedOperation:
    """One start, stop, monitor or other action of a resource."""

    resource: str
    task: str
    node: str
    began_at: float | None = None
    ended_at: float | None = None
    failure_text: str = ""
    """The result in lower case; empty if it was the expected one."""
    reason: str = ""
    """The agent's exit reason."""
    timeout: float = 0.0
    """The timeout in seconds, if the operation timed out and the logs state it."""
    interval: float = 0.0
    """The interval of a monitor in seconds; 0 if it is not known."""
    fail_count: str = ""
    """The fail count after the operation."""
    plan_event: NodeEvent | None = None
    """The log line that announced the operation's transition."""
    events: list[NodeEvent] = field(default_factory=list)
    agent_messages: Sequence[NodeEvent] = ()
    """The errors of its agent while it ran, if it failed. They stand in for `explaining_line`."""

    @property
    def time(self) -> float:
        return self.began_at or self.ended_at or 0.0

    @property
    def end_time(self) -> float:
        return self.ended_at or self.time

    @property
    def succeeded(self) -> bool:
        return self.ended_at is not None and not self.failure_text

    @property
    def explaining_line(self) -> NodeEvent | None:
        """Returns the line of the service or its agent that best explains the failure, if one was found.

        It comes from values that `facts.logs.actions_in_text.with_action_logs` has added to the result's
        event: "logged" is the text of the line, "logged_later" has the further lines,
        "log" its file or command, and "logged_before" the seconds
        from it to the result. "by_service" is set if the service wrote it, and "ending" says whether the
        service was stopped or crashed."""
        for event in self.events:
            if text := event.get("logged"):
                when = event.time - float(event.get("logged_before") or 0)
                values = event.event.values
                return NodeEvent(self.node, Event("logged", when, text, event.get("log"), values))
        return None

    @property
    def stopped_by_hand(self) -> bool:
        """Returns whether a monitor failed because the service had been stopped outside the cluster."""
        return any(event.get("ending") == STOPPED for event in self.events)

    @property
    def has_crashed(self) -> bool:
        return any(event.get("ending") == CRASHED for event in self.events)

    @property
    def headline(self) -> Headline | None:
        """Returns the line that best says why the operation failed, as `diagnose` chooses it."""
        lines = [message.get("text") for message in self.agent_messages]
        by_service, ending = False, ""
        if logged := self.explaining_line:
            lines = [logged.get("logged"), *logged.get("logged_later").splitlines()]
            by_service, ending = bool(logged.get("by_service")), logged.get("ending")
        return choose_headline(
            lines, self.reason, self.resource, self.node, by_service=by_service, ending=ending
        )

    @property
    def best_reason(self) -> str:
        """Returns the text of the headline, if it adds something to the result."""
        headline, logged = self.headline, self.explaining_line
        if self.stopped_by_hand or headline is None:
            return ""
        # For a resource that was found not running, the agent's log message only says how it noticed that.
        if (
            self.failure_text == NOT_RUNNING
            and self.task == "monitor"
            and not (logged and logged.get("by_service"))
        ):
            return informative_reason(self.reason)
        return headline.line

    @property
    def best_event(self) -> NodeEvent:
        """Returns the log line that says most about the result."""
        order = ("result", "recalled", "confirmed", "fail-count", "initiated")
        return min(self.events, key=lambda event: order.index(event.kind))


def read_operations(logs: Sequence[NodeLog]) -> list[LoggedOperation]:
    """Returns the operations in order of time. Probes that did not find their resource are left out."""
    reader = _OperationReader()
    handlers = {
        "initiated": reader.on_initiated,
        "result": reader.on_result,
        "confirmed": reader.on_result,
        "recalled": reader.on_recalled,
        "fail-count": reader.on_fail_count,
        "calculated": reader.on_calculated,
        "transition-ended": reader.on_transition_ended,
        "lost": reader.on_lost,
        "joined": reader.on_joined,
        "pacemakerd": reader.on_joined,
    }
    for event in merge_events(logs, handlers):
        handlers[event.kind](event)
    for operation in reader.operations:
        if operation.task == "monitor" and not operation.interval:
            operation.interval = reader.intervals.get(operation.resource, 0.0)
    return sorted(reader.operations, key=lambda operation: operation.time)


class _OperationReader:
    """Assembles operations from log events, which must be passed in order of time."""

    def __init__(self) -> None:
        self.operations: list[LoggedOperation] = []
        self.intervals: dict[str, float] = {}
        """The monitor interval of each resource, in seconds."""
        self._latest: dict[tuple[str, str, str], LoggedOperation] = {}
        """The latest operation for each resource, task and node."""
        self._plan_events: dict[str, NodeEvent] = {}
        """For each DC, the line that announced its latest transition."""
        self._running: dict[str, dict[tuple[str, str], LoggedOperation]] = defaultdict(dict)
        """For each DC, the operations that it has started and is waiting for, by resource and node."""
        self._joined_at: dict[str, float] = {}
        """When each node last started Pacemaker or logged a join."""

    def on_calculated(self, event: NodeEvent) -> None:
        self._plan_events[event.node] = event
        # The scheduler and the controller log independently, so the first operations of a transition can
        # come before the line that announces it.
        for operation in self._running[event.node].values():
            if not operation.plan_event and event.time - operation.time <= ROUNDING_ERROR:
                operation.plan_event = event

    def on_joined(self, event: NodeEvent) -> None:
        """Records a join or a start of Pacemaker. If it is that of the logging node itself, the node's
        earlier transition is forgotten."""
        if event.get("peer") in ("", event.node):
            self._plan_events.pop(event.node, None)
            self._running.pop(event.node, None)
        self._joined_at[event.node] = event.time

    def on_lost(self, event: NodeEvent) -> None:
        """Stops waiting for the operations on a node that the DC has lost."""
        running = self._running[event.node]
        for key in [key for key in running if key[1] == event.get("peer")]:
            del running[key]

    def on_transition_ended(self, event: NodeEvent) -> None:
        """Ends a transition and its operations. No later operation can belong to it."""
        announced = self._plan_events.get(event.node)
        if announced and announced.get("number") == event.get("number"):
            del self._plan_events[event.node]
        for operation in self._running.pop(event.node, {}).values():
            operation.ended_at = operation.ended_at or event.time

    def on_initiated(self, event: NodeEvent) -> None:
        resource, task, node = key = _operation_key(event)
        # Only the DC's line has the interval. The line of the executing node has none.
        by_dc = bool(event.get("interval"))
        if task not in _TASKS or task == "probe":
            return
        # The DC's journal lacks the successful results of other nodes. But the DC waits for each result, so
        # the next action on the resource ends the previous one.
        if by_dc and (before := self._running[event.node].pop((resource, node), None)):
            before.ended_at = before.ended_at or event.time
        if task == "monitor":
            self.intervals[resource] = _interval_seconds(event)
            return
        operation = self._latest.get(key)
        if (
            not operation
            or _has_such_event(operation, event)
            or event.time - operation.end_time > _SAME_RESULT_WINDOW
        ):
            operation = self._add_operation(key)
        operation.events.append(event)
        operation.began_at = operation.began_at or min(event.time, operation.ended_at or event.time)
        if by_dc:
            operation.plan_event = self._plan_events.get(event.node)
            self._running[event.node][resource, node] = operation

    def on_result(self, event: NodeEvent) -> None:
        task = _operation_key(event)[1]
        result = (
            (event.get("result") or _RESULT_BY_EXIT_CODE.get(event.get("rc"), "error"))
            .lower()
            .strip()
        )
        if task not in _TASKS or result in ("cancelled", "pending"):
            return
        if task == "probe" and result in _NORMAL_PROBE_RESULTS:
            return
        # The DC merely confirms "not running", without reporting a mismatch or an exit code. That is the
        # expected result, not a failure.
        if (
            event.kind == "confirmed"
            and result == NOT_RUNNING
            and not event.get("expected") + event.get("rc")
        ):
            return
        failure = "" if result.startswith(_SUCCESS_RESULTS) and "failed" not in result else result
        # `expected` is only logged if the result differs from it. A monitor that "succeeds" nevertheless
        # has found the other role.
        if event.get("expected") and task == "monitor":
            failure = failure or "in the wrong role"
        operation = self._operation_ended_by(event, bool(failure)) or self._add_operation(
            _operation_key(event)
        )
        # A "result" line has the exact time and outcome, so a confirmation does not replace those.
        if event.kind == "result" or not any(seen.kind == "result" for seen in operation.events):
            operation.ended_at, operation.failure_text = event.time, failure
        _add_event(operation, event)

    def on_fail_count(self, event: NodeEvent) -> None:
        """Records a raised fail count, which may be the only sign of a failure on another node."""
        if event.get("value") in ("", "0"):
            return
        operation = self._operation_ended_by(event, failed=True)
        if not operation:
            # Just after a join, the node logs the old fail counts that it learns from its peers. Those are
            # not new failures.
            if (
                _operation_key(event)[1] not in _TASKS
                or event.time - self._joined_at.get(event.node, 0) < _FAIL_COUNT_SYNC_TIME
            ):
                return
            operation = self._add_operation(_operation_key(event))
        operation.ended_at = operation.ended_at or event.time
        operation.failure_text, operation.fail_count = (
            operation.failure_text or "failed",
            event.get("value"),
        )
        _add_event(operation, event)

    def on_recalled(self, event: NodeEvent) -> None:
        """Adds the details from a line in which the scheduler repeats an earlier failure."""
        operation = self._latest.get(_operation_key(event))
        if operation and operation.failure_text and not _has_such_event(operation, event):
            # "failed" is the placeholder from `on_fail_count`, for a result that was not known.
            if operation.failure_text == "failed":
                operation.failure_text = event.get("result").lower().strip()
            _add_event(operation, event)

    def _operation_ended_by(self, event: NodeEvent, failed: bool) -> LoggedOperation | None:
        """Returns the known operation whose end this event reports, or None if it is about a new one."""
        operation = self._latest.get(_operation_key(event))
        if not operation or _has_such_event(operation, event):
            return None
        if operation.ended_at is None:
            return operation
        # The operation has already ended, so this may be another node's report of that end. Without a
        # logged start, the two reports must at least agree on whether it failed.
        is_same = operation.began_at is not None or failed == bool(operation.failure_text)
        return (
            operation
            if is_same and event.time - operation.ended_at <= _SAME_RESULT_WINDOW
            else None
        )

    def _add_operation(self, key: tuple[str, str, str]) -> LoggedOperation:
        self._latest[key] = LoggedOperation(*key)
        self.operations.append(self._latest[key])
        return self._latest[key]


def _operation_key(event: NodeEvent) -> tuple[str, str, str]:
    """Returns the resource, task and node of the operation that an event is about."""
    probe = event.get("task") == "monitor" and event.get("interval") == "0"
    return event.get("resource"), "probe" if probe else event.get("task"), event.get("where")


def _has_such_event(operation: LoggedOperation, event: NodeEvent) -> bool:
    """Returns whether the operation already has such an event from the same node. The event is then about
    another operation."""
    return any(
        (known.node, known.kind) == (event.node, event.kind)
        # The DC both requests an operation and may execute it. Those two lines differ in that only one has
        # the interval.
        and (event.kind != "initiated" or known.get("interval") == event.get("interval"))
        for known in operation.events
    )


def _add_event(operation: LoggedOperation, event: NodeEvent) -> None:
    """Adds an event to an operation, with the interval, timeout and exit reason that it states."""
    operation.events.append(event)
    operation.interval = operation.interval or _interval_seconds(event)
    # The timeout is logged like "1m30s", or as a number of milliseconds.
    parts = re.findall(r"(\d{1,9}(?:\.\d+)?)(ms|[dhms])", event.get("timeout"))
    timeout = (
        sum(float(amount) * _SECONDS_PER_UNIT[unit] for amount, unit in parts)
        or int(event.get("ms") or 0) / 1000
    )
    if operation.failure_text and (timeout or "time" in operation.failure_text):
        operation.failure_text, operation.timeout = TIMED_OUT, timeout or operation.timeout
    # For a systemd resource the exit reason is only the state of its unit, such as "failed".
    elif not operation.reason and event.get("reason") not in UNIT_STATES:
        operation.reason = event.get("reason")


def _interval_seconds(event: NodeEvent) -> float:
    return int(event.get("interval") or 0) / 1000
