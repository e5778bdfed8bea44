"""Finds rules that were meant to accept the cluster's packets, but have the wrong protocol or port.

The text of the rules is not interpreted: the same packet with another protocol or port is tested against
them. It is a near miss if a rule that names its port accepts it, while the cluster's own packet is
blocked."""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.evaluate import Allowed, verdict
from hadoctor.model.firewall.obstacles import Standing, judge
from hadoctor.model.firewall.packets import Cast, Direction, Host, Packet, State, packets, port
from hadoctor.model.firewall.ruleset import Condition, Field, Numbers, Rule, RuleSet

USUAL = (5404, 5405, 5406)
"""The ports that guides recommend to open."""
WIDE = 64
"""A rule that opens more ports than this was not written just for the cluster."""


class Miss(NamedTuple):
    """A rule that accepts another protocol or port than the cluster uses."""

    standing: Standing
    """What happens to the cluster's packets: they are blocked, or allowed only as replies."""
    wanted: str
    """The protocol and port that the cluster uses, such as `udp/5407`."""
    opened: str
    """The protocol and port that the rule accepts, such as `udp/5405`."""
    same_protocol: bool
    rule: Rule


def misses(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[Miss]:
    """Yields one near miss for each rule and missed port."""
    incoming = [
        packet
        for packet in packets(corosync, host)
        if packet.direction is Direction.IN and packet.cast is Cast.UNICAST
    ]
    port_numbers = tuple(
        dict.fromkeys((*(packet.destination_port.low for packet in incoming), *USUAL))
    )
    seen: set[tuple[str, str, int]] = set()
    for packet in incoming:
        result = judge(ruleset, packet)
        standing = result.standing
        if standing not in (Standing.SHUT, Standing.LUCK) or _meant(result.verdict.rule):
            continue
        accepted = _near(ruleset, packet, port_numbers)
        if accepted is None:
            continue
        similar, rule = accepted
        key = packet.protocol_and_port, rule.place, rule.number
        if key not in seen:
            seen.add(key)
            same_protocol = similar.protocol == packet.protocol
            yield Miss(
                standing, packet.protocol_and_port, similar.protocol_and_port, same_protocol, rule
            )


def _near(
    ruleset: RuleSet, packet: Packet, port_numbers: tuple[int, ...]
) -> tuple[Packet, Rule] | None:
    """Returns an accepted packet that differs only in its protocol or port, and the rule that accepts
    it."""
    fresh = packet._replace(state=State.NEW, replies=False)
    variants = [fresh._replace(protocol="udp" if packet.protocol != "udp" else "tcp")]
    variants += [
        fresh._replace(
            source_port=port(number) if packet.replies else packet.source_port,
            destination_port=port(number),
        )
        for number in port_numbers
        if number != packet.destination_port.low
    ]
    for variant in variants:
        outcome = verdict(ruleset, variant)
        if isinstance(outcome, Allowed) and outcome.rule and _names_port(outcome.rule, variant):
            return variant, outcome.rule
    return None


def _meant(rule: Rule | None) -> bool:
    """Returns whether a rule blocks exactly this port or peer, so that no other rule was meant to accept
    it."""
    specific = {Field.DPORT, Field.SADDR}
    tests = rule.tests if rule else ()
    return any(
        isinstance(test, Condition) and not specific.isdisjoint(test.fields) for test in tests
    )


def _names_port(rule: Rule, packet: Packet) -> bool:
    """Returns whether the rule is for this port and few others."""
    wanted = packet.destination_port.low
    for test in rule.tests:
        if not isinstance(test, Condition) or test.negated or test.fields != (Field.DPORT,):
            continue
        if isinstance(test.pool, Numbers):
            spans = zip(test.pool.lows, test.pool.highs, strict=True)
            return any(low <= wanted <= high < low + WIDE for low, high in spans)
    return False
