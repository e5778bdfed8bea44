"""# RUN054 fence-device-failed

A fence device has failed its start or monitor.

## Why

It will probably also fail when a node must be fenced. Then nothing of that node is started elsewhere. The usual
causes are a wrong password, a changed address, and a management network that cannot be reached.

If a pasted status also shows an unclean node, the device is reported as the cause of everything that waits for
fencing, provided that it is named after that node or that no device works.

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

from functools import partial

from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import summarize_failure
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import stopped_resources
from hadoctor.facts.node.log import Log
from hadoctor.finding import Severity
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._fence_device_blame import stopped_unfencing_device, unfenceable_nodes
from .._trouble import TroubleKind, find_troubles
from .._trouble_wording import describe_failure, trouble_finding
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
    unfenceable, unfencing = unfenceable_nodes(cluster), stopped_unfencing_device(cluster)
    for trouble in find_troubles(cluster, *FAILED_STATES, of_fence_devices=True):
        works = trouble.kind in (TroubleKind.BANNED, TroubleKind.RECOVERED)
        banned = ", ".join(count.node for count in trouble.instances.fail_counts_at_threshold)
        finding = trouble_finding(
            trouble,
            f"fence device '{trouble.instances.id}' "
            + ("failed earlier" if works else "has failed")
            + (f" and can no longer run on {banned}" if banned else ""),
            "it may fail again when a node must be fenced"
            if works
            else "it will probably fail when a node must be fenced",
            Severity.WARNING if works else None,
            partial(describe_failure, mentioned_nodes=banned) if banned else summarize_failure,
        )
        if lost := [name for name, device in unfenceable.items() if device == trouble.instances.id]:
            finding = finding._replace(
                why=f"{quoted(lost)} cannot be fenced, so the cluster will not recover its resources",
                severity=None,
                causes=Condition.NODE_UNCLEAN | Condition.FENCING_PENDING,
            )
        elif trouble.instances.id == unfencing and not works:
            finding = finding._replace(
                why="it must unfence a node before any resource can start there",
                about=(*finding.about, *resources(*stopped_resources(cluster))),
                causes=Condition.RESOURCE_STOPPED,
            )
        yield with_agent_message(finding, log, (trouble.instances.first.agent,))
