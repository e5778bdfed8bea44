"""Which nodes a cluster has, and which of them a host is."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.command import is_host
from hadoctor.facts import Unknown
from hadoctor.model.address import Literal, parse
from hadoctor.probe.configuration import corosync, lines
from hadoctor.probe.routes import own_interfaces
from hadoctor.probe.texts import CONF_PATH
from hadoctor.probe.world import World

NODES_MAX = 64
ADDRESSES_MAX = 8
"""A hostile nodelist must not make us open thousands of connections."""
_PAIR = re.compile(r"\s*(name|ring\d_addr|cluster_name)\s*:\s*([^\s#}]+)")


class Entry(NamedTuple):
    """A node in the nodelist."""

    name: str
    addresses: tuple[str, ...]


class Host(NamedTuple):
    """The machine behind a connection."""

    hostname: str
    addresses: frozenset[str]
    cluster: str

    def is_named(self, entry: Entry) -> bool:
        return _short(entry.name) == _short(self.hostname)

    def among(self, entries: Iterable[Entry]) -> Entry | None:
        """Addresses count more than the host name, which a clone has in common with its original."""

        def likeness(entry: Entry) -> tuple[bool, bool, int]:
            common = len(self.addresses.intersection(entry.addresses))
            return common > 0, self.is_named(entry), common

        return max((one for one in entries if any(likeness(one))), key=likeness, default=None)


def host(world: World) -> Host:
    name, conf = lines(world.read("/proc/sys/kernel/hostname", 256)), lines(world.read(CONF_PATH))
    interfaces = own_interfaces(world)
    addresses = () if isinstance(interfaces, Unknown) else interfaces.addresses
    pairs = filter(None, map(_PAIR.match, conf))
    return Host(
        next(filter(is_host, name), "unnamed"),
        frozenset(str(one.literal) for one in addresses if not one.literal.loopback),
        next((one[2] for one in pairs if one[1] == "cluster_name"), ""),
    )


def entries(world: World) -> list[Entry]:
    """At most one more than NODES_MAX. Addresses are resolved as that node does it."""
    written = [one for one in _written(world) if one][: NODES_MAX + 1]
    found: dict[str, Entry] = {}
    for entry in world.each(partial(_entry, world), written):
        # The second node with a name is known by its address.
        name = entry.addresses[0] if entry.name in found and entry.addresses else entry.name
        found.setdefault(name, entry._replace(name=name))
    return list(found.values())


def _written(world: World) -> list[dict[str, str]]:
    """The name and the addresses of each node, by their keys."""
    conf = corosync(world)
    if not isinstance(conf, Unknown) and conf.nodes:
        nodes = sorted(conf.nodes, key=lambda node: node.position)
        sections = [[f"{key}: {one.text}" for key, one in node.keys.items()] for node in nodes]
    else:
        # A file that corosync rejects is a good reason to look at the other nodes.
        text = "\n".join(lines(world.read(CONF_PATH)))
        sections = [one.splitlines() for one in re.split(r"(?m)^[ \t]*node\b", text)[1:]]
    pairs = (filter(None, map(_PAIR.match, reversed(section))) for section in sections)
    return [{one[1]: one[2] for one in some if one[1] != "cluster_name"} for some in pairs]


def _entry(world: World, keys: dict[str, str]) -> Entry:
    written = [text for key, text in sorted(keys.items()) if key != "name"]
    addresses = dict.fromkeys(one for text in written for one in _addresses(world, text))
    return Entry(keys.get("name") or written[0], tuple(addresses)[:ADDRESSES_MAX])


def _addresses(world: World, text: str) -> Iterator[str]:
    found = (text,) if isinstance(parse(text), Literal) else world.resolve(text)
    for one in map(parse, () if isinstance(found, Unknown) else found):
        if isinstance(one, Literal) and not (one.loopback or one.unspecified) and is_host(str(one)):
            yield str(one)


def _short(name: str) -> str:
    return name.lower().partition(".")[0]
