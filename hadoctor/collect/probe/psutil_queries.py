"""Queries the kernel of this machine with psutil: processes, sockets, mounts, memory and times."""

from __future__ import annotations

import warnings
from collections.abc import Callable
from typing import Any, TypeVar

import psutil

from hadoctor.collect.probe.process_list import process_name
from hadoctor.collect.probe.world import KEPT_VARIABLES, Mounts, ProcessInfo, ProcessorTimes
from hadoctor.facts import Unknown
from hadoctor.facts.node.capacity import Memory
from hadoctor.facts.node.udp_sockets import Sockets, UdpSocket

T = TypeVar("T")
PROCESS_ERRORS = (psutil.Error, OSError)
"""The errors for a process that has ended meanwhile, or that only root may read."""
# In a container some counters are missing. psutil then uses 0, and would print a warning.
warnings.filterwarnings("ignore", category=RuntimeWarning, module="psutil")


def add_process_details(info: ProcessInfo) -> ProcessInfo | None:
    """Returns `info` with its arguments, start time and variables, or None if the process has ended."""
    try:
        process = psutil.Process(info.pid)
        return info._replace(
            arguments=tuple(process.cmdline()),
            started=process.create_time(),
            variables=_variables(process),
        )
    except PROCESS_ERRORS:
        return None


def _variables(process: psutil.Process) -> dict[str, str]:
    try:
        environment = process.environ()
    except PROCESS_ERRORS:
        return {}
    return {name: environment[name] for name in KEPT_VARIABLES if name in environment}


def _memory() -> Memory:
    memory, swap = psutil.virtual_memory(), psutil.swap_memory()
    return Memory(memory.total, memory.available, swap.total, swap.free)


def _sockets() -> Sockets:
    return Sockets(
        tuple(
            UdpSocket(udp.laddr.ip, udp.laddr.port, "", process_name(udp.pid or 0), udp.pid or 0)
            for udp in psutil.net_connections("udp")
            if udp.laddr
        )
    )


def _mounts() -> Mounts:
    mounts = psutil.disk_partitions(all=True)
    return Mounts(
        {mount.mountpoint: mount.fstype for mount in mounts},
        {mount.mountpoint: mount.device for mount in mounts if mount.device.startswith("/dev/")},
    )


def _times() -> ProcessorTimes:
    times = psutil.cpu_times()
    return ProcessorTimes(*(getattr(times, name) for name in ProcessorTimes._fields))


_MEASURES: dict[type, Callable[[], Any]] = {
    Memory: _memory,
    Mounts: _mounts,
    Sockets: _sockets,
    ProcessorTimes: _times,
}


def measure(kind: type[T]) -> T | Unknown:
    try:
        value: T = _MEASURES[kind]()
    except (*PROCESS_ERRORS, KeyError, AttributeError) as error:
        return Unknown(f"the kernel does not show its {kind.__name__.lower()}: {error}")
    return value
