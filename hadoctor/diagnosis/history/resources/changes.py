"""What makes the scheduler move healthy resources: people, node attributes, tickets and timers."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.diagnosis.history.incident import ROUNDED, Seen, Typed, changes_cluster, merged
from hadoctor.diagnosis.history.resources.operations import Action
from hadoctor.facts.logs.events import NodeLog
from hadoctor.phrase import listed

SLOW = 60.0
"""Seconds that may pass from a command, a join or a damped attribute to its plan."""
PROMPT = 10.0
"""The same for what reaches the scheduler at once."""
_BOOKKEEPING = ("dc-version", "cluster-infrastructure", "have-watchdog", "last-lrm-refresh")
_BUILDING = ("primitive", "group", "clone", "master", "bundle", "rsc_colocation", "rsc_order")
_PLACING = ("standby", "#health", "ping", "ethmonitor", "azName")
"""The beginnings of attributes that usually decide where resources run."""


class Sort(Enum):
    """If several fit a plan, the first one explains it."""

    CONFIGURATION = auto()
    TICKET = auto()
    EXPIRED = auto()
    CLEANUP = auto()
    TIMER = auto()
    COMMAND = auto()
    """Only the sudo line is known."""
    JOIN = auto()
    ATTRIBUTE = auto()


class Change(NamedTuple):
    sort: Sort
    time: float
    node: str
    """Where it was made, or the node that it is about; empty if that is not known."""
    text: str
    """A person's change lacks the subject: "set nic=eth0 on 'vip'"."""
    seen: tuple[Seen, ...] = ()
    names: frozenset[str] = frozenset()
    """The resources and settings that it mentions."""
    tool: str = ""
    version: str = ""
    command: Typed | None = None
    sure: bool = True
    """False if only timing links it, or its command, to the plan."""

    @property
    def words(self) -> list[str]:
        return self.command.words if self.command else []

    @property
    def constraints(self) -> list[str]:
        """Those that a move or ban has left."""
        names = (one.get("newid") or one.get("id") for one in self.seen if one.get("sign") != "--")
        return [name for name in dict.fromkeys(names) if constrained(name)]

    @property
    def begins_standby(self) -> bool:
        on = any(one.get("value") in ("on", "true", "yes", "1") for one in self.seen)
        return "standby" in self.words or ("standby" in self.names and on)

    @property
    def builds(self) -> bool:
        """Returns whether it adds resources, or ties them together."""
        return any(one.get("new") in _BUILDING for one in self.seen)


class Moment(NamedTuple):
    """When a plan was made."""

    time: float
    settled: float
    """The time of the last plan that was finished. It did all that earlier changes required."""
    busy: float
    """Since when one plan has followed another."""
    quiet: float
    """The time of the last plan before those."""


class Changes:
    def __init__(self, logs: Sequence[NodeLog], commands: Sequence[Typed]) -> None:
        self._commands = [command for command in commands if changes_cluster(command.text)]
        found = []
        taken: dict[Typed, float] = {}
        for change in _once([*of_configuration(logs), *_others(logs)]):
            typed = self._with_command(change)
            # One command can make several changes, but a much later one is somebody else's.
            late = (
                typed.command
                and change.time - taken.setdefault(typed.command, change.time) > PROMPT
            )
            found.append(change if late else typed)
        # The journal has an abort only while a transition runs, so it may lack a command's own
        # change and show a later one.
        shown = {one.command for one in found if not _is_abort(one)}
        for command in self._commands:
            if command not in shown:
                found.append(Change(Sort.COMMAND, command.time, command.node, "", command=command))
        self._all = sorted(found, key=lambda one: one.time)
        self._undone: dict[tuple[str, str], float] = {}
        for change in self._all:
            if change.sort in (Sort.CLEANUP, Sort.EXPIRED):
                self._undone[min(change.names), change.node] = change.time
            for seen in change.seen:
                if name := seen.get("id") if seen.get("sign") == "--" else seen.get("removed"):
                    self._undone[name, ""] = change.time

    def undone(self, name: str, node: str = "", *, after: float) -> bool:
        """Returns whether a constraint was removed later, or the fail count of a resource on a node."""
        return self._undone.get((name, node), 0) > after

    def behind(self, actions: Sequence[Action], when: Moment) -> Change | None:
        """The reason for the actions of a plan."""
        oldest = max(when.busy, min(when.settled, when.time - SLOW)) - SLOW
        first = bisect_left(self._all, oldest, key=lambda one: one.time)
        last = bisect_right(self._all, when.time + ROUNDED, key=lambda one: one.time)
        fitting = (_fitted(one, actions, when) for one in reversed(self._all[first:last]))
        return min(
            filter(None, fitting),
            key=lambda one: (one.time > when.time, one.sort.value, not one.sure, -one.time),
            default=None,
        )

    def before(self, actions: Sequence[Action], time: float) -> Change | None:
        """Without the plans, only nearness in time points to the reason."""
        for seconds in (2 * ROUNDED, PROMPT):
            if found := self.behind(actions, Moment(time, time - seconds, time, time - seconds)):
                return found._replace(sure=found.sure and seconds < PROMPT)
        return None

    def _with_command(self, change: Change) -> Change:
        personal = change.sort in (Sort.CONFIGURATION, Sort.TICKET, Sort.CLEANUP)
        if not personal and "standby" not in change.names:
            return change
        first = bisect_left(self._commands, change.time - SLOW, key=lambda one: one.time)
        last = bisect_right(self._commands, change.time + ROUNDED, key=lambda one: one.time)
        before = [
            command
            for command in self._commands[first:last]
            if command.node == change.node or not change.tool
        ]
        words = {"cleanup", "refresh", "--cleanup"} if change.sort is Sort.CLEANUP else change.names
        if naming := [one for one in before if words & _words(one)]:
            return change._replace(command=naming[-1])
        if change.sort is Sort.CONFIGURATION and before and change.time - before[-1].time < PROMPT:
            return change._replace(command=before[-1], sure=False)
        return change


