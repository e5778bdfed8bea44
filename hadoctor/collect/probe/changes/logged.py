"""Changes that the logs show: units, packages, commands, the firewall and the clock."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, partial
from itertools import groupby
from typing import Any

from hadoctor import thing
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe.changes.files import Uses
from hadoctor.collect.probe.file_history import discreet
from hadoctor.collect.probe.host import PACKAGE_LOGS
from hadoctor.collect.probe.tasks import Excerpt, journal, log_file
from hadoctor.collect.probe.world import World
from hadoctor.facts.logs import catalogue
from hadoctor.facts.logs.events import ECHO, PERIOD, Event, quotable
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.changes import Change, Sort, Topic, topic
from hadoctor.facts.node.log import Log
from hadoctor.phrase import listed

LINES = 3000
RESTART = 60.0
"""Seconds from a stop to the start that makes it a restart."""
JOURNALS = (
    ["_PID=1", "SYSLOG_IDENTIFIER=systemd-logind"],
    ["SYSLOG_IDENTIFIER=sudo", "_SYSTEMD_UNIT=NetworkManager.service", "_AUDIT_TYPE=1325"],
    ["_SYSTEMD_UNIT=corosync.service", "_SYSTEMD_UNIT=pacemaker.service"],
)
"""Asked one by one, so that a flood of one kind does not push out the others."""
WITHOUT_JOURNAL = ("/var/log/auth.log", "/var/log/secure")
_FROM_HISTORY = ("sudo", "ring-members", "boot", "host-stopping", "pacemaker-stopping")
_FROM_LOG = {"corosync": "Starting", "stopped": "Stopping"}
"""Without systemd, only corosync's own messages show these."""
_DONE = {"upgrade": "upgraded", "updated": "upgraded", "downgrade": "downgraded"}
_DONE |= {"remove": "removed", "erase": "removed"}
_TOOLS = re.compile(
    r"pcs|crm\w*|cibadmin|attrd_updater|stonith_admin|systemctl|service|p?kill(?:all)?|date|reboot"
    r"|shutdown|poweroff|halt|apt(?:-get)?|dpkg|dnf|yum|rpm|zypper|rm|mv|cp|ln|ch(?:mod|own|grp|attr)"
    r"|vim?|nano|emacs|sudoedit|sed|tee|truncate|(?:user|group)(?:mod|del)|[lv][vg](?:change|remove)"
)
"""Other command lines are not kept, unless their program has a topic: they may hold anything."""


@cache
def _kinds() -> list[catalogue.Kind]:
    return [*catalogue.changes(), *map(catalogue.kinds(history=True).__getitem__, _FROM_HISTORY)]


def clues() -> dict[str, int]:
    return {wording.clue: 0 for kind in _kinds() for wording in kind.wordings}


def read(world: World, node: NodeSnapshot) -> list[Event]:
    log, since = node.facts.get(Log), int(node.taken - PERIOD)
    sources = log.read if isinstance(log, Log) else ()
    paths = [*PACKAGE_LOGS, *(() if "journalctl" in sources else (*sources, *WITHOUT_JOURNAL))]
    asked: list[tuple[Any, ...]] = [(log_file, path, since) for path in paths]
    asked += [(journal, since, 0, one, LINES) for one in JOURNALS if "journalctl" in sources]
    every = world.each(lambda one: world.on_node(one[0], *one[1:], clues()), asked)
    answers = (one for one in every if isinstance(one, Excerpt))
    return events((record for answer in answers for record in answer.records), node)


def events(records: Iterable[Record], node: NodeSnapshot) -> list[Event]:
    """In order of time, with those of the fact `Log`."""
    log = node.facts.get(Log)
    found = list(log.events if isinstance(log, Log) else ())
    for record in records:
        for kind in _kinds():
            if (values := kind.values(record.line)) is not None:
                found.append(Event(kind.event, record.time, "", "", values))
                break
    return sorted((one for one in found if one.time), key=lambda one: one.time)


def changes(every: Sequence[Event], uses: Uses) -> Iterator[Change]:
    yield from _units(every, uses)
    yield from _packages([one for one in every if one.kind == "package"], uses)
    latest: dict[str, float] = {}
    for one in every:
        change = _command(one, uses) if one.kind == "sudo" else _setting(one)
        if change and one.time - latest.get(change.text, 0) > ECHO:
            yield change
        if change:
            latest[change.text] = one.time


def _setting(one: Event) -> Change | None:
    made, get = partial(Change, Sort.SETTING, one.time), one.values.get
    match one.kind:
        case "conf-reloaded":
            return made("corosync was reloaded", "corosync", Topic.COROSYNC, applies=True)
        case "rules-changed":
            text = f"{get('program')} changed the firewall's rules"
            return made(text, topic=Topic.FIREWALL, applies=True)
        case "connection-changed":
            text = f"the connection '{get('name')}' was changed"
            return made(text, topic=Topic.NETWORK, applies=True)
        case "clock-stepped" | "clock-set":
            return made("the clock was stepped", topic=Topic.HOST)
    return None


