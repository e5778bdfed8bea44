"""The routes from this host to the other nodes, and its own networks."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from hadoctor.facts import Unknown
from hadoctor.facts import interfaces as addresses
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.here import Here
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.names import Names
from hadoctor.facts.node.routes import NetworkRoute, NetworkRoutes, Route, Routes
from hadoctor.model.address import Literal, Name, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.network import BITS, network
from hadoctor.probe.configuration import corosync
from hadoctor.probe.gather import Probe
from hadoctor.probe.names import names
from hadoctor.probe.query import ask
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World
from hadoctor.source import Source

MOST = 32
"""Maximum number of peers to check."""
_UNEXPECTED = Unknown("unexpected output of ip")


def routes(world: World) -> Routes | Unknown:
    conf = corosync(world)
    if isinstance(conf, Unknown):
        return conf
    here = own_interfaces(world)
    if isinstance(here, Unknown):
        return here
    neighbours = ask(optional(world), "ip", "-j", "neigh")
    known = {} if isinstance(neighbours, Unknown) else read_neighbours(neighbours.out)
    if isinstance(known, Unknown):
        return known
    found = []
    wanted = list(islice(pairs(world, conf, here), MOST))
    said = world.each(
        lambda r: world.run("ip", "-j", "route", "get", r.peer, "from", r.own), wanted
    )
    for route, ran in zip(wanted, said, strict=True):
        if isinstance(ran, Unknown):
            return ran
        way = read_route(route, ran.out) if ran.ok else _refused(route, ran.err)
        if isinstance(way, Unknown):
            return way
        state, mac = known.get((way.gateway or way.peer, way.interface), ("", ""))
        found.append(way._replace(neighbour=state, mac=mac))
    return Routes(tuple(found))


def own_interfaces(world: World) -> Interfaces | Unknown:
    ran = ask(world, "ip", "-j", "addr")
    if isinstance(ran, Unknown):
        return ran
    return addresses.read(Source("ip -j addr", ran.out.encode("utf-8", "replace")))


def pairs(world: World, conf: Corosync, interfaces: Interfaces) -> Iterator[Route]:
    """From each own address to each peer on the same link."""
    entries = [entry for node in conf.nodes for entry in node.addresses.values()]
    asked = names(world) if any(isinstance(parse(e.text), Name) for e in entries) else Names(())
    # The host's addresses show which node it is: packets can only leave from these.
    here = Here(interfaces, Identity(""), Names(()) if isinstance(asked, Unknown) else asked)
    nodes = [
        {n: (e.text, here.address(e, conf.families)) for n, e in node.addresses.items()}
        for node in conf.nodes
    ]
    mine = [node for node in nodes if any(interfaces.own(found) for _, found in node.values())]
    if len(mine) != 1:
        return
    for link, (_, own) in mine[0].items():
        local = interfaces.own(own)
        if not isinstance(own, Literal) or local is None:
            continue
        for node in nodes:
            text, peer = node.get(link, ("", None))
            if node is not mine[0] and isinstance(peer, Literal) and peer.family == own.family:
                near = network(peer, local.length) == local.network
                expected = local.interface if near and local.length < BITS[own.family] else ""
                written = text if text != str(peer) else ""
                yield Route(link, str(own), str(peer), expected=expected, written=written)


def read_route(route: Route, said: str) -> Route | Unknown:
    """The first route in the output of `ip -j route get`."""
    import json

    try:
        found = json.loads(said)
        first = found[0]
        return route._replace(
            interface=str(first.get("dev", "")), gateway=str(first.get("gateway", ""))
        )
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        return _UNEXPECTED


def read_neighbours(said: str) -> dict[tuple[str, str], tuple[str, str]] | Unknown:
    """State and hardware address, by address and interface."""
    import json

    try:
        found = json.loads(said or "[]")
    except (ValueError, RecursionError):
        return _UNEXPECTED
    known = {}
    for one in found if isinstance(found, list) else []:
        if isinstance(one, dict) and isinstance(one.get("state"), list):
            place = str(one.get("dst", "")), str(one.get("dev", ""))
            known[place] = " ".join(map(str, one["state"])), str(one.get("lladdr", ""))
    return known


def _refused(route: Route, said: str) -> Route | Unknown:
    """`RTNETLINK answers: Network is unreachable`. Other errors are not about the route."""
    last = said.strip().rpartition("\n")[2]
    if not last.startswith(("RTNETLINK answers: ", "Error: ")):
        return Unknown(f"ip route get: {last or 'no answer'}")
    why = last.rpartition(": ")[2].lower()
    # The kernel's message for a route of type blackhole.
    return route._replace(
        why="a blackhole route" if why == "invalid argument" else why,
        forbidden=why in ("invalid argument", "permission denied", "no route to host"),
    )


def networks(world: World) -> NetworkRoutes | Unknown:
    found: list[NetworkRoute] = []
    for command in (
        ("ip", "-j", "-4", "route", "show", "scope", "link"),
        ("ip", "-j", "-6", "route", "show"),
    ):
        ran = ask(world, *command)
        some = ran if isinstance(ran, Unknown) else read_networks(ran.out)
        if isinstance(some, Unknown):
            return some
        found += some
    return NetworkRoutes(tuple(found))


def read_networks(said: str) -> list[NetworkRoute] | Unknown:
    """Without IPv6 the output is empty. A host route has no prefix length."""
    import json

    try:
        found = json.loads(said or "[]")
    except (ValueError, RecursionError):
        return _UNEXPECTED
    return [
        NetworkRoute(one["dst"], one["dev"])
        for one in (found if isinstance(found, list) else [])
        if isinstance(one, dict)
        and isinstance(one.get("dst"), str)
        and isinstance(one.get("dev"), str)
        and "/" in one["dst"]
    ]


READS = (r"ip -j (addr|neigh|route get \S+ from \S+|-4 route show scope link|-6 route show)",)
PROBES = (
    Probe(Routes, "routes", routes, in_bundle=True),
    Probe(NetworkRoutes, "networks", networks, in_bundle=True),
)
