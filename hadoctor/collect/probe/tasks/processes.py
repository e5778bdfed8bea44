"""Finds the processes of a service on the node, and their listening sockets. This module also runs under
Python 3.6."""

from __future__ import annotations

import os
import re
import socket
import sys
from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.listeners import Listener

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


class Connection(NamedTuple):
    """A TCP connection, with the address and the port of both ends."""

    local: tuple[str, int]
    remote: tuple[str, int]
    is_established: bool


class Process(NamedTuple):
    """A process of this node."""

    started: float
    """In seconds since the boot."""
    pid: str
    name: str
    state: str
    groups: str
    """Its control groups, as in /proc."""
    parent: str


def service_processes(world: World, services: list[Any]) -> tuple[ServiceProcesses, ...] | Unknown:
    """Returns the processes of each service, which is given as its control group, the names of its
    processes, and the ports that the kernel serves for it. None means all ports."""
    pids, uptime = world.names("/proc"), world.read("/proc/uptime", 100)
    if isinstance(pids, Unknown):
        return pids
    if isinstance(uptime, Unknown):
        return uptime
    with_groups = any(group for group, _, _ in services)
    processes = sorted(
        filter(None, (read_process(pid, with_groups) for pid in pids if pid.isdigit()))
    )
    sockets = dict(listening_sockets(world))
    results = []
    for group, names, ports in services:
        own = [
            process
            for process in processes
            if process.name in names
            or (group and re.search(re.escape(group) + "[/\n]", process.groups))
        ]
        results.append(summarized(own, sockets, uptime, ports))
    return tuple(results)


def summarized(
    processes: list[Process], sockets: dict[str, Listener], uptime: bytes, ports: list[int] | None
) -> ServiceProcesses:
    """Describes the processes of one service. Its sockets include those with `ports`, or all for None."""
    inodes = {inode for item in processes[:PROCESSES_MAX] for inode in socket_inodes(item.pid)}
    listeners = {
        listener
        for inode, listener in sockets.items()
        if inode in inodes or ports is None or listener.port in ports
    }
    return ServiceProcesses(
        len(processes),
        bool(processes) and all(process.state == "T" for process in processes),
        float(uptime.split()[0]) - processes[0].started if processes else 0.0,
        tuple(sorted(listeners)),
    )


def all_processes() -> list[Process]:
    """Returns the processes of this node, the oldest first."""
    pids = (name for name in os.listdir("/proc") if name.isdigit())
    processes = filter(None, (read_process(pid, True) for pid in pids))
    # The clock is coarse, so a child may have the time of its parent.
    return sorted(processes, key=lambda process: (process.started, int(process.pid)))


def read_process(pid: str, with_groups: bool) -> Process | None:
    """Returns a process; None if it has ended."""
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
    return Process(
        started=int(fields[19]) / os.sysconf("SC_CLK_TCK"),
        pid=pid,
        name=name,
        state=fields[0],
        groups=groups,
        parent=fields[1],
    )


def process_file(pid: str, name: str) -> str:
    """Returns a file in the folder of a process in /proc; empty if the process has ended."""
    try:
        with open(f"/proc/{pid}/{name}", "rb") as stream:
            return stream.read(SOCKET_TABLE_BYTES).decode("utf-8", "replace")
    except OSError:
        return ""


def process_link(pid: str, name: str) -> str:
    """Returns the target of a link in the folder of a process in /proc; empty if it is gone."""
    try:
        return os.readlink(f"/proc/{pid}/{name}")
    except OSError:
        return ""


def descriptors(pid: str) -> dict[int, str]:
    """Returns what a process has open, by the number of the file descriptor."""
    try:
        numbers = sorted(map(int, os.listdir(f"/proc/{pid}/fd")))[:DESCRIPTORS_MAX]
    except OSError:
        return {}
    return {number: process_link(pid, f"fd/{number}") for number in numbers}


def socket_inodes(pid: str) -> set[str]:
    return {target[8:-1] for target in descriptors(pid).values() if target.startswith("socket:[")}


def _socket_table(world: World, table: str) -> Iterator[list[str]]:
    """Yields the fields of each socket of a protocol. See proc_net(5)."""
    data = world.read(f"/proc/net/{table}", SOCKET_TABLE_BYTES)
    lines = [] if isinstance(data, Unknown) else data.decode("latin-1").split("\n")[1:-1]
    return map(str.split, lines)


def _endpoint(field: str) -> tuple[str, int]:
    number, _, port = field.partition(":")
    words = (int(number[at : at + 8], 16) for at in range(0, len(number), 8))
    packed = b"".join(word.to_bytes(4, sys.byteorder) for word in words)
    family = socket.AF_INET if len(packed) == 4 else socket.AF_INET6
    return socket.inet_ntop(family, packed), int(port, 16)


def listening_sockets(world: World) -> Iterator[tuple[str, Listener]]:
    """Yields the sockets that wait for clients, by their inode."""
    for table in ("tcp", "tcp6", "udp", "udp6"):
        for fields in _socket_table(world, table):
            # The state 0A is LISTEN, and 07 is that of a UDP socket without a peer.
            if fields[3:4] == ["0A" if table.startswith("tcp") else "07"]:
                yield fields[9], Listener(table[:3], *_endpoint(fields[1]))
    yield from ((inode, Listener("unix", "", 0)) for inode in unix_listeners(world))


def unix_listeners(world: World) -> dict[str, str]:
    """Returns the paths of the listening unix sockets, by their inode."""
    # This flag (__SO_ACCEPTCON) marks a listening socket.
    table = (fields for fields in _socket_table(world, "unix") if fields[3:4] == ["00010000"])
    return {fields[6]: " ".join(fields[7:]) for fields in table}


def tcp_connections(world: World) -> Iterator[tuple[str, tuple[str, int], tuple[str, int]]]:
    """Yields each established TCP connection: its inode, and the address and port of both ends, the local
    one first."""
    for inode, connection in open_connections(world):
        if connection.is_established:
            yield inode, connection.local, connection.remote


def open_connections(world: World) -> Iterator[tuple[str, Connection]]:
    """Yields the TCP connections that are established or wait for the first answer, by their inode."""
    for table in ("tcp", "tcp6"):
        for fields in _socket_table(world, table):
            # The state 01 is ESTABLISHED, and 02 is SYN-SENT.
            if fields[3:4] in (["01"], ["02"]):
                local, remote = (
                    (re.sub(r"^::ffff:(?=.*\.)", "", address), port)
                    for address, port in map(_endpoint, fields[1:3])
                )
                yield fields[9], Connection(local, remote, fields[3] == "01")
