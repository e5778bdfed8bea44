"""Describes the network interfaces of a host, from the output of `ip -j addr`."""

from __future__ import annotations

import re
from functools import cached_property
from typing import Any, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.networks import ADDRESS_BITS, Network, network
from hadoctor.model.nodelist import NodelistNode
from hadoctor.source import Source

_MAC = r"[0-9a-f]{2}(?::[0-9a-f]{2}){5}"


class HostAddress(NamedTuple):
    """An IP address of this host.

    `dynamic` says that it was assigned by DHCP or the like, not configured manually."""

    literal: IpLiteral
    prefix_length: int
    interface: str
    dynamic: bool
    secondary: bool = False
    """An IPv4 address added after another one of the same network. The kernel removes it together
    with that one, unless it promotes secondaries."""
    duplicate: bool = False
    """An IPv6 address that the kernel does not use, because another host answered for it."""

    def __str__(self) -> str:
        return f"{self.literal}/{self.prefix_length} ({self.interface})"

    @property
    def network(self) -> Network:
        return network(self.literal, self.prefix_length)


class Interface(NamedTuple):
    """A network interface. `number` is its index (ifindex)."""

    name: str
    number: int
    flags: frozenset[str]
    addresses: tuple[HostAddress, ...]
    mtu: int = 0
    """The MTU in bytes; 0 if unknown."""
    altnames: tuple[str, ...] = ()
    """The alternative names of the interface (altnames)."""
    mac: str = ""
    """The MAC address of an Ethernet interface."""
    master: str = ""
    """The bridge, bond or VRF that it belongs to."""

    @property
    def up(self) -> bool:
        return "UP" in self.flags

    @property
    def has_arp(self) -> bool:
        return bool(self.mac) and self.up and "NOARP" not in self.flags


class Interfaces:
    """The interfaces in the order of `ip addr`, which is also the order in which corosync sees them."""

    ABSENT = "needs the node's output of 'ip -j addr', as 'ip-addr.json' next to corosync.conf"

    def __init__(self, source: Source, interfaces: tuple[Interface, ...]) -> None:
        self.source = source
        self.interfaces = interfaces

    @cached_property
    def addresses(self) -> tuple[HostAddress, ...]:
        return tuple(address for interface in self.interfaces for address in interface.addresses)

    @cached_property
    def _by_value(self) -> dict[IpLiteral, HostAddress]:
        return {address.literal: address for address in reversed(self.addresses)}

    @cached_property
    def _by_network(self) -> dict[Network, list[HostAddress]]:
        by_network: dict[Network, list[HostAddress]] = {}
        for local in self.addresses:
            by_network.setdefault(local.network, []).append(local)
        return by_network

    @cached_property
    def _lengths(self) -> dict[int, list[int]]:
        """Returns the prefix lengths of the host's networks in ascending order, by address family."""
        return {
            family: sorted({net.length for net in self._by_network if net.family == family})
            for family in ADDRESS_BITS
        }

    def find_address(self, literal: object) -> HostAddress | None:
        """Returns the host's address that equals `literal`; None if the host does not have it. Loopback
        addresses do not count, as every host has them."""
        if not isinstance(literal, IpLiteral) or literal.loopback:
            return None
        return self._by_value.get(literal)

    def in_network_of(self, literal: IpLiteral) -> list[HostAddress]:
        """Returns the host's addresses that are in the same network as `literal`, in the order in which
        corosync sees them."""
        matches: list[HostAddress] = []
        for length in self._lengths[literal.family]:
            matches += self._by_network.get(network(literal, length), ())
        if len(matches) < 2:
            return matches
        unique = set(matches)
        return [address for address in self.addresses if address in unique]

    def network_containing(self, literal: IpLiteral) -> Network | None:
        """Returns the smallest network of the host that contains an address."""
        for length in reversed(self._lengths[literal.family]):
            candidate = network(literal, length)
            if candidate in self._by_network:
                return candidate
        return None

    def broadcast_of(self, literal: IpLiteral) -> HostAddress | None:
        """Returns the host's address whose network has `literal` as its broadcast address."""
        if literal in self._by_value:
            return None
        for length in self._lengths[literal.family]:
            addresses = self._by_network.get(network(literal, length))
            if addresses and addresses[0].network.broadcast == literal:
                return addresses[0]
        return None

    def nodes_here(self, corosync: Corosync) -> list[NodelistNode]:
        """Returns the nodes in the nodelist that have an address of this host."""
        return [
            node
            for node in corosync.nodes
            if any(self.find_address(parse(entry.text)) for entry in node.addresses.values())
        ]

    def contradicts(
        self, node: NodelistNode, literal: IpLiteral, local: NodelistNode | Unknown | None
    ) -> bool:
        """Returns whether this host's addresses contradict the claim that `literal` belongs to `node`.

        `local` is the node that this host is. The claim is wrong if the host lacks an address of that node,
        or has an address of another node."""
        # Either the address is missing here although `node` is this host, or it is here although `node` is
        # another host.
        return isinstance(local, NodelistNode) and (self.find_address(literal) is None) == (
            node is local
        )

    def bindnetaddr_entries(self, corosync: Corosync) -> dict[int, Entry] | None:
        """Returns the bindnetaddr entries that corosync uses on this host, by link; None if unknown.

        Only corosync 2 uses them, if no ring0_addr is an address of the host. Since 3.0, a node that is not
        in the nodelist does not start."""
        if corosync.target.since("3.0"):
            return {}
        binds = {
            link: keys["bindnetaddr"]
            for link, keys in corosync.interfaces.items()
            if "bindnetaddr" in keys
        }
        # If corosync ignores the nodelist, only bindnetaddr can give it an address.
        if not corosync.reads_nodelist and 0 in binds:
            return binds
        for node in corosync.nodes:
            entry = node.addresses.get(0)
            usable = corosync.can_use_address(entry.text) if entry else False
            if usable is None:
                return None
            if entry and usable and self._by_value.get(_entry_address(entry)):
                # This host is that node. Only links on which the node has no address still use bindnetaddr.
                return {link: bind for link, bind in binds.items() if link not in node.addresses}
        return binds


