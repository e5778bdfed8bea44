"""Finds the changes that make the scheduler move healthy resources: edits of the CIB, node attributes,
tickets, timers and joining nodes.

The kinds of events and their fields are defined in changes.txt and pacemaker.txt in facts/logs/messages/.
In a line of a CIB difference, `sign` is "++" for an added element, "--" for a removed one, "+" for a
changed one and "+~" for a moved one. `new` and `newid` are the tag and the ID of an added element.
`section`, `parent` (a group or clone) and `owner` (a primitive) come from the XPath at the start of the
line."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.diagnosis.correlation import Effect, effects_of_command
from hadoctor.diagnosis.history.incident import (
    ROUNDING_ERROR,
    NodeEvent,
    SudoCommand,
    events_between,
    merge_events,
)
from hadoctor.diagnosis.history.resources.operations import SchedulerAction
from hadoctor.facts.logs.events import NodeLog
from hadoctor.phrase import listed

LONG_DELAY = 60.0
"""The maximum seconds from a slow cause to its plan: a command, a join or a dampened attribute. It also
serves as the assumed length of a monitor interval or timeout that is not logged."""
SHORT_DELAY = 10.0
"""The maximum seconds from a change that reaches the scheduler at once to its plan."""
_INTERNAL_PROPERTIES = ("dc-version", "cluster-infrastructure", "have-watchdog", "last-lrm-refresh")
"""The cluster properties that Pacemaker and its tools set by themselves."""
_TRUE_WORDS = ("on", "true", "yes", "1")
_STRUCTURAL_ELEMENTS = (
    "primitive",
    "group",
    "clone",
    "master",
    "bundle",
    "rsc_colocation",
    "rsc_order",
)
_PLACEMENT_ATTRIBUTES = ("standby", "#health", "ping", "ethmonitor", "azName")
"""The prefixes of node attributes that usually decide where resources run."""


class LoggedChangeKind(Enum):
    """The kinds of changes, in order of precedence: if several changes fit a plan, the first kind explains
    it."""

    CONFIGURATION = auto()
    TICKET = auto()
    EXPIRED = auto()
    """A failure-timeout expired."""
    CLEANUP = auto()
    TIMER = auto()
    COMMAND = auto()
    """A command of which only the sudo line is known."""
    JOIN = auto()
    ATTRIBUTE = auto()


class LoggedChange(NamedTuple):
    """A logged change that may have made the scheduler act."""

    kind: LoggedChangeKind
    time: float
    node: str
    """The node on which the change was made, or that it is about; empty if that is not known."""
    text: str
    """The description. For a change by a person it has no subject: "set nic=eth0 on 'vip'"."""
    events: tuple[NodeEvent, ...] = ()
    names: frozenset[str] = frozenset()
    """The resources and settings that the change mentions. A change of an attribute, a cleanup and an
    expired failure have exactly one."""
    tool: str = ""
    """The program that changed the CIB."""
    version: str = ""
    """The version of the CIB after the change."""
    command: SudoCommand | None = None
    is_certain_cause: bool = True
    """False if only the timing links the change, or its command, to the plan."""

    @property
    def words(self) -> list[str]:
        """Returns the words of the change's command, if that is known."""
        return self.command.words if self.command else []

    @property
    def constraints(self) -> list[str]:
        """Returns the IDs of the location constraints that this change, as a move or ban, has left
        behind."""
        names = (
            event.get("newid") or event.get("id")
            for event in self.events
            if event.get("sign") != "--"
        )
        return [name for name in dict.fromkeys(names) if moved_resource(name)]

    @property
    def begins_standby(self) -> bool:
        enabled = any(event.get("value") in _TRUE_WORDS for event in self.events)
        return "standby" in self.words or ("standby" in self.names and enabled)

    @property
    def adds_resources(self) -> bool:
        """Returns whether the change adds resources, or constraints between them."""
        return any(event.get("new") in _STRUCTURAL_ELEMENTS for event in self.events)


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


