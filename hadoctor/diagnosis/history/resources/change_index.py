"""Finds the logged change that caused a plan of the scheduler, and the sudo command that made the
change."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.correlation import Effect, effects_of_command
from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR
from hadoctor.diagnosis.history.resources.changes import (
    LONG_DELAY,
    SHORT_DELAY,
    LoggedChange,
    LoggedChangeKind,
    changes_without_diff,
    configuration_changes,
)
from hadoctor.diagnosis.history.resources.plans import SchedulerAction
from hadoctor.diagnosis.history.sudo_commands import SudoCommand
from hadoctor.facts.logs.events import NodeLog

_PLACEMENT_ATTRIBUTES = ("standby", "#health", "ping", "ethmonitor", "azName")
"""The prefixes of node attributes that usually decide where resources run."""


class PlanTiming(NamedTuple):
    """The time of a plan, and of the plans before it. These limit which changes can have caused the
    plan."""

    time: float
    settled_at: float
    """The time of the last plan that was completed. That plan did everything that earlier changes
    required."""
    busy_since: float
    """The start of the current series of plans that followed each other without a pause."""
    plan_before_busy: float
    """The time of the last plan before that series."""


class ChangeIndex:
    """All changes in the logs, each with the sudo command that made it, if known."""

    def __init__(self, logs: Sequence[NodeLog], commands: Sequence[SudoCommand]) -> None:
        self._commands = [
            command for command in commands if Effect.CIB in effects_of_command(command.text)
        ]
        changes = []
        first_change_at: dict[SudoCommand, float] = {}
        for change in _deduplicate([*configuration_changes(logs), *changes_without_diff(logs)]):
            with_command = self._with_command(change)
            # One command can make several changes, but a much later change has another origin.
            late = (
                with_command.command
                and change.time - first_change_at.setdefault(with_command.command, change.time)
                > SHORT_DELAY
            )
            changes.append(change if late else with_command)
        # The journal logs a change only if it aborts a running transition. So the change that was matched
        # to a command may be a later one, and the command's own may be missing. Such a command is also kept
        # as a change by itself, like one that matches no change.
        accounted_for = {change.command for change in changes if not _is_abort(change)}
        for command in self._commands:
            if command not in accounted_for:
                changes.append(
                    LoggedChange(
                        LoggedChangeKind.COMMAND, command.time, command.node, "", command=command
                    )
                )
        self._changes = sorted(changes, key=lambda change: change.time)
        self._undone_at: dict[tuple[str, str], float] = {}
        """When a fail count was last cleared, by resource and node, and when an element was last removed,
        by its ID and ""."""
        for change in self._changes:
            if change.kind in (LoggedChangeKind.CLEANUP, LoggedChangeKind.EXPIRED):
                # Such a change has one name: the resource.
                self._undone_at[min(change.names), change.node] = change.time
            for event in change.events:
                # A removed element is in a "--" line of a difference, or in the field `removed` of an
                # aborted transition.
                if name := event.get("id") if event.get("sign") == "--" else event.get("removed"):
                    self._undone_at[name, ""] = change.time

    def was_undone(self, name: str, node: str = "", *, after: float) -> bool:
        """Returns whether the constraint `name`, or the fail count of the resource `name` on `node`, was
        removed after the given time."""
        return self._undone_at.get((name, node), 0) > after

    def undoing_change(self, change: LoggedChange) -> LoggedChange | None:
        """Returns the next change of the same target-role or standby, unless one command has made both, as
        for a restart."""
        first = bisect_right(self._changes, change.time, key=lambda other: other.time)
        settings = change.names & {"target-role", "standby"}
        if not settings:
            return None
        for later in self._changes[first:]:
            if later.kind is change.kind and change.names & later.names > settings:
                return None if later.command and later.command == change.command else later
        return None

    def reason_for(
        self, actions: Sequence[SchedulerAction], timing: PlanTiming
    ) -> LoggedChange | None:
        """Returns the change that best explains the actions of a plan, or None."""
        # Search from LONG_DELAY before the current series of plans. A long series is cut short at its last
        # completed plan, or at LONG_DELAY before this plan if that is earlier.
        oldest = (
            max(timing.busy_since, min(timing.settled_at, timing.time - LONG_DELAY)) - LONG_DELAY
        )
        first = bisect_left(self._changes, oldest, key=lambda change: change.time)
        last = bisect_right(
            self._changes, timing.time + ROUNDING_ERROR, key=lambda change: change.time
        )
        fitting = (
            _match_change(change, actions, timing) for change in reversed(self._changes[first:last])
        )
        return min(
            filter(None, fitting),
            key=lambda change: (
                # Prefer a change from before the plan, then the kind with precedence, a certain change, and
                # the latest.
                change.time > timing.time,
                change.kind.value,
                not change.is_certain_cause,
                -change.time,
            ),
            default=None,
        )

    def reason_by_timing(
        self, actions: Sequence[SchedulerAction], time: float
    ) -> LoggedChange | None:
        """Returns the change just before `time` that best explains the actions. This is used if the DC's
        log is missing, so that only the timing points to the reason."""
        # Try a very short period first. A change that only the longer period finds is uncertain.
        for seconds in (2 * ROUNDING_ERROR, SHORT_DELAY):
            if change := self.reason_for(
                actions, PlanTiming(time, time - seconds, time, time - seconds)
            ):
                return change._replace(
                    is_certain_cause=change.is_certain_cause and seconds < SHORT_DELAY
                )
        return None

    def _with_command(self, change: LoggedChange) -> LoggedChange:
        """Returns the change with the sudo command that probably made it, if there is one."""
        by_person = change.kind in (
            LoggedChangeKind.CONFIGURATION,
            LoggedChangeKind.TICKET,
            LoggedChangeKind.CLEANUP,
        )
        if not by_person and "standby" not in change.names:
            return change
        first = bisect_left(
            self._commands, change.time - LONG_DELAY, key=lambda command: command.time
        )
        last = bisect_right(
            self._commands, change.time + ROUNDING_ERROR, key=lambda command: command.time
        )
        candidates = [
            command
            for command in self._commands[first:last]
            if command.node == change.node or not change.tool
        ]
        words = (
            {"cleanup", "refresh", "--cleanup"}
            if change.kind is LoggedChangeKind.CLEANUP
            else change.names
        )
        if matching := [command for command in candidates if words & _command_words(command)]:
            return change._replace(command=matching[-1])
        if (
            change.kind is LoggedChangeKind.CONFIGURATION
            and candidates
            and change.time - candidates[-1].time < SHORT_DELAY
        ):
            return change._replace(command=candidates[-1], is_certain_cause=False)
        return change


def _match_change(
    change: LoggedChange, actions: Sequence[SchedulerAction], timing: PlanTiming
) -> LoggedChange | None:
    """Returns the change if it can have caused the actions, or else None. The result is marked as uncertain
    if only the timing links the change to the actions."""
    resources = {action.resource for action in actions}
    targets = {action.target for action in actions}
    sources = {action.source for action in actions}
    # No completed plan has dealt with the change: it came after the last one, or in the same second as that
    # plan and just before this one, so that their order is unknown.
    unhandled = (
        change.time > timing.settled_at
        or timing.time - ROUNDING_ERROR <= timing.settled_at == change.time
    )
    delay = timing.busy_since - change.time
    # Only a time stamp in whole seconds (`% 1` is the fraction) can put a plan before its reason. An
    # attribute or a command is never accepted after the plan.
    if change.time > timing.time and (
        timing.time % 1 or change.kind in (LoggedChangeKind.ATTRIBUTE, LoggedChangeKind.COMMAND)
    ):
        return None
    if change.kind in (
        LoggedChangeKind.CONFIGURATION,
        LoggedChangeKind.TICKET,
        LoggedChangeKind.TIMER,
    ):
        return change if unhandled and delay < SHORT_DELAY else None
    if change.kind in (LoggedChangeKind.EXPIRED, LoggedChangeKind.CLEANUP, LoggedChangeKind.JOIN):
        # The plan directly after such a change may only run probes, so a later plan counts too.
        is_relevant = (
            change.node not in sources
            if change.kind is LoggedChangeKind.JOIN
            else change.names & resources
        )
        return (
            change
            if change.time >= timing.plan_before_busy and change.node in targets and is_relevant
            else None
        )
    if change.command and change.kind is LoggedChangeKind.COMMAND:
        named = bool(_command_words(change.command) & (resources | sources | targets))
        # A command that names an affected resource or node may be three times as old. If it is very recent,
        # it counts even though a plan was completed after it.
        near = (unhandled and delay < SHORT_DELAY * (3 if named else 1)) or (
            named and delay < SHORT_DELAY / 2
        )
        return change._replace(is_certain_cause=named) if near else None
    # Only a node attribute is left, and its name is the only one in the change.
    name = min(change.names)
    if not unhandled or change.node not in sources | targets:
        return None
    # These are promotion scores, which can only explain a change of roles.
    if name.startswith("master-"):
        verbs = {action.verb for action in actions if action.promotable}
        return change if verbs and verbs <= {"Promote", "Demote"} else None
    if name.startswith(_PLACEMENT_ATTRIBUTES):
        return change
    return change._replace(is_certain_cause=False) if delay < 2 * ROUNDING_ERROR else None


def _command_words(command: SudoCommand) -> set[str]:
    """Returns the words of a command, plus `standby` if it changes that attribute without naming it."""
    words = set(command.words)
    return words | {"standby"} if words & {"unstandby", "online", "crm_standby"} else words


def _deduplicate(changes: list[LoggedChange]) -> Iterator[LoggedChange]:
    """Yields each change once. Every node logs the same change, and the DC may also log it as the reason
    for aborting a transition."""
    # When each change was last yielded, and also when any change of each kind was. An abort has too few
    # details to be compared, so it is looked up by kind alone, and sorted after the full change.
    latest: dict[object, float] = {}
    ordered = sorted(
        changes, key=lambda change: change.time + (ROUNDING_ERROR if _is_abort(change) else 0)
    )
    for change in ordered:
        key = change.kind if _is_abort(change) else (change.kind, change.version or change.text)
        if change.time - latest.get(key, 0) > 2 * ROUNDING_ERROR:
            latest[key] = latest[change.kind] = change.time
            yield change


def _is_abort(change: LoggedChange) -> bool:
    """Returns whether a change is only known as the reason for an aborted transition."""
    return change.events[0].kind == "aborted"
