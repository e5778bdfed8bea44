"""Finds out what clustered services listen on, and how long they are silent in a drill, which is a
failover test that puts a node on standby and brings it back.

* `services` is the probe for the services that run on this node.
* `pollers` measures how long an address or a port does not answer.
* `meter` chooses the addresses and ports of a drill, and reports their outages."""

from __future__ import annotations

import contextlib
import os
import posixpath
import re
import select
import socket
import struct
import threading
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.snapshot import NodeText, pacemaker_of
from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.gather import Probe, best_effort, ignoring_failures
from hadoctor.collect.probe.log import (
    own_name,
    present_stamp,
    read_actions,
    service_logs,
)
from hadoctor.collect.probe.logins import redis_paths
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.packets import SMALL_PING, echo_request, open_icmp_socket, reply_number
from hadoctor.collect.probe.service_tasks import read_refusal, redis_refusal, service_processes
from hadoctor.collect.probe.systemd import show_units
from hadoctor.collect.probe.world import Mounts, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.failures import FailedAction
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.firewall import RunningService, RunningServices
from hadoctor.model.address import IpLiteral
from hadoctor.model.pacemaker.agent_info import FloatingAddress, is_address
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import (
    ServiceEntry,
    catalogue_entry,
    floating_addresses_by_service,
    service_of,
    unit_name,
)
from hadoctor.target import DEFAULT_TARGETS

SERVICES_MAX = 100
SETTLE_SECONDS = 5.0
"""A service may refuse clients for this long after its start, as a proxy does until it has checked its
servers."""
_STARTERS = ("mysqld_safe", "mariadbd-safe", "pg_ctl", "rpc.nfsd")
"""Programs that only start the processes of a service."""


def running_services(world: World) -> RunningServices | Unknown:
    state = query_cluster(world)
    if isinstance(state, Unknown):
        return state
    candidates = [
        instance
        for instance in state.resources
        if instance.agent.startswith("systemd:") or catalogue_entry(instance.agent)
        if instance.managed and not (instance.is_in_transition or instance.failed)
    ]
    if not candidates or state.in_transition or state.maintenance:
        return RunningServices()
    name, cib = own_name(world, state), read_cib(world)
    if not world.root:
        return Unknown("the sockets of services need root to be read", Missing.NO_PERMISSION)
    pacemaker = pacemaker_of(cib, DEFAULT_TARGETS) if isinstance(cib, NodeText) else None
    if pacemaker is None:
        return cib if isinstance(cib, Unknown) else Unknown("the CIB cannot be read")
    busy = {without_instance_number(resource) for resource in state.pending_resources}
    here = {
        without_instance_number(instance.id) for instance in candidates if name in instance.nodes
    }
    resources = [resource for resource in pacemaker.services if resource.id in here - busy]
    local = {instance.id for instance in state.resources if name in instance.nodes}
    addresses = {
        top: tuple(str(ip.literal) for ip in ips if ip.resource.id in local)
        for top, ips in floating_addresses_by_service(pacemaker).items()
    }
    return _inspect(world, resources[:SERVICES_MAX], addresses) if resources else RunningServices()


