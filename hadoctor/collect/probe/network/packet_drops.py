"""Asks the kernel what drops or delays packets: a full table of connections, IPsec, or traffic control."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.counters import counter_increases
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.packet_drops import Conntrack, Ipsec, Policy, Qdisc, Qdiscs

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
