"""Finds out whether the firewall keeps all clients from connecting to a TCP port."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.firewall.evaluate import Allowed, Blocked, Undecided, Verdict, verdict
from hadoctor.model.firewall.exposed_ports import named_ports
from hadoctor.model.firewall.packets import EPHEMERAL, Direction, Packet, single_port
from hadoctor.model.firewall.ruleset import (
    FieldCondition,
    FirewallRule,
    PacketField,
    RuleSet,
    VerdictMap,
)
from hadoctor.model.firewall.value_sets import NumberSet, SetElement, TupleSet


class ClosedPort(NamedTuple):
    """A TCP port to which no client can connect, and the rule or policy that drops their packets."""

    address: IpLiteral
    port: int
    rule: FirewallRule
    rule_names_port: bool
    """Whether that rule names the port."""
    open_to_peers: bool
    """Whether the other nodes can still connect, because a rule accepts all of their traffic."""


_MAX_SOURCES = 200
"""If the rules name more ranges of sources than this, `closed_port` gives up instead of trying each."""


def closed_port(
    ruleset: RuleSet,
    address: IpLiteral,
    port: int,
    interfaces: Sequence[str],
    peers: Collection[IpLiteral],
) -> ClosedPort | None:
    """Returns the port if it is certainly closed for all clients. The first of `interfaces` is the one on
    which they are expected.

    A port that is open to some sources was restricted on purpose. So connections are simulated both from an
    outside address and from one address of each range that any rule names."""
    outsider = _outsider(address.family)

    def attempt(source: IpLiteral, interface: str) -> tuple[Verdict, bool]:
        """Returns the verdict on a connection from `source`, and whether its rule names the port."""
        packet = client_packet(source, address, port, interface)
        result = verdict(ruleset, packet)
        return result, bool(result.rule and named_ports(result.rule.text, packet))

    expected = interfaces[0] if interfaces else ""
    first, by_number = attempt(outsider, expected)
    if not isinstance(first, Blocked):
        return None
    named = list(dict.fromkeys(_named_sources(ruleset, address.family)))
    if len(named) > _MAX_SOURCES:
        return None
    open_to_peers = False
    for source in (outsider, *named, *(peer for peer in peers if peer.family == address.family)):
        for interface in dict.fromkeys(interfaces) if source is outsider else [expected]:
            result, rule_names_port = attempt(source, interface)
            if isinstance(result, Blocked) or source.loopback or source == address:
                continue
            # This connection is not certainly blocked. The port still counts as closed to clients if the
            # connection comes from a peer or through another interface, and is accepted by a rule that does
            # not name the port.
            is_of_cluster = source in peers or interface != expected
            if rule_names_port or isinstance(result, Undecided) or not is_of_cluster:
                return None
            open_to_peers = True
    return ClosedPort(address, port, first.rule, by_number, open_to_peers)


def why_no_client_gets_in(
    ruleset: RuleSet, address: IpLiteral, interface: str, ports: Sequence[tuple[str, int]]
) -> str:
    """Returns nothing if some client certainly reaches one of these ports, each given with its protocol."""
    why = "the firewall blocks its ports"
    for source in client_sources(ruleset, address.family):
        if source.loopback or source == address:
            continue  # A node's connections to itself say nothing about clients.
        for protocol, port in ports:
            packet = client_packet(source, address, port, interface)._replace(protocol=protocol)
            result = verdict(ruleset, packet)
            if isinstance(result, Allowed):
                return ""
            why = result.why if isinstance(result, Undecided) else why
    return why


def client_sources(ruleset: RuleSet, family: int) -> list[IpLiteral]:
    """Returns an outside address, and one address of each range of sources that these rules name."""
    named = _named_sources(ruleset, family)
    return [*dict.fromkeys((_outsider(family), *named))][:_MAX_SOURCES]


def _outsider(family: int) -> IpLiteral:
    outsider = parse("203.0.113.9" if family == 4 else "2001:db8:ffff::9")
    assert isinstance(outsider, IpLiteral)
    return outsider


def client_packet(source: IpLiteral, address: IpLiteral, port: int, interface: str) -> Packet:
    """Returns the first packet of a client's TCP connection."""
    ports = EPHEMERAL, single_port(port)
    return Packet(Direction.IN, "tcp", source, address, *ports, interface, has_symmetric_route=True)


def _named_sources(ruleset: RuleSet, family: int) -> Iterator[IpLiteral]:
    """Yields the last address of each range of sources that a rule or a verdict map names."""
    for rule in ruleset.rules:
        rows: list[tuple[tuple[PacketField, ...], SetElement]] = []
        if isinstance(rule.action, VerdictMap):
            rows += ((rule.action.fields, element) for element, _ in rule.action.entries)
        for condition in rule.conditions:
            if not isinstance(condition, FieldCondition):
                continue
            if isinstance(condition.listed_values, TupleSet):
                rows += ((condition.fields, row) for row in condition.listed_values.rows)
            elif isinstance(condition.listed_values, NumberSet) and condition.fields == (
                PacketField.SADDR,
            ):
                rows += (
                    (condition.fields, ((high, high),)) for high in condition.listed_values.highs
                )
        for fields, row in rows:
            for field, value in zip(fields, row, strict=False):
                is_source = field is PacketField.SADDR
                # A value is a range (first, last) of numbers; one that ends below 2**32 is taken for IPv4.
                if is_source and isinstance(value, tuple) and (value[1] < 1 << 32) == (family == 4):
                    yield IpLiteral(family, value[1])
