"""Probes for the names of the nodes, the routes to them, and the programs that set up the interfaces."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice, pairwise
from typing import NamedTuple

from hadoctor.collect.probe.configuration import corosync, lines
from hadoctor.collect.probe.gather import Probe, Recorded, optional
from hadoctor.collect.probe.query import ask
from hadoctor.collect.probe.systemd import enabled, show
from hadoctor.collect.probe.tasks import timed_resolve
from hadoctor.collect.probe.world import PlainOutput, Ran, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts import interfaces as addresses
from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.node.identity import Here, Identity
from hadoctor.facts.node.network import (
    Answer,
    LinkSetup,
    Names,
    NetworkRoute,
    NetworkRoutes,
    NetworkSetup,
    Route,
    Routes,
)
from hadoctor.facts.node.running import number
from hadoctor.model.address import Literal, Name, parse
from hadoctor.model.addresses import BITS, network
from hadoctor.model.corosync import Corosync
from hadoctor.source import Source

# The routes from this host to the other nodes, and its own networks. A live node answers with
# the JSON of `ip -j`, a support bundle with the plain text of `ip`.

ROUTES_MOST = 32
"""Maximum number of peers to check."""
_UNEXPECTED = Unknown("unexpected output of ip")
REJECTING_TYPES = {
    "blackhole": "Invalid argument",
    "prohibit": "Permission denied",
    "unreachable": "No route to host",
}
"""The types of routes that reject packets, each with the error message of `ip route get`."""
IPV4_TABLE = Recorded(
    "ip -j -4 route show scope link", " dev ", ("ip_route(_show_table_all)?",), plain=True
)
IPV6_TABLE = Recorded("ip -j -6 route show", "", ("ip_-6_route(_show_table_all)?",), plain=True)


class TableEntry(NamedTuple):
    """A route in the plain output of `ip route`. Values that it does not have are empty."""

    line: str
    rejecting_type: str
    """A key of REJECTING_TYPES."""
    destination: str
    """`default`, a network with its prefix length, or the address of a host."""
    interface: str
    gateway: str
    scope: str
    metric: int
    has_preference: bool


def read_table_entry(line: str) -> TableEntry:
    """Reads one line of `ip route`, which must have at least two words."""
    words = line.split()
    rejecting_type = words.pop(0) if words[0] in REJECTING_TYPES else ""
    options = dict(pairwise(words))
    return TableEntry(
        line,
        rejecting_type,
        words[0],
        options.get("dev", ""),
        options.get("via", ""),
        options.get("scope", ""),
        number(options.get("metric")),
        "pref" in words,
    )


def read_main_table(output: str, family: int) -> Iterator[TableEntry]:
    """Yields the main table's routes for IP version `family` from the plain output of `ip route`."""
    for line in output.splitlines():
        words = line.split()
        if len(words) < 2 or "table" in words:
            continue
        entry = read_table_entry(line)
        base = parse(entry.destination.partition("/")[0])
        # Only IPv6 routes have a preference.
        is_default = entry.destination == "default" and (family == 6 or not entry.has_preference)
        if is_default or (isinstance(base, Literal) and base.family == family):
            yield entry


def routes(world: World) -> Routes | Unknown:
    conf = corosync(world)
    if isinstance(conf, Unknown):
        return conf
    here = own_interfaces(world)
    if isinstance(here, Unknown):
        return here
    neighbours = ask(optional(world), "ip", "-j", "neigh")
    known = {} if isinstance(neighbours, Unknown) else _neighbour_table(neighbours)
    if isinstance(known, Unknown):
        return known
    found = []
    wanted = list(islice(pairs(world, conf, here), ROUTES_MOST))
    said = world.each(
        lambda r: world.run("ip", "-j", "route", "get", r.peer, "from", r.own), wanted
    )
    for route, ran in zip(wanted, said, strict=True):
        if isinstance(ran, Unknown):
            return ran
        way = _complete_route(route, ran)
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
    asked = (
        names(world) if any(isinstance(parse(entry.text), Name) for entry in entries) else Names(())
    )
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


def _complete_route(route: Route, result: Ran) -> Route | Unknown:
    """Returns `route` with the next hop or the error that `ip route get` reports for it."""
    if not result.ok:
        return _refused(route, result.err)
    if isinstance(result, PlainOutput):
        entry = read_table_entry(result.out)
        return route._replace(interface=entry.interface, gateway=entry.gateway)
    return read_route(route, result.out)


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


def _neighbour_table(result: Ran) -> dict[tuple[str, str], tuple[str, str]] | Unknown:
    read = read_plain_neighbours if isinstance(result, PlainOutput) else read_neighbours
    return read(result.out)


def read_plain_neighbours(output: str) -> dict[tuple[str, str], tuple[str, str]]:
    """Returns the state and hardware address in the output of `ip neigh`, by address and interface."""
    neighbours = {}
    for words in filter(None, map(str.split, output.splitlines())):
        options = dict(pairwise(words))
        neighbours[words[0], options.get("dev", "")] = words[-1], options.get("lladdr", "")
    return neighbours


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
    network_routes: list[NetworkRoute] = []
    for family, table in ((4, IPV4_TABLE), (6, IPV6_TABLE)):
        result = ask(world, *table.line.split())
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


# Resolves the names in corosync.conf as the node does.

NAMES_MOST = 64
"""Maximum number of names to resolve; a hostile nodelist could have thousands."""


