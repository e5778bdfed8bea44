"""How full the kernel's table of connections is."""

from __future__ import annotations

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.conntrack import Conntrack
from hadoctor.probe.gather import Probe
from hadoctor.probe.world import World

READS = ("/proc/sys/net/netfilter/nf_conntrack_count", "/proc/sys/net/netfilter/nf_conntrack_max")


def conntrack(world: World) -> Conntrack | Unknown:
    numbers = []
    for path, data in zip(READS, world.reads(READS, 16), strict=True):
        if isinstance(data, Unknown):
            # The files exist once the kernel module is loaded.
            return Conntrack() if data.kind is Missing.NO_FILE else data
        if not data.strip().isdigit():
            return Unknown(f"{path} does not contain a number")
        numbers.append(int(data))
    return Conntrack(*numbers)


PROBES = (Probe(Conntrack, "connection tracking", conntrack, in_bundle=True),)
