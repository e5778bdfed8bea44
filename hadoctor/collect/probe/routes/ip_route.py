"""Finds the routes from this host to the other nodes, and its own networks. A live node answers with the
JSON of `ip -j`, a support bundle with the plain text of `ip`."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice, pairwise
from typing import NamedTuple

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.declarations import BundledCommand
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.routes.names import resolve_names
from hadoctor.collect.probe.world import CommandResult, PlainOutput, World
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.routing import NetworkRoute, NetworkRoutes, Route, Routes
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.networks import ADDRESS_BITS, network

ROUTES_MAX = 32
"""Maximum number of peers to check."""
_UNEXPECTED = Unknown("unexpected output of ip")
REJECTING_TYPES = {
    "blackhole": "Invalid argument",
    "prohibit": "Permission denied",
    "unreachable": "No route to host",
}
"""The types of routes that reject packets, each with the error message of `ip route get`."""
IPV4_TABLE = BundledCommand(
    "ip -j -4 route show scope link", " dev ", ("ip_route(_show_table_all)?",), is_plain_text=True
)
IPV6_TABLE = BundledCommand(
    "ip -j -6 route show", "", ("ip_-6_route(_show_table_all)?",), is_plain_text=True
)


class RouteTableEntry(NamedTuple):
    """A route in the plain output of `ip route`. Values that it does not have are empty."""

    line: str
    rejecting_type: str
    """A key of REJECTING_TYPES if the route rejects packets."""
    destination: str
    """`default`, a network with its prefix length, or the address of a host."""
    interface: str
    gateway: str
    scope: str
    metric: int
    has_preference: bool
    """Whether the line has `pref`, which only IPv6 routes have."""


def read_table_entry(line: str) -> RouteTableEntry:
    """Reads one line of `ip route`, which must have at least two words."""
    words = line.split()
    rejecting_type = words.pop(0) if words[0] in REJECTING_TYPES else ""
    options = dict(pairwise(words))
    return RouteTableEntry(
        line=line,
        rejecting_type=rejecting_type,
        destination=words[0],
        interface=options.get("dev", ""),
        gateway=options.get("via", ""),
        scope=options.get("scope", ""),
        metric=parse_unsigned(options.get("metric")),
        has_preference="pref" in words,
    )


def read_main_table(output: str, family: int) -> Iterator[RouteTableEntry]:
    """Yields the main table's routes for IP version `family` from the plain output of `ip route`."""
    for line in output.splitlines():
        words = line.split()
        if len(words) < 2 or "table" in words:
            continue
        entry = read_table_entry(line)
        base = parse(entry.destination.partition("/")[0])
        # `default` does not show its IP version, and `table all` lists both. Only IPv6 routes have a
        # preference, so such a default route is not one of IPv4.
        is_default = entry.destination == "default" and (family == 6 or not entry.has_preference)
        if is_default or (isinstance(base, IpLiteral) and base.family == family):
            yield entry


def routes(world: World) -> Routes | Unknown:
    conf = read_corosync_conf(world)
    if isinstance(conf, Unknown):
        return conf
    interfaces = own_interfaces(world)
    if isinstance(interfaces, Unknown):
        return interfaces
    neighbours = run_checked(best_effort(world), "ip", "-j", "neigh")
    neighbour_table = {} if isinstance(neighbours, Unknown) else _neighbour_table(neighbours)
    if isinstance(neighbour_table, Unknown):
        return neighbour_table
    completed = []
    wanted = list(islice(peer_routes(world, conf, interfaces), ROUTES_MAX))
    results = world.each(
        lambda route: world.run("ip", "-j", "route", "get", route.peer, "from", route.source),
        wanted,
    )
    for route, result in zip(wanted, results, strict=True):
        if isinstance(result, Unknown):
            return result
        resolved = _complete_route(route, result)
        if isinstance(resolved, Unknown):
            return resolved
        state, mac = neighbour_table.get(
            (resolved.gateway or resolved.peer, resolved.interface), ("", "")
        )
        completed.append(resolved._replace(neighbour_state=state, mac=mac))
    return Routes(tuple(completed))


def peer_routes(world: World, conf: Corosync, interfaces: Interfaces) -> Iterator[Route]:
    """Yields a route, without its next hop, from each of this node's addresses to each peer on the same
    link."""
    entries = [entry for node in conf.nodes for entry in node.addresses.values()]
    resolved = (
        resolve_names(world)
        if any(isinstance(parse(entry.text), HostName) for entry in entries)
        else Names(())
    )
    # `LocalNodeFinder` only turns the nodelist's entries into addresses here, so it needs no host name.
    # This host is the node that has one of its addresses, as packets can only leave from these.
    host = LocalNodeFinder(
        interfaces, Identity(""), Names(()) if isinstance(resolved, Unknown) else resolved
    )
    nodes = [
        {
            link: (entry.text, host.address(entry, conf.families))
            for link, entry in node.addresses.items()
        }
        for node in conf.nodes
    ]
    own_nodes = [
        node
        for node in nodes
        if any(interfaces.find_address(address) for _, address in node.values())
    ]
    if len(own_nodes) != 1:
        return
    for link, (_, source) in own_nodes[0].items():
        local = interfaces.find_address(source)
        if not isinstance(source, IpLiteral) or local is None:
            continue
        for node in nodes:
            text, peer = node.get(link, ("", None))
            if (
                node is not own_nodes[0]
                and isinstance(peer, IpLiteral)
                and peer.family == source.family
            ):
                on_link = network(peer, local.prefix_length) == local.network
                # A peer in the same network should be reached through this address's interface. A /32 or
                # /128 has no such network.
                expected = (
                    local.interface
                    if on_link and local.prefix_length < ADDRESS_BITS[source.family]
                    else ""
                )
                nodelist_text = text if text != str(peer) else ""
                yield Route(
                    link,
                    str(source),
                    str(peer),
                    expected_interface=expected,
                    nodelist_text=nodelist_text,
                )


