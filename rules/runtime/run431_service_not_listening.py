"""# RUN431 service-not-listening

A service runs, but does not listen where its clients connect.

## Why

Most monitors look at the process, or ask on localhost. They succeed although the service has no socket, or is bound to
the node's own address instead of the floating IP.

A service that listens only on loopback is reported as info if another program listens on the floating IP, as that
may be its proxy.

## When to ignore it

If a program outside the cluster, or a NAT rule, forwards from the floating IP to the service.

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

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.requests import Requests, is_refusing_here
from hadoctor.facts.node.running_services import WEB_PORTS, RunningService, RunningServices
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

START_SECONDS = 20.0
"""A service may take this long to open its sockets."""
HOST_PORTS = frozenset((22, 111, 2224, 3121, 5355, 5403, 7630, 9100))
"""The ports of programs that are not proxies: sshd, rpcbind, pcsd, Pacemaker Remote, systemd-resolved, qnetd,
Hawk and Prometheus's node exporter."""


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
    running: RunningServices, cluster: ClusterState, requests: Requests | Unknown
) -> Findings:
    if cluster.in_transition:
        return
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
                f"'{service.resource}' runs, but does not listen on any port or socket",
                at=evidence("ss -lntup", "nothing"),
                why="clients get no answer, although the monitor may succeed",
                fix=guided(
                    "read the log of the service, and check the addresses in its configuration"
                ),
                about=resources(service.resource),
            )
        elif service.addresses and not any(
            _listens_or_is_down(other, service.addresses) for other in running.services
        ):
            yield from _bound_elsewhere(service, running, requests)


def _listens_or_is_down(service: RunningService, addresses: tuple[str, ...]) -> bool:
    """Returns whether a service listens at one of these addresses, or is down for another reason."""
    ports = (
        service.ports_at(address, protocol) for address in addresses for protocol in ("tcp", "udp")
    )
    return any(ports) or (service.is_down and not set(addresses).isdisjoint(service.addresses))


def _may_have_proxy(service: RunningService, running: RunningServices) -> bool:
    if running.all_listeners is None or not service.is_server:
        return True
    host = RunningService("", listeners=running.all_listeners)
    ports = {port for address in service.addresses for port in host.ports_at(address)}
    own = {listener.port for listener in service.listeners}
    return bool(ports & {*WEB_PORTS, *own} if service.is_front_end else ports - HOST_PORTS)


def _bound_elsewhere(
    service: RunningService, running: RunningServices, requests: Requests | Unknown
) -> Findings:
    bound = [listener for listener in service.listeners if listener.protocol == "tcp"]
    literals = [parse(listener.address.removeprefix("::ffff:")) for listener in bound]
    is_local = all(isinstance(literal, IpLiteral) and literal.loopback for literal in literals)
    places = [f"{listener.address} port {listener.port}" for listener in bound]
    severity = Severity.INFO if is_local and _may_have_proxy(service, running) else Severity.WARNING
    if places:
        yield Finding(
            f"'{service.resource}' listens only on {listed(places, 3)},"
            f" not on its floating IP {listed(service.addresses, 3)}",
            at=evidence("ss -lntp", ", ".join(places)),
            why="clients that connect to the floating IP are refused, although the monitor succeeds",
            fix=guided(
                "in the configuration of the service, bind the floating IP or all addresses"
            ),
            severity=None if is_refusing_here(requests, service.resource) else severity,
            about=resources(service.resource),
        )