def _inspect(
    world: World, resources: Sequence[Resource], addresses: Mapping[str, tuple[str, ...]]
) -> RunningServices | Unknown:
    unit_by_resource = {
        resource.id: unit_name(agent.type)
        for resource in resources
        # systemctl would take other names for options or patterns.
        if (agent := resource.agent) and agent.class_ == "systemd"
        if re.fullmatch(r"\w[\w@:.\\-]*", agent.type)
    }
    properties = "ActiveState", "SubState", "ControlGroup"
    shown = show_units(world, unit_by_resource.values(), properties) if unit_by_resource else {}
    if isinstance(shown, Unknown):
        return shown
    entries = [service_of(resource) for resource in resources]
    units = [shown.get(unit_by_resource.get(resource.id, ""), {}) for resource in resources]
    questions = [
        (
            unit.get("ControlGroup", ""),
            entry.processes,
            [] if entry.processes else [*map(int, entry.ports)],
        )
        for entry, unit in zip(entries, units, strict=True)
    ]
    # The last question is for all sockets of the host.
    processes = world.on_node(service_processes, [*questions, ("", (), None)])
    if isinstance(processes, Unknown):
        return processes
    services = []
    for resource, entry, unit, found in zip(resources, entries, units, processes, strict=False):
        restarts = unit.get("SubState", "").startswith("auto-restart")
        service = RunningService(
            resource.id,
            unit_by_resource.get(resource.id, ""),
            "auto-restart" if restarts else unit.get("ActiveState", ""),
            entry.processes if _has_usual_program(entry) else (),
            found.process_count,
            found.frozen,
            round(found.age, 1),
            bool(entry.processes or entry.ports),
            tuple(map(int, entry.ports)),
            bool(entry.ports and not entry.processes),
            bool(entry.replication and resource.promotable),
            found.listeners,
            addresses.get(resource.outermost.id, ()),
        )
        if service.is_down:
            service = _with_log(world, service)
        elif not service.frozen and service.age >= SETTLE_SECONDS:
            service = _with_refusal(ignoring_failures(world), service, resource, entry)
        services.append(service)
    return RunningServices(tuple(services), processes[-1].listeners)


def _has_usual_program(entry: ServiceEntry) -> bool:
    """Returns whether a service runs under the process names that hadoctor's catalogue of services lists for
    it. The CIB can name another program, such as valkey-server for Redis."""
    chosen = (posixpath.basename(path) for path in entry.binary if path in entry.from_cib)
    return all(name in (*entry.processes, *_STARTERS) for name in chosen)


def _with_log(world: World, service: RunningService) -> RunningService:
    # The service is down, but no monitor has failed yet.
    action = FailedAction(service.resource, "monitor", has_result=False)
    for log in read_actions(best_effort(world), [(action, present_stamp(world))]):
        if log.lines:
            lines = tuple(line.text for line in log.lines)
            return service._replace(logged=lines, log=log.lines[0].origin, ending=log.ending)
    return service


def _with_refusal(
    world: World, service: RunningService, resource: Resource, entry: ServiceEntry
) -> RunningService:
    """Adds whether a running service refuses clients. Redis is asked, as its log does not say."""
    if entry.replication == "redis":
        service = service._replace(refusal=_ask_redis(world, resource, entry))
        if not service.refusal:
            return service
    if not entry.refuses:
        return service
    places = service_logs(entry, world.measure(Mounts))._asdict()
    patterns = [entry.refuses, entry.recovers, entry.refusal_reasons]
    lines = world.on_node(read_refusal, service.unit, service.age, places, patterns)
    if isinstance(lines, Unknown) or not lines:
        return service
    logged = tuple(shorten_and_mask(line.text) for line in lines)
    return service._replace(logged=logged, log=lines[0].origin)


def _ask_redis(world: World, resource: Resource, entry: ServiceEntry) -> str:
    # Another socket than the agent's may belong to a server with another password.
    own, config = redis_paths(resource)
    sockets = entry.socket if config is None else (own,)
    answers = (world.on_node(redis_refusal, path, config) for path in sockets)
    return next((answer for answer in answers if isinstance(answer, str) and answer), "")


PROBES = (Probe(RunningServices, "running services", running_services),)


REQUEST_INTERVAL = 0.05
"""Seconds between requests."""


class Silence(NamedTuple):
    """The longest outage in a period. Times are in seconds."""

    longest: float
    """The longest time without a reply."""
    resolution: float
    """The longest time between two requests; shorter outages cannot be measured."""
    ended: bool = True
    """Whether a reply came after the longest silence."""

    @property
    def is_outage(self) -> bool:
        """Returns whether there was an outage: a silence that has not ended, or that is clearly longer than
        the time between two requests."""
        return not self.ended or self.longest > 2 * self.resolution


