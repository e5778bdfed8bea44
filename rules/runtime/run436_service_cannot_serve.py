"""# RUN436 service-cannot-serve

A running service cannot use a certificate, server or file that its configuration names.

## Why

The service listens and passes its monitor, but its clients get errors. These are the checks that RUN443 makes before a
failover, applied to the node where the service is running. They need `--fix`, `--all`, `--on` or `--probe`.

One server of a pool is enough. An expired certificate counts if the service has no valid one, or if another node's copy
is valid. A file that the service may not open counts if its health check fails, or gets the status 403. The finding is
an error if the service has failed a health check.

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

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.readiness import NeedKind, Readiness
from hadoctor.facts.node.requests import Outcome, Requests, is_refusing_here
from hadoctor.facts.node.start_obstacles import StartObstacle
from hadoctor.finding import Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule

from ._obstacles import by_resource_on, obstacle_finding

_FORBIDDEN = 403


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
    takeovers: Takeovers,
    pacemaker: Pacemaker | Unknown,
    requests: Requests | Unknown,
    readiness: Readiness | Unknown,
) -> Findings:
    obstacles = [*takeovers.present_obstacles]
    if isinstance(requests, Requests) and isinstance(readiness, Readiness):
        obstacles += _unusable_files(requests, readiness)
    for unmet_needs in by_resource_on(takeovers.node, obstacles, pacemaker):
        name, need = unmet_needs[0].resource, unmet_needs[0].need
        finding = obstacle_finding(
            f"'{name}' is running on {takeovers.node}, but may not serve its clients",
            unmet_needs,
            "its monitor does not notice this, so the cluster will not recover it",
        )
        if finding.fix and need.origin.startswith("/"):
            finding = finding._replace(fix=guided(f"{finding.fix.title}, or correct {need.origin}"))
        is_seen = is_refusing_here(requests, name)
        yield finding._replace(severity=Severity.ERROR) if is_seen else finding


def _unusable_files(requests: Requests, readiness: Readiness) -> Iterator[StartObstacle]:
    """Yields the files that a service may not open, if its health check shows that this matters. A
    configuration may name files that it does not need."""
    results = (result for result in requests.of_clients if result.node == readiness.node)
    denied = (
        item for item in results if item.outcome is Outcome.REFUSED or item.status == _FORBIDDEN
    )
    for name in dict.fromkeys(result.resource for result in denied):
        for need in readiness.needs.get(name, ()):
            # Only a problem of access has lines, with the owner and the mode.
            if need.kind in (NeedKind.FILE, NeedKind.ACCESS) and need.problem and need.lines:
                yield StartObstacle(name, readiness.node, need)
