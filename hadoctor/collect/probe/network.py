"""Declares the probes for what may lose packets on this host.

* `interface_errors` reads the error counters of the cluster's interfaces, and their bonds.
* `packet_drops` asks connection tracking, IPsec and traffic control.
* `udp` lists the UDP sockets.
* `google_cloud` finds the routes of Google's guest agent."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.configuration import decode_lines, parse_ini
from hadoctor.collect.probe.gather import BundledCommand, Probe, best_effort
from hadoctor.collect.probe.identity import cloud
from hadoctor.collect.probe.query import counter_increases, run_checked, sample_twice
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


CONNTRACK_FILES = (
    "/proc/sys/net/netfilter/nf_conntrack_count",
    "/proc/sys/net/netfilter/nf_conntrack_max",
)


def conntrack(world: World) -> Conntrack | Unknown:
    numbers = []
    for path, data in zip(CONNTRACK_FILES, world.reads(CONNTRACK_FILES, 16), strict=True):
        if isinstance(data, Unknown):
            # The files exist once the kernel module is loaded.
            return Conntrack() if data.kind is Missing.NO_FILE else data
        if not data.strip().isdigit():
            return Unknown(f"{path} does not contain a number")
        numbers.append(int(data))
    return Conntrack(*numbers)


XFRM_STATISTICS = "/proc/net/xfrm_stat"
XFRM_COUNTERS = {
    ("in", True): "XfrmInPolBlock",
    ("out", True): "XfrmOutPolBlock",
    ("in", False): "XfrmInTmplMismatch",
    ("out", False): "XfrmOutNoStates",
}
"""The counter of dropped packets, by a policy's direction and by whether it blocks."""
IPSEC_WATCH_SECONDS = 1.0
"""How long to watch the counters. With its default timeouts, corosync sends at least one packet to each
node in that time."""
_POLICY = re.compile(r"src (\S+) dst (\S+) (?:proto (\S+))?.*\bdir (in|out) (.*)")


def ipsec(world: World) -> Ipsec | Unknown:
    """Returns the IPsec policies that drop packets. The states are not read, as they contain keys."""
    result = run_checked(world, "ip", "-o", "xfrm", "policy", required_text="src ")
    if isinstance(result, Unknown):
        return result
    policies = tuple(read_policies(result.out))
    if not policies:
        return Ipsec()
    before = _ipsec_counters(world)
    if not before:
        return Unknown(f"the kernel does not count what IPsec drops: no {XFRM_STATISTICS}")
    world.pause(IPSEC_WATCH_SECONDS)
    increase = counter_increases(before, _ipsec_counters(world))
    return Ipsec(
        tuple(
            policy
            for policy in policies
            if increase.get(XFRM_COUNTERS[policy.direction, policy.blocks])
        )
    )


def read_policies(output: str) -> Iterator[Policy]:
    """Yields the policies in the output of `ip -o xfrm policy` that can drop UDP packets."""
    for match in filter(None, map(_POLICY.match, output.splitlines())):
        source, destination, protocol, direction, options = match.groups()
        blocks = "action block" in options
        # A template (`tmpl`) demands IPsec for the packets, unless `level use` makes it optional.
        required = "tmpl " in options and "level use" not in options
        if protocol in (None, "udp") and (blocks or required):
            yield Policy(direction, source, destination, blocks)


def _ipsec_counters(world: World) -> dict[str, int]:
    matches = (
        re.fullmatch(r"(\w+)\s+(\d{1,20})\s*", line)
        for line in decode_lines(world.read(XFRM_STATISTICS))
    )
    return {match[1]: int(match[2]) for match in matches if match}


_QDISC = re.compile(r"^qdisc (netem|blackhole|tbf) \S+ dev (\S+) (root|parent [\da-f:]+)(.*)", re.M)
_EFFECT = re.compile(r" (?:delay|loss|corrupt|rate) \S+")
_HARMLESS = re.compile(r"netem|tbf rate (\d+[MGT]|\d{4,}K)bit")
"""Queues that do not disturb corosync: netem without options, which is an ordinary queue, and tbf with a
rate of 1 Mbit/s or more, which is enough for the token."""


