"""# RUN110 standby-after-failure

The cluster has put a node in standby, because an operation with `on-fail=standby` has failed there.

## Why

All resources have left that node, and none can fail over to it. The configuration shows no standby, so bringing the
node online has no effect. It ends when the failure is cleaned up.

## When to ignore it

Until the cause on that node is corrected.

## Bad

```facts two-nodes
{"ClusterState": {
  "nodes": [{"name": "node1", "online": true, "standby": true, "on_fail": true}, {"name": "node2", "online": true}],
  "failures": [{"resource": "web", "task": "monitor", "node": "node1", "code": 7, "meaning": "not running"}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "nodes": [{"name": "node1", "online": true}, {"name": "node2", "online": true}],
  "failures": [{"resource": "web", "task": "monitor", "node": "node1", "code": 7, "meaning": "not running"}]
}}
```

## Sources

* crm_mon of 2.1.5, with such an operation
"""

from hadoctor import thing
from hadoctor.command import Command, in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import is_corrected, observations, summarize_failure
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.finding import Finding, Fix, Note, Severity, cure_and_cleanup, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from .._status_evidence import crm_mon_evidence
from . import count_usable_nodes


@rule(
    "RUN110", severity=Severity.WARNING, layer="resources", when=When.NOW, shows=Condition.STANDBY
)
def standby_after_failure(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Findings:
    usable, usable_text = count_usable_nodes(cluster, pacemaker)
    for node in cluster.nodes:
        if node.is_steady_member and node.standby_on_fail:
            failures = [failure for failure in cluster.failures if failure.node == node.name]
            cleanup = sh("crm_resource --cleanup --node={}", node.name)
            yield Finding(
                f"node '{node.name}' is in standby after a failure (on-fail=standby): {usable_text}",
                at=crm_mon_evidence(f'name="{node.name}" standby_onfail="true"'),
                notes=tuple(
                    Note(crm_mon_evidence(f'id="{failure.resource}"'), summarize_failure(failure))
                    for failure in failures
                ),
                why="the cluster runs no resources there until the failure is cleaned up",
                severity=None if usable else Severity.ERROR,
                fix=_fix(failures, cleanup),
                about=(
                    thing.node(node.name),
                    *thing.resources(
                        *(without_instance_number(failure.resource) for failure in failures)
                    ),
                ),
            )


def _fix(failures: list[Failure], cleanup: Command) -> Fix:
    """Says which failure has set the standby, and whether its cause is still there."""
    actions = listed(f"the {failure.task} of '{failure.resource}'" for failure in failures)
    origin = f"it was set when {actions or 'an action'} failed"
    seen = observations(failures)
    for lasting in (item for item in seen if item.is_lasting):
        cure = lasting.advice or f"correct this first: {lasting.text}"
        return cure_and_cleanup(in_order(f"{origin}, and the cause is still there", cure), cleanup)
    state = "it is not known whether that would fail again"
    if is_corrected(failures):
        state = listed(item.text for item in seen)
    return guided(f"{origin}; {state}. To take the node out of standby", cleanup)
