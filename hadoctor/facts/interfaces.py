"""The network interfaces of a host, and its hosts file."""

from __future__ import annotations

import re
from functools import cached_property
from typing import Any, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.model.address import Literal, parse
from hadoctor.model.addresses import BITS, Network, network
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Node
from hadoctor.source import Source, Span

# A host's network interfaces: the output of `ip -j addr`.

_MAC = r"[0-9a-f]{2}(?::[0-9a-f]{2}){5}"


class Local(NamedTuple):
    """An address of the host. `dynamic`: assigned by DHCP or the like, not configured manually."""

    literal: Literal
    length: int
    interface: str
    dynamic: bool
    secondary: bool = False
    """An IPv4 address added after another one of the same network. The kernel removes it together
    with that one, unless it promotes secondaries."""
    duplicate: bool = False
    """An IPv6 address that the kernel does not use, because another host answered for it."""

    def __str__(self) -> str:
        return f"{self.literal}/{self.length} ({self.interface})"

    @property
    def network(self) -> Network:
        return network(self.literal, self.length)


class Interface(NamedTuple):
    name: str
    number: int
    flags: frozenset[str]
    addresses: tuple[Local, ...]
    mtu: int = 0
    """The MTU in bytes; 0 if unknown."""
    others: tuple[str, ...] = ()
    """Its other names."""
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
    """The interfaces in output order, which is also the order in which the daemon sees them."""

    ABSENT = "needs the node's output of 'ip -j addr', as 'ip-addr.json' next to corosync.conf"

    def __init__(self, source: Source, interfaces: tuple[Interface, ...]) -> None:
        self.source = source
        self.interfaces = interfaces

    @cached_property
    def addresses(self) -> tuple[Local, ...]:
        return tuple(address for interface in self.interfaces for address in interface.addresses)

    @cached_property
    def _by_value(self) -> dict[Literal, Local]:
        return {address.literal: address for address in reversed(self.addresses)}

    @cached_property
    def _by_network(self) -> dict[Network, list[Local]]:
        found: dict[Network, list[Local]] = {}
        for local in self.addresses:
            found.setdefault(local.network, []).append(local)
        return found

    @cached_property
    def _lengths(self) -> dict[int, list[int]]:
        return {
            bit: sorted({n.length for n in self._by_network if n.family == bit}) for bit in BITS
        }

    def own(self, literal: object) -> Local | None:
        """The host's own address, if it is one. Loopback addresses do not count, as every host has
        them."""
        if not isinstance(literal, Literal) or literal.loopback:
            return None
        return self._by_value.get(literal)

    def near(self, literal: Literal) -> list[Local]:
        """The host's addresses whose network contains an address, in the daemon's order: both are
        equal after applying the netmask."""
        found: list[Local] = []
        for length in self._lengths[literal.family]:
            found += self._by_network.get(network(literal, length), ())
        if len(found) < 2:
            return found
        near = set(found)
        return [address for address in self.addresses if address in near]

    def connected(self, literal: Literal) -> Network | None:
        """The smallest network of the host that contains an address."""
        for length in reversed(self._lengths[literal.family]):
            found = network(literal, length)
            if found in self._by_network:
                return found
        return None

    def broadcast_of(self, literal: Literal) -> Local | None:
        """The host's address whose network has this broadcast address."""
        for length in self._lengths[literal.family] if literal not in self._by_value else ():
            locals_ = self._by_network.get(network(literal, length))
            if locals_ and locals_[0].network.broadcast == literal:
                return locals_[0]
        return None

    def nodes_here(self, corosync: Corosync) -> list[Node]:
        """The nodes with an address of this host."""
        return [
            node
            for node in corosync.nodes
            if any(self.own(parse(entry.text)) for entry in node.addresses.values())
        ]

    def denies(self, node: Node, literal: Literal, local: Node | Unknown | None) -> bool:
        """Returns whether the nodelist contradicts the addresses of this host, if it is node `local`: one
        of its addresses is missing here, or the host has an address of another node."""
        return isinstance(local, Node) and (self.own(literal) is None) == (node is local)

    def bound(self, corosync: Corosync) -> dict[int, Entry] | None:
        """The bindnetaddr keys that corosync uses here, by link; None if unknown.

        Corosync 2 only: since 3.0, a node that is not in the nodelist does not start. 2.x uses them
        if no ring0_addr is an address of the host.
        """
        if corosync.target.since("3.0"):
            return {}
        found = {n: k["bindnetaddr"] for n, k in corosync.interfaces.items() if "bindnetaddr" in k}
        if not corosync.nodelist_read and 0 in found:
            return found
        for node in corosync.nodes:
            entry = node.addresses.get(0)
            usable = corosync.usable(entry.text) if entry else False
            if usable is None:
                return None
            if entry and usable and self._by_value.get(_literal(entry)):
                return {n: e for n, e in found.items() if n not in node.addresses}
        return found


def _literal(entry: Entry) -> Literal:
    literal = parse(entry.text)
    assert isinstance(literal, Literal)
    return literal


