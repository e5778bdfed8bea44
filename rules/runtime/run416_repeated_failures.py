"""# RUN416 repeated-failures

A resource, daemon, node or link has failed at least three times and may well fail again, and no other rule reports it.

## Why

Between two failures, everything looks healthy. With `failure-timeout` the cluster even forgets the failures of a resource, so
that only the log shows the loop. A series counts as over after five minutes, or twice its longest recent pause.
That of a node or link is over sooner if it is back: after 45 seconds, and three times its longest pause.

## When to ignore it

If you have just corrected the cause.

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "fail_counts": [{"resource": "web", "node": "node1", "failures": 2, "age": 20},
                  {"resource": "web", "node": "node2", "failures": 2, "age": 90}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "fail_counts": [{"resource": "web", "node": "node1", "failures": 2, "age": 86400},
                  {"resource": "web", "node": "node2", "failures": 2, "age": 90000}]
}}
```

## Sources

* Pacemaker Explained, "Failure Response"; the log of Pacemaker 2.1.5
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.finding import Severity
from hadoctor.rule import Findings, When, rule


@rule(
    "RUN416",
    severity=Severity.WARNING,
    since="0.3",
    layer="resources",
    when=When.NOW,
    advice=in_order("see what happened each time", sh("hadoctor history")),
)
def repeated_failures(health: Health) -> Findings:
    yield from health.findings(
        Invariant.STABILITY, "it works now, but each failure interrupts the service"
    )
