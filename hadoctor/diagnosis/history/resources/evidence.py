"""Finds what was logged just before an operation failed."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.correlation import Effect, last_command
from hadoctor.diagnosis.history.merged_events import (
    ROUNDING_ERROR,
    NodeEvent,
    events_between,
    merge_events,
)
from hadoctor.diagnosis.history.resources.changes import LONG_DELAY
from hadoctor.diagnosis.history.resources.operations import LoggedOperation
from hadoctor.diagnosis.history.sudo_commands import SudoCommand
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.logs.incidents import Step

_AGENT_KINDS = ("agent-logged", "agent-error")
_HOST_KINDS = ("oom-kill", "unit-died", "nic-down")
_AGENT_LOG_DELAY = 0.05
"""Seconds that an agent's message may take to reach the log."""


class PrecedingEvent(NamedTuple):
    """Something that happened on the host just before an operation failed."""

    step: Step
    cause_text: str
    """The words that follow "probably because". Empty unless the event shows what brought the service
    down."""
    by_person: bool = False
    """Whether it is a command that somebody ran."""


class FailureEvidence:
    """Finds what the agent, systemd, the kernel and sudo logged just before an operation failed."""

    def __init__(self, logs: Sequence[NodeLog], commands: Sequence[SudoCommand]) -> None:
        self._agent_events, self._host_events = (
            merge_events(logs, _AGENT_KINDS),
            merge_events(logs, _HOST_KINDS),
        )
        self._commands = commands

    def agent_errors(self, failure: LoggedOperation) -> list[NodeEvent]:
        """Returns the agent's error messages during the failed operation, and then its lines on standard
        error. Messages from other times are ignored, because agents also log errors when they succeed."""
        # If neither the start nor a timeout was logged, the operation is assumed to have taken about 3
        # seconds.
        began = failure.began_at or failure.end_time - (failure.timeout or 3 * ROUNDING_ERROR)
        # `% 1` is the fraction of a second. A time without one may have been rounded down.
        ended = failure.end_time + (_AGENT_LOG_DELAY if failure.end_time % 1 else ROUNDING_ERROR)
        actions = "", failure.task.replace("probe", "monitor")
        said = [
            event
            for event in events_between(self._agent_events, began - ROUNDING_ERROR, ended)
            if (event.node, event.get("resource")) == (failure.node, failure.resource)
            and event.get("action") in actions
        ]
        return sorted(said, key=lambda event: event.kind != "agent-logged")

    def preceding_events(self, failure: LoggedOperation) -> list[PrecedingEvent]:
        """Returns what happened on the node during the failed operation, or since the monitor last
        succeeded. The most informative event comes first."""
        lookback = failure.timeout + (failure.interval or LONG_DELAY) + ROUNDING_ERROR
        first = failure.began_at or failure.end_time - lookback
        begin = bisect_left(self._commands, first, key=lambda command: command.time)
        end = bisect_right(self._commands, failure.end_time, key=lambda command: command.time)
        command = last_command(self._commands[begin:end], Effect.STOPS_SERVICE, failure.node)
        clues = (
            [PrecedingEvent(command.step(), f"{command.user} ran `{command.text}`", True)]
            if command
            else []
        )
        host_events = [
            event
            for event in events_between(self._host_events, first, failure.end_time)
            if event.node == failure.node
        ]
        last = {event.kind: event for event in host_events}
        if (logged := failure.explaining_line) and logged.get("by_service"):
            # The service has said why its process ended.
            last.pop("unit-died", None)
        return [*clues, *_clues_of_events(last, failure.resource)]


def _clues_of_events(last: dict[str, NodeEvent], resource: str) -> Iterator[PrecedingEvent]:
    """Yields the clues for the last host event of each kind."""
    if event := last.get("oom-kill"):
        text = f"ran out of memory, and the kernel killed {event.get('process')}"
        yield PrecedingEvent(event.step(text, decisive=True), f"the node {text}")
    if event := last.get("unit-died"):
        text = (
            f"the main process of {event.get('unit')}.service ended "
            f"({event.get('code')}, {event.get('status')})"
        )
        # The logs do not say which unit a resource manages, so the name of the unit is looked for in that
        # of the resource.
        is_resource_unit = event.get("unit").partition("@")[0].lower() in resource.lower()
        yield PrecedingEvent(
            event.step(text, decisive=is_resource_unit), text if is_resource_unit else ""
        )
    if event := last.get("nic-down"):
        yield PrecedingEvent(event.step("a network interface went down"), "")