class Poller:
    """Sends echo requests to one address within a `with` block. If that is impossible, `why` has the
    reason."""

    def __init__(self, address: IpLiteral) -> None:
        self._ipv6 = address.family == 6
        self.target = (str(address), 0)
        self.request_times: list[float] = []
        """The time of each request, from time.monotonic."""
        self.reply_times: list[float] = []
        """The time of each reply."""
        self.why = ""
        self._mark = os.urandom(8)
        """Random bytes in each request, which identify the replies to it."""
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._work, daemon=True)

    def __enter__(self) -> Poller:
        try:
            # Not connected, as that would fix the source address, which may be the one that moves.
            self._socket = open_icmp_socket(ipv6=self._ipv6)
        except OSError as error:
            self.why = f"no echo requests can be sent: {(error.strerror or str(error)).lower()}"
            return self
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        if not self.why:
            self._thread.join(5 * REQUEST_INTERVAL + 1)
            self._socket.close()

    def _work(self) -> None:
        number, next_request = 0, time.monotonic()
        while not self._stop.is_set():
            now = time.monotonic()
            if now >= next_request:
                self._ask(number, now)
                number, next_request = (
                    (number + 1) % 0x10000,
                    max(next_request + REQUEST_INTERVAL, now),
                )
            ready, _, _ = select.select([self._socket], [], [], max(0.0, next_request - now))
            if ready:
                self._listen()

    def _ask(self, number: int, now: float) -> None:
        self.request_times.append(now)
        # Sending fails if there is no route or the host is down. That is part of the outage to measure, so
        # the error is ignored.
        with contextlib.suppress(OSError):
            request = echo_request(self._mark, number, SMALL_PING, ipv6=self._ipv6)
            self._socket.sendto(request, socket.MSG_DONTWAIT, self.target)

    def _listen(self) -> None:
        try:
            data = self._socket.recv(2048, socket.MSG_DONTWAIT)
        except OSError:
            return
        if reply_number(self._mark, data, ipv6=self._ipv6) is not None:
            self.reply_times.append(time.monotonic())

    def silence(self, start: float, end: float) -> Silence | None:
        """Returns the longest silence between two values of time.monotonic, or None if the address had
        never replied before `start`."""
        return longest_silence(tuple(self.request_times), tuple(self.reply_times), start, end)


CONNECT_TIMEOUT = 0.5


class PortPoller(Poller):
    """Asks whether something listens on a TCP port, without ever opening a connection.

    The service must not notice: MariaDB blocks a host after 100 connections that send nothing. So the last
    packet of the handshake is delayed, and replaced by a reset, as in HAProxy's health checks."""

    def __init__(self, address: IpLiteral, port: int) -> None:
        super().__init__(address)
        self.target = (str(address), port)

    def __enter__(self) -> Poller:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join(5 * REQUEST_INTERVAL + 1)

    def _work(self) -> None:
        deadlines: dict[socket.socket, float] = {}
        next_request = time.monotonic()
        while not self._stop.is_set():
            now = time.monotonic()
            if now >= next_request:
                self.request_times.append(now)
                next_request = max(next_request + REQUEST_INTERVAL, now)
                with contextlib.suppress(OSError):
                    deadlines[self._connect()] = now + CONNECT_TIMEOUT
            _, ready, _ = select.select([], list(deadlines), [], max(0.0, next_request - now))
            for attempt in [s for s, deadline in deadlines.items() if s in ready or deadline < now]:
                with contextlib.suppress(OSError):
                    # This fails unless the port has answered.
                    attempt.getpeername()
                    self.reply_times.append(time.monotonic())
                attempt.close()
                del deadlines[attempt]
        for attempt in deadlines:
            attempt.close()

    def _connect(self) -> socket.socket:
        attempt = socket.socket(socket.AF_INET6 if self._ipv6 else socket.AF_INET)
        attempt.setblocking(False)
        attempt.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
        attempt.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        attempt.connect_ex(self.target)
        return attempt