def _command(one: Event, uses: Uses) -> Change | None:
    path, blank, arguments = one.values["command"].partition(" ")
    tool = path.rpartition("/")[2]
    if topic(tool) is Topic.OTHER and not _TOOLS.fullmatch(tool):
        return None
    if tool == "sed":
        # Its script may replace one password with another, and name neither.
        arguments = "... " + arguments.rpartition(" ")[2] if " /" in arguments else "..."
    line = discreet(quotable(tool + blank + arguments))
    area = topic(tool) if topic(tool) is not Topic.OTHER else topic(line)
    about = (used for word in line.split() for used in (*uses.of_unit(word), *uses.of_file(word)))
    text = f"{one.values['user']} ran '{line}'"
    return Change(Sort.COMMAND, one.time, text, line, area, tuple(about))


def _units(every: Sequence[Event], uses: Uses) -> Iterator[Change]:
    said = [
        (event.time, event.values["verb"], unit_of(event))
        for event in every
        if event.kind == "unit"
    ]
    if not any(name == "corosync" for _, _, name in said):
        said += [
            (one.time, _FROM_LOG[one.kind], "corosync") for one in every if one.kind in _FROM_LOG
        ]
    revived = [(event.time, unit_of(event)) for event in every if event.kind == "unit-revived"]
    of_corosync = [time for time, _, name in said if name == "corosync"]
    for name, group in groupby(sorted(said, key=lambda one: (one[2], one[0])), lambda one: one[2]):
        area, about = topic(name), (thing.unit(f"{name}.service"), *uses.of_unit(name))
        if re.search(
            r"\.(?:mount|target|slice|scope|socket|timer)$|^target |dispatcher|tmpfiles", name
        ):
            continue
        for time, done in _actions((time, verb) for time, verb, _ in group):
            if done in ("stopped", "restarted") and _surprises(every, time, about[1:]):
                yield Change(Sort.UNIT, time, f"{name} was stopped", name, area, about)
            # Pacemaker starts and stops its resources, and systemd what depends on corosync.
            automatic = (
                (bool(about[1:]) and done != "reloaded")
                or any(unit == name and abs(time - at) < ECHO for at, unit in revived)
                or (area is Topic.PACEMAKER and any(abs(time - at) < RESTART for at in of_corosync))
            )
            if not automatic and (area is not Topic.OTHER or about[1:]):
                text = f"{name} was {done}"
                yield Change(Sort.UNIT, time, text, name, area, about, applies=done != "stopped")


def _surprises(every: Sequence[Event], stop: float, users: Sequence[thing.Thing]) -> bool:
    """Returns whether a monitor noticed that a unit had stopped, which Pacemaker thus has not done
    itself."""
    names = {user.name for user in users}
    later = (o for o in every if names and o.time > stop and o.values.get("resource") in names)
    following = next((one for one in later if one.kind in ("failed", "started")), None)
    return following is not None and following.values.get("task") == "monitor"


def unit_of(one: Event) -> str:
    name = one.values["unit"].removesuffix(".service")
    return "corosync" if name == "Corosync Cluster Engine" else name


def _actions(said: Iterable[tuple[float, str]]) -> list[tuple[float, str]]:
    """What happened to one unit. A restart has the time of its stop."""
    found: list[tuple[float, str]] = []
    for time, verb in said:
        done = {"Stopping": "stopped", "Reloading": "reloaded"}.get(verb, "started")
        then, last = found[-1] if found else (0.0, "")
        if done == "started" and time - then < RESTART and last != "reloaded":
            found[-1] = then, "restarted" if last == "stopped" else last
        elif done != last or time - then > ECHO:
            found.append((time, done))
    return found


def _packages(every: Sequence[Event], uses: Uses) -> Iterator[Change]:
    """One change for each run of the package manager. It names the packages that matter first."""
    runs: list[list[Event]] = []
    for one in every:
        if not runs or one.time - runs[-1][-1].time > RESTART:
            runs.append([])
        runs[-1].append(one)

    def rank(one: Event) -> tuple[bool, int]:
        return not uses.of_unit(one.values["name"]), list(Topic).index(topic(one.values["name"]))

    for run in runs:
        run.sort(key=rank)
        names = list(dict.fromkeys(one.values["name"] for one in run))
        verbs = {_DONE.get(one.values["verb"].lower(), "installed") for one in run}
        what = f"packages {listed(names, 3)} were" if names[1:] else f"package {names[0]} was"
        about = tuple(one for name in names for one in uses.of_unit(name))
        details = tuple(
            f"{one.values['name']} {one.values['old']} to {one.values['new']}"
            for one in run[:3]
            if "old" in one.values
        )
        text = f"the {what} {verbs.pop() if len(verbs) == 1 else 'changed'}"
        time = min(one.time for one in run)
        yield Change(Sort.PACKAGE, time, text, names[0], topic(names[0]), about, details)
