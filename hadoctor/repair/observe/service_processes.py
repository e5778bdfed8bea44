"""Finds the main processes of a service on a node, and the PID files in which its OCF agent looks."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.world import PROCESS_NAME_MAX, ProcessInfo, World
from hadoctor.facts import Missing, Unknown
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text

_PROC_FILE_BYTES = 4096
_NGINX_PID = re.compile(r"""(?m)^[^#\n]*?(?<!\S)pid\s+["']?([^\s;"']+)""")
_APACHE_PID = re.compile(r"""(?mi)^\s*PidFile\s+"?([^\s"]+)""")


class MainProcess(NamedTuple):
    info: ProcessInfo
    parent: int
    units: frozenset[str]
    """The parts of the path of its control group, which include its systemd unit."""


def main_processes(world: World, programs: Sequence[str]) -> list[MainProcess]:
    """Returns the processes of these programs, without the workers that they have forked."""
    running = world.processes({name[:PROCESS_NAME_MAX] for name in programs})
    if isinstance(running, Unknown) or not running:
        return []
    pids = {info.pid for info in running}
    return [process for process in _with_parents(world, running) if process.parent not in pids]


def _with_parents(world: World, running: Sequence[ProcessInfo]) -> Iterator[MainProcess]:
    stats, groups = (
        world.reads([f"/proc/{info.pid}/{name}" for info in running], _PROC_FILE_BYTES)
        for name in ("stat", "cgroup")
    )
    for info, stat, group in zip(running, stats, groups, strict=True):
        # See proc_pid_stat(5): the state and the parent follow the name, which is in parentheses.
        fields = stat.rpartition(b")")[2].split() if isinstance(stat, bytes) else []
        if fields[1:] and fields[0] != b"Z":
            path = group.decode(errors="replace") if isinstance(group, bytes) else ""
            yield MainProcess(info, int(fields[1]), frozenset(re.split(r"[/\n]", path)))


def pid_files(world: World, service: Resource) -> tuple[str, ...]:
    """Returns where an OCF agent looks for the PID; nothing if that is not known. If the default depends on
    the distribution, there are several files."""

    def parameter(name: str) -> str:
        return setting_text(service.param(name))

    match heartbeat_agent(service):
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


def recorded_pids(world: World, paths: Sequence[str]) -> set[int] | None:
    """Returns the PIDs in these files; None if a file may exist, but cannot be read."""
    pids = set()
    for data in world.reads(paths, _PROC_FILE_BYTES):
        if isinstance(data, Unknown) and data.kind is not Missing.NO_FILE:
            return None
        # PostgreSQL's file has further lines.
        if isinstance(data, bytes) and (line := data.strip().partition(b"\n")[0].strip()).isdigit():
            pids.add(int(line))
    return pids


def heartbeat_agent(service: Resource) -> str:
    name = service.agent.name if service.agent else ""
    return name.removeprefix("ocf:heartbeat:") if name.startswith("ocf:heartbeat:") else ""
