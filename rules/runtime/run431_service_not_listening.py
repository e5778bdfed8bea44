"""# RUN431 service-not-listening

A service runs, but does not listen where its clients connect.

## Why

Most monitors look at the process, or ask on localhost. They succeed although the service has no socket, or is bound to
the node's own address instead of the virtual IP.

A virtual IP that no constraint ties to a service is reported too, if no service of the cluster listens there, although
one listens on the node's own address in that subnet. Some servers only bind to the addresses that exist when they start.
That does not apply to a router's address, to one that a NAT rule covers, or on a node that uses IPVS. It is only
information if a web server outside the cluster listens there.

A service is not reported if a web server, proxy or application of the cluster serves the same virtual IP. One that
listens only on loopback is reported as info if another program may be its proxy, judging by its port.

## When to ignore it

If a program outside the cluster, or a NAT rule, forwards from the virtual IP to the service.

## Bad

```facts two-nodes
{"ClusterState": {"resources": [{"id": "db", "agent": "ocf:heartbeat:mysql", "role": "Started", "nodes": ["node1"]}]},
 "RunningServices": {"services": [{"resource": "db", "is_server": true, "processes": 1, "age": 60,
   "addresses": ["10.0.0.100"], "listeners": [{"protocol": "tcp", "address": "10.0.0.1", "port": 3306}]}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [{"id": "db", "agent": "ocf:heartbeat:mysql", "role": "Started", "nodes": ["node1"]}]},
 "RunningServices": {"services": [{"resource": "db", "is_server": true, "processes": 1, "age": 60,
   "addresses": ["10.0.0.100"], "listeners": [{"protocol": "tcp", "address": "0.0.0.0", "port": 3306}]}]}}
```

## Sources

* ip(7): a socket that is bound to one address gets no packets for another
"""

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.requests import Requests, is_refusing_here
from hadoctor.facts.node.running_services import WEB_PORTS, RunningService, RunningServices
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import catalogue_entry
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from ._idle_addresses import IdleAddress, idle_addresses

START_SECONDS = 20.0
"""A service may take this long to open its sockets."""
PROXY_PORTS = {3306: (4006, 6033, 6446), 5432: (6432, 9999)}
"""By the port of a database, the usual ones of its proxies: MaxScale, ProxySQL and MySQL Router, and PgBouncer
and Pgpool-II."""


@rule(
    "RUN431",
    severity=Severity.ERROR,
    since="0.3",
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    explains=Condition.REQUEST_REFUSED,
    always_in_overview=True,
)
def service_not_listening(
    running: RunningServices,
    cluster: ClusterState,
    requests: Requests | Unknown,
    pacemaker: Pacemaker | Unknown,
    interfaces: Interfaces | Unknown,
    firewall: FirewallContext | Unknown,
    sysctls: Sysctls | Unknown,
) -> Findings:
    if cluster.in_transition:
        return
    findings = list(_not_at_own_address(running, cluster, requests))
    yield from findings
    if isinstance(pacemaker, Pacemaker) and isinstance(interfaces, Interfaces):
        reported = {thing.name for finding in findings for thing in finding.about}
        for idle in idle_addresses(running, pacemaker, interfaces, firewall, sysctls):
            if idle.service.resource not in reported and not _has_outside_proxy(idle, running):
                finding = idle.finding(pacemaker, cluster, requests)
                is_for_web = {*WEB_PORTS} & {*_host(running).ports_at(str(idle.address))}
                yield finding._replace(severity=Severity.INFO) if is_for_web else finding


def _host(running: RunningServices) -> RunningService:
    """Returns all programs of the node as one service."""
    return RunningService("", listeners=running.all_listeners or ())


def _has_outside_proxy(idle: IdleAddress, running: RunningServices) -> bool:
    sockets = _host(running).sockets_at(str(idle.address))
    ports = _proxy_ports(idle.service)
    return any(item.port in ports or item.address == str(idle.address) for item in sockets)


