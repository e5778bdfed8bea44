"""Reads the fencing of a node from the logs: who requested it, why, and with what result.

The kinds of events and their fields are defined in facts/logs/messages/."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.diagnosis.correlation import COMMAND_DELAY, Effect, last_command
from hadoctor.diagnosis.history.incident import ROUNDING_ERROR, NodeEvent
from hadoctor.diagnosis.history.nodes import suspects
from hadoctor.diagnosis.history.nodes.absences import (
    FENCE_ATTEMPTS,
    FENCE_DECISIONS,
    FENCE_SUCCESSES,
    START_KINDS,
    STOP_KINDS,
    Absence,
)
from hadoctor.diagnosis.history.nodes.splits import (
    FENCING_WINDOW,
    INF,
    SAME_CHANGE_WINDOW,
    EventIndex,
    Split,
    format_duration,
)
from hadoctor.facts.logs.incidents import Step, Trigger

CONTROLLER_CLIENTS = ("pacemaker-controld", "crmd", "")
"""The clients of the fencer that act for the scheduler. The empty name is for messages that name no
client."""


class FencingRecord(NamedTuple):
    """The log events about the fencing of a node during one absence. All are empty if it was not fenced."""

    target: str
    decision: NodeEvent | None
    """The scheduler's decision to fence the node."""
    reason: NodeEvent | None
    """The line of `decision` as an event of kind `fence-reason`, if it gives a known reason."""
    request: NodeEvent | None
    """The fencer's message that a client wants the node fenced."""
    announcement: NodeEvent | None
    """The announcement of the success, which may come much later than `device_success`."""
    device_success: NodeEvent | None
    """The fence device's own report of its success."""
    failures: tuple[NodeEvent, ...]
    """The failed attempts of fence devices, and the announcements that the fencing failed."""
    details: tuple[NodeEvent, ...]
    """Further events, such as a delay, a manual confirmation or the agent's error message."""

    @property
    def ordered_at(self) -> float | None:
        """Returns the time of the first sign that fencing was ordered, or None if it was not."""
        first = self.request or self.decision or next(iter(self.failures), self.success)
        return first.time if first else None

    @property
    def success(self) -> NodeEvent | None:
        return self.device_success or self.announcement

    @property
    def client(self) -> str:
        """Returns the program that requested the fencing, or an empty string if that was the scheduler."""
        first = self.request or self.announcement
        client = first.get("client") if first else ""
        return "" if client in CONTROLLER_CLIENTS else client

    @property
    def requester(self) -> str:
        """Returns the node on which the fencing was requested, or an empty string."""
        first = self.request or self.decision
        return first.node if first else self.announcement.get("asker") if self.announcement else ""

    def reason_field(self, field: str) -> str:
        """Returns a field of the scheduler's reason for the fencing. It is empty unless the reason is of that
        kind.

        The fields are `resource` (it failed on the node), `absent` (the node has left), `unseen` (the node
        never joined), `controller` (Pacemaker's controller ended) and `attribute` (a node attribute asked for
        fencing)."""
        return self.reason.get(field) if self.reason else ""

    def detail(self, kind: str) -> NodeEvent | None:
        return next((detail for detail in self.details if detail.kind == kind), None)


def read_fencing(index: EventIndex, absence: Absence) -> FencingRecord:
    """Returns the events about the fencing of a node during an absence."""
    node, since = absence.node, absence.marks[0].time - ROUNDING_ERROR
    announcement = absence.first("fenced") or absence.first(*FENCE_SUCCESSES)
    until = (
        announcement.time + ROUNDING_ERROR
        if announcement
        else min(absence.next_absence_at, absence.end + FENCING_WINDOW)
    )
    attempts = [attempt for attempt in absence.find(*FENCE_ATTEMPTS) if attempt.time <= until]
    results = [attempt for attempt in attempts if attempt.kind == "fence-device-result"]
    device_success = next(
        (result for result in reversed(results) if result.get("status") == "0"), None
    )
    failures = [
        attempt for attempt in attempts if attempt.kind in ("not fenced", "fence-device-result")
    ]
    failures = [failure for failure in failures if failure.get("status") != "0"]
    kinds = ("fence-reason", "fence-delayed", "fence-confirmed", "fence-abandoned")
    details = [
        event
        for event in index.find(
            *kinds, "fence-impossible", "self-fence-awaited", since=since, until=until
        )
        if event.get("target") == node
    ]
    # An agent's error message does not name its target. Take the last one that another node logged up to
    # the first failure.
    for failure in failures[:1]:
        messages = index.find("fence-agent", since=since, until=failure.time + ROUNDING_ERROR)
        details += [
            message for message in messages if message.node != node and message.get("text")
        ][-1:]
    decision = absence.first("decided") or absence.first(*FENCE_DECISIONS)
    decided_at = decision.time if decision else INF
    reason = next(
        (
            detail
            for detail in details
            if detail.kind == "fence-reason" and abs(detail.time - decided_at) < 1
        ),
        None,
    )
    request = absence.first("fence-requested")
    # With fencing levels, one device may succeed although the fencing fails.
    device_success = device_success if announcement or not absence.first("not fenced") else None
    return FencingRecord(
        node,
        decision,
        reason,
        request,
        announcement,
        device_success,
        tuple(failures),
        tuple(details),
    )


