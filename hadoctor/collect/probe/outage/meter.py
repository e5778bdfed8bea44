"""Measures the outages of a drill: those of the floating IPs, and of the ports of the services at them."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple, Protocol

from hadoctor.collect.probe.outage.pollers import (
    REQUEST_INTERVAL,
    Silence,
    poller_for,
)
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.model.address import IpLiteral
from hadoctor.model.pacemaker.agent_info import is_address
from hadoctor.model.pacemaker.floating_addresses import (
    FloatingAddress,
    floating_addresses_by_service,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import ServiceEntry, service_of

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
    """If set, `resource` is the service that listens there, and `address_resource` the floating IP."""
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


class Measurement(Protocol):
    """What the meter needs of a `Poller`, which may run on another machine."""

    why: str

    @property
    def reply_times(self) -> list[float]: ...

    def silence(self, start: float, end: float) -> Silence | None: ...


class OutageMeter:
    """Polls addresses and ports until `stack` is closed. `start_remotely` starts a poller on a node, for
    a drill that does not run on one."""

    def __init__(
        self,
        targets: Iterable[ProbedAddress],
        stack: contextlib.ExitStack,
        start_remotely: Callable[[str, int], Measurement] | None = None,
    ) -> None:
        self._pollers: dict[ProbedAddress, Measurement] = {}
        for target in targets:
            address = str(target.address)
            if start_remotely:
                self._pollers[target] = start_remotely(address, target.port)
            else:
                self._pollers[target] = stack.enter_context(poller_for(address, target.port))
        time.sleep(WARM_UP if self._pollers else 0)

    def wait_for_ports(self, down: Collection[str] = ()) -> float:
        """Waits a while for the ports that have answered before to do so again, unless their resources
        are `down`. Returns time.monotonic()."""
        start = time.monotonic()
        ports = [
            poller
            for target, poller in self._pollers.items()
            if target.port and poller.reply_times and target.resource not in down
        ]
        while any(poller.reply_times[-1] < start for poller in ports):
            if time.monotonic() > start + LISTEN_DELAY:
                break
            time.sleep(REQUEST_INTERVAL)
        return time.monotonic()

    def silent_since(self, moment: float, down: Collection[str] = ()) -> set[str]:
        """Returns the resources whose address or port has answered before, but not since this moment."""
        self.wait_for_ports(down)
        return {
            target.resource
            for target, poller in self._pollers.items()
            if poller.reply_times and poller.reply_times[-1] < moment
        }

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
                why = "" if away or back else poller.why or mute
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
