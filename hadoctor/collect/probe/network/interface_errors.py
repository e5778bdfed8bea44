"""Reads the error counters of the cluster's interfaces twice, and the bonds below them."""

from __future__ import annotations

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.counters import counter_increases, sample_twice
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.routes.interfaces import cluster_interfaces
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.interface_health import Bond, Carrier, Carriers, Port

INTERFACES_FOLDER = "/sys/class/net"
BONDING = "/proc/net/bonding"
ERROR_COUNTERS = (
    "rx_errors",
    "tx_errors",
    "rx_crc_errors",
    "rx_frame_errors",
    "rx_length_errors",
    "rx_over_errors",
    "rx_missed_errors",
    "rx_fifo_errors",
    "rx_dropped",
    "tx_carrier_errors",
    "tx_dropped",
)
"""The counters to read; see Documentation/networking/statistics.rst of the kernel."""
READ_ALL_MAX = 12
"""If the host has at most this many interfaces, the counters of all of them are read."""
STACK_DEPTH_MAX = 3
"""Maximum number of interfaces built on each other, e.g. a VLAN on a bridge on a bond."""


def carriers(world: World) -> Carriers | Unknown:
    # The first reading must start early, as the whole diagnosis waits for the second. Finding the cluster's
    # interfaces takes time, so a host with few interfaces reads the counters of all.
    listed = world.names(INTERFACES_FOLDER)
    counted = (
        _cluster_interface_names(world)
        if isinstance(listed, Unknown) or len(listed) > READ_ALL_MAX
        else listed
    )
    if isinstance(counted, Unknown):
        return counted
    before, after, seconds = sample_twice(
        world, lambda: _read_error_counters(best_effort(world), counted)
    )
    used = _cluster_interface_names(world)
    if isinstance(used, Unknown):
        return used
    names = [name for name in used if name in counted]
    interfaces = tuple(
        Carrier(
            name,
            {kind: count for kind, count in after[name].items() if count},
            {
                kind: increase
                for kind, increase in counter_increases(before[name], after[name]).items()
                if increase
            },
            _parse_number(world.read(f"{INTERFACES_FOLDER}/{name}/carrier_down_count", 64)) or 0,
            tuple(_bonds(world, name)),
        )
        for name in names
    )
    bonds = dict.fromkeys(bond for carrier in interfaces for bond in carrier.bonds)
    return Carriers(
        interfaces,
        tuple(
            Bond(bond, read_bond(decode_lines(world.read(f"{BONDING}/{bond}", 1 << 18))))
            for bond in bonds
        ),
        seconds,
    )


def _cluster_interface_names(world: World) -> tuple[str, ...] | Unknown:
    used = cluster_interfaces(world)
    return used if isinstance(used, Unknown) else tuple(interface.name for interface in used)


def _read_error_counters(world: World, names: tuple[str, ...]) -> dict[str, dict[str, int]]:
    wanted = [(name, kind) for name in names for kind in ERROR_COUNTERS]
    files = world.reads(
        [f"{INTERFACES_FOLDER}/{name}/statistics/{kind}" for name, kind in wanted], 64
    )
    counters: dict[str, dict[str, int]] = {name: {} for name in names}
    for (name, kind), count in zip(wanted, map(_parse_number, files), strict=True):
        if count is not None:
            counters[name][kind] = count
    return counters


def _parse_number(data: bytes | Unknown) -> int | None:
    text = "" if isinstance(data, Unknown) else data.decode("ascii", "replace").strip()
    return int(text) if text.isdecimal() and len(text) < 20 else None


def _bonds(world: World, name: str) -> list[str]:
    """Returns the interface itself if it is a bond, and otherwise the bonds that it is built on."""
    bonds = world.names(BONDING)
    if isinstance(bonds, Unknown):
        return []
    below = [name]
    seen: list[str] = []
    for _ in range(STACK_DEPTH_MAX):
        seen += below
        below = [
            entry.removeprefix("lower_")
            for interface in below
            for entry in _sysfs_entries(world, interface)
            if entry.startswith("lower_") and interface not in bonds
        ]
    return [interface for interface in dict.fromkeys(seen) if interface in bonds]


def _sysfs_entries(world: World, name: str) -> tuple[str, ...]:
    names = world.names(f"{INTERFACES_FOLDER}/{name}")
    return () if isinstance(names, Unknown) else names


def read_bond(text: list[str]) -> tuple[Port, ...]:
    """Reads the ports of a bond. The format is in the kernel's Documentation/networking/bonding.rst: a
    paragraph for each `Slave Interface`. The bond itself also has an `MII Status`."""
    ports: list[Port] = []
    for line in text:
        name, _, value = line.partition(": ")
        if name == "Slave Interface":
            ports.append(Port(value.strip(), False))
        elif name == "MII Status" and ports:
            ports[-1] = ports[-1]._replace(up=value.strip() == "up")
    return tuple(ports)
