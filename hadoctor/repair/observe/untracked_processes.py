"""Finds the processes of a service that its resource agent does not recognize.

An agent finds its service through a PID file or a systemd unit. If somebody has started the program in
another way, the agent's monitor reports the resource as stopped, and its stop leaves the process running."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.unit_arguments import EXEC_COMMAND
from hadoctor.collect.probe.world import PROCESS_NAME_MAX, ProcessInfo, World
from hadoctor.facts import Missing, Unknown
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of, service_units
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.repair.work.step import Argv

_PROC_FILE_BYTES = 4096
_WEB_SERVER_AGENTS = ("nginx", "apache")
"""These agents also stop each process whose command line has their program and configuration file."""
_NGINX_PID = re.compile(r"""(?m)^[^#\n]*?(?<!\S)pid\s+["']?([^\s;"']+)""")
_APACHE_PID = re.compile(r"""(?mi)^\s*PidFile\s+"?([^\s"]+)""")


class UntrackedProcess(NamedTuple):
    """The main process of a service, which the monitor of its resource does not find."""

    resource: str
    pid: int
    started: float
    """In seconds since the epoch; 0 if that is unknown."""
    stop_command: Argv
    unit: str = ""
    """The inactive unit of a systemd resource."""
    pid_file: str = ""
    """The file in which an OCF agent looks for the PID."""
    agent_can_stop: bool = False


class _Process(NamedTuple):
    info: ProcessInfo
    parent: int
    units: frozenset[str]
    """The parts of the path of its control group, which include its systemd unit."""


def untracked_processes(world: World, pacemaker: Pacemaker) -> list[UntrackedProcess]:
    """Returns the untracked processes on a node. A process that belongs to any resource is not among them,
    and neither is one about which hadoctor cannot tell."""
    services = [service for service in pacemaker.services if service.outermost.kind != "bundle"]
    units = {
        service.id: service_units(service)[0]
        for service in services
        if service.agent and service.agent.class_ == "systemd"
        # systemctl would take another name for an option.
        if not service.agent.type.startswith("-")
    }
    pid_files = {service.id: _pid_files(world, service) for service in services}
    pids = {id_: _recorded_pids(world, paths) for id_, paths in pid_files.items() if paths}
    tracked_pids = {pid for recorded in pids.values() for pid in recorded or ()}
    shown = show_units(world, units.values(), ("ActiveState", "ExecStart")) if units else {}
    untracked = []
    for service in services:
        if service.id in units and not isinstance(shown, Unknown):
            candidates = _outside_unit(world, service, shown.get(units[service.id], {}))
        elif (recorded := pids.get(service.id)) is not None:
            candidates = _outside_pid_file(world, service, recorded)
        else:
            continue
        untracked += [
            UntrackedProcess(
                service.id,
                process.info.pid,
                process.info.started or 0.0,
                _stop_command(service, process),
                unit=units.get(service.id, ""),
                pid_file=next(iter(pid_files[service.id]), ""),
                agent_can_stop=_matches_agent_pattern(service, process.info),
            )
            for process in candidates
            if process.info.pid not in tracked_pids and process.units.isdisjoint(units.values())
        ]
    return untracked


def _outside_unit(world: World, service: Resource, unit: Mapping[str, str]) -> list[_Process]:
    """Returns the processes that run the program of a unit, unless that unit is active."""
    if unit.get("ActiveState") not in ("inactive", "failed"):
        return []
    if programs := service_of(service).processes:
        # An instance such as postgresql@15-main is either part of the unit, or another service.
        template = service_units(service)[0].removesuffix(".service") + "@"
        return [
            process
            for process in _main_processes(world, programs)
            if not any(name.startswith(template) for name in process.units)
        ]
    command = EXEC_COMMAND.match(unit.get("ExecStart", ""))
    if command is None:
        return []
    # The program may be an interpreter, so the arguments must match too.
    arguments = {word for word in command[2].split() if "$" not in word}
    return [
        process
        for process in _main_processes(world, [posixpath.basename(command[1])])
        if arguments.issubset(" ".join(process.info.arguments).split())
    ]


def _outside_pid_file(world: World, service: Resource, recorded: set[int]) -> list[_Process]:
    """Returns the processes of a service's program, unless its PID file has one of them."""
    processes = _main_processes(world, service_of(service).processes)
    return [] if any(process.info.pid in recorded for process in processes) else processes


def _main_processes(world: World, programs: Sequence[str]) -> list[_Process]:
    """Returns the processes of these programs, without the workers that they have forked."""
    running = world.processes({name[:PROCESS_NAME_MAX] for name in programs})
    if isinstance(running, Unknown) or not running:
        return []
    pids = {info.pid for info in running}
    return [process for process in _with_parents(world, running) if process.parent not in pids]


def _with_parents(world: World, running: Sequence[ProcessInfo]) -> Iterator[_Process]:
    stats, groups = (
        world.reads([f"/proc/{info.pid}/{name}" for info in running], _PROC_FILE_BYTES)
        for name in ("stat", "cgroup")
    )
    for info, stat, group in zip(running, stats, groups, strict=True):
        # See proc_pid_stat(5): the state and the parent follow the name, which is in parentheses.
        fields = stat.rpartition(b")")[2].split() if isinstance(stat, bytes) else []
        if fields[1:] and fields[0] != b"Z":
            path = group.decode(errors="replace") if isinstance(group, bytes) else ""
            yield _Process(info, int(fields[1]), frozenset(re.split(r"[/\n]", path)))


def _pid_files(world: World, service: Resource) -> tuple[str, ...]:
    """Returns where an OCF agent looks for the PID; nothing if that is not known. If the default depends on
    the distribution, there are several files."""

    def parameter(name: str) -> str:
        return setting_text(service.param(name))

    match _heartbeat_agent(service):
        case "mysql" | "mariadb" | "galera":
            defaults = "/var/run/mysqld/mysqld.pid", "/var/run/mysql/mysqld.pid"
            return (parameter("pid"),) if parameter("pid") else defaults
        case "redis":
            directory = parameter("rundir") or "/var/run/redis"
            return (f"{directory}/{parameter('pidfile_name') or 'redis-server.pid'}",)
        case "nginx" | "apache":
            return _web_server_pid_files(world, service)
    return ()


def _web_server_pid_files(world: World, service: Resource) -> tuple[str, ...]:
    entry = service_of(service)
    contents = ((path, world.read(path)) for path in entry.config)
    config, data = next((item for item in contents if isinstance(item[1], bytes)), ("", None))
    if not isinstance(data, bytes):
        return ()
    is_nginx = entry.web_server == "nginx"
    setting = (_NGINX_PID if is_nginx else _APACHE_PID).search(data.decode(errors="replace"))
    if setting is None and is_nginx:
        # The default is compiled in, and only known for the distributions' own packages.
        return ("/run/nginx.pid",) if entry.binary == ("/usr/sbin/nginx",) else ()
    if setting is None:
        return tuple(f"/run/{posixpath.basename(path)}-{service.id}.pid" for path in entry.binary)
    if (config, setting[1]) == ("/etc/apache2/apache2.conf", "${APACHE_PID_FILE}"):
        return ("/run/apache2/apache2.pid",)  # Debian sets this in /etc/apache2/envvars.
    return (setting[1],) if setting[1].startswith("/") and "$" not in setting[1] else ()


def _recorded_pids(world: World, paths: Sequence[str]) -> set[int] | None:
    """Returns the PIDs in these files; None if a file may exist, but cannot be read."""
    pids = set()
    for data in world.reads(paths, _PROC_FILE_BYTES):
        if isinstance(data, Unknown) and data.kind is not Missing.NO_FILE:
            return None
        if isinstance(data, bytes) and data.strip().isdigit():
            pids.add(int(data))
    return pids


def _heartbeat_agent(service: Resource) -> str:
    name = service.agent.name if service.agent else ""
    return name.removeprefix("ocf:heartbeat:") if name.startswith("ocf:heartbeat:") else ""


def _matches_agent_pattern(service: Resource, process: ProcessInfo) -> bool:
    if _heartbeat_agent(service) not in _WEB_SERVER_AGENTS:
        return False
    entry, command_line = service_of(service), " ".join(process.arguments)
    return any(
        config in command_line.partition(program)[2]
        for program in entry.binary
        for config in entry.config
    )


def _stop_command(service: Resource, process: _Process) -> Argv:
    """systemd would restart a killed process of the service's own unit. Any other unit, such as cron or
    ssh, only happens to contain the process."""
    if own_units := process.units.intersection(service_units(service)):
        return "systemctl", "stop", min(own_units)
    return "kill", str(process.info.pid)
