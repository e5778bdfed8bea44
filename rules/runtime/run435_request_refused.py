"""# RUN435 request-refused

A service refuses the request of a client, although Pacemaker shows it as running.

## Why

Only a request shows that a service works. Web servers and proxies get a GET, and any service can have the site's own
command in hadoctor.toml. Each request has 10 s. A command is refused if it fails or takes too long.

The GET asks for `/`, on up to four HTTP ports. It is refused if it gets no connection, no answer in time, or a
certificate that has expired. A status from 500 to 599 is a refusal too, except for 501, 505, and the 503 of an HAProxy
without a default backend.

It is a warning if a replica or another instance without clients refuses: they will be refused after a failover. Such an
instance is asked at the address of its node. Its answer to a GET must be as good as the one that clients get now.

On a replica, the health check is reported as not checked if the replica says that it is read-only, or does not listen at that address.
The same holds if the command fails without a message. Any other error is a refusal, and makes `diagnose --wait` fail.
A health check that could not run on a replica does not.

## When to ignore it

If the page `/` fails on purpose, or the nodes may not connect as clients. Set a request that works instead, because
`diagnose --wait` fails on a refusal even if this rule is ignored.

## Bad

```facts two-nodes
{"ClusterState": {"resources": [{"id": "lb", "agent": "systemd:haproxy", "role": "Started", "nodes": ["node1"]}]},
 "Requests": {"results": [{"resource": "lb", "outcome": "refused", "text": "status 503", "node": "node1",
   "address": "10.0.0.100", "port": 80, "status": 503}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [{"id": "lb", "agent": "systemd:haproxy", "role": "Started", "nodes": ["node1"]}]},
 "Requests": {"results": [{"resource": "lb", "outcome": "answered", "text": "status 404", "node": "node1",
   "address": "10.0.0.100", "port": 80, "status": 404}]}}
```

## Sources

* RFC 9110, "Server Error 5xx"
* nginx 1.22, HAProxy 2.6, PostgreSQL 15, MariaDB 10.11 and Redis 7.0 under Pacemaker 2.1.5
"""

from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.requests import RequestResult, Requests
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node, resources


@rule(
    "RUN435",
    severity=Severity.ERROR,
    since="0.4",
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    finds=Condition.REQUEST_REFUSED,
)
def request_refused(requests: Requests, cluster: ClusterState) -> Findings:
    if cluster.in_transition:
        return
    # The failure of an instance has its own finding.
    failed = {
        (without_instance_number(instance.id), name)
        for instance in cluster.resources
        if instance.failed and not instance.ignored
        for name in instance.nodes
    }
    for result in requests.refused:
        if (result.resource, result.node) not in failed:
            yield _finding(result)


def _finding(result: RequestResult) -> Finding:
    if result.is_standby:
        why, severity = f"clients will be refused when it moves to {result.node}", Severity.WARNING
    else:
        why, severity = "its monitor does not notice this, so the cluster will not recover it", None
    return Finding(
        result.description,
        at=evidence(f"GET {result.url}" if result.url else "the site's request", result.text),
        why=why,
        fix=guided(f"correct that on {result.node}; the service's log may have details"),
        severity=severity,
        about=(*resources(result.resource), node(result.node)),
        data=result,
        common=result._replace(text="").description,
    )
