"""The zones of firewalld, and the differences between its runtime and permanent zones.

Only what a cluster needs is compared: there may be many temporary rules, for good reasons (e.g. from
fail2ban)."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.service_traffic import SERVICES
from hadoctor.model.firewall.value_notation import parse_cidr


class Zone(NamedTuple):
    """A zone in the output of `firewall-cmd --list-all-zones`."""

    name: str
    target: str = "default"
    """What the zone does with packets that none of its entries accepts."""
    interfaces: tuple[str, ...] = ()
    sources: tuple[str, ...] = ()
    services: tuple[str, ...] = ()
    ports: tuple[str, ...] = ()
    rich: tuple[str, ...] = ()
    """The zone's rich rules."""
    default: bool = False
    """Whether this is the default zone."""


def parse_zones(text: str, default: str = "") -> tuple[Zone, ...]:
    """Parses the output of `firewall-cmd --list-all-zones`.

    `default` is the output of `firewall-cmd --get-default-zone`; newer releases also mark the default zone
    in the list."""
    parsed: list[Zone] = []
    in_rich = False
    for line in text.split("\n"):
        if line and not line[0].isspace():
            name, _, zone_flags = line.partition(" ")
            parsed.append(Zone(name, default=name == default or "default" in zone_flags))
        elif parsed:
            key, _, value = line.strip().partition(":")
            if in_rich and line.strip().startswith("rule "):
                parsed[-1] = parsed[-1]._replace(rich=(*parsed[-1].rich, line.strip()))
                continue
            in_rich = key == "rich rules"
            parsed[-1] = _with_setting(parsed[-1], key, value.strip())
    return tuple(parsed)


def _with_setting(zone: Zone, key: str, value: str) -> Zone:
    items = tuple(value.split())
    if key == "target":
        return zone._replace(target=value)
    if key == "interfaces":
        return zone._replace(interfaces=items)
    if key == "sources":
        return zone._replace(sources=items)
    if key == "services":
        return zone._replace(services=items)
    return zone._replace(ports=items) if key == "ports" else zone


def zone_of(all_zones: Sequence[Zone], interface: str, source: IpLiteral) -> Zone | None:
    """Returns the zone that applies to a packet: by its source first, then by its interface, otherwise the
    default zone.

    Returns None if a zone has sources other than addresses (sets, MAC addresses), as the result is then
    uncertain."""
    for zone in all_zones:
        for text in zone.sources:
            spans = {family: parse_cidr(text, family) for family in (4, 6)}
            span = spans[source.family]
            if spans[4] is None and spans[6] is None:
                return None
            if span and span[0] <= source.value <= span[1]:
                return zone
    by_interface = next((zone for zone in all_zones if interface in zone.interfaces), None)
    return by_interface or next((zone for zone in all_zones if zone.default), None)


FIREWALLD_SERVICE = "high-availability"
"""firewalld's service for the ports of a cluster."""
SERVICE_PORTS = frozenset(service.port for service in SERVICES)
_PORTS = re.compile(r"(?<![\d.])(\d{1,5})(?:-(\d{2,5}))?(?![\d.])")
"""Matches a port or a range of ports, but no part of an IPv4 address."""
_UDP_OPENING = re.compile(
    r"port ([\d-]+)/udp"
    r'|rule (?:(?:priority|family|source address|destination address)="[^"]*" )*'
    r'port port="([\d-]+)" protocol="udp" accept'
)
"""Matches an entry that only accepts some UDP ports."""
_OWN_RANGE_MAX = 16
"""The most ports in a range that is meant for a cluster: two for each of corosync's links."""


class ZoneDifference(NamedTuple):
    """An entry of a zone that is in only one of firewalld's runtime and permanent configurations."""

    zone: str
    entry: str
    """`service high-availability`, `port 5405/udp`, or a rich rule."""
    is_only_at_runtime: bool
    """True if the entry is only in the runtime configuration, False if only in the permanent one."""

    def option(self, verb: str) -> str:
        """Returns the option of firewall-cmd to `add`, `remove` or `query` the entry."""
        kind, _, value = self.entry.partition(" ")
        return f"--{verb}-rich-rule={self.entry}" if kind == "rule" else f"--{verb}-{kind}={value}"

    def opens_only(self, udp_ports: Collection[int]) -> bool:
        """Returns whether the entry does nothing but accept some of these ports."""
        opening = _UDP_OPENING.fullmatch(self.entry)
        if opening is None:
            return False
        ranges = _port_ranges(opening[1] or opening[2])
        return all(port in udp_ports for ports in ranges for port in ports)

    @property
    def is_wide_range(self) -> bool:
        """Returns whether the cluster's ports are just some of many in the entry."""
        return any(len(ports) > _OWN_RANGE_MAX for ports in _port_ranges(self.entry))


def link_ports(corosync: Corosync) -> set[int]:
    """Returns the ports that corosync's links may use, or the default port if there are no links. The udp
    transport also uses the port below a link's own."""
    return {port for link in corosync.links for port in (link.port, link.port - 1)} or {5405}


def zone_differences(
    runtime: Sequence[Zone], permanent: Sequence[Zone], ports: Collection[int]
) -> Iterator[ZoneDifference]:
    """Yields the cluster's entries that differ between the runtime and the permanent zones. `ports` are the
    ports of corosync's links."""
    wanted = SERVICE_PORTS | set(ports)
    permanent_by_name = {zone.name: zone for zone in permanent}
    for zone in runtime:
        permanent_zone = permanent_by_name.get(zone.name)
        if permanent_zone is None:
            continue
        active, saved = (
            set(_cluster_entries(zone, wanted)),
            set(_cluster_entries(permanent_zone, wanted)),
        )
        for entry in sorted(active ^ saved):
            yield ZoneDifference(zone.name, entry, entry in active)


def _cluster_entries(zone: Zone, wanted: Collection[int]) -> Iterator[str]:
    """Yields the services, ports and rich rules of a zone that concern the cluster's service or the
    `wanted` ports."""
    if FIREWALLD_SERVICE in zone.services:
        yield f"service {FIREWALLD_SERVICE}"
    for port in zone.ports:
        if _mentions_port(port, wanted):
            yield f"port {port}"
    for rich in zone.rich:
        if FIREWALLD_SERVICE in rich or _mentions_port(rich, wanted):
            yield rich


def _mentions_port(text: str, wanted: Collection[int]) -> bool:
    return any(port in ports for ports in _port_ranges(text) for port in wanted)


def _port_ranges(text: str) -> list[range]:
    return [range(int(low), int(high or low) + 1) for low, high in _PORTS.findall(text)]