def longest_silence(
    asked: Sequence[float], answered: Sequence[float], start: float, end: float
) -> Silence | None:
    """Returns the longest silence between `start` and `end`, given the times of all requests and
    replies."""
    before = [moment for moment in answered if moment <= start]
    if not before:
        return None
    times = [before[-1], *(moment for moment in answered if start < moment <= end)]
    reply_gaps = [later - earlier for earlier, later in pairwise(times)]
    final_gap = end - times[-1]
    requests = [moment for moment in asked if start - REQUEST_INTERVAL <= moment <= end]
    request_gaps = [later - earlier for earlier, later in pairwise(requests)]
    longest = max([*reply_gaps, final_gap])
    # The last silence is not an outage that continues if an earlier one was longer, or if it is so short
    # that the reply may still be on its way.
    ended = final_gap < max(reply_gaps, default=0.0) or final_gap < 4 * REQUEST_INTERVAL
    return Silence(longest, max(request_gaps, default=REQUEST_INTERVAL), ended)


WARM_UP = 0.5
"""Seconds of requests before the drill begins. Only the addresses and ports that reply then are measured."""
LISTEN_DELAY = 10.0
"""Seconds that a service may take to listen after Pacemaker has started it."""
PORTS_MAX = 2
"""Maximum number of ports to measure for each service and address."""
_LISTEN_SETTING = re.compile(rb"(?mi)^[^#\n]*?\b(?:bind|listen)[ \t]+(?:\S*:)?(\d{1,5})(?![\d.])")


class DrillOutage(NamedTuple):
    """How long a floating IP, or a port at it, did not answer."""

    resource: str
    address: str
    away: Silence | None = None
    """The outage when the node went on standby. None if it is unknown; see `why`."""
    back: Silence | None = None
    """The outage when the node returned from standby."""
    seen_from: str = ""
    """The node that sent the requests, and whether it had the address itself."""
    why: str = ""
    port: int = 0

    @property
    def target(self) -> str:
        return _endpoint(self.address, self.port)


class ProbedAddress(NamedTuple):
    resource: str
    address: IpLiteral
    port: int = 0
    """If this is set, `resource` is the service that listens there, and `address_resource` the floating IP."""
    address_resource: str = ""

    @property
    def target(self) -> str:
        return _endpoint(str(self.address), self.port)


def _endpoint(address: str, port: int) -> str:
    return address if not port else f"[{address}]:{port}" if ":" in address else f"{address}:{port}"


def floating_ips(pacemaker: Pacemaker) -> tuple[ProbedAddress, ...]:
    """Returns the floating IPs that have an address in the configuration and are not cloned."""
    addresses = []
    for resource in pacemaker.services:
        ip = FloatingAddress(resource) if is_address(resource) else None
        if ip is None or ip.depends_on_rule or ip.is_lvs_real_server or resource.clone is not None:
            continue
        if ip.literal is not None and not ip.literal.loopback:
            addresses.append(ProbedAddress(resource.id, ip.literal))
    return tuple(addresses)


def address_holders(addresses: Iterable[ProbedAddress], cluster: ClusterState) -> dict[str, str]:
    where = {resource.id: resource.nodes for resource in cluster.resources}
    return {ip.resource: nodes[0] for ip in addresses if (nodes := where.get(ip.resource))}