def _fitted(change: Change, actions: Sequence[Action], when: Moment) -> Change | None:
    resources = {action.resource for action in actions}
    targets = {action.target for action in actions}
    sources = {action.source for action in actions}
    fresh = change.time > when.settled or when.time - ROUNDED <= when.settled == change.time
    waited = when.busy - change.time
    # Only a stamp without fractions can put a plan before its reason.
    if change.time > when.time and (when.time % 1 or change.sort in (Sort.ATTRIBUTE, Sort.COMMAND)):
        return None
    if change.sort in (Sort.CONFIGURATION, Sort.TICKET, Sort.TIMER):
        return change if fresh and waited < PROMPT else None
    if change.sort in (Sort.EXPIRED, Sort.CLEANUP, Sort.JOIN):
        # The plan that follows may only probe.
        about = change.node not in sources if change.sort is Sort.JOIN else change.names & resources
        return change if change.time >= when.quiet and change.node in targets and about else None
    if change.command and change.sort is Sort.COMMAND:
        named = bool(_words(change.command) & (resources | sources | targets))
        near = (fresh and waited < PROMPT * (3 if named else 1)) or (named and waited < PROMPT / 2)
        return change._replace(sure=named) if near else None
    name = min(change.names)
    if not fresh or change.node not in sources | targets:
        return None
    if name.startswith("master-"):
        verbs = {action.verb for action in actions if action.promotable}
        return change if verbs and verbs <= {"Promote", "Demote"} else None
    if name.startswith(_PLACING):
        return change
    return change._replace(sure=False) if waited < 2 * ROUNDED else None


def _words(command: Typed) -> set[str]:
    words = set(command.words)
    return words | {"standby"} if words & {"unstandby", "online", "crm_standby"} else words


def _once(changes: list[Change]) -> Iterator[Change]:
    """Every node logs the same change; the DC may also log it as the reason for a new plan."""
    latest: dict[object, float] = {}
    kept = sorted(changes, key=lambda one: one.time + (ROUNDED if _is_abort(one) else 0))
    for one in kept:
        key = one.sort if _is_abort(one) else (one.sort, one.version or one.text)
        if one.time - latest.get(key, 0) > 2 * ROUNDED:
            latest[key] = latest[one.sort] = one.time
            yield one


def _is_abort(change: Change) -> bool:
    return change.seen[0].kind == "aborted"


def of_configuration(logs: Sequence[NodeLog]) -> Iterator[Change]:
    pending: dict[str, list[Seen]] = defaultdict(list)
    for one in merged(logs, ("cib-difference", "cib-written")):
        lines = pending[one.node]
        if lines and one.time - lines[-1].time > ROUNDED:
            yield from _written(pending.pop(one.node), None)
        if one.kind == "cib-written":
            yield from _written(pending.pop(one.node, []), one)
        elif one.get("ticket"):
            verb = "granted" if one.get("value") == "true" else "revoked"
            text = f"the ticket '{one.get('ticket')}' was {verb}"
            yield Change(Sort.TICKET, one.time, "", text, (one,), frozenset([one.get("ticket")]))
        elif _setting(one) not in _BOOKKEEPING:
            pending[one.node].append(_placed(one, pending[one.node]))
    for lines in pending.values():
        yield from _written(lines, None)


