"""Declares the probes for how this host reaches the other nodes.

* `ip_route` finds the routes to them, and the networks of this host.
* `names` resolves their names.
* `interfaces` lists this host's interfaces, and `boot_setup` the programs that bring them up.
* `stored_addresses` compares their addresses with those in the network configuration."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import BundledCommand, Probe
from hadoctor.collect.probe.routes.boot_setup import network_setup
from hadoctor.collect.probe.routes.ip_route import IPV4_TABLE, IPV6_TABLE, host_networks, routes
from hadoctor.collect.probe.routes.names import resolve_names
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.network_setup import NetworkSetup
from hadoctor.facts.node.routing import NetworkRoutes, Routes

PROBES = (
    Probe(Routes, "routes", routes, runs_on_bundles=True),
    Probe(NetworkRoutes, "networks", host_networks, runs_on_bundles=True),
    Probe(Names, "names", resolve_names, runs_on_bundles=True),
    Probe(NetworkSetup, "network at boot", network_setup),
)


READS = (
    r"ip -j (addr|route get \S+ from \S+)",
    BundledCommand(
        "ip -j neigh", "", ("ip_(-s_-s_neigh_show|n_show|-stats_neighbor)",), is_plain_text=True
    ),
    IPV4_TABLE,
    IPV6_TABLE,
)
"""The commands and files that these probes may read: see `declarations`."""