def service_ports(
    world: World,
    pacemaker: Pacemaker,
    addresses: Iterable[ProbedAddress],
    running: RunningServices | Unknown,
) -> Iterator[ProbedAddress]:
    """Yields the ports of the services at these floating IPs. For a service on another node, they come from
    the catalogue, or from this node's copy of its configuration."""
    local = (
        {}
        if isinstance(running, Unknown)
        else {service.resource: service for service in running.services}
    )
    by_service, measured = (
        floating_addresses_by_service(pacemaker),
        {ip.resource: ip for ip in addresses},
    )
    for resource in pacemaker.services:
        holders = dict.fromkeys(ip.resource.id for ip in by_service.get(resource.outermost.id, ()))
        for ip in (measured[holder] for holder in holders if holder in measured):
            if resource.id in local:
                ports = local[resource.id].ports_at(str(ip.address))
            else:
                entry = service_of(resource)
                ports = [*map(int, entry.ports)] or configured_ports(world, entry)
            for port in [port for port in ports if 0 < port < 65536][:PORTS_MAX]:
                yield ProbedAddress(resource.id, ip.address, port, ip.resource)


def configured_ports(world: World, entry: ServiceEntry) -> list[int]:
    """Returns the ports in the `listen` and `bind` settings of a service's configuration files."""
    if not entry.processes:
        return []
    paths: list[str] = []
    for pattern in (*entry.config, *entry.includes):
        folder, _, name = pattern.rpartition("/")
        names = world.names(folder) if "*" in name else (name,)
        names = () if isinstance(names, Unknown) else names
        paths += (f"{folder}/{file}" for file in names if fnmatchcase(file, name))
    texts = (text for text in world.reads(paths[:100], 1 << 20) if isinstance(text, bytes))
    return sorted({int(port) for text in texts for port in _LISTEN_SETTING.findall(text)})


class OutageMeter:
    """Polls addresses and ports until `stack` is closed."""

    def __init__(self, targets: Iterable[ProbedAddress], stack: contextlib.ExitStack) -> None:
        self._pollers = {
            target: stack.enter_context(
                PortPoller(target.address, target.port) if target.port else Poller(target.address)
            )
            for target in targets
        }
        time.sleep(WARM_UP if self._pollers else 0)

    def wait_for_ports(self) -> float:
        """Waits a while for the ports that have answered before to do so again. Returns time.monotonic()."""
        start = time.monotonic()
        ports = [
            poller for target, poller in self._pollers.items() if target.port and poller.reply_times
        ]
        while any(poller.reply_times[-1] < start for poller in ports):
            if time.monotonic() > start + LISTEN_DELAY:
                break
            time.sleep(REQUEST_INTERVAL)
        return time.monotonic()

    def gaps(
        self,
        spans: Sequence[tuple[float, float]],
        completed: bool,
        local: str,
        before: ClusterState,
        during: ClusterState | None,
    ) -> Iterator[DrillOutage]:
        """Yields the outages in the two phases of a drill that runs on the node `local`: going on standby,
        and returning.

        `spans` has the start and end of each phase, and `completed` says whether the first phase came to its
        end. `before` and `during` are the cluster's states before and during the standby."""
        for target, poller in self._pollers.items():
            gap = DrillOutage(
                target.resource, str(target.address), why=poller.why, port=target.port
            )
            ip = target._replace(resource=target.address_resource or target.resource)
            holders = [
                address_holders([ip], state).get(ip.resource, "") if state else ""
                for state in (before, during)
            ]
            if holders[0] and not poller.why:
                silences = [poller.silence(*span) for span in spans]
                away = silences[0] if silences and completed else None
                back = silences[1] if len(silences) > 1 else None
                mute = (
                    "it did not answer before the drill"
                    if target.port
                    else "it does not answer echo requests (ICMP)"
                )
                why = "" if away or back else mute
                gap = gap._replace(
                    away=away, back=back, seen_from=_describe_sender(local, *holders), why=why
                )
            if holders[0]:
                yield gap


def _describe_sender(local: str, before: str, during: str) -> str:
    if before == local != during:
        return f"{local}, which held it before, so this is the gap seen from inside"
    if during == local != before:
        return f"{local}, which held it during the test, so this is the gap seen from inside"
    return f"{local}, which held it itself" if local == before else local