def names(world: World) -> Names | Unknown:
    hostname = world.read("/proc/sys/kernel/hostname", 256)
    own = "" if isinstance(hostname, Unknown) else hostname.decode("utf-8", "replace").strip()
    conf = corosync(world)
    wanted = [own, *(() if isinstance(conf, Unknown) else _named(conf))]
    several = list(dict.fromkeys(n.lower() for n in wanted if isinstance(parse(n), Name)))[
        :NAMES_MOST
    ]
    if world.instant or not several:
        return Names(tuple(_ask(world, name) for name in several))
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(16) as pool:
        return Names(tuple(pool.map(lambda name: _ask(world, name), several)))


def _named(conf: Corosync) -> list[str]:
    entries = [
        e for node in conf.nodes for e in (*node.addresses.values(), node.name) if e is not None
    ]
    server = conf.text("quorum.device.net.host")
    return [
        text for text in (*(entry.text for entry in entries), server) if text and "%" not in text
    ]


def _ask(world: World, name: str) -> Answer:
    timed = world.on_node(timed_resolve, name)
    found, seconds = (timed, 0.0) if isinstance(timed, Unknown) else timed
    if isinstance(found, Unknown):
        return Answer(name, (), found.why, seconds, found.kind is Missing.NO_ANSWER)
    return Answer(name, found, "", seconds)


# The programs that bring up the interfaces of the cluster's links.

WAITS = (
    "NetworkManager-wait-online.service",
    "systemd-networkd-wait-online.service",
    "ifupdown-wait-online.service",
    "networking.service",
    "network.service",
    "wicked.service",
    "wickedd.service",
)
IFUPDOWN = "/etc/network/interfaces"


def network_setup(world: World) -> NetworkSetup | Unknown:
    used = cluster_interfaces(world)
    if isinstance(used, Unknown):
        return used
    shown = show(world, WAITS, ("UnitFileState", "ActiveState"))
    units = {} if isinstance(shown, Unknown) else shown
    stanzas = read_interfaces(_interfaces_files(world))
    return NetworkSetup(
        tuple(_setup(world, interface, stanzas) for interface in used),
        tuple(u for u, p in units.items() if enabled(p.get("UnitFileState", "")) is not False),
        not isinstance(shown, Unknown),
    )


def cluster_interfaces(world: World) -> list[Interface] | Unknown:
    """The interfaces with an address in the nodelist."""
    conf = corosync(world)
    if isinstance(conf, Unknown):
        return conf
    here = own_interfaces(world)
    if isinstance(here, Unknown):
        return here
    used = []
    for interface in here.interfaces:
        own = {address.literal for address in interface.addresses if here.own(address.literal)}
        if any(parse(e.text) in own for node in conf.nodes for e in node.addresses.values()):
            used.append(interface)
    return used


def _setup(
    world: World, interface: Interface, stanzas: dict[str, tuple[str, str, str]]
) -> LinkSetup:
    name = interface.name
    link = dict(_pairs(lines(world.read(f"/run/systemd/netif/links/{interface.number}", 16384))))
    if link.get("ADMIN_STATE", "unmanaged") not in ("unmanaged", "initialized", "pending"):
        origin = link.get("NETWORK_FILE", "")
        drop_ins = link.get("NETWORK_FILE_DROPINS", "").strip('"').split()
        for path in (origin, *drop_ins):
            for line in lines(world.read(path, 65536)) if path.startswith("/") else ():
                if re.match(r"\s*RequiredForOnline\s*=\s*(no|false|0|off)\b", line, re.I):
                    return LinkSetup(name, "networkd", False, True, path, line.strip())
        return LinkSetup(name, "networkd", origin=origin)
    device = dict(
        _pairs(lines(world.read(f"/run/NetworkManager/devices/{interface.number}", 16384)))
    )
    if device.get("managed") in ("true", "1"):
        return LinkSetup(name, "NetworkManager")
    if name in stanzas:
        kind, path, line = stanzas[name]
        return LinkSetup(name, "ifupdown", kind == "allow-hotplug", False, path, line)
    return LinkSetup(name)


def _pairs(text: list[str]) -> Iterator[tuple[str, str]]:
    for line in text:
        name, mark, value = line.partition("=")
        if mark:
            yield name.strip(), value.strip()


def _interfaces_files(world: World) -> Iterator[tuple[str, list[str]]]:
    yield IFUPDOWN, lines(world.read(IFUPDOWN, 65536))
    folder = f"{IFUPDOWN}.d"
    names = world.names(folder)
    # ifup only accepts names with letters, digits, dashes and underscores.
    for name in () if isinstance(names, Unknown) else names:
        if re.fullmatch(r"[\w-]+", name, re.ASCII):
            yield f"{folder}/{name}", lines(world.read(f"{folder}/{name}", 65536))


def read_interfaces(files: Iterator[tuple[str, list[str]]]) -> dict[str, tuple[str, str, str]]:
    """interfaces(5): `auto` or `allow-hotplug` for each interface, with file and line; `auto` wins
    if there are both."""
    found: dict[str, tuple[str, str, str]] = {}
    for path, text in files:
        for line in text:
            words = line.split()
            word = words[0] if words else ""
            if word in ("auto", "allow-auto", "allow-hotplug"):
                kind = "allow-hotplug" if word == "allow-hotplug" else "auto"
                for name in words[1:]:
                    if kind == "auto" or name not in found:
                        found[name] = (kind, path, line.strip())
    return found


PROBES = (
    Probe(Routes, "routes", routes, in_bundle=True),
    Probe(NetworkRoutes, "networks", networks, in_bundle=True),
    Probe(Names, "names", names, in_bundle=True),
    Probe(NetworkSetup, "network at boot", network_setup),
)


READS = (
    r"ip -j (addr|route get \S+ from \S+)",
    Recorded("ip -j neigh", "", ("ip_(-s_-s_neigh_show|n_show|-stats_neighbor)",), plain=True),
    IPV4_TABLE,
    IPV6_TABLE,
)