def _placed(one: Seen, before: Sequence[Seen]) -> Seen:
    """A setting in a new set has no path of its own."""
    if one.get("section") or not before:
        return one
    owners = {key: before[-1].get(key) for key in ("owner", "parent")}
    return one._replace(event=one.event._replace(values={**owners, **one.event.values}))


def _written(lines: list[Seen], end: Seen | None) -> Iterator[Change]:
    # Settings without a path belong to the element before them, which may be in the status.
    if not lines or not any(line.get("section") for line in lines):
        return
    if any(line.get("new") in _BUILDING for line in lines):
        lines = [line for line in lines if line.get("section")]
    lines = [line for line in lines if _described(line)] or lines
    text = listed(dict.fromkeys(filter(None, map(_described, lines))), 3)
    names = {
        line.get(key) for line in lines for key in ("parent", "owner", "resource", "newid", "id")
    }
    names |= {_setting(line) for line in lines} | {constrained(name) for name in names}
    yield Change(
        Sort.CONFIGURATION,
        lines[0].time,
        end.get("where") if end else "",
        text or "changed the configuration",
        (*lines, end) if end else tuple(lines),
        frozenset(names - {""}),
        end.get("tool") if end else "",
        end.get("version") if end else "",
    )


def constrained(constraint: str) -> str:
    """The resource that a move or ban was for; empty for other constraints."""
    if constraint.startswith("cli-ban-"):
        return constraint.removeprefix("cli-ban-").rpartition("-on-")[0]
    return constraint.removeprefix("cli-prefer-") if constraint.startswith("cli-prefer-") else ""


def _setting(one: Seen) -> str:
    """Tools build the ID of a setting from that of its set and its name."""
    if one.get("element") != "nvpair":
        return one.get("name") if one.get("new") in ("", "nvpair") else ""
    name = one.get("id")
    for end in ("attributes-", "options-"):
        name = name.rpartition(end)[2]
    return name.split("-", 2)[-1] if name.startswith("nodes-") else name


def _described(one: Seen) -> str:
    owner = one.get("owner") or one.get("parent")
    name = one.get("newid") or one.get("id") or owner
    if setting := _setting(one):
        if one.get("sign") == "--":
            return f"removed {setting}" + (f" from '{owner}'" if owner else "")
        return _assignment(setting, one.get("value")) + (f" on '{owner}'" if owner else "")
    if not name or one.get("sign") == "+~" or one.get("new").endswith("_attributes"):
        return ""
    verb = {"++": "added", "--": "removed"}.get(one.get("sign"), "changed")
    return f"{verb} {'the constraint ' if one.get('section') == 'constraints' else ''}'{name}'"


def _assignment(name: str, value: str) -> str:
    return f"changed {name}" if not value.strip("*") else f"set {name}={value}"


def _others(logs: Sequence[NodeLog]) -> Iterator[Change]:
    kinds = ("attribute", "fail-count", "failure-expired", "rechecked", "joined", "aborted")
    for one in merged(logs, kinds):
        node, name = one.get("where"), one.get("resource") or one.get("name")
        about = ((one,), frozenset([name]))
        if one.kind == "attribute":
            text = f"the attribute {name} of {node} changed from {one.get('old')} to {one.get('value')}"
            yield Change(Sort.ATTRIBUTE, one.time, node, text, *about)
        elif one.kind == "fail-count" and one.get("value") in ("", "0"):
            text = f"the fail count of '{name}' on {node} was cleared"
            yield Change(Sort.CLEANUP, one.time, node, text, *about)
        elif one.kind == "failure-expired":
            text = f"the failure-timeout of '{name}' on {node} expired"
            yield Change(Sort.EXPIRED, one.time, node, text, *about)
        elif one.kind == "rechecked":
            text = "a time-based rule or a failure-timeout took effect"
            yield Change(Sort.TIMER, one.time, "", text, (one,), sure=False)
        elif one.kind == "joined":
            text = f"{one.get('peer')} joined the cluster"
            yield Change(Sort.JOIN, one.time, one.get("peer"), text, (one,))
        elif one.get("reason").startswith("Ticket"):
            yield Change(Sort.TICKET, one.time, "", "a ticket changed", (one,))
        elif one.get("reason").startswith(("Configuration", "Non-status")):
            yield from _abort(one)


def _abort(one: Seen) -> Iterator[Change]:
    name, element = one.get("name"), one.get("removed") or one.get("id")
    text = "changed the configuration"
    if name:
        text = _assignment(name, one.get("value"))
    elif constrained(element):
        text = f"{'removed' if one.get('removed') else 'added'} the constraint '{element}'"
    if name not in _BOOKKEEPING:
        names = frozenset({name, element, constrained(element)} - {""})
        yield Change(Sort.CONFIGURATION, one.time, "", text, (one,), names, "", one.get("version"))
