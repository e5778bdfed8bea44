"""Reads on the node what the logs say about failed actions. Only the lines that explain them leave the
node. This module also runs under Python 3.6."""

from __future__ import annotations

import os
import re
import socket
import sys
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from hadoctor.collect.probe.mysql import mysql_replica_status
from hadoctor.collect.probe.tasks import LogExcerpt, query_redis, read_journal, read_log_file
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.failures import (
    MAX_FAILURE_DELAY,
    MAX_QUOTED_LINES,
    ActionLog,
    FailedAction,
    LoggedLine,
    LogRecords,
    message_of,
    read_action,
    result_time,
    service_records,
)
from hadoctor.facts.logs.records import line_time
from hadoctor.facts.logs.scan import JOURNAL
from hadoctor.facts.node.traffic import Listener

PACEMAKER_LOG = "/var/log/pacemaker/pacemaker.log"
UNIT_LINES_MAX, PACEMAKER_LINES_MAX = 300, 3000
"""Maximum numbers of journal entries to read for an action."""
SERVICE_LOG_BYTES = 256 * 1024
"""Maximum number of bytes to read from the end of a service's log."""
SERVICE_LOGS_MAX = 4
_LOG_NAME = re.compile(r"(?!/(?:etc|proc|sys|dev|root)/).*(?:[/_]logs?/|log[^/]*$|\.(?:err|out)$)")


class ServiceLogs(NamedTuple):
    """Where a service logs. Paths can have a `*` in their last part."""

    usual_paths: tuple[str, ...] = ()
    """The usual paths, from hadoctor's catalogue of services."""
    paths_from_cib: tuple[str, ...] = ()
    """The paths that come from the resource's parameters in the CIB."""
    configs: tuple[str, ...] = ()
    setting: str = ""
    """The setting in `configs` that names a log."""
    users: tuple[str, ...] = ()
    shared_mounts: tuple[str, ...] = ()
    """The mount points that may hang, and so are not touched."""


def read_failed_actions(world: World, requests: list[Any]) -> tuple[ActionLog, ...]:
    """Returns what the logs say about each action. A request has the fields of a `FailedAction`, its time as
    a log would print it, and the fields of `ServiceLogs`."""
    now, has_journal = world.now(), not isinstance(world.stat("/run/systemd/system"), Unknown)
    # These texts select the log lines to read. The 0 asks for no lines of context before a match.
    search_texts = dict.fromkeys(
        ["fence_", *(fields["resource"].lower() for fields, _, _ in requests)], 0
    )
    file = records_of_excerpt(PACEMAKER_LOG, read_log_file(world, PACEMAKER_LOG, 0, search_texts))
    logs = []
    for fields, stamp, places in requests:
        action = FailedAction(**fields)._replace(time=line_time(stamp, now, None))
        cluster, journal = file, LogRecords(JOURNAL, ())
        if has_journal and action.has_result and not result_time(action, file.records):
            # pacemaker.log is switched off, or the action is no longer in its last part.
            moment, delay = int(action.time or now), int(MAX_FAILURE_DELAY)
            matches = ["_SYSTEMD_UNIT=pacemaker.service"]
            older = read_journal(
                world, moment - delay, moment + delay, matches, PACEMAKER_LINES_MAX, search_texts
            )
            older_records = records_of_excerpt(JOURNAL, older)
            cluster = older_records if result_time(action, older_records.records) else file
        ended = result_time(action, cluster.records) or action.time
        matches = [f"SYSLOG_IDENTIFIER={name}" for name in action.processes]
        if action.unit:
            # Any user can log with UNIT=, but not with _UID=0.
            matches += [f"_SYSTEMD_UNIT={action.unit}", f"_UID=0 UNIT={action.unit}"]
        # `read_journal` splits its command line at white space, so a name with any would become several
        # arguments.
        if (
            has_journal
            and matches
            and not re.search(r"\s", action.unit + "".join(action.processes))
        ):
            since = 0 if action.unit else int(max(ended - 86400, 0))
            until = int(ended) + 2 if ended else 0
            journal = records_of_excerpt(
                JOURNAL, read_journal(world, since, until, matches, UNIT_LINES_MAX, {"": 0})
            )
        files = list(read_service_logs(world, ServiceLogs(**places), ended - MAX_FAILURE_DELAY))
        logs.append(read_action(action, cluster, journal, files))
    return tuple(logs)


def records_of_excerpt(origin: str, excerpt: LogExcerpt | Unknown) -> LogRecords:
    return LogRecords(origin, () if isinstance(excerpt, Unknown) else excerpt.records)


def read_service_logs(world: World, logs: ServiceLogs, since: float) -> Iterator[LogRecords]:
    for path in _log_files(world, logs, since):
        data = world.tail(path, SERVICE_LOG_BYTES)
        if not isinstance(data, Unknown):
            text = data.decode("utf-8", "replace")
            yield LogRecords(path, service_records(text, world.now(), None))


