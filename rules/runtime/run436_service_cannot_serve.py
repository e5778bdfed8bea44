"""# RUN436 service-cannot-serve

A running service has an expired certificate, or cannot reach a server that its configuration names.

## Why

The service listens and passes its monitor, but its clients get errors. These are the checks that RUN443 makes before a
failover, applied to the node where the service is running. They need `--fix`, `--all`, `--on` or `--probe`.

One server of a pool is enough. An expired certificate counts if the service has no valid one, or if another node's copy
is valid. The finding is an error if the service has also failed a health check.

## When to ignore it

If the service works without that server or certificate.

## Bad

```facts two-nodes
{"Takeovers": {"node": "node1", "present_obstacles": [
  {"resource": "shop", "node": "node1",
   "need": {"kind": "server", "name": "10.0.0.7:5432", "origin": "/etc/shop.conf:4",
            "problem": "cannot be reached: connection refused"}}
]}}
```

## Good

```facts two-nodes
{"Takeovers": {"node": "node1"}}
```

## Sources

* Pacemaker Explained: Monitoring Resources for Failure
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.requests import Requests, is_refusing_here
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule

from ._obstacles import by_resource_on, obstacle_finding


@rule(
    "RUN436",
    severity=Severity.WARNING,
    since="0.12",
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    explains=Condition.REQUEST_REFUSED,
)
def service_cannot_serve(
    takeovers: Takeovers, pacemaker: Pacemaker | Unknown, requests: Requests | Unknown
) -> Findings:
    for unmet_needs in by_resource_on(takeovers.node, takeovers.present_obstacles, pacemaker):
        name = unmet_needs[0].resource
        finding = obstacle_finding(
            f"'{name}' is running on {takeovers.node}, but may not serve its clients",
            unmet_needs,
            "its monitor does not notice this, so the cluster will not recover it",
        )
        is_seen = is_refusing_here(requests, name)
        yield finding._replace(severity=Severity.ERROR) if is_seen else finding
