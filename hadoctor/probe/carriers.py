"""Error counters of the cluster's interfaces, read twice, and the bonds below them."""

from __future__ import annotations

from hadoctor.facts import Unknown
from hadoctor.facts.node.carriers import Bond, Carrier, Carriers, Port
from hadoctor.probe.configuration import lines
from hadoctor.probe.gather import Probe
from hadoctor.probe.netsetup import cluster_interfaces
from hadoctor.probe.sample import grown, twice
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

NET = "/sys/class/net"
BONDING = "/proc/net/bonding"
COUNTED = (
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
"""Documentation/networking/statistics.rst of the kernel."""
FEW = 12
"""Up to so many interfaces, the counters of all are read."""
DEPTH = 3
"""Maximum number of interfaces built on each other, e.g. a VLAN on a bridge on a bond."""


def carriers(world: World) -> Carriers | Unknown:
    # Finding the cluster's interfaces would delay the first reading, and so the whole diagnosis.
    listed = world.names(NET)
    counted = _used(world) if isinstance(listed, Unknown) or len(listed) > FEW else listed
    if isinstance(counted, Unknown):
        return counted
    before, after, seconds = twice(world, lambda: _counters(optional(world), counted))
    used = _used(world)
    if isinstance(used, Unknown):
        return used
    names = [name for name in used if name in counted]
    found = tuple(
        Carrier(
            name,
            {kind: count for kind, count in after[name].items() if count},
            {kind: more for kind, more in grown(before[name], after[name]).items() if more},
            _number(world.read(f"{NET}/{name}/carrier_down_count", 64)) or 0,
            tuple(_bonds(world, name)),
        )
        for name in names
    )
    bonds = dict.fromkeys(bond for one in found for bond in one.bonds)
    return Carriers(
        found,
        tuple(Bond(b, read_bond(lines(world.read(f"{BONDING}/{b}", 1 << 18)))) for b in bonds),
        seconds,
    )


def _used(world: World) -> tuple[str, ...] | Unknown:
    used = cluster_interfaces(world)
    return used if isinstance(used, Unknown) else tuple(one.name for one in used)


def _counters(world: World, names: tuple[str, ...]) -> dict[str, dict[str, int]]:
    wanted = [(name, kind) for name in names for kind in COUNTED]
    files = world.reads([f"{NET}/{name}/statistics/{kind}" for name, kind in wanted], 64)
    found: dict[str, dict[str, int]] = {name: {} for name in names}
    for (name, kind), count in zip(wanted, map(_number, files), strict=True):
        if count is not None:
            found[name][kind] = count
    return found


def _number(data: bytes | Unknown) -> int | None:
    text = "" if isinstance(data, Unknown) else data.decode("ascii", "replace").strip()
    return int(text) if text.isdecimal() and len(text) < 20 else None


def _bonds(world: World, name: str) -> list[str]:
    """The bonds that an interface is or is built on."""
    known = world.names(BONDING)
    if isinstance(known, Unknown):
        return []
    below = [name]
    seen: list[str] = []
    for _ in range(DEPTH):
        seen += below
        below = [
            entry.removeprefix("lower_")
            for one in below
            for entry in _entries(world, one)
            if entry.startswith("lower_") and one not in known
        ]
    return [one for one in dict.fromkeys(seen) if one in known]


def _entries(world: World, name: str) -> tuple[str, ...]:
    found = world.names(f"{NET}/{name}")
    return () if isinstance(found, Unknown) else found


def read_bond(text: list[str]) -> tuple[Port, ...]:
    """The format is in the kernel's Documentation/networking/bonding.rst: a paragraph for each
    `Slave Interface`. The bond itself also has an `MII Status`."""
    found: list[Port] = []
    for line in text:
        name, _, value = line.partition(": ")
        if name == "Slave Interface":
            found.append(Port(value.strip(), False))
        elif name == "MII Status" and found:
            found[-1] = found[-1]._replace(up=value.strip() == "up")
    return tuple(found)


READS = (r"/proc/(?:\w+/)?net/bonding/.*",)
PROBES = (
    Probe(
        Carriers, "interfaces", carriers, waits=True, in_bundle=lambda world: world.names(BONDING)
    ),
)
