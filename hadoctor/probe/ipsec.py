"""Asks the kernel whether IPsec drops packets. Reads only the policies: the states contain keys."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.ipsec import Ipsec, Policy
from hadoctor.probe.configuration import lines
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.sample import grown
from hadoctor.probe.world import World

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
    before = _counters(world)
    if not before:
        return Unknown(f"the kernel does not count what IPsec drops: no {STATISTICS}")
    world.pause(WATCH)
    more = grown(before, _counters(world))
    return Ipsec(tuple(one for one in policies if more.get(COUNTERS[one.direction, one.blocks])))


def read_policies(said: str) -> Iterator[Policy]:
    """Those that can drop UDP packets."""
    for found in filter(None, map(_POLICY.match, said.splitlines())):
        source, destination, protocol, direction, rest = found.groups()
        blocks = "action block" in rest
        required = "tmpl " in rest and "level use" not in rest
        if protocol in (None, "udp") and (blocks or required):
            yield Policy(direction, source, destination, blocks)


def _counters(world: World) -> dict[str, int]:
    found = (re.fullmatch(r"(\w+)\s+(\d{1,20})\s*", one) for one in lines(world.read(STATISTICS)))
    return {one[1]: int(one[2]) for one in found if one}


READS = ("ip -o xfrm policy",)
PROBES = (Probe(Ipsec, "IPsec", ipsec, waits=True),)
