"""Lists the interfaces of this host, and those that the cluster uses."""

from __future__ import annotations

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interface, Interfaces, read_interfaces
from hadoctor.model.address import parse
from hadoctor.source import Source


def own_interfaces(world: World) -> Interfaces | Unknown:
    result = run_checked(world, "ip", "-j", "addr")
    if isinstance(result, Unknown):
        return result
    return read_interfaces(Source("ip -j addr", result.out.encode("utf-8", "replace")))


def cluster_interfaces(world: World) -> list[Interface] | Unknown:
    """Returns the interfaces that have an address of the nodelist."""
    conf = read_corosync_conf(world)
    if isinstance(conf, Unknown):
        return conf
    host = own_interfaces(world)
    if isinstance(host, Unknown):
        return host
    used = []
    for interface in host.interfaces:
        literals = {
            address.literal for address in interface.addresses if host.find_address(address.literal)
        }
        if any(
            parse(entry.text) in literals
            for node in conf.nodes
            for entry in node.addresses.values()
        ):
            used.append(interface)
    return used
