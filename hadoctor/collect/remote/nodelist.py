"""Reads the nodelist of a node, and finds which of its entries a given host is."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.configuration import CONF_PATH, SAMPLE_NODE, read_corosync_conf
from hadoctor.collect.probe.files.proxmox import management_addresses
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.world import World
from hadoctor.command import is_host
from hadoctor.facts import Unknown
from hadoctor.host_name import comparable_name
from hadoctor.model.address import IpLiteral, parse

MAX_NODES = 64
MAX_ADDRESSES = 8
"""Limits on the nodes and on the addresses of each, so that a hostile nodelist cannot make hadoctor open
thousands of connections."""
_PAIR = re.compile(r"\s*(name|ring\d_addr|cluster_name)\s*:\s*([^\s#}]+)")


class NodelistEntry(NamedTuple):
    """A node in the nodelist."""

    name: str
    addresses: tuple[str, ...]
    management: tuple[str, ...] = ()
    """Where Proxmox VE itself logs in. Corosync may have its own network, which is down or blocks ssh."""


class ReachedHost(NamedTuple):
    """The machine behind a connection."""

    hostname: str
    addresses: frozenset[str]
    cluster: str
    """The cluster_name in its corosync.conf; empty if there is none."""

    def is_named(self, entry: NodelistEntry) -> bool:
        """Returns whether this host has the entry's name, apart from case and domain."""
        return comparable_name(entry.name) == comparable_name(self.hostname)

    def find_entry(self, entries: Iterable[NodelistEntry]) -> NodelistEntry | None:
        """Returns the entry that describes this host, or None.

        Addresses count more than the host name, which a cloned machine shares with its original."""

        def likeness(entry: NodelistEntry) -> tuple[bool, bool, int]:
            common = len(self.addresses.intersection(entry.addresses))
            return common > 0, self.is_named(entry), common

        return max((entry for entry in entries if any(likeness(entry))), key=likeness, default=None)


def identify_host(world: World) -> ReachedHost:
    """Reads the name, the addresses and the cluster name of a machine."""
    name, conf = (
        decode_lines(world.read("/proc/sys/kernel/hostname", 256)),
        decode_lines(world.read(CONF_PATH)),
    )
    interfaces = own_interfaces(world)
    addresses = () if isinstance(interfaces, Unknown) else interfaces.addresses
    pairs = filter(None, map(_PAIR.match, conf))
    return ReachedHost(
        next(filter(is_host, name), "unnamed"),
        frozenset(str(address.literal) for address in addresses if not address.literal.loopback),
        next((pair[2] for pair in pairs if pair[1] == "cluster_name"), ""),
    )


def read_nodelist(world: World) -> list[NodelistEntry]:
    """Returns the nodelist. Names are resolved on the node itself.

    There are at most `MAX_NODES` + 1 entries, so that the caller can tell that there are too many."""
    written = [keys for keys in _node_options(world) if keys][: MAX_NODES + 1]
    if written == [SAMPLE_NODE]:
        return []
    by_name: dict[str, NodelistEntry] = {}
    management = management_addresses(world)
    for entry in world.each(partial(_resolve_entry, world), written):
        # If two nodes have the same name, the second one is listed under its first address.
        name = entry.addresses[0] if entry.name in by_name and entry.addresses else entry.name
        found = tuple(resolve_addresses(world, management[name])) if name in management else ()
        by_name.setdefault(name, entry._replace(name=name, management=found))
    return list(by_name.values())


def without_swap(
    world: World, host: ReachedHost, entries: list[NodelistEntry]
) -> list[NodelistEntry]:
    """Returns the nodelist with this host's addresses under its own name, if they were swapped with those
    of another node.

    A cloned machine also has the name of one entry and the addresses of another. But there, the name of
    that other entry leads to the clone itself, or nowhere."""
    held, named = host.find_entry(entries), next(filter(host.is_named, entries), None)
    if held is None or named is None or host.is_named(held):
        return entries
    elsewhere = set(resolve_addresses(world, held.name))
    if not elsewhere or elsewhere & host.addresses:
        return entries
    # The names may belong to another network than the nodelist's addresses.
    is_own_name = not host.addresses.isdisjoint(resolve_addresses(world, named.name))
    if not (is_own_name or elsewhere.intersection(named.addresses)):
        return entries
    addresses = {held: named.addresses, named: held.addresses}
    return [entry._replace(addresses=addresses.get(entry, entry.addresses)) for entry in entries]


def _node_options(world: World) -> list[dict[str, str]]:
    """Returns the name and the ring addresses of each node, by their keys in corosync.conf."""
    conf = read_corosync_conf(world)
    if not isinstance(conf, Unknown) and conf.nodes:
        nodes = sorted(conf.nodes, key=lambda node: node.position)
        sections = [
            [f"{key}: {option.text}" for key, option in node.keys.items()] for node in nodes
        ]
    else:
        # A file that corosync rejects is a good reason to look at the other nodes, so its node sections are
        # found without the parser.
        text = "\n".join(decode_lines(world.read(CONF_PATH)))
        sections = [section.splitlines() for section in re.split(r"(?m)^[ \t]*node\b", text)[1:]]
    # Reversed, so that the first value of a repeated key wins.
    pairs = (filter(None, map(_PAIR.match, reversed(section))) for section in sections)
    return [
        {match[1]: match[2] for match in matches if match[1] != "cluster_name"} for matches in pairs
    ]


def _resolve_entry(world: World, keys: dict[str, str]) -> NodelistEntry:
    written = [text for key, text in sorted(keys.items()) if key != "name"]
    addresses = dict.fromkeys(
        address for text in written for address in resolve_addresses(world, text)
    )
    return NodelistEntry(keys.get("name") or written[0], tuple(addresses)[:MAX_ADDRESSES])


def resolve_addresses(world: World, text: str) -> Iterator[str]:
    resolved = (text,) if isinstance(parse(text), IpLiteral) else world.resolve(text)
    for address in map(parse, () if isinstance(resolved, Unknown) else resolved):
        if (
            isinstance(address, IpLiteral)
            and not (address.loopback or address.unspecified)
            and is_host(str(address))
        ):
            yield str(address)
