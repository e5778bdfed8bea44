"""Reads the fencing of a node from the logs: who requested it, why, and with what result.

The kinds of events and their fields are defined in facts/logs/messages/."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import instruction, sh
from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR, NodeEvent
from hadoctor.diagnosis.history.nodes.absences import (
    FENCE_ATTEMPTS,
    FENCE_DECISIONS,
    FENCE_SUCCESSES,
    Absence,
)
from hadoctor.diagnosis.history.nodes.event_index import INF, EventIndex
from hadoctor.diagnosis.history.nodes.splits import FENCING_WINDOW
from hadoctor.diagnosis.history.phrases import format_duration
from hadoctor.facts.logs.incidents import Step
from hadoctor.facts.node.dangerous_steps import confirmation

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
    def refusal(self) -> NodeEvent | None:
        """Returns the first announcement that the fencing failed."""
        return next((failure for failure in self.failures if failure.kind == "not fenced"), None)

    @property
    def client(self) -> str:
        """Returns the program that requested the fencing, or an empty string if that was the scheduler."""
        first = self.request or self.announcement or self.refusal
        client = first.get("client") if first else ""
        return "" if client in CONTROLLER_CLIENTS else client

    @property
    def requester(self) -> str:
        """Returns the node on which the fencing was requested, or an empty string."""
        first = self.request or self.decision
        result = self.announcement or self.refusal
        return first.node if first else result.get("asker") if result else ""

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
        target=node,
        decision=decision,
        reason=reason,
        request=request,
        announcement=announcement,
        device_success=device_success,
        failures=tuple(failures),
        details=tuple(details),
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
        yield confirmed.step(f"someone confirmed manually that {target} is off")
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
            confirmed = f"until it was confirmed manually after {elapsed}"
            return f"; fencing failed{_failure_reason(record)} {confirmed}"
        return f"; fencing failed at first{_failure_reason(record)}"
    if record.failures:
        return f"; fencing failed{_failure_reason(record)}"
    return ""


def failure_advice(record: FencingRecord, *, is_lost: bool) -> Iterator[str]:
    """Yields advice for a fencing that failed. Recovery only waits for it if the node `is_lost`."""
    # The field `missing` is set if the fencer has found no device for the node.
    if any(failure.get("missing") for failure in record.failures):
        listing = sh("stonith_admin --list {}", record.target)
        yield instruction(f"make sure that a working fence device covers {record.target}", listing)
    elif record.failures:
        yield "check the fence device, and add a second fencing level"
    if is_lost and record.failures and not record.success:
        yield confirmation([record.target], condition="if recovery is still blocked")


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
