"""Says which services no client can use now. Neither a planner nor the gate refuses a repair for their
sake."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import Service, ServiceState, service_overview
from hadoctor.diagnosis.stop.takeover import named_resources
from hadoctor.facts.node.requests import Outcome, Requests, combined_requests
from hadoctor.finding import Reported, Severity

_CLIENTS_BLOCKED = "RUN432"


def down_services(diagnosis: Diagnosis) -> frozenset[str]:
    """A refusal only counts if the service's own node has seen it, and no other request was answered. A
    firewall may keep the other nodes out, and one closed port leaves clients at the others."""
    requests = combined_requests(node.facts.get(Requests) for node in diagnosis.snapshots.members)
    refusing = {item.resource for item in requests.refused if item.sender in ("", item.node)}
    refusing -= {item.resource for item in requests.of_clients if item.outcome is Outcome.ANSWERED}
    services = [
        service._replace(state=ServiceState.RUNNING)
        if service.state is ServiceState.REFUSING and service.name not in refusing
        else service
        for service in service_overview(diagnosis.snapshots).services
    ]
    return down_among(services, diagnosis.report.findings)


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
