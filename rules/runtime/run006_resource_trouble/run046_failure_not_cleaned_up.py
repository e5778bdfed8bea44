"""# RUN046 failure-not-cleaned-up

A resource failed earlier and has recovered.

## Why

The cluster has dealt with the failure, but still counts it: further ones can ban the resource from the node
(`migration-threshold`). Clean it up when you know the cause.

In a pasted status this is a warning, because the failure may be why the status was pasted.

## When to ignore it

If the failure expires by itself (`failure-timeout`).

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "failures": [{"resource": "web", "task": "monitor", "node": "node1", "code": 7, "meaning": "not running"}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}]
}}
```

## Sources

* Pacemaker Explained: migration-threshold, failure-timeout
"""

from hadoctor.facts.node.action_failures import effective_exit_code
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from .._agent_errors import with_agent_error
from .._trouble import TroubleKind, find_troubles
from .._trouble_wording import trouble_finding

HARD_CODES = (2, 3, 4, 5)
"""The exit codes after which Pacemaker keeps a resource off the node until the failure is cleaned up."""


@rule(
    "RUN046",
    severity=Severity.INFO,
    layer="resources",
    when=When.PAST,
    shows=Condition.RESOURCE_FAULTY,
)
def failure_not_cleaned_up(cluster: ClusterState) -> Findings:
    for trouble in find_troubles(cluster, TroubleKind.RECOVERED):
        resource = trouble.instances
        severity = Severity.WARNING if cluster.is_pasted else None
        banned_nodes = dict.fromkeys(
            failure.node
            for failure in resource.failures
            if effective_exit_code(failure) in HARD_CODES and failure.node not in resource.nodes
        )
        if cluster.is_pasted and banned_nodes:
            message, why = f"cannot run on {listed(banned_nodes)}", ""
        else:
            message, why = (
                "failed earlier",
                "the cluster has recovered it" if resource.nodes else "",
            )
        finding = trouble_finding(trouble, f"resource '{resource.id}' {message}", why, severity)
        yield with_agent_error(finding, trouble.failures)
