"""Finds the changes that the logs show: to units, packages, the firewall and the clock, and commands run
with sudo."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import groupby, islice
from typing import Any

from hadoctor import thing
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe.changes.dependencies import ResourceDependencies
from hadoctor.collect.probe.host.package_upgrades import PACKAGE_LOGS
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt, read_journal, read_log_file
from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.collect.probe.world import World
from hadoctor.facts.logs import catalogue
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, SAME_EVENT_SECONDS, Event, shorten_and_mask
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.changes import Change, ChangeTopic, NodeChangeKind, topic_of
from hadoctor.facts.node.log import Log
from hadoctor.phrase import listed

JOURNAL_LINES_MAX = 3000
RESTART_SECONDS = 60.0
"""A stop that is followed by a start within this time counts as a restart."""
JOURNAL_MATCHES = (
    ["_PID=1", "SYSLOG_IDENTIFIER=systemd-logind"],
    ["SYSLOG_IDENTIFIER=sudo", "_SYSTEMD_UNIT=NetworkManager.service", "_AUDIT_TYPE=1325"],
    [
        "_SYSTEMD_UNIT=corosync.service",
        "_SYSTEMD_UNIT=pacemaker.service",
        "_UID=0 _COMM=corosync",
    ],
)
"""Groups of matches for journalctl. Each group is queried separately, so that a flood of one kind does not
push out the others. The audit type 1325 is NETFILTER_CFG, a change of the firewall's rules. The lines of
corosync lack its unit once it has moved itself to the root cgroup."""
AUTH_LOGS = ("/var/log/auth.log", "/var/log/secure")
_COROSYNC_VERBS = {"corosync": "Starting", "stopped": "Stopping"}
"""The verb of systemd that each event of corosync stands for. Without systemd, only these events show its
starts and stops."""
_PACKAGE_VERBS = {"upgrade": "upgraded", "updated": "upgraded", "downgrade": "downgraded"}
_PACKAGE_VERBS |= {"remove": "removed", "erase": "removed"}
_TOOLS = re.compile(
    r"pcs|crm\w*|cibadmin|attrd_updater|stonith_admin|systemctl|service|p?kill(?:all)?|date|reboot"
    r"|shutdown|poweroff|halt|apt(?:-get)?|dpkg|dnf|yum|rpm|zypper|rm|mv|cp|ln|ch(?:mod|own|grp|attr)"
    r"|vim?|nano|emacs|sudoedit|sed|tee|truncate|(?:user|group)(?:mod|del)|[lv][vg](?:change|remove)"
)
"""The programs whose command lines are kept, besides those that `topic_of` knows, such as the tools for the
firewall. Other command lines may contain anything."""


def change_clues() -> dict[str, int]:
    """Returns the texts that select the log lines about changes, each with its number of context lines."""
    return catalogue.clues("change")


def read_change_events(world: World, node: NodeSnapshot) -> list[Event]:
    """Reads the events about changes from the node's journal or log files."""
    log, since = node.facts.get(Log), int(node.collected_at - LOOKBACK_SECONDS)
    sources = log.origins if isinstance(log, Log) else ()
    paths = [*PACKAGE_LOGS, *(() if "journalctl" in sources else (*sources, *AUTH_LOGS))]
    calls: list[tuple[Any, ...]] = [(read_log_file, path, since) for path in paths]
    calls += [
        (read_journal, since, 0, matches, JOURNAL_LINES_MAX)
        for matches in JOURNAL_MATCHES
        if "journalctl" in sources
    ]
    results = world.each(lambda call: world.on_node(call[0], *call[1:], change_clues()), calls)
    answers = (result for result in results if isinstance(result, LogExcerpt))
    return extract_events((record for answer in answers for record in answer.records), node)


def extract_events(records: Iterable[Record], node: NodeSnapshot) -> list[Event]:
    """Returns the events in `records` together with those of the fact `Log`, in order of time."""
    log = node.facts.get(Log)
    all_events = list(log.events if isinstance(log, Log) else ())
    for record in records:
        for kind, values in islice(catalogue.match_line(record.line, "change"), 1):
            all_events.append(Event(kind.event, record.time, "", "", values))
    return sorted((event for event in all_events if event.time), key=lambda event: event.time)