def _entry_address(entry: Entry) -> IpLiteral:
    literal = parse(entry.text)
    assert isinstance(literal, IpLiteral)
    return literal


def read_interfaces(source: Source) -> Interfaces | Unknown:
    """Parses the output of `ip -j addr`, or returns why that is not possible. Unexpected parts are
    ignored."""
    import json

    try:
        parsed = json.loads(source.data)
    except (ValueError, RecursionError):
        return Unknown(f"{source.name} is not the output of 'ip -j addr': invalid JSON")
    items = parsed if isinstance(parsed, list) else []
    interfaces = tuple(
        _parse_interface(item) for item in items if isinstance(item, dict) and "ifname" in item
    )
    if not interfaces:
        return Unknown(f"{source.name} is not the output of 'ip -j addr': no interfaces")
    return Interfaces(source, interfaces)


def _parse_interface(item: dict[str, Any]) -> Interface:
    name = item["ifname"]
    # The name is quoted in messages, so an unprintable or absurdly long one is replaced.
    if not (isinstance(name, str) and name.isprintable() and len(name) < 64):
        name = "?"
    flags, infos, altnames = item.get("flags"), item.get("addr_info"), item.get("altnames")
    return Interface(
        name=name,
        number=_bounded_int(item.get("ifindex"), 1 << 31) or 0,
        flags=frozenset(flag for flag in flags if isinstance(flag, str))
        if isinstance(flags, list)
        else frozenset(),
        addresses=tuple(address for info in infos if (address := _parse_address(info, name)))
        if isinstance(infos, list)
        else (),
        mtu=_bounded_int(item.get("mtu"), 1 << 31) or 0,
        altnames=tuple(altname for altname in altnames if isinstance(altname, str))
        if isinstance(altnames, list)
        else (),
        mac=_parse_mac(item),
        master=master if isinstance(master := item.get("master"), str) else "",
    )


def _parse_mac(item: dict[str, Any]) -> str:
    address = item.get("address") if item.get("link_type") == "ether" else None
    return address if isinstance(address, str) and re.fullmatch(_MAC, address) else ""


def _parse_address(info: object, interface: str) -> HostAddress | None:
    text = info.get("local") if isinstance(info, dict) else None
    # 45 characters is the longest notation of an IPv6 address.
    if not isinstance(info, dict) or not isinstance(text, str) or len(text) > 45:
        return None
    literal = parse(text)
    if not isinstance(literal, IpLiteral):
        return None
    length = _bounded_int(info.get("prefixlen"), ADDRESS_BITS[literal.family])
    if length is None:
        return None
    secondary = info.get("secondary") is True and literal.family == 4
    return HostAddress(
        literal=literal,
        prefix_length=length,
        interface=interface,
        dynamic=info.get("dynamic") is True,
        secondary=secondary,
        duplicate=info.get("dadfailed") is True,
    )


def _bounded_int(value: object, maximum: int) -> int | None:
    """Returns the value if it is an integer from 0 to `maximum`; otherwise None."""
    if isinstance(value, bool) or not isinstance(value, int) or not 0 <= value <= maximum:
        return None
    return value