def _not_at_own_address(
    running: RunningServices, cluster: ClusterState, requests: Requests | Unknown
) -> Iterator[Finding]:
    # Databases and NFS pass no requests on.
    databases = {
        without_instance_number(instance.id)
        for instance in cluster.resources
        if (entry := catalogue_entry(instance.agent)) and entry.replication
    }
    fronts = [
        item for item in running.services if not (item.in_kernel or item.resource in databases)
    ]
    for service in running.services:
        is_starting = service.processes and service.age < START_SECONDS and not service.listeners
        is_running = service.processes or service.in_kernel
        if (
            service.is_down
            or is_starting
            or not is_running
            or service.unit_state not in ("", "active")
        ):
            continue
        if service.is_server and not service.listeners:
            yield Finding(
                f"'{service.resource}' is running, but does not listen on any port or socket",
                at=evidence("ss -lntup", "nothing"),
                why="clients get no answer, although the monitor may succeed",
                fix=guided("read the service's log, and check the addresses in its configuration"),
                about=resources(service.resource),
            )
        elif service.addresses and not (
            _ports(service, service.addresses)
            or _ports(service, service.addresses, "udp")
            or any(_is_in_front(other, service) for other in fronts)
        ):
            yield from _bound_elsewhere(service, running, requests)


def _ports(service: RunningService, addresses: tuple[str, ...], protocol: str = "tcp") -> set[int]:
    return {port for address in addresses for port in service.ports_at(address, protocol)}


def _proxy_ports(service: RunningService) -> set[int]:
    """Returns the ports at which a proxy would accept the clients of a service."""
    own = {*service.usual_ports, *(listener.port for listener in service.listeners)}
    usual = (proxy for port in own for proxy in PROXY_PORTS.get(port, ()))
    return {*own, *(WEB_PORTS if service.is_front_end else usual)}


def _is_in_front(other: RunningService, service: RunningService) -> bool:
    """Returns whether clients may reach a service through another resource at its floating IP. If that one
    is down, it has its own finding."""
    addresses = {*other.addresses, *(listener.address for listener in other.listeners)}
    if addresses.isdisjoint(service.addresses):
        return False
    ports = _ports(other, service.addresses)
    # An application is usually behind a web server.
    if (service.is_front_end and not other.is_front_end) or (
        other.may_be_helper and service.is_server
    ):
        ports &= _proxy_ports(service)
    return other.is_down or bool(ports)


def _may_have_proxy(service: RunningService, running: RunningServices) -> bool:
    if running.all_listeners is None or not service.is_server:
        return True
    # `_is_in_front` has ruled out the services with a floating IP.
    unrelated = {item for other in running.services if other.addresses for item in other.listeners}
    host = RunningService("", listeners=tuple({*running.all_listeners} - unrelated))
    return bool(_ports(host, service.addresses) & _proxy_ports(service))


def _bound_elsewhere(
    service: RunningService, running: RunningServices, requests: Requests | Unknown
) -> Iterator[Finding]:
    bound = [listener for listener in service.listeners if listener.protocol == "tcp"]
    literals = [parse(listener.address.removeprefix("::ffff:")) for listener in bound]
    is_local = all(isinstance(literal, IpLiteral) and literal.loopback for literal in literals)
    places = [f"{listener.address} port {listener.port}" for listener in bound]
    severity = Severity.INFO if is_local and _may_have_proxy(service, running) else Severity.WARNING
    if places:
        yield Finding(
            f"'{service.resource}' listens only on {listed(places, 3)},"
            f" not on its virtual IP {listed(service.addresses, 3)}",
            at=evidence("ss -lntp", ", ".join(places)),
            why="clients that connect to the virtual IP are refused, although the monitor succeeds",
            fix=guided(
                "configure the service to listen on the virtual IP or on all addresses, and restart it"
            ),
            severity=None if is_refusing_here(requests, service.resource) else severity,
            about=resources(service.resource),
        )
