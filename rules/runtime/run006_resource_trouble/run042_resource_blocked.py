"""# RUN042 resource-blocked

The cluster no longer touches a resource, because its stop has failed.

## Why

As long as the resource may still be running, the cluster must not start it elsewhere: two copies could damage
the data. With fencing it fences the node to be certain. Without fencing, the resource stays blocked until
somebody has stopped it and cleaned up the failure. For a file system, the finding names the processes that keep it busy.

## When to ignore it

Never.

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"],
                 "blocked": true, "failed": true}],
  "failures": [{"resource": "web", "task": "stop", "node": "node1", "code": 1, "meaning": "error"}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}]
}}
```

## Sources

* Pacemaker Explained: on-fail
* crm_mon of 2.1.5, with an agent that cannot stop
"""

from hadoctor.facts.node.action_failures import explain_exit_code
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from .._agent_errors import with_agent_error
from .._trouble import TroubleKind, find_troubles
from .._trouble_wording import trouble_finding


@rule(
    "RUN042",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
)
def resource_blocked(cluster: ClusterState) -> Findings:
    for trouble in find_troubles(cluster, TroubleKind.BLOCKED):
        cause = explain_exit_code(trouble.failures[0]) if trouble.failures else ""
        why = "the cluster will not touch it until its node is fenced or the failure is cleaned up"
        finding = trouble_finding(
            trouble,
            f"resource '{trouble.instances.id}' is blocked",
            f"{cause}; {why}" if cause else why,
        )
        yield with_agent_error(finding, trouble.failures)