def logged_changes(
    all_events: Sequence[Event], dependencies: ResourceDependencies
) -> Iterator[Change]:
    yield from _unit_changes(all_events, dependencies)
    yield from _package_changes(
        [event for event in all_events if event.kind == "package"], dependencies
    )
    latest: dict[str, float] = {}
    for event in all_events:
        change = (
            _command_change(event, dependencies) if event.kind == "sudo" else _setting_change(event)
        )
        if change and event.time - latest.get(change.text, 0) > SAME_EVENT_SECONDS:
            yield change
        if change:
            latest[change.text] = event.time


def _setting_change(event: Event) -> Change | None:
    change, get = partial(Change, NodeChangeKind.SETTING, event.time), event.values.get
    match event.kind:
        case "conf-reloaded":
            return change(
                "corosync was reloaded", "corosync", ChangeTopic.COROSYNC, applies_edits=True
            )
        case "rules-changed":
            text = f"{get('program')} changed the firewall's rules"
            return change(text, topic=ChangeTopic.FIREWALL, applies_edits=True)
        case "connection-changed":
            text = f"the connection '{get('name')}' was changed"
            return change(text, topic=ChangeTopic.NETWORK, applies_edits=True)
        case "clock-stepped" | "clock-set":
            return change("the clock was stepped", topic=ChangeTopic.HOST)
    return None


def quotable_command(command: str) -> str:
    """Returns a command line without its directory and its secrets, or an empty string if the program has no
    bearing on the cluster."""
    path, blank, arguments = command.partition(" ")
    tool = path.rpartition("/")[2]
    if topic_of(tool) is ChangeTopic.OTHER and not _TOOLS.fullmatch(tool):
        return ""
    if tool == "sed":
        # sed's script may contain an old and a new password, without a keyword by which `redact_line` would
        # recognise them. So only the path of the file is kept.
        arguments = "... " + arguments.rpartition(" ")[2] if " /" in arguments else "..."
    return redact_line(shorten_and_mask(tool + blank + arguments))


def _command_change(event: Event, dependencies: ResourceDependencies) -> Change | None:
    """Returns the change for a command that was run with sudo, or None if the command is irrelevant."""
    if not (line := quotable_command(event.values["command"])):
        return None
    tool = line.partition(" ")[0]
    topic = topic_of(tool) if topic_of(tool) is not ChangeTopic.OTHER else topic_of(line)
    about = (
        used
        for word in line.split()
        for used in (*dependencies.users_of_unit(word), *dependencies.users_of_file(word))
    )
    text = f"{event.values['user']} ran '{line}'"
    return Change(
        kind=NodeChangeKind.COMMAND,
        time=event.time,
        text=text,
        name=line,
        topic=topic,
        about=tuple(about),
    )


def _unit_changes(
    all_events: Sequence[Event], dependencies: ResourceDependencies
) -> Iterator[Change]:
    """Yields the starts, stops and reloads of units that neither Pacemaker nor systemd caused."""
    transitions = [
        (event.time, event.values["verb"], unit_name(event))
        for event in all_events
        if event.kind == "unit"
    ]
    if not any(name == "corosync" for _, _, name in transitions):
        transitions += [
            (event.time, _COROSYNC_VERBS[event.kind], "corosync")
            for event in all_events
            if event.kind in _COROSYNC_VERBS
        ]
    # The event `unit-revived` is an automatic restart by systemd (`Restart=`).
    auto_restarts = [
        (event.time, unit_name(event)) for event in all_events if event.kind == "unit-revived"
    ]
    corosync_times = [time for time, _, name in transitions if name == "corosync"]
    for name, group in groupby(
        sorted(transitions, key=lambda row: (row[2], row[0])), lambda row: row[2]
    ):
        topic, users = topic_of(name), dependencies.users_of_unit(name)
        about = (thing.unit(f"{name}.service"), *users)
        if re.search(
            r"\.(?:mount|target|slice|scope|socket|timer)$|^target |dispatcher|tmpfiles", name
        ):
            continue
        for time, action in _unit_actions((time, verb) for time, verb, _ in group):
            if action in ("stopped", "restarted") and _was_noticed_by_monitor(
                all_events, time, users
            ):
                yield Change(
                    kind=NodeChangeKind.UNIT,
                    time=time,
                    text=f"{name} was stopped",
                    name=name,
                    topic=topic,
                    about=about,
                )
            # Three cases are automatic: Pacemaker starts and stops the units of its resources, systemd
            # restarts a unit that has failed, and systemd starts and stops Pacemaker's units together with
            # corosync.
            automatic = (
                (bool(users) and action != "reloaded")
                or any(
                    unit == name and abs(time - at) < SAME_EVENT_SECONDS
                    for at, unit in auto_restarts
                )
                or (
                    topic is ChangeTopic.PACEMAKER
                    and any(abs(time - at) < RESTART_SECONDS for at in corosync_times)
                )
            )
            if not automatic and (topic is not ChangeTopic.OTHER or users):
                text = f"{name} was {action}"
                yield Change(
                    kind=NodeChangeKind.UNIT,
                    time=time,
                    text=text,
                    name=name,
                    topic=topic,
                    about=about,
                    applies_edits=action != "stopped",
                )


