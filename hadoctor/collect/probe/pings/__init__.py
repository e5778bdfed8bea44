"""Declares the probes that measure the paths to the other nodes, and trace corosync's packets.

* `paths` sends pings and ARP probes.
* `tracing` follows corosync's packets through this node."""

from __future__ import annotations

from functools import partial

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.pings.paths import arp_answers, pings
from hadoctor.collect.probe.pings.tracing import KNET_STATISTICS, UNRESOLVED_NEIGHBOURS, traffic
from hadoctor.facts.node.pings import ArpAnswers, Pings
from hadoctor.facts.node.traffic import Traffic

PROBES = (
    Probe(Pings, "pings", pings, pauses=True, is_intrusive=True),
    Probe(ArpAnswers, "arp", arp_answers, pauses=True, is_intrusive=True),
    Probe(Traffic, "packets", traffic, pauses=True),
    # If intrusive probes are allowed, this one replaces the one before it.
    Probe(Traffic, "packets", partial(traffic, always_listen=True), pauses=True, is_intrusive=True),
)


READS = (
    " ".join(KNET_STATISTICS),
    " ".join(UNRESOLVED_NEIGHBOURS),
)
"""The commands and files that these probes may read: see `declarations`."""
