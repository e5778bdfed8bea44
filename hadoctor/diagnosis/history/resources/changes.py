"""Finds the changes that make the scheduler move healthy resources: edits of the CIB, node attributes,
tickets, timers and joining nodes.

The kinds of events and their fields are defined in changes.txt and pacemaker.txt in facts/logs/messages/.
In a line of a CIB difference, `sign` is "++" for an added element, "--" for a removed one, "+" for a
changed one and "+~" for a moved one. `new` and `newid` are the tag and the ID of an added element.
`section`, `parent` (a group or clone) and `owner` (a primitive) come from the XPath at the start of the
line."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import (
    ROUNDING_ERROR,
    NodeEvent,
    events_between,
    merge_events,
)
from hadoctor.diagnosis.history.sudo_commands import SudoCommand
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
                kind=LoggedChangeKind.TICKET,
                time=event.time,
                node="",
                text=text,
                events=(event,),
                names=frozenset([event.get("ticket")]),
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
        kind=LoggedChangeKind.CONFIGURATION,
        time=lines[0].time,
        node=end.get("where") if end else "",
        text=text or "changed the configuration",
        events=(*lines, end) if end else tuple(lines),
        names=frozenset(names - {""}),
        tool=end.get("tool") if end else "",
        version=end.get("version") if end else "",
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
        return f"{node} was taken out of standby"
    if events_between(rollback_timers, event.time - SHORT_DELAY, event.time + ROUNDING_ERROR):
        return f"'hadoctor drill' put {node} in standby"
    return f"{node} was put in standby"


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
            kind=LoggedChangeKind.CONFIGURATION,
            time=event.time,
            node="",
            text=text,
            events=(event,),
            names=names,
            tool="",
            version=event.get("version"),
        )