def _was_noticed_by_monitor(
    all_events: Sequence[Event], stop: float, users: Sequence[thing.Thing]
) -> bool:
    """Returns whether a monitor noticed that a unit had stopped, which shows that Pacemaker did not stop
    it."""
    names = {user.name for user in users}
    later = (
        event
        for event in all_events
        if names and event.time > stop and event.values.get("resource") in names
    )
    following = next((event for event in later if event.kind in ("failed", "started")), None)
    return following is not None and following.values.get("task") == "monitor"


def unit_name(event: Event) -> str:
    """Returns the name of the unit in an event. Before release 250, systemd logs the description of a unit
    instead of its name."""
    name = event.values["unit"].removesuffix(".service")
    return "corosync" if name == "Corosync Cluster Engine" else name


def _unit_actions(transitions: Iterable[tuple[float, str]]) -> list[tuple[float, str]]:
    """Returns the time and action for one unit's transitions. A stop and a start become one restart, with
    the time of the stop."""
    actions: list[tuple[float, str]] = []
    for time, verb in transitions:
        action = {"Stopping": "stopped", "Reloading": "reloaded"}.get(verb, "started")
        last_time, last = actions[-1] if actions else (0.0, "")
        if action == "started" and time - last_time < RESTART_SECONDS and last != "reloaded":
            actions[-1] = last_time, "restarted" if last == "stopped" else last
        elif action != last or time - last_time > SAME_EVENT_SECONDS:
            actions.append((time, action))
    return actions


def _package_changes(
    all_events: Sequence[Event], dependencies: ResourceDependencies
) -> Iterator[Change]:
    """Yields one change for each run of the package manager. The change names the most relevant packages
    first."""
    runs: list[list[Event]] = []
    for event in all_events:
        if not runs or event.time - runs[-1][-1].time > RESTART_SECONDS:
            runs.append([])
        runs[-1].append(event)

    def rank(event: Event) -> tuple[bool, int]:
        return not dependencies.users_of_unit(event.values["name"]), list(ChangeTopic).index(
            topic_of(event.values["name"])
        )

    for run in runs:
        run.sort(key=rank)
        names = list(dict.fromkeys(event.values["name"] for event in run))
        verbs = {_PACKAGE_VERBS.get(event.values["verb"].lower(), "installed") for event in run}
        what = f"packages {listed(names, 3)} were" if names[1:] else f"package {names[0]} was"
        about = tuple(resource for name in names for resource in dependencies.users_of_unit(name))
        details = tuple(
            f"{event.values['name']} {event.values['old']} to {event.values['new']}"
            for event in run[:3]
            if "old" in event.values
        )
        text = f"the {what} {verbs.pop() if len(verbs) == 1 else 'changed'}"
        time = min(event.time for event in run)
        yield Change(
            kind=NodeChangeKind.PACKAGE,
            time=time,
            text=text,
            name=names[0],
            topic=topic_of(names[0]),
            about=about,
            details=details,
        )
