"""Finds on the node what each service needs, and whether this node has it. This module also runs under
Python 3.6.

`inspect_services` checks what the node's own files name, and measures the footprints of the services that
run here. `check_footprints` then checks the footprints from all nodes."""

from __future__ import annotations

import binascii
import os
import re
import time
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from hadoctor.collect.probe.tasks.destinations import (
    is_server_address,
    named_destinations,
    resolve_hosts,
    source_address,
    why_unreachable,
)
from hadoctor.collect.probe.tasks.libraries import Linker
from hadoctor.collect.probe.tasks.local_files import LocalFiles
from hadoctor.collect.probe.tasks.paths import (
    FILE,
    FOLDER,
    account_ids,
    inspect_path,
    user_and_group_ids,
)
from hadoctor.collect.probe.tasks.process_footprint import (
    FootprintMeter,
    is_privileged,
    with_own_memberships,
)
from hadoctor.collect.probe.tasks.processes import (
    PROCESSES_MAX,
    Process,
    listening_sockets,
    socket_inodes,
    tcp_connections,
    unix_listeners,
)
from hadoctor.collect.probe.tasks.resource_processes import ResourceProcesses
from hadoctor.collect.probe.tasks.service_sources import (
    UNIT_SOURCES,
    ServiceQuestion,
    ServiceSources,
)
from hadoctor.collect.probe.tasks.units import show_properties
from hadoctor.collect.probe.world import PROGRAM_FOLDERS, World
from hadoctor.facts.node.footprint import Destination, Footprint
from hadoctor.util.certificates import read_certificate

MEASURED = "its processes on the active node"
"""The origin of a need that no file names."""
CHAIN_MAX = 5
"""A file or folder with more certificates lists authorities, of which some may well have expired."""
CONNECTIONS_MAX = 32
_MISSING = "is missing"
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----([\w+/=\s]+)-----END")
_CERTIFICATE_SUFFIXES = (".pem", ".crt", ".cer", ".cert")


class CheckedNeed(NamedTuple):
    """The first fields of a `Need`. `kind` is the value of its `NeedKind`."""

    kind: str
    name: str
    origin: str = ""
    problem: str = ""
    prevents_start: bool = False
    value: str = ""
    lines: tuple[str, ...] = ()


class InspectedServices(NamedTuple):
    """The results for the services of a node, by the ID of the resource."""

    needs: dict[str, tuple[CheckedNeed, ...]]
    footprints: dict[str, Footprint]
    quorum_server: str
    """The address to which corosync-qdevice is connected, or an empty string."""


def inspect_services(
    world: World,
    questions: list[Any],
    hidden_folders: list[str],
    volatile_folders: list[str],
    floating: list[str],
    routes_move: bool,
) -> InspectedServices:
    """Inspects the services that are given as `ServiceQuestion`. `floating` has the floating addresses.
    `routes_move` says that a resource adds routes where it runs."""
    services, files = [ServiceQuestion(*fields) for fields in questions], LocalFiles(hidden_folders)
    units = show_properties(world, sorted({item.unit for item in services} - {""}), UNIT_SOURCES)
    sources = {
        item.id: ServiceSources(world, files, item, units.get(item.unit, [])) for item in services
    }
    processes = ResourceProcesses(services, sources)
    running = [sources[id_] for id_ in processes.by_resource]
    network = _Network(world, processes, running, floating, routes_move)
    named = {id_: named_destinations(texts.lines) for id_, texts in sources.items()}
    addresses = resolve_hosts(world, {item.host for own in named.values() for item in own})
    meter, footprints, needs = FootprintMeter(files, volatile_folders), {}, {}
    for service in services:
        own, texts = _sample(processes.by_resource.get(service.id, [])), sources[service.id]
        inodes = {inode for process in own for inode in socket_inodes(process.pid)}
        resolved = [item._replace(address=addresses[item.host]) for item in named[service.id]]
        footprint = meter.measure(own, texts, shares_files=service.shares_files)
        footprints[service.id] = footprint._replace(
            destinations=tuple(network.destinations(resolved, inodes))
        )
        needs[service.id] = [
            *_called(files, texts),
            *_certificates(files, texts, world.now()),
            *network.ports(inodes),
            *network.sockets(texts),
            *map(_host_need, (item for item in resolved if item.host != item.address)),
        ]
    servers = _server_needs(
        {id_: [item for item in own.destinations if item.place] for id_, own in footprints.items()}
    )
    checked = {id_: (*own, *servers[id_]) for id_, own in needs.items()}
    footprints = with_own_memberships(footprints, {id_: own.paths for id_, own in sources.items()})
    return InspectedServices(checked, footprints, network.quorum_server())


def _sample(processes: Sequence[Process]) -> list[Process]:
    """Returns the oldest and the newest processes. The newest serve clients, and may have loaded more."""
    return [*dict.fromkeys((*processes[:PROCESSES_MAX], *processes[-PROCESSES_MAX:]))]


