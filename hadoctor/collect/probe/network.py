"""Probes for what may lose packets on this host: interfaces, connection tracking, IPsec and queues."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.configuration import ini, lines
from hadoctor.collect.probe.gather import Probe, Recorded, optional
from hadoctor.collect.probe.identity import cloud
from hadoctor.collect.probe.query import ask, grown, twice
from hadoctor.collect.probe.routes import cluster_interfaces
from hadoctor.collect.probe.world import PlainOutput, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.network import (
    Bond,
    Carrier,
    Carriers,
    Conntrack,
    GuestAgent,
    Ipsec,
    NetworkRoute,
    Policy,
    Port,
    Qdisc,
    Qdiscs,
    Sockets,
    UdpSocket,
)
from hadoctor.model.distributions import GUEST_AGENT_FILE

# Error counters of the cluster's interfaces, read twice, and the bonds below them.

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
    before, after, seconds = twice(world, lambda: _carriers_counters(optional(world), counted))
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
        tuple(
            Bond(bond, read_bond(lines(world.read(f"{BONDING}/{bond}", 1 << 18)))) for bond in bonds
        ),
        seconds,
    )


def _used(world: World) -> tuple[str, ...] | Unknown:
    used = cluster_interfaces(world)
    return used if isinstance(used, Unknown) else tuple(one.name for one in used)


def _carriers_counters(world: World, names: tuple[str, ...]) -> dict[str, dict[str, int]]:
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


# How full the kernel's table of connections is.

CONNTRACK_READS = (
    "/proc/sys/net/netfilter/nf_conntrack_count",
    "/proc/sys/net/netfilter/nf_conntrack_max",
)


def conntrack(world: World) -> Conntrack | Unknown:
    numbers = []
    for path, data in zip(CONNTRACK_READS, world.reads(CONNTRACK_READS, 16), strict=True):
        if isinstance(data, Unknown):
            # The files exist once the kernel module is loaded.
            return Conntrack() if data.kind is Missing.NO_FILE else data
        if not data.strip().isdigit():
            return Unknown(f"{path} does not contain a number")
        numbers.append(int(data))
    return Conntrack(*numbers)


# Asks the kernel whether IPsec drops packets. Reads only the policies: the states contain keys.

STATISTICS = "/proc/net/xfrm_stat"
COUNTERS = {
    ("in", True): "XfrmInPolBlock",
    ("out", True): "XfrmOutPolBlock",
    ("in", False): "XfrmInTmplMismatch",
    ("out", False): "XfrmOutNoStates",
}
"""By direction, and by whether the policy blocks."""
WATCH = 1.0
"""Seconds. Corosync sends at least one packet to each node in that time, with its default timeouts."""
_POLICY = re.compile(r"src (\S+) dst (\S+) (?:proto (\S+))?.*\bdir (in|out) (.*)")


def ipsec(world: World) -> Ipsec | Unknown:
    ran = ask(world, "ip", "-o", "xfrm", "policy", having="src ")
    if isinstance(ran, Unknown):
        return ran
    policies = tuple(read_policies(ran.out))
    if not policies:
        return Ipsec()
    before = _ipsec_counters(world)
    if not before:
        return Unknown(f"the kernel does not count what IPsec drops: no {STATISTICS}")
    world.pause(WATCH)
    more = grown(before, _ipsec_counters(world))
    return Ipsec(
        tuple(policy for policy in policies if more.get(COUNTERS[policy.direction, policy.blocks]))
    )


def read_policies(said: str) -> Iterator[Policy]:
    """Those that can drop UDP packets."""
    for found in filter(None, map(_POLICY.match, said.splitlines())):
        source, destination, protocol, direction, rest = found.groups()
        blocks = "action block" in rest
        required = "tmpl " in rest and "level use" not in rest
        if protocol in (None, "udp") and (blocks or required):
            yield Policy(direction, source, destination, blocks)


def _ipsec_counters(world: World) -> dict[str, int]:
    found = (re.fullmatch(r"(\w+)\s+(\d{1,20})\s*", one) for one in lines(world.read(STATISTICS)))
    return {one[1]: int(one[2]) for one in found if one}


# Asks the kernel's traffic control what it does to outgoing packets.

_QDISC = re.compile(r"^qdisc (netem|blackhole|tbf) \S+ dev (\S+) (root|parent [\da-f:]+)(.*)", re.M)
_EFFECT = re.compile(r" (?:delay|loss|corrupt|rate) \S+")
_HARMLESS = re.compile(r"netem|tbf rate (\d+[MGT]|\d{4,}K)bit")
"""Without options, netem is an ordinary queue. A limit of 1 Mbit/s or more is enough for the token."""


def qdiscs(world: World) -> Qdiscs | Unknown:
    ran = ask(world, "tc", "qdisc", "show", having="qdisc ")
    return ran if isinstance(ran, Unknown) else read_qdiscs(ran.out)


def read_qdiscs(said: str) -> Qdiscs:
    found = (
        Qdisc(interface, parent, kind + "".join(_EFFECT.findall(options)))
        for kind, interface, parent, options in _QDISC.findall(said)
    )
    return Qdiscs(tuple(one for one in found if not _HARMLESS.fullmatch(one.effect)))


# UDP ports in use, with their processes.

_USER = re.compile(r'users:\(\("([^"]*)",pid=(\d{1,9})')


def sockets(world: World) -> Sockets | Unknown:
    ran = ask(optional(world), "ss", "-H", "-a", "-u", "-n", "-p", having=":")
    if not isinstance(ran, Unknown):
        return Sockets(tuple(read_ss(ran.out, all_protocols=isinstance(ran, PlainOutput))))
    # This source does not show the interfaces that sockets are bound to.
    return world.measure(Sockets)


def read_ss(output: str, *, all_protocols: bool = False) -> Iterator[UdpSocket]:
    """Yields the UDP sockets in the output of ss.

    The columns are state, two queues, local address, peer and process. With `all_protocols`, as in
    support bundles, the protocol comes before them. An address can be 10.0.0.1%eth0:5405.
    """
    for line in output.splitlines():
        if all_protocols and not line.startswith("udp "):
            continue
        words = line.split()[1:] if all_protocols else line.split()
        if len(words) < 5:
            continue
        address, _, port = words[3].rpartition(":")
        address, _, interface = address.strip("[]").partition("%")
        user = _USER.search(line)
        if port.isdecimal() and len(port) < 6:
            yield UdpSocket(
                "0.0.0.0" if address == "*" else address,
                int(port),
                interface.rstrip("]"),
                user[1] if user else "",
                int(user[2]) if user else 0,
            )


# The guest agent of Google Cloud, from its files and the kernel. The metadata server is not asked.

PROGRAMS = ("/usr/bin/google_guest_agent", "/usr/bin/google_guest_agent_manager")
ROUTES = "ip -4 route show table local proto 66"
"""The agent marks its routes with this protocol."""
_FALSE = frozenset(("0", "f", "false", "n", "no", "off"))


def guest_agent(world: World) -> GuestAgent | Unknown:
    if cloud(optional(world)) != "gcp":
        return GuestAgent()
    installed = not all(isinstance(one, Unknown) for one in world.stats(PROGRAMS))
    # The agent's manual and its source disagree on which file wins, so any of them may turn it off.
    files = world.reads([GUEST_AGENT_FILE + end for end in ("", ".distro", ".template")], 1 << 16)
    ran = ask(world, *ROUTES.split(), having="local ")
    if isinstance(ran, Unknown):
        return ran
    rows = (line.split() for line in ran.out.splitlines())
    return GuestAgent(
        installed and not any(_turned_off(ini(lines(data))) for data in files),
        tuple(NetworkRoute(row[1], row[3]) for row in rows if row[2:3] == ["dev"] and row[3:]),
    )


def _turned_off(sections: dict[str, dict[str, str]]) -> bool:
    def off(section: str, key: str) -> bool:
        value = sections.get(section, {}).get(key, "")
        return value.partition("#")[0].strip().lower() in _FALSE

    return (
        off("networkinterfaces", "ip_forwarding")
        or off("daemons", "network_daemon")
        or (
            "disable" in sections.get("addressmanager", {}) and not off("addressmanager", "disable")
        )
    )


PROBES = (
    Probe(
        Carriers, "interfaces", carriers, waits=True, in_bundle=lambda world: world.names(BONDING)
    ),
    Probe(Conntrack, "connection tracking", conntrack, in_bundle=True),
    Probe(Ipsec, "IPsec", ipsec, waits=True),
    Probe(Qdiscs, "traffic control", qdiscs),
    Probe(Sockets, "sockets", sockets, in_bundle=True),
    Probe(GuestAgent, "guest agent", guest_agent),
)


READS = (
    r"/proc/(?:\w+/)?net/bonding/.*",
    *CONNTRACK_READS,
    "ip -o xfrm policy",
    "tc qdisc show",
    Recorded("ss -H -a -u -n -p", "Netid", ("ss_-(peaonmi|nap|anp)",), plain=True),
    ROUTES,
)
