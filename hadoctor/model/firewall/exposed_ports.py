"""Finds the firewall rules that accept packets to a cluster's ports from any address."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.corosync_traffic import Host, packets
from hadoctor.model.firewall.evaluate import Allowed, verdict
from hadoctor.model.firewall.packets import ConnectionState, Direction, Packet
from hadoctor.model.firewall.ruleset import FirewallRule, RuleSet


class ExposedPort(NamedTuple):
    """A rule that accepts packets to a cluster port from any address. `description` is the protocol and
    port."""

    description: str
    rule: FirewallRule


def exposed_ports(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[ExposedPort]:
    """Yields the rules that name a port of the cluster and accept its packets from anywhere. A port that is
    open only through a chain's policy, or because the host has no rules, was not opened for the cluster and
    is left out."""
    seen: set[tuple[str, int, str]] = set()
    for packet, allowed in accepted_from_anywhere(ruleset, packets(corosync, host)):
        rule = allowed.rule
        # Skips the absence of any rule, policies (number 0), and rules without conditions.
        if rule is None or not rule.number or not rule.conditions:
            continue
        key = (rule.place, rule.number, packet.protocol_and_port)
        if key not in seen and str(packet.destination_port) in named_ports(rule.text, packet):
            seen.add(key)
            yield ExposedPort(packet.protocol_and_port, rule)


def named_ports(text: str, packet: Packet) -> set[str]:
    """Returns a set with the packet's destination port if the rule's text names it, alone or in a range;
    otherwise an empty set. A rule that names no port was not written to open this one."""
    wanted = packet.destination_port.low
    # Finds ports and ranges of ports, but no parts of IPv4 addresses.
    for low, high in re.findall(r"(?<![\d.])(\d{2,5})(?:[:-](\d{2,5}))?(?![\d.])", text):
        if int(low) <= wanted <= int(high or low):
            return {str(packet.destination_port)}
    return set()


OUTSIDE_ADDRESSES = tuple(
    _address
    for text in ("198.51.100.77", "2001:db8:ffff::77")
    if isinstance(_address := parse(text), IpLiteral)
)
"""Documentation addresses, which no host has (RFC 5737, RFC 3849). A firewall that accepts these
accepts everybody."""


def accepted_from_anywhere(
    ruleset: RuleSet, cluster_packets: Iterable[Packet]
) -> Iterator[tuple[Packet, Allowed]]:
    """Yields the packets that would be accepted from anywhere, each with the verdict that accepts it, once
    per port and interface.

    The packets come in through the link's interface, or an unknown one. A route back to the outside sender
    is assumed: the default route is such a route, and reverse path filters accept it."""
    seen: set[Packet] = set()
    for packet in cluster_packets:
        if packet.direction is not Direction.IN or packet.is_sent_to_itself:
            continue
        outside_address = next(
            candidate for candidate in OUTSIDE_ADDRESSES if candidate.family == packet.family
        )
        probe = packet._replace(
            source=outside_address,
            state=ConnectionState.NEW,
            has_symmetric_route=True,
            can_be_reply=False,
            peer="",
            service="",
        )
        if probe in seen:
            continue
        seen.add(probe)
        outcome = verdict(ruleset, probe)
        if isinstance(outcome, Allowed):
            yield packet._replace(source=outside_address, peer=""), outcome