def _called(files: LocalFiles, sources: ServiceSources) -> Iterator[CheckedNeed]:
    """Yields the commands, included files and modules that the scripts of a service need."""
    for name, origin in sources.commands.items():
        path = sources.find_command(name)
        is_refused = path and files.state(path).kind == FILE and "x" not in files.state(path).access
        problem = "cannot be executed" if is_refused else "" if path else _MISSING
        yield CheckedNeed("command", name, origin, problem)
    for path, origin in sources.includes.items():
        yield CheckedNeed("module", path, origin, "" if files.may_exist(path) else _MISSING)
    for name, origin in sources.imports.items():
        yield CheckedNeed("module", name, origin, "" if sources.find_module(name) else _MISSING)


def _certificates(files: LocalFiles, sources: ServiceSources, now: float) -> Iterator[CheckedNeed]:
    """Yields the certificates among the files that a service names, or that are in a folder for them."""
    for named, origin in sources.paths.items():
        is_store = files.state(named).kind == FOLDER and re.search("ssl|tls|cert|crt", named)
        inner = files.children(named) if is_store else []
        paths = [path for path in (named, *inner) if path.endswith(_CERTIFICATE_SUFFIXES)]
        if len(paths) > CHAIN_MAX:
            continue
        for path in paths:
            chain = _CERTIFICATE.findall(files.text(path) or "")
            problem = _validity_problem(chain[0], now) if 0 < len(chain) <= CHAIN_MAX else None
            if problem is not None:
                yield CheckedNeed("certificate", path, origin, problem)


def _validity_problem(encoded: str, now: float) -> str | None:
    """Returns why a certificate is not valid now; empty if it is, and None if it cannot be read."""
    try:
        certificate = read_certificate(binascii.a2b_base64(encoded))
    except ValueError:
        return None
    if certificate is None:
        return None
    if now > certificate.not_after:
        return time.strftime("expired on %Y-%m-%d", time.gmtime(certificate.not_after))
    # The clock of the node may be slow, and it is the client's that counts.
    if now + 86400 < certificate.not_before:
        return time.strftime("is not valid before %Y-%m-%d", time.gmtime(certificate.not_before))
    return ""


def _host_need(destination: Destination) -> CheckedNeed:
    problem = "" if destination.address else "does not resolve"
    return CheckedNeed("host", destination.host, destination.place, problem)


class _Network:
    """The sockets of this node."""

    def __init__(
        self,
        world: World,
        processes: ResourceProcesses,
        running: list[ServiceSources],
        floating: list[str],
        routes_move: bool,
    ) -> None:
        self._processes, self._floating, self._routes_move = processes, floating, routes_move
        self._running = running
        listeners = listening_sockets(world)
        self._listeners = {inode: item for inode, item in listeners if item.protocol == "tcp"}
        ports = {listener.port for listener in self._listeners.values()}
        self._outgoing = {
            inode: (local[0], remote)
            for inode, local, remote in tcp_connections(world)
            if local[1] not in ports
        }
        self._unix = {path: inode for inode, path in unix_listeners(world).items()}

    def ports(self, inodes: set[str]) -> Iterator[CheckedNeed]:
        for _, address, port in sorted(
            {self._listeners[inode] for inode in inodes & {*self._listeners}}
        ):
            yield CheckedNeed("port", str(port), MEASURED, value=address)

    def sockets(self, sources: ServiceSources) -> Iterator[CheckedNeed]:
        """Yields the unix sockets of other programs that a service names."""
        for path, origin in sources.paths.items():
            if path.endswith((".sock", ".socket")):
                inode = self._unix.get(path) or self._unix.get(re.sub("^/var/run/", "/run/", path))
                if not inode:
                    yield CheckedNeed("server", path, origin, "is not running")
                elif self._is_foreign(inode):
                    yield CheckedNeed("server", path, origin)

    def _is_foreign(self, inode: str) -> bool:
        """Returns whether a socket belongs to a program that neither the cluster nor a service starts."""
        unit = self._processes.foreign_unit(inode)
        if not unit:
            return unit is not None
        return not any(sources.starts(unit) for sources in self._running)

    def destinations(self, named: list[Destination], inodes: set[str]) -> Iterator[Destination]:
        """Yields the servers that a service names, and the others to which it has a connection."""
        connected = {self._outgoing[inode] for inode in inodes & {*self._outgoing}}
        origins = {remote: local for local, remote in sorted(connected)}
        for item in named:
            if is_server_address(item.address):
                origin = origins.pop((item.address, item.port), "")
                yield item._replace(is_outside_cluster=self._is_outside(item, origin))
        for (address, port), origin in [*origins.items()][:CONNECTIONS_MAX]:
            has_others = any(other != address and same == port for other, same in origins)
            item = Destination(address, port, address, "", f"port {port}" if has_others else "")
            is_outside = self._is_outside(item, origin)
            # On another node, the service may use that node's own address instead.
            is_own = source_address(address) == address and not is_loopback(address)
            if is_server_address(address) and (is_outside or not is_own):
                yield item._replace(is_outside_cluster=is_outside and not is_own)

    def _is_outside(self, server: Destination, origin: str) -> bool:
        """`origin` is the local address of an open connection to the server, if there is one."""
        source = source_address(server.address)
        if not {server.address, source, origin}.isdisjoint(self._floating):
            return False
        if source != server.address and not is_loopback(server.address):
            return not self._routes_move
        inodes = [inode for inode, item in self._listeners.items() if item.port == server.port]
        return bool(server.port) and all(self._is_foreign(inode) for inode in inodes)

    def quorum_server(self) -> str:
        daemons = (item for item in self._processes.all if item.name == "corosync-qdevic")
        inodes = {inode for process in daemons for inode in socket_inodes(process.pid)}
        return min(
            (self._outgoing[inode][1][0] for inode in inodes & {*self._outgoing}), default=""
        )


