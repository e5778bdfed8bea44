"""# RUN434 service-refuses-clients

A service runs and passes its monitor, but refuses clients.

## Why

Most monitors only check that the process exists, or log in as an administrator. They succeed although a proxy has no
server left, a database has no free connection, or Redis accepts no writes. The cluster then does nothing.

It is an error if Redis says so on its socket, or if the service has also refused a request (RUN435). It is a warning if only
its log says so, because that may concern only some clients.

hadoctor sees the refusals of HAProxy, nginx and PostgreSQL only if the service has logged them recently. Only a request
shows a refused login, a read-only database, or a Redis at `maxmemory`.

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

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.requests import Requests, is_refusing_here
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources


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
    running: RunningServices, cluster: ClusterState, requests: Requests | Unknown
) -> Findings:
    if cluster.in_transition:
        return
    for service in running.services:
        is_seen = service.refusal or is_refusing_here(requests, service.resource)
        if service.why_refusing:
            yield Finding(
                f"'{service.resource}' is running, but refuses clients: {service.why_refusing}",
                at=evidence(service.log, " | ".join(service.logged))
                if service.logged
                else evidence("its unix socket", service.refusal),
                why="its monitor does not notice this, so the cluster will not recover it",
                fix=guided("correct what the service reports; a restart or failover may not help"),
                severity=Severity.ERROR if is_seen else Severity.WARNING,
                about=resources(service.resource),
            )