def qdiscs(world: World) -> Qdiscs | Unknown:
    result = run_checked(world, "tc", "qdisc", "show", required_text="qdisc ")
    return result if isinstance(result, Unknown) else read_qdiscs(result.out)


def read_qdiscs(output: str) -> Qdiscs:
    queues = (
        Qdisc(interface, parent, kind + "".join(_EFFECT.findall(options)))
        for kind, interface, parent, options in _QDISC.findall(output)
    )
    return Qdiscs(tuple(queue for queue in queues if not _HARMLESS.fullmatch(queue.effect)))


_SOCKET_PROCESS = re.compile(r'users:\(\("([^"]*)",pid=(\d{1,9})')


def sockets(world: World) -> Sockets | Unknown:
    result = run_checked(best_effort(world), "ss", "-H", "-a", "-u", "-n", "-p", required_text=":")
    if not isinstance(result, Unknown):
        return Sockets(tuple(read_ss(result.out, all_protocols=isinstance(result, PlainOutput))))
    # The fallback does not show the interfaces that sockets are bound to.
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
        process = _SOCKET_PROCESS.search(line)
        if port.isdecimal() and len(port) < 6:
            yield UdpSocket(
                "0.0.0.0" if address == "*" else address,
                int(port),
                interface.rstrip("]"),
                process[1] if process else "",
                int(process[2]) if process else 0,
            )


GUEST_AGENT_PROGRAMS = ("/usr/bin/google_guest_agent", "/usr/bin/google_guest_agent_manager")
GUEST_AGENT_ROUTES = "ip -4 route show table local proto 66"
"""The command that lists the agent's routes, which it marks with protocol 66."""
_FALSE_WORDS = frozenset(("0", "f", "false", "n", "no", "off"))


def guest_agent(world: World) -> GuestAgent | Unknown:
    if cloud(best_effort(world)) != "gcp":
        return GuestAgent()
    installed = not all(isinstance(state, Unknown) for state in world.stats(GUEST_AGENT_PROGRAMS))
    # The agent's manual and its source disagree on which file wins, so any of them may turn it off.
    files = world.reads([GUEST_AGENT_FILE + end for end in ("", ".distro", ".template")], 1 << 16)
    result = run_checked(world, *GUEST_AGENT_ROUTES.split(), required_text="local ")
    if isinstance(result, Unknown):
        return result
    # A line is `local ADDRESS dev INTERFACE …`.
    rows = (line.split() for line in result.out.splitlines())
    return GuestAgent(
        installed and not any(_is_forwarding_off(parse_ini(decode_lines(data))) for data in files),
        tuple(NetworkRoute(row[1], row[3]) for row in rows if row[2:3] == ["dev"] and row[3:]),
    )


def _is_forwarding_off(sections: dict[str, dict[str, str]]) -> bool:
    def is_off(section: str, key: str) -> bool:
        value = sections.get(section, {}).get(key, "")
        return value.partition("#")[0].strip().lower() in _FALSE_WORDS

    return (
        is_off("networkinterfaces", "ip_forwarding")
        or is_off("daemons", "network_daemon")
        or (
            "disable" in sections.get("addressmanager", {})
            and not is_off("addressmanager", "disable")
        )
    )


PROBES = (
    Probe(
        Carriers,
        "interfaces",
        carriers,
        pauses=True,
        runs_on_bundles=lambda world: world.names(BONDING),
    ),
    Probe(Conntrack, "connection tracking", conntrack, runs_on_bundles=True),
    Probe(Ipsec, "IPsec", ipsec, pauses=True),
    Probe(Qdiscs, "traffic control", qdiscs),
    Probe(Sockets, "sockets", sockets, runs_on_bundles=True),
    Probe(GuestAgent, "guest agent", guest_agent),
)


READS = (
    r"/proc/(?:\w+/)?net/bonding/.*",
    *CONNTRACK_FILES,
    "ip -o xfrm policy",
    "tc qdisc show",
    BundledCommand("ss -H -a -u -n -p", "Netid", ("ss_-(peaonmi|nap|anp)",), is_plain_text=True),
    GUEST_AGENT_ROUTES,
)
"""The commands and files that these probes may read: see `declarations`."""