def read(source: Source) -> Interfaces | Unknown:
    """The fact, or why the text does not contain it. Unexpected parts are ignored."""
    import json

    try:
        found = json.loads(source.data)
    except (ValueError, RecursionError):
        return Unknown(f"{source.name} is not the output of 'ip -j addr': invalid JSON")
    items = found if isinstance(found, list) else []
    interfaces = tuple(_interface(i) for i in items if isinstance(i, dict) and "ifname" in i)
    if not interfaces:
        return Unknown(f"{source.name} is not the output of 'ip -j addr': no interfaces")
    return Interfaces(source, interfaces)


def _interface(item: dict[str, Any]) -> Interface:
    name = item["ifname"]
    if not (isinstance(name, str) and name.isprintable() and len(name) < 64):
        name = "?"
    flags, infos, others = item.get("flags"), item.get("addr_info"), item.get("altnames")
    return Interface(
        name,
        _number(item.get("ifindex"), 1 << 31) or 0,
        frozenset(flag for flag in flags if isinstance(flag, str))
        if isinstance(flags, list)
        else frozenset(),
        tuple(a for info in infos if (a := _local(info, name))) if isinstance(infos, list) else (),
        _number(item.get("mtu"), 1 << 31) or 0,
        tuple(a for a in others if isinstance(a, str)) if isinstance(others, list) else (),
        _mac(item),
        master if isinstance(master := item.get("master"), str) else "",
    )


def _mac(item: dict[str, Any]) -> str:
    found = item.get("address") if item.get("link_type") == "ether" else None
    return found if isinstance(found, str) and re.fullmatch(_MAC, found) else ""


def _local(info: object, interface: str) -> Local | None:
    text = info.get("local") if isinstance(info, dict) else None
    if not isinstance(info, dict) or not isinstance(text, str) or len(text) > 45:
        return None
    literal = parse(text)
    if not isinstance(literal, Literal):
        return None
    length = _number(info.get("prefixlen"), BITS[literal.family])
    if length is None:
        return None
    secondary = info.get("secondary") is True and literal.family == 4
    return Local(
        literal,
        length,
        interface,
        info.get("dynamic") is True,
        secondary,
        info.get("dadfailed") is True,
    )


def _number(value: object, most: int) -> int | None:
    if isinstance(value, bool) or not isinstance(value, int) or not 0 <= value <= most:
        return None
    return value


# The hosts file (/etc/hosts), read as the C library reads it: words are separated by blanks, `#`
# and NUL end a line, and lines that do not begin with an address in the usual notation are ignored.

_LINE = rb"[^\n#\0]*"
_WORD = rb"[^ \t\v\f\r]+"


class Mapping(NamedTuple):
    """A name and the address that a line assigns to it."""

    literal: Literal
    address: Span
    name: Span


class Hosts:
    """The names in a hosts file. The file is parsed when a rule first asks for a name."""

    ABSENT = "needs the node's hosts file, as 'hosts' next to corosync.conf or in the folder above"

    def __init__(self, source: Source) -> None:
        self.source = source

    @cached_property
    def _places(self) -> dict[bytes, list[tuple[int, int, int, int]]]:
        """Offsets of address and name, by lower-case name."""
        data = self.source.data
        line, word = re.compile(_LINE), re.compile(_WORD)
        found: dict[bytes, list[tuple[int, int, int, int]]] = {}
        for start in self.source.line_starts:
            match = line.match(data, start)
            words = word.finditer(data, start, match.end() if match else start)
            address = next(words, None)
            if address is None:
                continue
            for name in words:
                found.setdefault(name[0].lower(), []).append((*address.span(), *name.span()))
        return found

    def mappings(self, name: str) -> tuple[Mapping, ...]:
        """The addresses of a name, in file order. The name has one character per byte, like values
        of a corosync.conf."""
        found = []
        for start, end, first, last in self._places.get(
            name.encode("latin-1", "replace").lower(), ()
        ):
            literal = _strict(self.source.text[start:end])
            if literal is not None:
                spans = self.source.span(start, end), self.source.span(first, last)
                found.append(Mapping(literal, *spans))
        return tuple(found)

    def resolve(self, name: str, families: tuple[int, ...]) -> Mapping | None:
        """The address that getaddrinfo(3) returns from this file, and that the daemon therefore
        uses: the first address family that the name has. All lines with the name count; loopback
        addresses sort before all others, then file order applies as far as the file alone decides
        it.
        """
        found = self.mappings(name)
        for family in families:
            fits = [m for m in found if m.literal.family == family]
            if families == (4,):
                # When asked for IPv4 only, the library turns ::1 into 127.0.0.1.
                fits = [m for m in found if m.literal.family == 4 or m.literal.loopback]
            if fits:
                return next((fit for fit in fits if fit.literal.loopback), fits[0])
        return None


def _strict(text: str) -> Literal | None:
    """Only the notations that inet_pton(3) accepts."""
    if len(text) > 45:
        return None
    literal = parse(text) if "." in text or ":" in text else None
    if not isinstance(literal, Literal) or (literal.family == 4 and str(literal) != text):
        return None
    return literal
