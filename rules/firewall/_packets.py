"""Builds the parts of findings about blocked packets: the message, the evidence, and the affected links,
nodes and ports."""

from collections.abc import Iterator

from hadoctor.facts.node.wording import evidence
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.managers import Manager, manager_of, table_of
from hadoctor.model.firewall.obstacles import FirewallObstacle
from hadoctor.model.firewall.packets import Direction
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.firewall.ruleset import RuleSet, Verb
from hadoctor.source import Span
from hadoctor.thing import Thing, links, node, port

from ._near_misses import NearMiss


def obstacle_message(obstacle: FirewallObstacle) -> str:
    if obstacle.passage is Passage.ONLY_AS_REPLY:
        return f"no rule accepts {obstacle.description}, except as replies"
    return f"the firewall blocks {obstacle.description}"


def obstacle_evidence(obstacle: FirewallObstacle, rules: RuleSet) -> Span:
    """Returns the decisive rule as evidence, with the name of the tool that manages it."""
    managed_by = obstacle_manager(obstacle, rules)
    place = f"{managed_by.tool}, {obstacle.place}" if managed_by else obstacle.place
    return evidence(place or "nft list ruleset", obstacle.text)


def obstacle_manager(obstacle: FirewallObstacle, rules: RuleSet) -> Manager | None:
    """Returns the tool that manages the decisive rule, such as ufw or firewalld, if there is one."""
    rule = obstacle.rule
    if rule is None:
        return None
    # `table_of` finds only the rules in a chain, not the policy of a chain. For a policy the table is found
    # by its name. Both backends of iptables have a table `ip filter`, so the one whose chain drops by
    # default is taken.
    table = table_of(rules, rule) or next(
        (
            table
            for table in rules.tables
            if f"{table.family} {table.name}" == rule.table
            and rule.chain in table.chains
            and table.chains[rule.chain].policy is Verb.DROP
        ),
        None,
    )
    return manager_of(table, rule) if table else None


def affected_things(obstacle: FirewallObstacle) -> tuple[Thing, ...]:
    """Returns the ports, links and nodes that the blocked packets are for."""
    return tuple(dict.fromkeys(_iter_affected_things(obstacle)))


def _iter_affected_things(obstacle: FirewallObstacle) -> Iterator[Thing]:
    for packet in obstacle.packets:
        outgoing = packet.direction is Direction.OUT
        yield port(packet.protocol, packet.destination_port.low, out=outgoing)
        # The service of a corosync packet is its link, such as `link 0`.
        service, _, number = packet.service.partition(" ")
        if service == "link":
            yield from links(int(number))
        if packet.peer and not packet.is_sent_to_itself:
            yield node(packet.peer)


def near_miss_things(miss: NearMiss, corosync: Corosync) -> tuple[Thing, ...]:
    """Returns the port and the links whose packets the rule should have accepted."""
    protocol, _, number = miss.cluster_port.partition("/")
    link_numbers = (link.number for link in corosync.links if str(link.port) == number)
    return port(protocol, int(number)), *links(*link_numbers)
