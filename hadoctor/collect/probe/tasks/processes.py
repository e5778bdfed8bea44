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
    sockets = dict(listening_sockets(world))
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


def listening_sockets(world: World) -> Iterator[tuple[str, Listener]]:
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
