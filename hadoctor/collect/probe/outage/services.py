"""Finds the units, processes and sockets of the services that Pacemaker considers running on this node."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Mapping, Sequence

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.failed_queries import best_effort, ignoring_failures
from hadoctor.collect.probe.log.failed_actions import (
    own_name,
    present_stamp,
    read_actions,
    service_logs,
)
from hadoctor.collect.probe.logins import redis_paths
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.agent_processes import agent_processes
from hadoctor.collect.probe.tasks.processes import ServiceProcesses, service_processes
from hadoctor.collect.probe.tasks.refusals import read_refusal, redis_refusal
from hadoctor.collect.probe.world import Mounts, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.failed_actions import FailedAction
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.model.pacemaker.agent_info import may_serve_clients
from hadoctor.model.pacemaker.floating_addresses import floating_addresses_by_service
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import ServiceEntry, catalogue_entry, service_of, unit_name
from hadoctor.target import DEFAULT_TARGETS

IPVS_SERVICES = "/proc/net/ip_vs"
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
        if may_serve_clients(instance.agent) or catalogue_entry(instance.agent)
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
    by_agent = _left_by_agents(world, resources)
    services = []
    for resource, entry, unit, named in zip(resources, entries, units, processes, strict=False):
        found = by_agent.get(resource.id, named)
        if not (found.listeners or unit or _is_catalogued(resource)):
            continue
        restarts = unit.get("SubState", "").startswith("auto-restart")
        service = RunningService(
            resource=resource.id,
            unit=unit_by_resource.get(resource.id, ""),
            unit_state="auto-restart" if restarts else unit.get("ActiveState", ""),
            programs=entry.processes if _has_usual_program(entry) else (),
            processes=found.process_count,
            frozen=found.frozen,
            age=round(found.age, 1),
            is_server=bool(entry.processes or entry.ports),
            usual_ports=tuple(map(int, entry.ports)),
            in_kernel=bool(entry.ports and not entry.processes),
            replicates=bool(entry.replication and resource.promotable),
            listeners=found.listeners,
            addresses=addresses.get(resource.outermost.id, ()),
        )
        if service.is_down:
            service = _with_log(world, service)
        elif not service.frozen and service.age >= SETTLE_SECONDS:
            service = _with_refusal(ignoring_failures(world), service, resource, entry)
            service = _with_rejection(ignoring_failures(world), service, entry)
        services.append(service)
    balanced = ignoring_failures(world).read(IPVS_SERVICES, 4096)
    has_ipvs = isinstance(balanced, bytes) and bool(
        re.search(rb"(?m)^(TCP|UDP|SCTP|FWM) ", balanced)
    )
    return RunningServices(tuple(services), processes[-1].listeners, has_ipvs)


def _is_catalogued(resource: Resource) -> bool:
    return bool(resource.agent and catalogue_entry(resource.agent.name))


def _left_by_agents(world: World, resources: Sequence[Resource]) -> dict[str, ServiceProcesses]:
    """Returns the processes of the OCF resources for which the catalogue names no program and no port."""
    names = [
        resource.id
        for resource in resources
        if (agent := resource.agent) and agent.class_ == "ocf" and may_serve_clients(agent.name)
        if not ((entry := service_of(resource)).processes or entry.ports)
    ]
    found = ignoring_failures(world).on_node(agent_processes, names) if names else ()
    return {} if isinstance(found, Unknown) else dict(zip(names, found, strict=False))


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


def _with_rejection(world: World, service: RunningService, entry: ServiceEntry) -> RunningService:
    if service.logged or not entry.rejects:
        return service
    places = service_logs(entry, world.measure(Mounts))._asdict()
    lines = world.on_node(read_refusal, service.unit, service.age, places, [entry.rejects, (), ()])
    if isinstance(lines, Unknown) or not lines:
        return service
    return service._replace(rejection=shorten_and_mask(lines[0].text))


def _ask_redis(world: World, resource: Resource, entry: ServiceEntry) -> str:
    # Another socket than the agent's may belong to a server with another password.
    own, config = redis_paths(resource)
    sockets = entry.socket if config is None else (own,)
    answers = (world.on_node(redis_refusal, path, config) for path in sockets)
    return next((answer for answer in answers if isinstance(answer, str) and answer), "")
