"""Finds the links of corosync that an `ip` command concerns."""

from __future__ import annotations

from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.model.address import parse
from hadoctor.repair.work.step import Argv


def named_links(world: World, words: Argv) -> set[int]:
    """Returns the links that an `ip` command names by an address, or else by their interface."""
    conf = read_corosync_conf(world)
    interfaces = own_interfaces(world)
    if isinstance(conf, Unknown) or isinstance(interfaces, Unknown):
        return set()
    named = {parse(word.partition("/")[0]) for word in words}
    ends = [
        (link, parse(addr.text)) for peer in conf.nodes for link, addr in peer.addresses.items()
    ]
    local = ((link, interfaces.find_address(address)) for link, address in ends)
    by_interface = {link for link, ip in local if ip and ip.interface in words}
    return {link for link, address in ends if address in named} or by_interface
