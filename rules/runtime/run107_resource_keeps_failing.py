"""# RUN107 resource-keeps-failing

A resource has failed at least three times on a node, the last time within five minutes.

## Why

By default the cluster restarts a failed resource on the same node, however often it fails. Between two failures it
shows as started, but each restart interrupts its clients and restarts the resources that depend on it.

With `migration-threshold` the cluster tries another node instead.

## When to ignore it

If you have just corrected the cause, or the earlier failures were long ago: they count until somebody cleans them up.

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "failures": [{"resource": "web", "task": "monitor", "node": "node1", "code": 7, "meaning": "not running"}],
  "fail_counts": [{"resource": "web", "node": "node1", "failures": 12, "age": 20}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "failures": [{"resource": "web", "task": "monitor", "node": "node1", "code": 7, "meaning": "not running"}],
  "fail_counts": [{"resource": "web", "node": "node1", "failures": 12, "age": 86400}]
}}
```

## Sources

* crm_mon of 2.1.5 and 3.0.0, with a service that exits soon after each start
"""

from functools import partial

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Severity
from hadoctor.rule import Findings, When, rule

from ._agent_errors import with_agent_error
from ._trouble import TroubleKind, find_troubles
from ._trouble_wording import describe_failure, trouble_finding

MIN_FAILURES = 3
RECENT_SECONDS = 300
"""The last failure must be at most this many seconds old."""


@rule("RUN107", severity=Severity.WARNING, layer="resources", when=When.NOW)
def resource_keeps_failing(cluster: ClusterState) -> Findings:
    for trouble in find_troubles(cluster, TroubleKind.RECOVERED):
        for count in trouble.instances.fail_counts:
            if (
                count.failures >= MIN_FAILURES
                and count.age is not None
                and 0 <= count.age <= RECENT_SECONDS
            ):
                failures = tuple(
                    failure for failure in trouble.failures if failure.node == count.node
                )
                instances = trouble.instances._replace(failures=failures, fail_counts=(count,))
                finding = trouble_finding(
                    trouble._replace(instances=instances),
                    f"resource '{trouble.instances.id}' has failed {count.failures} times on {count.node},"
                    f" the last time {ago(count.age)}",
                    "the cluster restarts it each time, which interrupts the service",
                    describe=partial(describe_failure, mentioned_nodes=count.node),
                )
                yield with_agent_error(finding, failures, count.node)