def fencing_steps(record: FencingRecord) -> Iterator[Step]:
    """Yields the steps of a fencing: the decision, the request, any failures, and the result."""
    target = record.target
    if record.decision:
        reason = record.decision.get("cause").removeprefix("because ")
        yield record.decision.step(f"decided to fence {target}" + (reason and f": {reason}"))
    if record.request and (record.client or not record.decision):
        text = f"{record.client} asked" if record.client else "asked"
        yield record.request.step(
            f"{text} for the fencing of {target}", decisive=bool(record.client)
        )
    if record.failures:
        failure, agent_message = record.failures[0], record.detail("fence-agent")
        results = sum(failure.kind == "fence-device-result" for failure in record.failures)
        text = f"could not fence {target}{_device_clause(failure)}{_failure_reason(record)}"
        step = failure.step(text + (f"; {results} attempts failed" if results > 1 else ""))
        yield step._replace(lines=((agent_message or failure).line,), shows_cause=True)
    if given_up := record.detail("fence-abandoned"):
        yield given_up.step(f"gave up fencing {target}")
    if waiting := record.detail("self-fence-awaited"):
        yield waiting.step(f"waited {waiting.get('wait')} for the watchdog of {target}")
    if confirmed := record.detail("fence-confirmed"):
        yield confirmed.step(f"somebody confirmed by hand that {target} is off")
    elif record.success and (waiting or record.success.kind == "ha-fenced"):
        yield record.success.step(f"considered {target} fenced by its watchdog")
    elif record.success:
        delay = record.detail("fence-delayed")
        timing = f", after a delay of {format_delay(delay)}" if delay else ""
        if record.failures and record.ordered_at:
            timing = f", {format_duration(record.success.time - record.ordered_at)} after the first attempt"
        actor = record.device_success.node if record.device_success else record.success.get("by")
        yield record.success.step(f"fenced {target}{_device_clause(record.success)}{timing}", actor)


def format_delay(delay: NodeEvent) -> str:
    """Returns the length of a fencing delay as text."""
    return format_duration(float(delay.get("seconds") or 0) + float(delay.get("ms") or 0) / 1000)


def failure_clause(record: FencingRecord) -> str:
    """Returns the end of the incident's sentence if the fencing failed at least once, or else an empty
    string."""
    if record.failures and record.success:
        elapsed = format_duration(
            record.success.time - (record.ordered_at or record.failures[0].time)
        )
        if record.detail("fence-confirmed"):
            return f"; fencing failed{_failure_reason(record)} until it was confirmed by hand after {elapsed}"
        return f"; fencing failed at first{_failure_reason(record)}"
    if record.failures:
        return f"; fencing failed{_failure_reason(record)}"
    return ""


def failure_advice(record: FencingRecord) -> Iterator[str]:
    """Yields advice for a fencing that failed."""
    # The field `missing` is set if the fencer has found no device for the node.
    if any(failure.get("missing") for failure in record.failures):
        listing = sh("stonith_admin --list {}", record.target)
        yield f"make sure that a working fence device covers {record.target}: {listing}"
    elif record.failures:
        yield "check the fence device, and add a second fencing level"
    if record.failures and not record.success:
        confirm = sh("stonith_admin --confirm {}", record.target)
        yield f"if recovery is still blocked, switch {record.target} off, and only then run: {confirm}"


def _device_clause(event: NodeEvent) -> str:
    return f" with '{event.get('device')}'" if event.get("device") else ""


