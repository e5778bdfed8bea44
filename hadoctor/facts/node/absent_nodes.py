"""Describes the nodes of the nodelist that are missing from corosync's ring."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap, RunningNode
from hadoctor.model.address import IpLiteral, parse


class Absent(NamedTuple):
    """A node that is missing from the ring. `line` is the line of output that shows this."""

    name: str
    description: str
    """A short description that begins with the node's name, such as 'n2 has left'."""
    line: str
    routes: tuple[Route, ...]
    """The routes to the node without a gateway. Only these show whether its host is up."""
    one_way: bool
    """Whether its packets arrive here, but ours do not arrive there."""
    connected: bool = False
    """Whether its corosync answers knet's pings."""
    details: tuple[tuple[str, str], ...] = ()
    """Further observations, each as the command that shows it and a text."""


class Alive(NamedTuple):
    """The `Finding.data` of a finding about missing nodes, if the hosts of all of them are known to be up."""

    names: tuple[str, ...]


class WaitsForAll(NamedTuple):
    """The `Finding.data` of a finding about a node that has enough votes for quorum, but waits for the
    missing nodes because of wait_for_all."""

    way_out: str
    """The advice on how to go on, for nodes that were stopped on purpose."""


def absent_nodes(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None = None
) -> tuple[Absent, ...]:
    """Returns the nodes in the nodelist that are not members, except those whose ID is unknown."""
    # Until corosync lists at least itself as a member, every node would seem to be missing.
    nodes = running.nodes if running.member_ids else ()
    missing = (node for node in nodes if node.nodeid and node.nodeid not in running.member_ids)
    return tuple(_describe_absent(node, running, links, routes) for node in missing)


def other_nodes(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> tuple[Absent, ...]:
    """Returns all other nodes as absent, for a corosync without a ring. If none is known, the result is one
    placeholder, 'another node'."""
    nodes = (node for node in running.nodes if node != running.local_node)
    missing = tuple(_describe_absent(node, running, links, routes) for node in nodes)
    return missing or (Absent("another node", "", "", (), one_way=False),)


REACHABLE_SECONDS = 45.0
"""The kernel considers a neighbour reachable for at most this long after its last answer."""


def seconds_since_loss(route: Route, running: RunningMap, log: Log | Unknown) -> float:
    """Returns for how long the node behind a route has certainly been missing; 0 without a log."""
    if isinstance(log, Unknown):
        return 0.0
    owner = running.owner(route.peer_in_nodelist)
    losses = (
        *(down.last for down in log.link_downs if owner and down.nodeid == owner.nodeid),
        *(symptom.last for symptom in log.symptoms if symptom.kind == "node-lost"),
    )
    return log.now - max((log.since, *filter(None, losses)))


def without_old_answers(routes: Routes, running: RunningMap, log: Log | Unknown) -> Routes:
    """Returns the routes with each reachable neighbour marked as stale, unless its answer is certain to
    have come after the loss of its node. A host without power stays in the ARP cache for a while."""

    return Routes(
        tuple(
            route._replace(neighbour_state="STALE")
            if route.neighbour_state == "REACHABLE"
            and seconds_since_loss(route, running, log) <= REACHABLE_SECONDS
            else route
            for route in routes.routes
        )
    )


def _describe_absent(
    node: RunningNode, running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> Absent:
    key = f"members.{node.nodeid}.status"
    line = next((running.line(name) for name in running.keys if name.endswith("." + key)), key)
    member = running.member(node.nodeid)
    status = "has left" if member else "has not been seen since corosync started here"
    states = [state for state in links.links if state.nodeid == node.nodeid] if links else []
    all_routes = routes.routes if routes else ()
    node_routes = [route for route in all_routes if running.owner(route.peer_in_nodelist) == node]
    direct = tuple(route for route in node_routes if not route.gateway)
    details = (
        *((("knet", _describe_links(node.name, states)),) if states else ()),
        *(("ip neigh", text) for text in _describe_neighbours(direct)),
        # If this host's netmask is too long, a node on the same network seems to be outside of it, and its
        # packets go to a gateway. Only the route shows that, so every gateway is mentioned.
        *(
            ("ip route", f"packets to {route.peer} go through {route.gateway}")
            for route in node_routes
            if route.gateway
        ),
    )
    one_way, connected = _one_way_link(states) is not None, any(state.connected for state in states)
    return Absent(
        name=node.name,
        description=f"{node.name} {status}",
        line=line,
        routes=direct,
        one_way=one_way,
        connected=connected,
        details=details,
    )


def _one_way_link(states: list[LinkState]) -> LinkState | None:
    """Returns a link on which packets only arrive, unless some link to the node is connected."""
    if any(state.connected for state in states):
        return None
    return next((state for state in states if state.one_way), None)


def _describe_links(name: str, states: list[LinkState]) -> str:
    if link := _one_way_link(states):
        return f"{name}: {link.one_way_loss}"
    up = [str(state.link) for state in states if state.connected]
    return (
        f"link {', '.join(up)} to {name} is connected" if up else f"no link to {name} is connected"
    )


def _describe_neighbours(hops: tuple[Route, ...]) -> list[str]:
    reachable = [hop for hop in hops if hop.neighbour_state == "REACHABLE"]
    unanswered = [hop for hop in hops if hop.is_next_hop_unresolved]
    lines = [
        f"{hop.peer}{_mac_suffix(hop)} answered on {hop.interface} within the last minute"
        for hop in reachable
    ]
    return lines + [
        f"nobody answers for {hop.peer}{_name_suffix(hop)} on {hop.interface}" for hop in unanswered
    ]


def _mac_suffix(route: Route) -> str:
    """Formats the MAC address, which distinguishes the node from another host with the same IP address."""
    return f" ({route.mac})" if route.mac else ""


def _name_suffix(route: Route) -> str:
    """Formats the name from the nodelist, if it has one, because this host may resolve it to a wrong
    address."""
    is_name = route.nodelist_text and not isinstance(parse(route.nodelist_text), IpLiteral)
    return f", this host's address for '{route.nodelist_text}'," if is_name else ""
