"""Queries the kernel of this machine with psutil: processes, sockets, mounts, memory and times."""

from __future__ import annotations

import warnings
from collections.abc import Callable
from typing import Any, TypeVar

import psutil

from hadoctor.collect.probe.system import name_of
from hadoctor.collect.probe.world import VARIABLES, Mounts, ProcessInfo, ProcessorTimes
from hadoctor.facts import Unknown
from hadoctor.facts.node.host import Memory
from hadoctor.facts.node.network import Sockets, UdpSocket

T = TypeVar("T")
LOST = (psutil.Error, OSError)
"""A process that has ended meanwhile, or that only root may read."""
# In a container some counters are missing. psutil then uses 0, and would print a warning.
warnings.filterwarnings("ignore", category=RuntimeWarning, module="psutil")


def details(found: ProcessInfo) -> ProcessInfo | None:
    """Adds arguments, start time and variables. None if the process has ended."""
    try:
        process = psutil.Process(found.pid)
        return found._replace(
            arguments=tuple(process.cmdline()),
            started=process.create_time(),
            variables=_variables(process),
        )
    except LOST:
        return None


def _variables(process: psutil.Process) -> dict[str, str]:
    try:
        found = process.environ()
    except LOST:
        return {}
    return {name: found[name] for name in VARIABLES if name in found}


def _memory() -> Memory:
    memory, swap = psutil.virtual_memory(), psutil.swap_memory()
    return Memory(memory.total, memory.available, swap.total, swap.free)


def _sockets() -> Sockets:
    return Sockets(
        tuple(
            UdpSocket(one.laddr.ip, one.laddr.port, "", name_of(one.pid or 0), one.pid or 0)
            for one in psutil.net_connections("udp")
            if one.laddr
        )
    )


def _mounts() -> Mounts:
    return Mounts({one.mountpoint: one.fstype for one in psutil.disk_partitions(all=True)})


def _times() -> ProcessorTimes:
    found = psutil.cpu_times()
    return ProcessorTimes(*(getattr(found, name) for name in ProcessorTimes._fields))


_MEASURES: dict[type, Callable[[], Any]] = {
    Memory: _memory,
    Mounts: _mounts,
    Sockets: _sockets,
    ProcessorTimes: _times,
}


def measure(kind: type[T]) -> T | Unknown:
    try:
        found: T = _MEASURES[kind]()
    except (*LOST, KeyError, AttributeError) as error:
        return Unknown(f"the kernel does not show its {kind.__name__.lower()}: {error}")
    return found
