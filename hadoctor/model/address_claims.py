"""The addresses and ports that a corosync.conf claims for its cluster: those of its nodes, and its
multicast groups."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Fix, proposed
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_link_key
from hadoctor.model.links import DEFAULT_PORT, Link
from hadoctor.model.nodelist import LINKS_MAX
from hadoctor.source import Span

BROADCAST = address.IpLiteral(4, 0xFFFFFFFF)
"""The address that udp sends to with `broadcast: yes`."""


class AddressClaim(NamedTuple):
    """An address (`address`) and ports that only one cluster in a network can use."""

    address: address.IpLiteral
    ports: tuple[int, ...]
    at: Span
    is_derived_from_name: bool = False
    """Whether the address is derived from cluster_name."""

    @property
    def port(self) -> int:
        """Returns the configured port. With udp, `ports` also has the port below it."""
        return self.ports[0]


def multicast_groups(file: Corosync) -> Iterator[AddressClaim]:
    """Yields the multicast addresses that the udp transport sends to. A ring uses its port and the port
    below."""
    if file.transport != "udp" or file.target.lacks_udp:
        return
    broadcast = next((link.broadcast for link in file.links if link.broadcast), None)
    name = file.entry("totem.cluster_name")
    for link in file.links[:LINKS_MAX]:
        ports = (link.port, link.port - 1)
        if link.port <= 0:
            continue
        if broadcast:
            yield AddressClaim(BROADCAST, ports, broadcast.span)
        elif link.mcastaddr:
            parsed = address.parse(link.mcastaddr.text)
            if isinstance(parsed, address.IpLiteral) and parsed.multicast:
                yield AddressClaim(parsed, ports, link.mcastaddr.span)
        elif name and "mcastaddr" not in link.keys:
            group = derived_mcastaddr(name.text, link.number, _local_family(file))
            if group:
                yield AddressClaim(group, ports, name.span, is_derived_from_name=True)


def derived_mcastaddr(name: str, link: int, family: int) -> address.IpLiteral | None:
    """Returns the multicast address that corosync derives from cluster_name.

    Returns None for a name that is not ASCII, because the result then depends on whether `char` is signed
    on the processor."""
    if not name.isascii():
        return None
    # The cluster id is a 16-bit hash of the name, plus the link number.
    cluster_id = 0
    for character in name:
        cluster_id = (cluster_id << 1) + ord(character) & 0xFFFF
    cluster_id = cluster_id + link & 0xFFFF
    if family == 6:
        # The address is ff15::ID.
        return address.IpLiteral(6, 0xFF15 << 112 | cluster_id)
    # The address is 239.192.x.y, where x is the high byte of the id. For y, the daemon takes the id modulo
    # 255, not its low byte.
    return address.IpLiteral(4, 239 << 24 | 192 << 16 | cluster_id >> 8 << 8 | cluster_id % 255)


def propose_mcastaddr(file: Corosync, link: int) -> Fix | None:
    """Proposes a replacement for an invalid mcastaddr. It is derived from the nodelist, so that all nodes
    get the same one, but a neighbour with the same cluster_name does not."""
    texts = (node.addresses[link].text for node in file.nodes if link in node.addresses)
    seed = min(texts, default=file.text("totem.cluster_name") or "corosync")
    group = derived_mcastaddr(seed, link, _local_family(file))
    if group is None or file.transport != "udp":
        return None
    return proposed(
        f"use a multicast address such as {group}, the same on all nodes",
        set_link_key(file, link, "mcastaddr", str(group)),
        f"{group} is in the range that corosync uses by default",
    )


def _local_family(file: Corosync) -> int:
    """Returns the family of the local address; if that is unknown, the family that ip_version prefers."""
    link0 = next((link for link in file.links if link.number == 0), None)
    local_entry = link0 and (link0.local_address or link0.keys.get("bindnetaddr"))
    parsed = address.parse(local_entry.text) if local_entry and file.target.since("3.0") else None
    return parsed.family if isinstance(parsed, address.IpLiteral) else file.families[0]


def node_addresses(file: Corosync) -> Iterator[AddressClaim]:
    """Yields the addresses of the nodes, with the ports that corosync uses on them."""
    ports = {link.number: _link_ports(link, file) for link in file.links}
    for node in file.nodes:
        for number, entry in node.addresses.items():
            parsed = address.parse(entry.text)
            if isinstance(parsed, address.IpLiteral) and not (
                parsed.loopback or parsed.unspecified
            ):
                yield AddressClaim(parsed, ports.get(number, ()), entry.span)


def _link_ports(link: Link, file: Corosync) -> tuple[int, ...]:
    port = link.port or DEFAULT_PORT + link.number
    return (port, port - 1) if file.transport == "udp" else (port,)
