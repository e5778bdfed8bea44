"""Says what the network connections of a hanging action show, and whether the node's firewall blocks them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.tasks.processes import Connection
from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import Observation
from hadoctor.facts.node.firewall import Firewall
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.firewall.accept_rules import accept_rules, blocking_chains, group_flows
from hadoctor.model.firewall.evaluate import Allowed, Blocked, verdict
from hadoctor.model.firewall.packets import ConnectionState, Direction, Packet, single_port
from hadoctor.model.firewall.ruleset import RuleSet


def observe_connections(
    node: str,
    connections: Sequence[Connection],
    firewall: Firewall | Unknown | None,
    interfaces: Interfaces | Unknown,
) -> Iterator[Observation]:
    """Yields what the first connection shows. One that has got no answer comes before the others."""
    for connection in sorted(connections, key=lambda item: item.is_established)[:1]:
        address, port = connection.remote
        server = f"{address} port {port}"
        if connection.is_established:
            advice = f"check whether the server at {server} answers requests"
            yield Observation(f"it has connected to {server}", advice, is_about_connection=True)
        else:
            text, advice = _unanswered(
                node, server, _first_packet(connection, interfaces), firewall
            )
            yield Observation(text, advice, is_about_connection=True)


def _first_packet(connection: Connection, interfaces: Interfaces | Unknown) -> Packet | None:
    source, destination = parse(connection.local[0]), parse(connection.remote[0])
    if not (isinstance(source, IpLiteral) and isinstance(destination, IpLiteral)):
        return None
    own = None if isinstance(interfaces, Unknown) else interfaces.find_address(source)
    interface = "lo" if source == destination or source.loopback else own.interface if own else ""
    ports = single_port(connection.local[1]), single_port(connection.remote[1])
    return Packet(Direction.OUT, "tcp", source, destination, *ports, interface)


def _reply_to(packet: Packet) -> Packet:
    return packet._replace(
        direction=Direction.IN,
        source=packet.destination,
        destination=packet.source,
        source_port=packet.destination_port,
        destination_port=packet.source_port,
        state=ConnectionState.ESTABLISHED,
        has_symmetric_route=True,
    )


def _unanswered(
    node: str, server: str, packet: Packet | None, firewall: Firewall | Unknown | None
) -> tuple[str, str]:
    """Returns the finding about a connection without an answer, and the advice."""
    text = f"it gets no answer from {server}"
    undecided = text, f"check the firewall and the route of {node}, and the server at {server}"
    if packet is None or not isinstance(firewall, Firewall):
        return undecided
    rules = firewall.rules()
    request, reply = verdict(rules, packet), verdict(rules, _reply_to(packet))
    if isinstance(request, Blocked):
        return (
            f"the firewall ({request.rule.place}) blocks its connection to {server}",
            _how_to_accept(node, server, rules, packet),
        )
    if isinstance(reply, Blocked):
        return (
            f"the firewall ({reply.rule.place}) blocks the replies from {server}",
            f"on {node}, let the firewall accept established connections",
        )
    if isinstance(request, Allowed) and isinstance(reply, Allowed):
        advice = f"check the server at {server}, and the network between it and {node}"
        return f"{text}, although the firewall of {node} allows it", advice
    return undecided


def _how_to_accept(node: str, server: str, rules: RuleSet, packet: Packet) -> str:
    (flow,) = group_flows([packet._replace(interface="")])
    places = dict.fromkeys(place for place, _ in blocking_chains(rules, packet))
    commands = (
        sh("{}", rule.add_command) for place in places for rule in accept_rules(place, flow)
    )
    step = instruction(f"allow connections to {server}", *commands, node=node)
    return in_order(step, "make that permanent, and do the same on the other nodes")
