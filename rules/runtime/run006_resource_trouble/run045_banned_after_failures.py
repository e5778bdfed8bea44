"""# RUN045 banned-after-failures

A resource has failed so often on a node that it may not run there any more.

## Why

The resource runs on another node, so everything seems fine. But a failover to the banned node does not work. The
ban ends with a cleanup, or by itself after `failure-timeout`.

## When to ignore it

Until the cause on that node is corrected.

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "fail_counts": [{"resource": "web", "node": "node2", "failures": 3, "threshold": 3}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "fail_counts": [{"resource": "web", "node": "node2", "failures": 1, "threshold": 3}]
}}
```

## Sources

* Pacemaker Explained: migration-threshold, failure-timeout
"""

from functools import partial

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import INFINITY
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from .._agent_errors import with_agent_error
from .._trouble import TroubleKind, find_troubles
from .._trouble_wording import describe_failure, trouble_finding


@rule(
    "RUN045",
    severity=Severity.WARNING,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
)
def banned_after_failures(cluster: ClusterState) -> Findings:
    for trouble in find_troubles(cluster, TroubleKind.BANNED):
        banned = trouble.instances.fail_counts_at_threshold
        times = max(count.failures for count in banned)
        after = f" after {times} failures" if 1 < times < INFINITY else ""
        nodes = listed(count.node for count in banned)
        finding = trouble_finding(
            trouble,
            f"resource '{trouble.instances.id}' can no longer run on {nodes}{after}",
            "a failover to that node will not work",
            describe=partial(describe_failure, mentioned_nodes=nodes),
        )
        yield with_agent_error(finding, trouble.failures, nodes)
