"""Rules that were meant to accept the cluster's packets, but have the wrong protocol or port.

This is not guessed from text: the same packet with another protocol or port is tested against the
rules. It is a near miss if a rule that names its port accepts it, while the cluster's own packet is
blocked.
"""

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
    standing: Standing
    """The standing of the missed packets: SHUT or LUCK."""
    wanted: str
    """`udp/5407`"""
    opened: str
    """`udp/5405`"""
    same_protocol: bool
    rule: Rule


def misses(ruleset: RuleSet, corosync: Corosync, host: Host) -> Iterator[Miss]:
    """One result for each rule and missed port."""
    incoming = [
        one
        for one in packets(corosync, host)
        if one.direction is Direction.IN and one.cast is Cast.UNICAST
    ]
    numbers = tuple(dict.fromkeys((*(p.destination_port.low for p in incoming), *USUAL)))
    seen: set[tuple[str, str, int]] = set()
    for packet in incoming:
        judged = judge(ruleset, packet)
        standing = judged.standing
        if standing not in (Standing.SHUT, Standing.LUCK) or _meant(judged.verdict.rule):
            continue
        found = _near(ruleset, packet, numbers)
        if found is None:
            continue
        near, rule = found
        key = packet.protocol_and_port, rule.place, rule.number
        if key not in seen:
            seen.add(key)
            same = near.protocol == packet.protocol
            yield Miss(standing, packet.protocol_and_port, near.protocol_and_port, same, rule)


def _near(ruleset: RuleSet, packet: Packet, numbers: tuple[int, ...]) -> tuple[Packet, Rule] | None:
    """The similar packet that is accepted, and the rule that accepts it."""
    new = packet._replace(state=State.NEW, replies=False)
    others = [new._replace(protocol="udp" if packet.protocol != "udp" else "tcp")]
    others += [
        new._replace(
            source_port=port(number) if packet.replies else packet.source_port,
            destination_port=port(number),
        )
        for number in numbers
        if number != packet.destination_port.low
    ]
    for one in others:
        found = verdict(ruleset, one)
        if isinstance(found, Allowed) and found.rule and _names_port(found.rule, one):
            return one, found.rule
    return None


def _meant(rule: Rule | None) -> bool:
    """Returns whether a rule blocks exactly this port or peer, so that no other rule was meant to accept
    it."""
    special = {Field.DPORT, Field.SADDR}
    tests = rule.tests if rule else ()
    return any(
        isinstance(test, Condition) and not special.isdisjoint(test.fields) for test in tests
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