def _log_files(world: World, logs: ServiceLogs, since: float) -> list[str]:
    """Returns the logs of a service that were written to since a time, and that root may quote.

    The CIB, or the service's user by way of a link, can name any file, such as /etc/shadow or a key. So
    unless it is a plain file that the catalogue names in /var/log, it must be named like a log, and belong
    to the service's user or be world-readable."""

    def may_hang(path: str) -> bool:
        return any(f"{path}/".startswith(f"{mount}/") for mount in logs.shared_mounts)

    configured: list[str] = []
    setting = rf"""(?mi)^[ \t]*(?:{logs.setting})[ \t=]+["']?(/[^\s"';#]+)""".encode()
    for config in logs.configs:
        if not logs.setting or may_hang(config):
            continue
        text = world.read(config, SERVICE_LOG_BYTES)
        paths = [] if isinstance(text, Unknown) else re.findall(setting, text)[:SERVICE_LOGS_MAX]
        configured += (path.decode("utf-8", "replace") for path in paths)
    chosen: dict[str, float] = {}
    for pattern in (*logs.paths_from_cib, *logs.usual_paths, *configured):
        if may_hang(pattern) or not pattern.startswith("/"):
            continue
        for path in _expand(world, pattern):
            real = world.real(path)
            state = Unknown("") if may_hang(real) else world.stat(real)
            if isinstance(state, Unknown) or state.kind != "file" or state.modified < since:
                continue
            is_known = pattern in logs.usual_paths and real == path and path.startswith("/var/log/")
            is_own = state.owner != "root" and state.owner in logs.users
            if is_known or (_LOG_NAME.match(real) and (is_own or state.mode & 0o004)):
                chosen[real] = state.modified
    return sorted(chosen, key=chosen.__getitem__, reverse=True)[:SERVICE_LOGS_MAX]


def _expand(world: World, pattern: str) -> list[str]:
    folder, _, name = pattern.rpartition("/")
    names = world.names(folder) if "*" in name else (name,)
    if isinstance(names, Unknown):
        return []
    # Logs with a date in their name are sorted by it.
    return [f"{folder}/{entry}" for entry in names if fnmatchcase(entry, name)][-100:]


REFUSAL_SECONDS = 30.0
"""A service that never logs its recovery counts as refusing for this long after it last said so."""
REDIS_REFUSALS = {
    b"-MISCONF": "it refuses all writes, because it cannot save its data (MISCONF)",
    b"-ERR max number of clients": "all connections that maxclients allows are in use",
}


class RefusalPatterns(NamedTuple):
    """The regular expressions of a service in the catalogue; see docs/site-rules.md."""

    refuses: Sequence[str]
    recovers: Sequence[str]
    reasons: Sequence[str]


def read_refusal(
    world: World, unit: str, age: float, places: dict[str, Any], patterns: list[Any]
) -> tuple[LoggedLine, ...]:
    """Returns the lines with which a service that started `age` seconds ago says that it still refuses
    clients. `places` and `patterns` have the fields of `ServiceLogs` and `RefusalPatterns`."""
    now, known = world.now(), RefusalPatterns(*patterns)
    since = int(now - (age if known.recovers else min(age, REFUSAL_SECONDS)))
    logs = list(read_service_logs(world, ServiceLogs(**places), since))
    if unit:
        # What the unit sends to syslog is left out, as a proxy logs every request there.
        matches = [f"_SYSTEMD_UNIT={unit} _TRANSPORT=stdout"]
        logs.append(
            records_of_excerpt(
                JOURNAL, read_journal(world, since, 0, matches, UNIT_LINES_MAX, {"": 0})
            )
        )
    return next(filter(None, (lasting_refusal(log, known, since) for log in logs)), ())


def lasting_refusal(
    log: LogRecords, patterns: RefusalPatterns, since: float
) -> tuple[LoggedLine, ...]:
    """Returns the latest refusal that no recovery has followed, and then the lines with its reasons."""

    def part_in(line: str, expressions: Sequence[str]) -> str | None:
        match = next(filter(None, (re.search(pattern, line) for pattern in expressions)), None)
        return "".join(match.groups("")) if match else None

    refusals: dict[str, LoggedLine] = {}
    reasons: dict[str, list[LoggedLine]] = {}
    for record in (record for record in log.records if record.time >= since):
        recovered, refused, explained = (
            part_in(record.line, expressions)
            for expressions in (patterns.recovers, patterns.refuses, patterns.reasons)
        )
        if recovered is not None:
            for name in [recovered] if recovered else [*refusals, *reasons]:
                refusals.pop(name, None)
                reasons.pop(name, None)
        elif refused is not None or explained is not None:
            text = record.line.partition(": ")[2] if record.is_from_shared_log else record.line
            line = LoggedLine(message_of(text), log.origin, record.time)
            if refused is not None:
                refusals[refused] = line
            else:
                reasons.setdefault(explained or "", []).insert(0, line)
    if not refusals:
        return ()
    part = max(refusals, key=lambda name: refusals[name].time)
    return (refusals[part], *reasons.get(part, ()))[:MAX_QUOTED_LINES]


