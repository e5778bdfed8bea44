"""Finds on the node what a failed or hanging action has to do with its processes and its unit. Command lines
can have secrets, so whoever asks for one must apply `masked_commands`. This module also runs under
Python 3.6."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.tasks.local_files import LocalFiles
from hadoctor.collect.probe.tasks.paths import folders_in_use
from hadoctor.collect.probe.tasks.processes import (
    Connection,
    Process,
    all_processes,
    listening_sockets,
    open_connections,
    socket_inodes,
)
from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.collect.probe.tasks.resource_processes import (
    CLUSTER_UNITS,
    EXECUTORS,
    ResourceProcesses,
    arguments_of,
    instance_of,
    unit_of,
)
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion, ServiceSources
from hadoctor.collect.probe.tasks.unit_arguments import EXEC_COMMAND
from hadoctor.collect.probe.tasks.units import show_properties
from hadoctor.collect.probe.world import World
from hadoctor.facts.logs.timestamps import line_time
from hadoctor.util.masks import Masks
from hadoctor.util.secrets import mask_command

CONNECTIONS_MAX = 16
_SERVER = (
    r"(?<!\S)(?P<option>--?[\w-]{1,40}[= ])?(?:(?P<scheme>[a-z][a-z0-9+]{1,15})://(?:[^\s/?#]{0,300}@)?"
    r"(?P<host>[\w.-]{1,253}|\[[0-9a-fA-F:]{2,39}\])|(?P<address>\d{1,3}(?:\.\d{1,3}){3}))"
    r"(?:(?::| -p | --port[= ]| )(?P<port>\d{1,5}))?(?![^\s/?#])"
)
"""A URL up to its path, or an IPv4 address. A name without a scheme could be a user or a password."""
_NOT_A_SERVER = r"(?i)pass|pwd|token|secret|key|auth|bind|listen|interface|source"
"""Matches the options whose value is a secret, or an address of this host."""
_PORTS = {"http": "80", "https": "443"}


class MainProcess(NamedTuple):
    """The process that has started the workers of a server."""

    name: str
    pid: str
    started: float
    """In seconds since the epoch."""
    unit: str
    """The unit whose first process it is. A unit such as sshd's also has what people start by hand."""
    is_from_agent: bool
    """Whether it is in Pacemaker's unit, as all that an agent starts."""


def main_processes(world: World, pids: list[int]) -> tuple[MainProcess, ...]:
    """Returns the main process of each of these processes, each once."""
    uptime, processes = world.read("/proc/uptime", 100), all_processes()
    if not isinstance(uptime, bytes):
        return ()
    booted, by_pid = world.now() - float(uptime.split()[0]), {item.pid: item for item in processes}
    found = []
    for process in (by_pid[str(pid)] for pid in pids if str(pid) in by_pid):
        main = process
        while main.parent in by_pid and by_pid[main.parent].name == main.name:
            main = by_pid[main.parent]
        unit = unit_of(main)
        is_first = main == next(item for item in processes if unit_of(item) == unit)
        origin = unit if is_first else "", unit in CLUSTER_UNITS
        found.append(MainProcess(main.name, main.pid, booted + main.started, *origin))
    return tuple(sorted(set(found)))


def epoch_times(world: World, stamps: list[str]) -> tuple[float, ...]:
    """Returns local times in seconds since the epoch. Only the node knows its time zone."""
    return tuple(line_time(stamp, world.now(), None) for stamp in stamps)


def awaited_command(
    world: World, resource: str, script: str, unit: str, seconds: int
) -> tuple[str, ...]:
    """Returns the command, if any, that an action has waited for during most of its `seconds`. An agent that
    tries again and again has only young processes."""
    uptime, processes = world.read("/proc/uptime", 100), all_processes()
    if not isinstance(uptime, bytes):
        return ()
    old = [item for item in processes if float(uptime.split()[0]) - item.started >= seconds / 2]
    agents = _agents(processes, resource, script)
    chain = [item for item in old if unit_of(item) == unit][:1] if unit else agents[:1]
    for process in old:
        if chain and process.parent == chain[-1].pid:
            chain.append(process)
    # A subshell has the command line of its agent.
    if not chain or (not unit and arguments_of(chain[-1]) == arguments_of(chain[0])):
        return ()
    return (" ".join(arguments_of(chain[-1])),)