def configuration_changes(logs: Sequence[NodeLog]) -> Iterator[LoggedChange]:
    """Yields the changes of the configuration and of tickets, from the CIB differences that Pacemaker
    logs."""
    pending: dict[str, list[NodeEvent]] = defaultdict(list)
    for event in merge_events(logs, ("cib-difference", "cib-written")):
        lines = pending[event.node]
        if lines and event.time - lines[-1].time > ROUNDING_ERROR:
            yield from _change_of_diff(pending.pop(event.node), None)
        if event.kind == "cib-written":
            yield from _change_of_diff(pending.pop(event.node, []), event)
        elif event.get("ticket"):
            verb = "granted" if event.get("value") == "true" else "revoked"
            text = f"the ticket '{event.get('ticket')}' was {verb}"
            yield LoggedChange(
                LoggedChangeKind.TICKET,
                event.time,
                "",
                text,
                (event,),
                frozenset([event.get("ticket")]),
            )
        elif _setting_name(event) not in _INTERNAL_PROPERTIES:
            pending[event.node].append(_with_owner(event, pending[event.node]))
    for lines in pending.values():
        yield from _change_of_diff(lines, None)


def _with_owner(line: NodeEvent, before: Sequence[NodeEvent]) -> NodeEvent:
    """Returns a line of a CIB difference with the owner of the line before it, if it has no XPath and thus
    no `section`. That is the case for a setting in a new attribute set."""
    if line.get("section") or not before:
        return line
    owners = {key: before[-1].get(key) for key in ("owner", "parent")}
    return line._replace(event=line.event._replace(values={**owners, **line.event.values}))


def _change_of_diff(lines: list[NodeEvent], end: NodeEvent | None) -> Iterator[LoggedChange]:
    """Yields the change that the lines of one CIB difference describe, if it affects the configuration.
    `end` is the message that completes the update, if it was logged."""
    # Lines without an XPath have no `section`. If all lines are like that, they are the settings of a new
    # element in the status section, and not a change of the configuration.
    if not lines or not any(line.get("section") for line in lines):
        return
    # For a new resource or constraint, mention only the element, and not each of its settings.
    if any(line.get("new") in _STRUCTURAL_ELEMENTS for line in lines):
        lines = [line for line in lines if line.get("section")]
    lines = [line for line in lines if _describe_diff_line(line)] or lines
    text = listed(dict.fromkeys(filter(None, map(_describe_diff_line, lines))), 3)
    names = {
        line.get(key) for line in lines for key in ("parent", "owner", "resource", "newid", "id")
    }
    names |= {_setting_name(line) for line in lines} | {moved_resource(name) for name in names}
    yield LoggedChange(
        LoggedChangeKind.CONFIGURATION,
        lines[0].time,
        end.get("where") if end else "",
        text or "changed the configuration",
        (*lines, end) if end else tuple(lines),
        frozenset(names - {""}),
        end.get("tool") if end else "",
        end.get("version") if end else "",
    )


def moved_resource(constraint: str) -> str:
    """Returns the resource of a constraint that a move or ban created, or an empty string for other
    constraints."""
    if constraint.startswith("cli-ban-"):
        return constraint.removeprefix("cli-ban-").rpartition("-on-")[0]
    return constraint.removeprefix("cli-prefer-") if constraint.startswith("cli-prefer-") else ""


def _setting_name(line: NodeEvent) -> str:
    """Returns the name of the setting in a line of a CIB difference, or an empty string.

    If the line has only the ID, the name is taken from that: tools build the ID from the ID of the set and
    the name, as in `vip-instance_attributes-nic` or `nodes-1-standby`."""
    if line.get("element") != "nvpair":
        return line.get("name") if line.get("new") in ("", "nvpair") else ""
    name = line.get("id")
    for end in ("attributes-", "options-"):
        name = name.rpartition(end)[2]
    return name.split("-", 2)[-1] if name.startswith("nodes-") else name


