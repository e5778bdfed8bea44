"""Finds rules that were meant to accept the cluster's packets, but have the wrong protocol or port.

The text of the rules is not interpreted: the same packet with another protocol or port is tested against
them. It is a near miss if a rule that names its port accepts it, while the cluster's own packet is
blocked."""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.host_setup import MAX_PORT_RANGE
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.corosync_traffic import Host, packets
from hadoctor.model.firewall.evaluate import Allowed, verdict
from hadoctor.model.firewall.packets import (
    ConnectionState,
    DestinationKind,
    Direction,
    Packet,
    single_port,
)
from hadoctor.model.firewall.passage import Passage, judge
from hadoctor.model.firewall.ruleset import FieldCondition, FirewallRule, PacketField, RuleSet
from hadoctor.model.firewall.value_sets import NumberSet

USUAL_PORTS = (5404, 5405, 5406)
"""The ports that guides recommend to open."""


class NearMiss(NamedTuple):
    """A rule that accepts another protocol or port than the cluster uses."""

    passage: Passage
    """What happens to the cluster's packets: they are blocked, or allowed only as replies."""
    cluster_port: str
    """The protocol and port that the cluster uses, such as `udp/5407`."""
    accepted_port: str
    """The protocol and port that the rule accepts, such as `udp/5405`."""
    same_protocol: bool
    """True if the rule has the wrong port; False if it has the wrong protocol."""
    rule: FirewallRule
    further_link: str = ""
    """The link with the missed port, such as `link 1`, if the cluster needs the accepted port too."""


def find_near_misses(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[NearMiss]:
    """Yields one near miss for each rule and missed port."""
    incoming = [
        packet
        for packet in packets(corosync, host)
        if packet.direction is Direction.IN and packet.destination_kind is DestinationKind.UNICAST
    ]
    port_numbers = tuple(
        dict.fromkeys((*(packet.destination_port.low for packet in incoming), *USUAL_PORTS))
    )
    used_ports = {packet.protocol_and_port for packet in incoming}
    seen: set[tuple[str, str, int]] = set()
    for packet in incoming:
        result = judge(ruleset, packet)
        passage = result.passage
        if passage not in (Passage.BLOCKED, Passage.ONLY_AS_REPLY) or _blocks_on_purpose(
            result.verdict.rule
        ):
            continue
        accepted = _find_similar_accepted(ruleset, packet, port_numbers)
        if accepted is None:
            continue
        similar, rule = accepted
        key = packet.protocol_and_port, rule.place, rule.number
        if key not in seen:
            seen.add(key)
            same_protocol = similar.protocol == packet.protocol
            link = packet.service if similar.protocol_and_port in used_ports else ""
            yield NearMiss(
                passage=passage,
                cluster_port=packet.protocol_and_port,
                accepted_port=similar.protocol_and_port,
                same_protocol=same_protocol,
                rule=rule,
                further_link=link,
            )


def _find_similar_accepted(
    ruleset: RuleSet, packet: Packet, port_numbers: tuple[int, ...]
) -> tuple[Packet, FirewallRule] | None:
    """Returns an accepted packet that differs only in its protocol or port, and the rule that accepts
    it."""
    # The variants are tested as new connections, so that no rule for replies accepts them.
    new_packet = packet._replace(state=ConnectionState.NEW, can_be_reply=False)
    variants = [new_packet._replace(protocol="udp" if packet.protocol != "udp" else "tcp")]
    variants += [
        new_packet._replace(
            source_port=single_port(number) if packet.can_be_reply else packet.source_port,
            destination_port=single_port(number),
        )
        for number in port_numbers
        if number != packet.destination_port.low
    ]
    for variant in variants:
        outcome = verdict(ruleset, variant)
        if isinstance(outcome, Allowed) and outcome.rule and _names_port(outcome.rule, variant):
            return variant, outcome.rule
    return None


def _blocks_on_purpose(rule: FirewallRule | None) -> bool:
    """Returns whether a rule blocks exactly this port or peer, so that no other rule was meant to accept
    it."""
    specific = {PacketField.DPORT, PacketField.SADDR}
    tests = rule.conditions if rule else ()
    return any(
        isinstance(test, FieldCondition) and not specific.isdisjoint(test.fields) for test in tests
    )


def _names_port(rule: FirewallRule, packet: Packet) -> bool:
    """Returns whether the rule is for this port and few others."""
    wanted = packet.destination_port.low
    for test in rule.conditions:
        if (
            not isinstance(test, FieldCondition)
            or test.negated
            or test.fields != (PacketField.DPORT,)
        ):
            continue
        if isinstance(test.listed_values, NumberSet):
            spans = zip(test.listed_values.lows, test.listed_values.highs, strict=True)
            return any(low <= wanted <= high < low + MAX_PORT_RANGE for low, high in spans)
    return False
