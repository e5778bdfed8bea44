"""Which nodes of the nodelist are missing from corosync's ring."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.routes import Route, Routes
from hadoctor.facts.node.running import RunningMap, RunningNode
from hadoctor.model.address import Literal, parse


class Absent(NamedTuple):
    name: str
    said: str
    """A few words that begin with its name."""
    line: str
    routes: tuple[Route, ...]
    """Those to it without a router: only they tell whether its host is up."""
    one_way: bool
    """Whether its packets arrive here, but ours do not arrive there."""
    connected: bool = False
    """Whether its corosync answers knet's pings."""
    details: tuple[tuple[str, str], ...] = ()
    """What else was seen, each with the command that shows it."""


class Alive(NamedTuple):
    """The data of a finding about missing nodes that have all given a sign of life."""

    names: tuple[str, ...]


def absent(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None = None
) -> tuple[Absent, ...]:
    """The nodes in the nodelist that are not members, except those whose ID is unknown."""
    # Only possible once the daemon knows at least itself.
    nodes = running.nodes if running.joined else ()
    gone = (node for node in nodes if node.nodeid and node.nodeid not in running.joined)
    return tuple(_described(node, running, links, routes) for node in gone)


def others(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> tuple[Absent, ...]:
    """All other nodes, for a corosync without a ring; one without a name if none is known."""
    nodes = (node for node in running.nodes if node != running.own)
    found = tuple(_described(node, running, links, routes) for node in nodes)
    return found or (Absent("another node", "", "", (), one_way=False),)


def _described(
    node: RunningNode, running: RunningMap, links: KnetLinks | None, routes: Routes | None
) -> Absent:
    key = f"members.{node.nodeid}.status"
    line = next((running.line(k) for k in running.keys if k.endswith("." + key)), key)
    left = running.member(node.nodeid)
    seen = "has left" if left else "has not been seen since corosync started here"
    own = [one for one in (links.links if links else ()) if one.nodeid == node.nodeid]
    ways = [r for r in (routes.routes if routes else ()) if running.owner(r.listed) == node]
    direct = tuple(one for one in ways if not one.gateway)
    details = (
        *((("knet", _links(node.name, own)),) if own else ()),
        *(("ip neigh", text) for text in _neighbours(direct)),
        # A netmask that is too long shows only in this.
        *(("ip route", f"packets to {r.peer} go through {r.gateway}") for r in ways if r.gateway),
    )
    one_way, connected = _one_way(own) is not None, any(one.connected for one in own)
    return Absent(node.name, f"{node.name} {seen}", line, direct, one_way, connected, details)


def _one_way(own: list[LinkState]) -> LinkState | None:
    if any(one.connected for one in own):
        return None
    return next((one for one in own if one.one_way), None)


def _links(name: str, own: list[LinkState]) -> str:
    if link := _one_way(own):
        return f"{name}: {link.one_way_loss}"
    up = [str(one.link) for one in own if one.connected]
    return (
        f"link {', '.join(up)} to {name} is connected" if up else f"no link to {name} is connected"
    )


def _neighbours(hops: tuple[Route, ...]) -> list[str]:
    there = [one for one in hops if one.neighbour == "REACHABLE"]
    mute = [one for one in hops if one.unanswered]
    # The kernel considers a neighbour reachable until 45 s after its last answer.
    told = [
        f"{one.peer}{_mac(one)} answered on {one.interface} within the last minute" for one in there
    ]
    return told + [f"nobody answers for {one.peer}{_name(one)} on {one.interface}" for one in mute]


def _mac(route: Route) -> str:
    """It tells the node from another host with the same address."""
    return f" ({route.mac})" if route.mac else ""


def _name(route: Route) -> str:
    """If the nodelist has a name, this host may have a wrong address for it."""
    is_name = route.written and not isinstance(parse(route.written), Literal)
    return f", this host's address for '{route.written}'," if is_name else ""