def _agents(processes: Sequence[Process], resource: str, script: str) -> list[Process]:
    """Returns the processes that Pacemaker has started for the actions of a resource."""
    executors = {item.pid for item in processes if item.name in EXECUTORS}
    return [
        item
        for item in processes
        if item.parent in executors
        # An init script gets no variables.
        if instance_of(item) == resource or (not instance_of(item) and script in arguments_of(item))
    ]


def action_connections(
    world: World, resource: str, script: str, unit: str
) -> tuple[Connection, ...]:
    """Returns the connections that an action has opened. Young processes count too, as an agent may try
    again and again."""
    processes = all_processes()
    if unit:
        pids = {item.pid for item in processes if unit_of(item) == unit}
    else:
        pids = {item.pid for item in _agents(processes, resource, script)}
    for process in processes:
        if process.parent in pids:
            pids.add(process.pid)
    inodes = {inode for pid in pids for inode in socket_inodes(pid)}
    served = {item.port for _, item in listening_sockets(world) if item.protocol == "tcp"}
    own = (item for inode, item in open_connections(world) if inode in inodes)
    return tuple(item for item in own if item.local[1] not in served)[:CONNECTIONS_MAX]


def left_processes(world: World, resource: str, names: list[str]) -> tuple[str, ...]:
    """Returns the processes that the agent of a resource has started, or that have one of these names."""
    service = ServiceQuestion(resource, is_running=True, process_names=names)
    sources = {resource: ServiceSources(world, LocalFiles([]), service, [])}
    own = ResourceProcesses([service], sources).by_resource[resource]
    # The server itself says more than the shells that have started it.
    return _described([item for item in own if item.name in names] or own)


def folder_users(world: World, folder: str) -> tuple[str, ...]:
    """Returns the processes that use a folder, except hadoctor itself."""
    others = (item for item in all_processes() if item.pid != str(os.getpid()))
    return _described([item for item in others if folders_in_use(item.pid, [folder])])


def unit_settings(world: World, unit: str, names: list[str]) -> tuple[str, ...]:
    """Returns those of these settings that a unit has, as `name=value`. A command whose failure systemd
    ignores is left out."""

    def lines(properties: Sequence[tuple[str, str]]) -> Iterator[str]:
        for name, value in sorted(properties, key=lambda pair: names.index(pair[0])):
            command = EXEC_COMMAND.match(value)
            if command:
                yield f"{name}={command.group(1)}{command.group(2)}"
            elif value not in ("", "infinity") and not name.startswith("Exec"):
                yield name + "=" + re.sub(r" \(ignore_errors=\w+\)", "", value)

    shown = show_properties(world, [unit], ",".join(names)).get(unit, [])
    return tuple(lines([pair for pair in shown if pair[0] in names]))


def _described(processes: Sequence[Process]) -> tuple[str, ...]:
    return tuple(f"{item.name} (PID {item.pid})" for item in processes)


def masked_commands(commands: Sequence[str], masks: Masks) -> tuple[str, ...]:
    """Masks command lines, and only then shortens them, as a part of a password is not recognised."""
    whole = (mask_command(" ".join(masks.passwords(command).split())) for command in commands)
    return tuple(map(redact_line, whole))


def masked_awaited(answer: Sequence[str], masks: Masks) -> tuple[str, ...]:
    """Masks the result of `awaited_command`, and appends the servers that the command names. A result that
    is masked already keeps them."""
    servers = answer[1:] or [name for line in answer for name in _servers(masks.passwords(line))]
    return (*masked_commands(answer[:1], masks), *servers)


def _servers(command: str) -> Iterator[str]:
    """Yields each host in a command line, with its port if that is known, and nothing else of a URL."""
    for found in re.finditer(_SERVER, command):
        # With a later @, what looks like a host and port may be a user and the start of a password.
        is_login = "@" in command[found.end() :]
        if not (is_login or re.search(_NOT_A_SERVER, found.group("option") or "")):
            host = found.group("host") or found.group("address")
            port = found.group("port") or _PORTS.get(found.group("scheme"))
            yield f"{host}:{port}" if port else host


def masked_settings(settings: Sequence[str], masks: Masks) -> tuple[str, ...]:
    """Masks the result of `unit_settings`."""
    pairs = (setting.split("=", 1) for setting in settings)
    return tuple(
        f"{name}={masked_commands([value], masks)[0] if 'Exec' in name else masks.line(value)}"
        for name, value in pairs
    )
