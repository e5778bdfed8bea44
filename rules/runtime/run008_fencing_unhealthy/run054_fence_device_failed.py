"""# RUN054 fence-device-failed

A fence device has failed its start or monitor.

## Why

It will probably also fail when a node must be fenced. Then nothing of that node is started elsewhere. The usual
causes are a wrong password, a changed address, and a management network that cannot be reached.

## When to ignore it

Never.

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "fence-node2", "agent": "stonith:fence_ipmilan", "role": "Stopped"}],
  "failures": [{"resource": "fence-node2", "task": "start", "node": "node1", "code": 1, "meaning": "error"}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "fence-node2", "agent": "stonith:fence_ipmilan", "role": "Started", "nodes": ["node1"]}]
}}
```

## Sources

* Pacemaker Explained: Fencing
* the fencer of 2.1.5, with a device that fails
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.log import Log
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from .._trouble import TroubleKind, find_troubles
from . import with_agent_message

FAILED_STATES = (
    TroubleKind.BLOCKED,
    TroubleKind.FAILED,
    TroubleKind.STOPPED,
    TroubleKind.BANNED,
    TroubleKind.RECOVERED,
)


@rule(
    "RUN054",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    shows=Condition.FENCE_DEVICE_FAILED | Condition.RESOURCE_FAULTY,
)
def fence_device_failed(cluster: ClusterState, log: Log | Unknown) -> Findings:
    for trouble in find_troubles(cluster, *FAILED_STATES, fencing=True):
        works = trouble.state in (TroubleKind.BANNED, TroubleKind.RECOVERED)
        banned = ", ".join(count.node for count in trouble.instances.banned)
        finding = trouble.finding(
            f"fence device '{trouble.instances.id}' "
            + ("failed earlier" if works else "has failed")
            + (f" and may not run on {banned} any more" if banned else ""),
            "it may fail again when a node must be fenced"
            if works
            else "it will probably fail when a node must be fenced",
            Severity.WARNING if works else None,
        )
        yield with_agent_message(finding, log, (trouble.instances.first.agent,))
