"""Says which services no client can use now. Neither a planner nor the gate refuses a repair for their
sake."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import Service, ServiceState, service_overview
from hadoctor.diagnosis.stop.takeover import named_resources
from hadoctor.facts import Facts
from hadoctor.facts.node.redis_refusals import OUT_OF_MEMORY
from hadoctor.facts.node.requests import Outcome, Requests
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.finding import Reported, Severity

_CLIENTS_BLOCKED = "RUN432"


def down_services(diagnosis: Diagnosis) -> frozenset[str]:
    """A refusal only counts if the service's own node has seen it, and no other request was answered. A
    firewall may keep the other nodes out, and one closed port leaves clients at the others."""
    nodes = [member.facts for member in diagnosis.snapshots.members]
    sent = (facts.get(Requests) for facts in nodes)
    results = [result for own in sent if isinstance(own, Requests) for result in own.of_clients]
    refusing = {
        result.resource
        for result in results
        if result.outcome is Outcome.REFUSED and result.sender in ("", result.node)
    }
    refusing -= {result.resource for result in results if result.outcome is Outcome.ANSWERED}
    readable = {name for facts in nodes for name in _out_of_memory(facts)}

    def may_serve(service: Service) -> bool:
        is_doubted = service.state is ServiceState.REFUSING and service.name not in refusing
        return is_doubted or service.name in readable

    services = [
        service._replace(state=ServiceState.RUNNING) if may_serve(service) else service
        for service in service_overview(diagnosis.snapshots).services
    ]
    return down_among(services, diagnosis.report.findings)


def _out_of_memory(facts: Facts) -> list[str]:
    """Returns the instances of Redis that are full. They still answer reads, and a stop can lose data."""
    running = facts.get(RunningServices)
    services = running.services if isinstance(running, RunningServices) else ()
    return [service.resource for service in services if service.refusal == OUT_OF_MEMORY]


def down_among(services: Sequence[Service], findings: Iterable[Reported]) -> frozenset[str]:
    """Returns the services that were seen to be down, with the addresses and groups that have no other."""
    blocked: set[str] = set()
    for reported in findings:
        if reported.code == _CLIENTS_BLOCKED and reported.severity is Severity.ERROR:
            blocked |= named_resources(reported)
    down = {service.name for service in services if _is_down(service, blocked)}
    servers_in: dict[str, set[str]] = {}
    for service in services:
        if service.address_of is None:
            for name in (service.name, *service.parents):
                servers_in.setdefault(name, set()).add(service.name)
    down.update([name for name, servers in servers_in.items() if servers <= down])
    for address in services:
        users = servers_in.keys() & (address.address_of or ())
        if users and users <= down:
            down.add(address.name)
    return frozenset(down)


def _is_down(service: Service, blocked: set[str]) -> bool:
    if service.state in (ServiceState.DOWN, ServiceState.FAILED, ServiceState.REFUSING):
        return True
    # A clone may still serve its clients on another node.
    return service.name in blocked and len(service.nodes) == 1
