"""Which nodes of the nodelist are missing from corosync's ring."""

from __future__ import annotations

from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.routes import Route, Routes
from hadoctor.facts.node.running import RunningMap
from hadoctor.model.address import Literal, parse
from hadoctor.util.record import NamedTuple


class Absent(NamedTuple):
    name: str
    said: str
    """More details about it."""
    line: str
    routes: tuple[Route, ...]
    """Those to it without a router: only they tell whether its host is up."""
    one_way: bool
    """Whether its packets arrive here, but ours do not arrive there."""
    connected: bool = False
    """Whether its corosync answers knet's pings."""


def absent(
    running: RunningMap, links: KnetLinks | None, routes: Routes | None = None
) -> tuple[Absent, ...]:
    """The nodes in the nodelist that are not members, except those whose ID is unknown."""
    members = {m.nodeid: m for m in running.members}
    found: list[Absent] = []
    # Only possible once the daemon knows at least itself.
    for node in running.nodes if running.joined else ():
        if node.nodeid and node.nodeid not in running.joined:
            left = members.get(node.nodeid)
            key = f"members.{node.nodeid}.status"
            line = next((running.line(k) for k in running.keys if k.endswith("." + key)), key)
            seen = "has left" if left else "has not been seen since corosync started here"
            own = [one for one in (links.links if links else ()) if one.nodeid == node.nodeid]
            ways = [r for r in (routes.routes if routes else ()) if running.owner(r.listed) == node]
            direct = tuple(one for one in ways if not one.gateway)
            text = f"{node.name} {seen}{_links(own)}{_neighbours(direct)}"
            # A netmask that is too long shows only in this.
            text += "".join(
                f"; packets to {r.peer} go through {r.gateway}" for r in ways if r.gateway
            )
            one_way, connected = _one_way(own) is not None, any(one.connected for one in own)
            found.append(Absent(node.name, text, line, direct, one_way, connected))
    return tuple(found)


def _one_way(own: list[LinkState]) -> LinkState | None:
    if any(one.connected for one in own):
        return None
    return next((one for one in own if one.one_way), None)


def _links(own: list[LinkState]) -> str:
    if not own:
        return ""
    up = [str(one.link) for one in own if one.connected]
    if link := _one_way(own):
        return f": {link.one_way_loss}"
    if not up:
        return ", and no link to it is connected"
    return f", although link {', '.join(up)} to it is connected"


def _neighbours(hops: tuple[Route, ...]) -> str:
    there = [one for one in hops if one.neighbour == "REACHABLE"]
    mute = [one for one in hops if one.unanswered]
    # The kernel considers a neighbour reachable until 45 s after its last answer.
    told = [
        f"{one.peer}{_mac(one)} answered on {one.interface} within the last minute" for one in there
    ]
    told += [f"nobody answers for {one.peer}{_name(one)} on {one.interface}" for one in mute]
    return "".join(f"; {text}" for text in told)


def _mac(route: Route) -> str:
    """It tells the node from another host with the same address."""
    return f" ({route.mac})" if route.mac else ""


def _name(route: Route) -> str:
    """If the nodelist has a name, this host may have a wrong address for it."""
    is_name = route.written and not isinstance(parse(route.written), Literal)
    return f", this host's address for '{route.written}'," if is_name else ""
