"""# RUN434 service-refuses-clients

A service runs and passes its monitor, but refuses clients.

## Why

Most monitors only check that the process exists, or log in as an administrator. They succeed although a proxy has no
server left, a database has no free connection, or Redis accepts no writes. The cluster then does nothing.

It is an error if Redis says so on its socket, or if the service has also refused a request (RUN435). It is a warning if only
its log says so, because that may concern only some clients.

hadoctor sees the refusals of HAProxy, nginx and PostgreSQL only if the service has logged them recently. Only a request
shows a refused login, or a read-only database.

With `--fix`, `--all` or `--probe`, hadoctor also asks a primary of PostgreSQL or Redis whether it has the replicas that
its writes require.

## When to ignore it

If a backend of a proxy is meant to have no server.

## Bad

```facts two-nodes
{"ClusterState": {"resources": [{"id": "lb", "agent": "systemd:haproxy", "role": "Started", "nodes": ["node1"]}]},
 "RunningServices": {"services": [{"resource": "lb", "unit": "haproxy.service", "unit_state": "active",
   "logged": ["backend 'shops' has no server available!"], "log": "journalctl"}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [{"id": "lb", "agent": "systemd:haproxy", "role": "Started", "nodes": ["node1"]}]},
 "RunningServices": {"services": [{"resource": "lb", "unit": "haproxy.service", "unit_state": "active"}]}}
```

## Sources

* HAProxy 2.6 and Redis 7.0 under Pacemaker 2.1.5
* redis.conf: stop-writes-on-bgsave-error
"""

from collections.abc import Iterator

from hadoctor.command import in_order
from hadoctor.facts import Unknown
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.logs.remedies import advice_for_service_error
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.redis_refusals import CANNOT_SAVE, OUT_OF_MEMORY
from hadoctor.facts.node.replication import ReplicaReports, Replications
from hadoctor.facts.node.requests import Requests, is_refusing_here
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

_AFTERWARDS = {CANNOT_SAVE: "then send it BGSAVE, as it refuses writes until it has saved"}


@rule(
    "RUN434",
    severity=Severity.ERROR,
    since="0.3",
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    explains=Condition.REQUEST_REFUSED,
)
def service_refuses_clients(
    running: RunningServices,
    cluster: ClusterState,
    requests: Requests | Unknown,
    reports: ReplicaReports | Unknown,
    replications: Replications | Unknown,
) -> Findings:
    if cluster.in_transition:
        return
    if isinstance(reports, ReplicaReports) and isinstance(replications, Replications):
        yield from _blocked_writes(reports, replications)
    for service in running.services:
        is_seen = service.refusal or is_refusing_here(requests, service.resource)
        if service.why_refusing:
            yield Finding(
                f"'{service.resource}' is running, but refuses clients: {service.why_refusing}",
                at=evidence(service.log, " | ".join(service.logged))
                if service.logged
                else evidence("its unix socket", service.refusal),
                why="its monitor does not notice this, so the cluster will not recover it",
                fix=guided(_advice(service)),
                severity=Severity.ERROR if is_seen else Severity.WARNING,
                about=resources(service.resource),
            )


def _advice(service: RunningService) -> str:
    """The first logged line is the refusal, and the second one has its reason."""
    if service.refusal == OUT_OF_MEMORY:
        return (
            "raise maxmemory on each node, with CONFIG SET and in the configuration, or delete keys"
        )
    reason = "".join(service.logged[:2][-1:])
    known = advice_for_service_error(reason, "", "") if reason else ""
    cause = quote_line(reason) if reason else f"this: {service.refusal}"
    return in_order(
        known or f"correct the cause of {cause}",
        _AFTERWARDS.get(service.refusal, "a restart or failover may not help"),
    )


def _blocked_writes(reports: ReplicaReports, replications: Replications) -> Iterator[Finding]:
    """Yields a finding for each primary on this node that has too few replicas to accept writes."""
    for required in reports.required:
        name, replication = required.resource, replications.by_id.get(required.resource)
        if required.connected is None or required.is_met_by(required.connected):
            continue
        if not replication or reports.node not in replication.primaries:
            continue
        if not replication.roles_just_changed:
            yield Finding(
                f"'{name}' accepts no writes on {reports.node}:"
                f" too few replicas are connected for {required.setting}",
                at=evidence(required.setting, f"needs {required.number}"),
                why="its monitor does not notice this, so the cluster will not recover it",
                fix=guided(
                    f"get the replicas connected, or correct {required.setting} if it asks for others;"
                    " if you lower it, a failover can lose confirmed writes"
                ),
                about=resources(name),
            )