def redis_refusal(world: World, path: str, config: str | None) -> str:
    """Returns why Redis refuses clients; empty if it does not, or cannot be asked. Redis refuses PING
    whenever it refuses writes because of its disk."""
    reply = query_redis(world, path, config, b"PING")
    if isinstance(reply, Unknown):
        return ""
    return next((text for start, text in REDIS_REFUSALS.items() if reply.startswith(start)), "")


PROCESSES_MAX, DESCRIPTORS_MAX = 16, 2048
"""The sockets are looked for in the oldest processes of a service, and in their lowest file descriptors."""
SOCKET_TABLE_BYTES = 1024 * 1024
"""The kernel lists listening TCP sockets first, so a busy server's table need not be read to its end."""


class ServiceProcesses(NamedTuple):
    """The processes of a service on this node."""

    process_count: int
    frozen: bool
    """Whether all of them are stopped by a signal."""
    age: float
    """Seconds since the oldest one started."""
    listeners: tuple[Listener, ...]


class _Process(NamedTuple):
    started: float
    """In seconds since the boot."""
    pid: str
    name: str
    state: str
    groups: str


def service_processes(world: World, services: list[Any]) -> tuple[ServiceProcesses, ...] | Unknown:
    """Returns the processes of each service, which is given as its control group, the names of its
    processes, and the ports that the kernel serves for it. None means all ports."""
    pids, uptime = world.names("/proc"), world.read("/proc/uptime", 100)
    if isinstance(pids, Unknown):
        return pids
    if isinstance(uptime, Unknown):
        return uptime
    with_groups = any(group for group, _, _ in services)
    processes = sorted(filter(None, (_process(pid, with_groups) for pid in pids if pid.isdigit())))
    sockets = dict(_listening_sockets(world))
    results = []
    for group, names, ports in services:
        own = [
            process
            for process in processes
            if process.name in names
            or (group and re.search(re.escape(group) + "[/\n]", process.groups))
        ]
        inodes = {inode for process in own[:PROCESSES_MAX] for inode in _socket_inodes(process.pid)}
        listeners = {
            listener
            for inode, listener in sockets.items()
            if inode in inodes or ports is None or listener.port in ports
        }
        results.append(
            ServiceProcesses(
                len(own),
                bool(own) and all(process.state == "T" for process in own),
                float(uptime.split()[0]) - own[0].started if own else 0.0,
                tuple(sorted(listeners)),
            )
        )
    return tuple(results)


def _process(pid: str, with_groups: bool) -> _Process | None:
    try:
        with open(f"/proc/{pid}/stat", errors="replace") as stream:
            name, _, rest = stream.read().partition("(")[2].rpartition(") ")
        groups = ""
        if with_groups:
            with open(f"/proc/{pid}/cgroup", errors="replace") as stream:
                groups = stream.read()
    except OSError:
        return None
    # See proc_pid_stat(5): these are the fields from the third on.
    fields = rest.split()
    if len(fields) < 20 or fields[0] == "Z":
        return None
    return _Process(int(fields[19]) / os.sysconf("SC_CLK_TCK"), pid, name, fields[0], groups)


def _socket_inodes(pid: str) -> Iterator[str]:
    try:
        descriptors = sorted(map(int, os.listdir(f"/proc/{pid}/fd")))[:DESCRIPTORS_MAX]
    except OSError:
        return
    for descriptor in descriptors:
        try:
            target = os.readlink(f"/proc/{pid}/fd/{descriptor}")
        except OSError:
            continue
        if target.startswith("socket:["):
            yield target[8:-1]


def _listening_sockets(world: World) -> Iterator[tuple[str, Listener]]:
    """Yields the sockets that wait for clients, by their inode. See proc_net(5)."""
    for table in ("tcp", "tcp6", "udp", "udp6", "unix"):
        data = world.read(f"/proc/net/{table}", SOCKET_TABLE_BYTES)
        lines = [] if isinstance(data, Unknown) else data.decode("latin-1").split("\n")[1:-1]
        for fields in map(str.split, lines):
            if table == "unix":
                # This flag (__SO_ACCEPTCON) marks a listening socket.
                if fields[3:4] == ["00010000"]:
                    yield fields[6], Listener("unix", "", 0)
            # The state 0A is LISTEN, and 07 is that of a UDP socket without a peer.
            elif fields[3:4] == ["0A" if table.startswith("tcp") else "07"]:
                number, _, port = fields[1].partition(":")
                words = (int(number[at : at + 8], 16) for at in range(0, len(number), 8))
                packed = b"".join(word.to_bytes(4, sys.byteorder) for word in words)
                family = socket.AF_INET6 if table.endswith("6") else socket.AF_INET
                yield (
                    fields[9],
                    Listener(table[:3], socket.inet_ntop(family, packed), int(port, 16)),
                )


SERVICE_TASKS = (
    read_failed_actions,
    read_refusal,
    redis_refusal,
    service_processes,
    mysql_replica_status,
)
"""The tasks about the services that the cluster runs."""