def _failure_reason(record: FencingRecord) -> str:
    """Returns the reason for a failed fencing in parentheses, or an empty string if none was logged."""
    if agent_message := record.detail("fence-agent"):
        return f' ("{agent_message.get("text")}")'
    return (
        " (no device can fence it)"
        if any(failure.get("missing") for failure in record.failures)
        else ""
    )


class AbsenceCause(NamedTuple):
    """The cause of an absence, as far as the logs show it."""

    trigger: Trigger
    text: str
    """A clause that describes the cause, and refers to the node as `AbsenceCase.name_or_it`."""
    start: float
    steps: tuple[Step, ...] = ()
    open_questions: tuple[str, ...] = ()
    advice: tuple[str, ...] = ()
    logs_wanted_from: tuple[str, ...] = ()
    """The nodes whose missing logs would answer the open questions."""
    down_at: float | None = None
    """The time from which the node was certainly down."""
    node_at_fault: str | None = ""
    """The node at fault. An empty string means the absent node, and None means that it is unknown."""
    conjunction: str = "because"
    """The word that joins `text` to "node1 was fenced"."""
    fencing_reason: str = ""
    """The scheduler's probable reason for the fencing, if the log of the DC is missing."""
    suspect: suspects.NetworkSuspect | None = None
    """The action or event that probably caused a network failure."""


class AbsenceCase(NamedTuple):
    """An absence that is to be explained, with its fencing and all log events."""

    events: EventIndex
    absence: Absence
    fencing: FencingRecord
    name_or_it: str
    """How a clause refers to the node: by name, or as "it" if the sentence has already named it."""

    @property
    def node(self) -> str:
        return self.absence.node

    @property
    def where(self) -> str:
        """Returns "on node1", or "there" if the sentence has already named the node."""
        return f"on {self.node}" if self.name_or_it == self.node else "there"

    @property
    def split(self) -> Split | None:
        """Returns the first change of the membership in which the node was lost, if one was logged."""
        return next(iter(self.absence.splits), None)

    @property
    def noticed_at(self) -> float:
        """Returns when the cluster noticed the loss. Whatever the node logs later is an effect, not the
        cause."""
        return self.split.time + ROUNDING_ERROR if self.split else self.absence.end

    @property
    def onset(self) -> float:
        """Returns when the trouble began, as closely as the logs show it."""
        first = self.absence.marks[0]
        if self.split:
            return self.split.onset
        if first.kind in START_KINDS:
            # The absence is known only from a restart, so it began with the last line before that.
            resumed = self.events.boot_start(self.node, first.time)
            return self.events.last_line_before(self.node, resumed, None) or first.time
        return first.time

    @property
    def restart(self) -> NodeEvent | None:
        """Returns the first start of the host or its cluster software after the onset, if there is one."""
        until = min(
            self.absence.next_absence_at,
            self.absence.end + SAME_CHANGE_WINDOW if self.absence.rejoin else INF,
        )
        # The onset is only an estimate, and may precede a start that came before an orderly stop.
        first = self.absence.marks[0]
        since = first.time if first.kind in STOP_KINDS else min(self.onset, first.time)
        return self.events.first(*START_KINDS, on=self.node, since=since, until=until)

    @property
    def log_end(self) -> float:
        """Returns the end of the relevant part of the node's log: its restart, or else the end of the
        absence."""
        return self.restart.time if self.restart else self.absence.end + ROUNDING_ERROR

    @property
    def is_self_fenced(self) -> bool:
        """Returns whether the node reset itself after it had lost the others."""
        # A request on the SBD disk is fencing by another node. And the node must have logged the split
        # itself.
        if self.absence.first("sbd") or not (self.split and self.split.view(self.node)):
            return False
        signs = ("ha-lockless", "watchdog-warning")
        warned = self.events.first(*signs, on=self.node, since=self.onset, until=self.log_end)
        # Either the cluster waited for the node's watchdog, or the watchdog was about to expire and the
        # node then restarted although no other node fenced it.
        awaited = self.absence.first("ha-fenced") or self.fencing.detail("self-fence-awaited")
        probably_reset = warned and self.absence.first(*START_KINDS) and not self.fencing.success
        return bool(self.absence.first("watchdog-reset") or awaited or probably_reset)

    @property
    def missing_logs(self) -> tuple[str, ...]:
        """Returns `(node,)` if the node's log is missing for the onset, or else an empty tuple."""
        index, node, time = self.events, self.node, self.onset
        return () if index.covers(node, time) and index.is_log_complete(node, time) else (node,)

    def early_events(self, *kinds: str) -> list[NodeEvent]:
        """Returns the events of these kinds from before the cluster noticed the loss."""
        return [event for event in self.absence.find(*kinds) if event.time <= self.noticed_at]