def is_loopback(address: str) -> bool:
    return address.startswith("127.") or address == "::1"


def _server_needs(destinations: dict[str, list[Destination]]) -> dict[str, list[CheckedNeed]]:
    """Returns whether this node reaches the servers of each resource. One server of a pool is enough."""
    outside = {
        id_: [item for item in own if item.is_outside_cluster] for id_, own in destinations.items()
    }
    reasons = why_unreachable(
        {(item.address, item.port) for own in outside.values() for item in own}
    )
    needs: dict[str, list[CheckedNeed]] = {id_: [] for id_ in outside}
    for id_, own in outside.items():
        served = {
            item.pool
            for item in destinations[id_]
            if not (item.is_outside_cluster and reasons[item.address, item.port])
        }
        for item in own:
            why = reasons[item.address, item.port]
            if not (why and item.pool and item.pool in served):
                problem = f"cannot be reached: {why}" if why else ""
                needs[id_].append(
                    CheckedNeed("server", item.endpoint, item.place or MEASURED, problem)
                )
    return needs


def check_footprints(
    world: World, footprints: dict[str, Any], hidden_folders: list[str]
) -> dict[str, tuple[CheckedNeed, ...]]:
    """Returns whether this node has what is in each footprint, which is given as nested lists."""
    files = LocalFiles(hidden_folders)
    linker, measured = Linker(files), {id_: Footprint(*own) for id_, own in footprints.items()}
    servers = _server_needs(
        {id_: [Destination(*item) for item in own.destinations] for id_, own in measured.items()}
    )
    return {
        id_: (*_code_needs(files, linker, own), *_account_needs(world, files, own), *servers[id_])
        for id_, own in measured.items()
    }


def _code_needs(files: LocalFiles, linker: Linker, footprint: Footprint) -> Iterator[CheckedNeed]:
    """Yields the programs and modules, and the libraries that this node's own copies of them lack."""
    present, is_same_version = [], True
    for path, real_path, has_capabilities in footprint.programs:
        elsewhere = (os.path.join(folder, os.path.basename(path)) for folder in PROGRAM_FOLDERS)
        own = files.any_version(path) or next(filter(files.may_exist, elsewhere), "")
        is_same_version = is_same_version and files.state(own or path).real_path == real_path
        present.append(own)
        if not own:
            yield CheckedNeed("program", path, MEASURED, _MISSING)
        elif has_capabilities and files.state(own).kind == FILE and not is_privileged(own):
            yield CheckedNeed("program", path, MEASURED, "lacks its file capabilities (see getcap)")
    for path in footprint.modules:
        own = files.any_version(path)
        present.append(own)
        # Another version of the program may have other modules.
        if own or is_same_version:
            yield CheckedNeed("module", path, MEASURED, "" if own else _MISSING)
    folders = [*filter(None, map(files.any_version, footprint.library_folders))]
    for name, user in linker.link(filter(None, present), folders).missing.items():
        was_removed = any(f"{file}.".startswith(f"{name}.") for file in footprint.deleted_libraries)
        yield CheckedNeed("library", name, user, _MISSING, was_removed)


def _account_needs(world: World, files: LocalFiles, footprint: Footprint) -> Iterator[CheckedNeed]:
    """Yields the users and groups, and the files that this node has, but does not let the user open."""
    names = {*(name for name, _ in footprint.users), *(item[0] for item in footprint.memberships)}
    group_names = [*footprint.groups, *(item[1] for item in footprint.memberships)]
    users, groups = account_ids(world, sorted(names), group_names)
    for name, owns_shared_files in footprint.users:
        if name not in users:
            yield CheckedNeed("user", name, MEASURED, _MISSING)
        elif owns_shared_files:
            yield CheckedNeed("user", name, MEASURED, value=str(users[name]))
    for name in footprint.groups:
        if name not in groups:
            yield CheckedNeed("group", name, MEASURED, _MISSING)
    for user, group, path in footprint.memberships:
        if user in users and groups.get(group) not in user_and_group_ids(user)[1]:
            purpose = f", which needs it for {path}" if path else ""
            yield CheckedNeed("membership", group, MEASURED, f"does not include {user}{purpose}")
    for path, user, access in footprint.open_files:
        # A missing file proves nothing, as the service may create it.
        if user in users and files.state(path).kind in (FILE, FOLDER):
            state = inspect_path(path, user, files.hidden_folders)
            if access not in state.access:
                problem = f"cannot be {'written' if access == 'w' else 'read'} by {user}"
                yield CheckedNeed("access", path, MEASURED, problem, lines=(state.detail,))