def _describe_diff_line(line: NodeEvent) -> str:
    """Returns a line of a CIB difference in words, or an empty string if it is not worth mentioning."""
    owner = line.get("owner") or line.get("parent")
    name = line.get("newid") or line.get("id") or owner
    if setting := _setting_name(line):
        if line.get("sign") == "--":
            return f"removed {setting}" + (f" from '{owner}'" if owner else "")
        return _describe_assignment(setting, line.get("value")) + (
            f" on '{owner}'" if owner else ""
        )
    if not name or line.get("sign") == "+~" or line.get("new").endswith("_attributes"):
        return ""
    verb = {"++": "added", "--": "removed"}.get(line.get("sign"), "changed")
    return f"{verb} {'the constraint ' if line.get('section') == 'constraints' else ''}'{name}'"


def _describe_assignment(name: str, value: str) -> str:
    """Returns the words for setting a value. A value that is empty or masked is left out."""
    # A secret has been replaced by asterisks.
    return f"changed {name}" if not value.strip("*") else f"set {name}={value}"


def changes_without_diff(logs: Sequence[NodeLog]) -> Iterator[LoggedChange]:
    """Yields the changes that are not logged as CIB differences: attributes, cleanups, timers, joins and
    aborted transitions."""
    kinds = ("attribute", "fail-count", "failure-expired", "rechecked", "joined", "aborted")
    # `hadoctor drill` starts such a timer, which would end its standby if the drill did not.
    rollback_timers = merge_events(logs, ("rollback-timer",))
    for event in merge_events(logs, kinds):
        node, name = event.get("where"), event.get("resource") or event.get("name")
        events_and_names = ((event,), frozenset([name]))
        if event.kind == "attribute":
            text = f"the attribute {name} of {node} changed from {event.get('old')} to {event.get('value')}"
            if name == "standby":
                text = _describe_standby(event, rollback_timers)
            yield LoggedChange(
                LoggedChangeKind.ATTRIBUTE, event.time, node, text, *events_and_names
            )
        elif event.kind == "fail-count" and event.get("value") in ("", "0"):
            text = f"the fail count of '{name}' on {node} was cleared"
            yield LoggedChange(LoggedChangeKind.CLEANUP, event.time, node, text, *events_and_names)
        elif event.kind == "failure-expired":
            text = f"the failure-timeout of '{name}' on {node} expired"
            yield LoggedChange(LoggedChangeKind.EXPIRED, event.time, node, text, *events_and_names)
        elif event.kind == "rechecked":
            text = "a time-based rule or a failure-timeout took effect"
            yield LoggedChange(
                LoggedChangeKind.TIMER, event.time, "", text, (event,), is_certain_cause=False
            )
        elif event.kind == "joined":
            text = f"{event.get('peer')} joined the cluster"
            yield LoggedChange(LoggedChangeKind.JOIN, event.time, event.get("peer"), text, (event,))
        elif event.get("reason").startswith("Ticket"):
            yield LoggedChange(
                LoggedChangeKind.TICKET, event.time, "", "a ticket changed", (event,)
            )
        elif event.get("reason").startswith(("Configuration", "Non-status")):
            yield from _change_of_abort(event)


def _describe_standby(event: NodeEvent, rollback_timers: Sequence[NodeEvent]) -> str:
    """Returns the change of a node's transient attribute `standby` in words. A drill sets it just after it
    has started the timer that would undo that."""
    node = event.get("where")
    if event.get("value") not in _TRUE_WORDS:
        return f"the standby of {node} was ended"
    if events_between(rollback_timers, event.time - SHORT_DELAY, event.time + ROUNDING_ERROR):
        return f"'hadoctor drill' put {node} on standby"
    return f"{node} was put on standby"


def _change_of_abort(event: NodeEvent) -> Iterator[LoggedChange]:
    """Yields the change of the configuration that aborted a transition, unless Pacemaker made it itself."""
    name, element = event.get("name"), event.get("removed") or event.get("id")
    text = "changed the configuration"
    if name:
        text = _describe_assignment(name, event.get("value"))
    elif moved_resource(element):
        text = f"{'removed' if event.get('removed') else 'added'} the constraint '{element}'"
    if name not in _INTERNAL_PROPERTIES:
        names = frozenset({name, element, moved_resource(element)} - {""})
        yield LoggedChange(
            LoggedChangeKind.CONFIGURATION,
            event.time,
            "",
            text,
            (event,),
            names,
            "",
            event.get("version"),
        )
