"""Finds the firewall rules that block the packets of a cluster, now or after a reboot."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.evaluate import (
    Allowed,
    Blocked,
    Undecided,
    Verdict,
    untracked,
    verdict,
)
from hadoctor.model.firewall.packets import (
    EPHEMERAL,
    ITSELF,
    ConnectionState,
    Direction,
    Host,
    Packet,
    packets,
    qnetd_packets,
    reverse,
    single_port,
)
from hadoctor.model.firewall.ruleset import (
    FieldCondition,
    FirewallRule,
    NumberSet,
    PacketField,
    RuleSet,
    SetElement,
    TupleSet,
    VerdictMap,
)


class FirewallObstacle(NamedTuple):
    """A rule that blocks, or may block, packets of the cluster to one port in one direction."""

    passage: Passage
    """Whether the packets are blocked, pass only as replies, or have an unknown verdict."""
    description: str
    """A description of the packets for messages, e.g. `udp/5405 from 10.0.0.2 and 1 more`."""
    place: str
    """Table and chain of the decisive rule."""
    text: str
    """The rule, as its tool shows it."""
    why: str
    """Why the verdict is unknown; empty if it is known."""
    service: str = ""
    """The service that the packets belong to, such as pcsd, qnetd or `link 0`."""
    packets: tuple[Packet, ...] = ()
    """The packets that the obstacle affects."""
    rule: FirewallRule | None = None
    """The decisive rule; None if the verdict is unknown because rules could not be read."""


def obstacles(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[FirewallObstacle]:
    """Yields the obstacles for corosync's packets; none if all of them pass."""
    return obstacles_for(ruleset, packets(corosync, host))


def obstacles_for(ruleset: RuleSet, wanted: Iterable[Packet]) -> Iterator[FirewallObstacle]:
    """Yields the obstacles for the `wanted` packets, one for each rule, port and direction."""
    groups: dict[tuple[object, ...], list[Judgement]] = {}
    for packet in wanted:
        judgement = judge(ruleset, packet)
        if judgement.passage is not Passage.OPEN:
            rule = judgement.verdict.rule
            key = (
                judgement.passage,
                packet.direction,
                packet.destination_port,
                rule and (rule.place, rule.number, rule.text),
            )
            groups.setdefault(key, []).append(judgement)
    for judgements in groups.values():
        yield _merge_judgements(judgements)


def _merge_judgements(judgements: list[Judgement]) -> FirewallObstacle:
    first = judgements[0]
    affected = [judgement.packet for judgement in judgements]
    # With udpu a node also sends to itself, which must not count as one more peer.
    peer_names = dict.fromkeys(
        [str(packet.peer_address) for packet in affected if not packet.is_sent_to_itself]
        or [ITSELF]
    )
    peers = next(iter(peer_names)) + (
        f" and {len(peer_names) - 1} more" if len(peer_names) > 1 else ""
    )
    rule = first.verdict.rule
    return FirewallObstacle(
        first.passage,
        f"{first.packet.protocol_and_port} {_preposition(first.packet)} {peers}",
        rule.place if rule is not None else "",
        rule.text if rule is not None else "",
        first.verdict.why if isinstance(first.verdict, Undecided) else "",
        first.packet.service,
        tuple(affected),
        rule,
    )


def _preposition(packet: Packet) -> str:
    return "from" if packet.direction is Direction.IN else "to"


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


class Passage(Enum):
    """Whether a packet gets through the firewall."""

    OPEN = "open"
    ONLY_AS_REPLY = "luck"
    """The packet may not open a connection, but passes as a reply."""
    BLOCKED = "shut"
    """The packet is blocked."""
    UNKNOWN = "unknown"


class Judgement(NamedTuple):
    """Whether a packet gets through the firewall, with the verdicts that decide it."""

    packet: Packet
    passage: Passage
    """Whether the packet gets through."""
    verdict: Verdict
    """The decisive verdict, usually the verdict on the packet as the first of its connection."""
    reply: Verdict | None = None
    """The verdict on the packet as a reply, if it can be one."""


def judge(ruleset: RuleSet, packet: Packet) -> Judgement:
    """Returns whether the packet gets through, either as the first of a connection or as a reply."""
    new_verdict = verdict(ruleset, packet._replace(state=ConnectionState.NEW))
    if not packet.can_be_reply:
        return Judgement(packet, _passage_of(new_verdict), new_verdict)
    opposite = reverse(packet)
    is_untracked = untracked(ruleset, opposite)
    if is_untracked:
        # There are no replies to an untracked packet.
        return Judgement(packet, _passage_of(new_verdict), new_verdict)
    reply = verdict(ruleset, packet._replace(state=ConnectionState.ESTABLISHED))
    if not isinstance(reply, Allowed):
        # Both ends keep sending, so sooner or later the packet counts as a reply, and then it is not
        # accepted. If it is blocked in both states, the rule that blocks it as a new packet is named.
        decided = (
            new_verdict
            if isinstance(reply, Blocked) and isinstance(new_verdict, Blocked)
            else reply
        )
        return Judgement(packet, _passage_of(decided), decided, reply)
    if not isinstance(new_verdict, Blocked):
        return Judgement(packet, _passage_of(new_verdict), new_verdict, reply)
    # The packet passes only as a reply. It becomes one only if the packet in the opposite direction passes
    # as a new one and is tracked.
    opposite_verdict = verdict(ruleset, opposite)
    if is_untracked is None and not isinstance(opposite_verdict, Blocked):
        opposite_verdict = Undecided(
            new_verdict.rule, "it is uncertain whether the connection is tracked"
        )
    if isinstance(opposite_verdict, Allowed):
        return Judgement(packet, Passage.ONLY_AS_REPLY, new_verdict, reply)
    decided = new_verdict if isinstance(opposite_verdict, Blocked) else opposite_verdict
    return Judgement(packet, _passage_of(decided), decided, reply)


def _passage_of(outcome: Verdict) -> Passage:
    if isinstance(outcome, Allowed):
        return Passage.OPEN
    return Passage.BLOCKED if isinstance(outcome, Blocked) else Passage.UNKNOWN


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


_RESTRICTION_RANK = {Passage.OPEN: 0, Passage.ONLY_AS_REPLY: 1, Passage.BLOCKED: 2}
"""How strongly a firewall restricts a packet; higher is stricter."""


def obstacles_after_reboot(
    current: RuleSet, at_boot: RuleSet, corosync: Corosync, host: Host
) -> Iterator[FirewallObstacle]:
    """Yields the obstacles for packets that the rules `at_boot` restrict more than the `current` rules.

    Only corosync's packets and those to the quorum device are checked. Uncertain cases are left out."""
    for obstacle in obstacles_for(
        at_boot, (*packets(corosync, host), *qnetd_packets(corosync, host))
    ):
        # UNKNOWN has no rank. The defaults -1 here and 9 below make the comparison false if either verdict
        # is unknown.
        rank = _RESTRICTION_RANK.get(obstacle.passage, -1)
        worsened = [
            packet
            for packet in obstacle.packets
            if 0 <= _RESTRICTION_RANK.get(judge(current, packet).passage, 9) < rank
        ]
        if worsened:
            yield from obstacles_for(at_boot, worsened)