def last_line_time(case: AbsenceCase, origins: set[str] | None = None) -> float | None:
    """Returns the time of the node's last line before its restart, or of its very last line if it did not
    restart. `origins` limits the search to these logs."""
    until = case.events.boot_start(case.node, case.restart.time) if case.restart else INF
    return case.events.last_line_before(case.node, until, origins)


_STOP_TO_RESET = 60.0
"""Seconds from a failed stop to the end of the log, if the node is fenced for it."""


def explain_ordered_fencing(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by fencing that a failed resource, the start of the cluster or an explicit
    request triggered."""
    fencing, node, split = case.fencing, case.node, case.split
    time = fencing.ordered_at
    if time is None:
        return None
    if resource := fencing.reason_field("resource"):
        if not split or time < split.time - ROUNDING_ERROR:
            return AbsenceCause(Trigger.FAILURE, f"'{resource}' failed {case.where}", time)
    elif fencing.reason_field("unseen"):
        text = f"{case.name_or_it} was missing when the cluster started"
        advice = (f"start all nodes together, or find out why {node} did not join",)
        return AbsenceCause(Trigger.UNKNOWN, text, time, (), (f"why {node} was missing",), advice)
    elif fencing.reason_field("attribute"):
        return _describe_request(case, time, "its node attribute 'terminate' was set")
    elif fencing.client and not fencing.detail("fence-confirmed"):
        # Without the line of the request, `time` may be that of the result, which is announced together
        # with the loss of a running node. With that line, the request must come by the onset, and before
        # the loss was noticed. Otherwise it only reacts to the loss.
        latest = (
            split.onset + SAME_CHANGE_WINDOW
            if split and fencing.request
            else case.noticed_at + ROUNDING_ERROR
        )
        if time <= latest and not (split and fencing.request and time >= split.time):
            where = fencing.requester and f" on {fencing.requester}"
            return _describe_request(case, time, f"{fencing.client}{where} requested it")
    return None


def _describe_request(case: AbsenceCase, time: float, text: str) -> AbsenceCause:
    """Describes an explicit request for fencing. `text` is used unless the sudo command behind it is
    found."""
    requester = case.fencing.requester if case.fencing.client else ""
    since = min(time, case.onset) - COMMAND_DELAY
    if command := last_command(
        case.events.commands(since, time + 1), Effect.FENCES_NODE, requester
    ):
        text = f"{command.user} ran '{command.text}' on {command.node}"
        return AbsenceCause(Trigger.COMMAND, text, command.time, (command.step(),))
    logs_wanted_from = () if requester in ("", *case.events.logs) else (requester,)
    unknown = ("which person or program was behind the request",)
    return AbsenceCause(
        Trigger.COMMAND, text, min(time, case.onset), (), unknown, (), logs_wanted_from
    )


def explain_controller_exit(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by the exit of Pacemaker's controller, if that is the scheduler's reason for the
    fencing. This applies if the node's own log does not say more."""
    if not case.fencing.reason_field("controller") or case.fencing.ordered_at is None:
        return None
    text = f"Pacemaker's controller {case.where} ended unexpectedly"
    logs_wanted_from = () if case.node in case.events.logs else (case.node,)
    return AbsenceCause(
        Trigger.DAEMON_DIED,
        text,
        case.fencing.ordered_at,
        (),
        ("why the controller ended",),
        (),
        logs_wanted_from,
    )


def explain_failed_stop(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by a failed stop at the end of the node's log. This applies if the log of the DC
    is missing."""
    if case.fencing.decision or not case.restart:
        return None
    end = min(last_line_time(case) or case.log_end, case.noticed_at)
    failures = case.events.find("failed", since=end - _STOP_TO_RESET, until=end + ROUNDING_ERROR)
    for failure in failures:
        if failure.get("task") == "stop" and failure.get("where") == case.node:
            resource = failure.get("resource")
            text = f"'{resource}' could not be stopped {case.where}"
            if not case.fencing.success:
                text = f"{case.node} was probably fenced because '{resource}' could not be stopped"
            step = failure.step(f"could not stop '{resource}'", case.node, decisive=True)
            cause = AbsenceCause(
                Trigger.FAILURE, text, failure.time, (step,), conjunction="probably because"
            )
            return cause._replace(fencing_reason=f"{resource} failed there")
    return None