def _complete_route(route: Route, result: CommandResult) -> Route | Unknown:
    """Returns `route` with the next hop or the error that `ip route get` reports for it."""
    if not result.ok:
        return _add_route_error(route, result.err)
    if isinstance(result, PlainOutput):
        entry = read_table_entry(result.out)
        return route._replace(interface=entry.interface, gateway=entry.gateway)
    return read_route(route, result.out)


def read_route(route: Route, output: str) -> Route | Unknown:
    """Returns `route` with the interface and gateway of the first route in the output of `ip -j route
    get`."""
    import json

    try:
        entries = json.loads(output)
        first = entries[0]
        return route._replace(
            interface=str(first.get("dev", "")), gateway=str(first.get("gateway", ""))
        )
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        return _UNEXPECTED


def _neighbour_table(result: CommandResult) -> dict[tuple[str, str], tuple[str, str]] | Unknown:
    read = read_plain_neighbours if isinstance(result, PlainOutput) else read_neighbours
    return read(result.out)


def read_plain_neighbours(output: str) -> dict[tuple[str, str], tuple[str, str]]:
    """Returns the state and hardware address in the output of `ip neigh`, by address and interface."""
    neighbours = {}
    for words in filter(None, map(str.split, output.splitlines())):
        options = dict(pairwise(words))
        neighbours[words[0], options.get("dev", "")] = words[-1], options.get("lladdr", "")
    return neighbours


def read_neighbours(output: str) -> dict[tuple[str, str], tuple[str, str]] | Unknown:
    """Returns the state and hardware address in the output of `ip -j neigh`, by address and interface."""
    import json

    try:
        entries = json.loads(output or "[]")
    except (ValueError, RecursionError):
        return _UNEXPECTED
    if not isinstance(entries, list):
        return {}
    neighbours = {}
    for entry in entries:
        if isinstance(entry, dict) and isinstance(entry.get("state"), list):
            key = str(entry.get("dst", "")), str(entry.get("dev", ""))
            neighbours[key] = " ".join(map(str, entry["state"])), str(entry.get("lladdr", ""))
    return neighbours


def _add_route_error(route: Route, errors: str) -> Route | Unknown:
    """Returns `route` with the kernel's error, such as `RTNETLINK answers: Network is unreachable`. Other
    errors are not about the route, and give Unknown."""
    last = errors.strip().rpartition("\n")[2]
    if not last.startswith(("RTNETLINK answers: ", "Error: ")):
        return Unknown(f"ip route get: {last or 'no answer'}")
    why = last.rpartition(": ")[2].lower()
    # "Invalid argument" is the kernel's message for a route of type blackhole.
    return route._replace(
        why_unreachable="a blackhole route" if why == "invalid argument" else why,
        forbidden=why in ("invalid argument", "permission denied", "no route to host"),
    )


def host_networks(world: World) -> NetworkRoutes | Unknown:
    network_routes: list[NetworkRoute] = []
    for family, table in ((4, IPV4_TABLE), (6, IPV6_TABLE)):
        result = run_checked(world, *table.line.split())
        if isinstance(result, Unknown):
            return result
        is_plain = isinstance(result, PlainOutput)
        entries = read_plain_networks(result.out, family) if is_plain else read_networks(result.out)
        if isinstance(entries, Unknown):
            return entries
        network_routes += entries
    return NetworkRoutes(tuple(network_routes))


def read_plain_networks(output: str, family: int) -> list[NetworkRoute]:
    """Returns the routes to networks in the plain output of `ip route`; for IPv4, only those with
    scope link."""
    return [
        NetworkRoute(entry.destination, entry.interface)
        for entry in read_main_table(output, family)
        if (family == 6 or entry.scope == "link") and entry.interface and "/" in entry.destination
    ]


def read_networks(output: str) -> list[NetworkRoute] | Unknown:
    """Returns the routes to networks in the output of `ip -j route`, which is empty for IPv6 if that is
    disabled. Host routes, which have no prefix length, are left out."""
    import json

    try:
        entries = json.loads(output or "[]")
    except (ValueError, RecursionError):
        return _UNEXPECTED
    if not isinstance(entries, list):
        return []
    return [
        NetworkRoute(entry["dst"], entry["dev"])
        for entry in entries
        if isinstance(entry, dict)
        and isinstance(entry.get("dst"), str)
        and isinstance(entry.get("dev"), str)
        and "/" in entry["dst"]
    ]
