"""Declares the probes for what may lose packets on this host.

* `interface_errors` reads the error counters of the cluster's interfaces, and their bonds.
* `packet_drops` asks connection tracking, IPsec and traffic control.
* `udp` lists the UDP sockets.
* `google_cloud` finds the routes of Google's guest agent."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import BundledCommand, Probe
from hadoctor.collect.probe.network.google_cloud import GUEST_AGENT_ROUTES, guest_agent
from hadoctor.collect.probe.network.interface_errors import BONDING, carriers
from hadoctor.collect.probe.network.packet_drops import CONNTRACK_FILES, conntrack, ipsec, qdiscs
from hadoctor.collect.probe.network.udp import sockets
from hadoctor.facts.node.interface_health import Carriers
from hadoctor.facts.node.packet_drops import Conntrack, Ipsec, Qdiscs
from hadoctor.facts.node.routing import GuestAgent
from hadoctor.facts.node.udp_sockets import Sockets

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
