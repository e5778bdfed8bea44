"""# RUN049 cannot-fail-over

A resource runs, but could not run on another node.

## Why

Before Pacemaker uses a node, it asks the agent once about the state of the resource there. On this node the agent
has answered with an error, for example because a program is not installed. Pacemaker keeps no fail count for that, so
nobody notices it before the failover.

After "not installed" or "invalid parameter", Pacemaker considers the resource stopped there. After any other error it
may be active there, so Pacemaker stops it on that node, and may restart the copy that works.

## When to ignore it

If the resource is never meant to run on that node. A location constraint says so to Pacemaker as well.

## Bad

```crm
node 1: node1
node 2: node2
primitive web apache
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "unfit": [{"resource": "web", "task": "probe", "node": "node2", "code": 5, "meaning": "not installed"}]
}}
```

## Good

```crm
node 1: node1
node 2: node2
primitive web apache
location only-node1 web -inf: node2
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}],
  "unfit": [{"resource": "web", "task": "probe", "node": "node2", "code": 5, "meaning": "not installed"}]
}}
```

## Sources

* Pacemaker Explained: OCF Return Codes
* crm_mon of 2.1.5, with a program removed on one node
"""

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.facts.node.action_failures import explain_exit_code
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.facts.node.instances import by_resource
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node, resources

from .._agent_errors import with_agent_error
from .._status_evidence import crm_mon_evidence
from .._trouble import TroubleKind, find_troubles
from .._trouble_wording import describe_failure, failure_fix


@rule(
    "RUN049",
    severity=Severity.WARNING,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
)
def cannot_fail_over(cluster: ClusterState, pacemaker: Pacemaker) -> Findings:
    probes = (*cluster.failed_probes, *_probes_among_failures(cluster))
    by_id = {instances.id: instances for instances in by_resource(cluster)} if probes else {}
    for failure in probes:
        name = without_instance_number(failure.resource)
        instances, resource = by_id.get(name), pacemaker.resources.get(name)
        if (
            instances is None
            or resource is None
            or not instances.nodes
            or failure.node in instances.nodes
        ):
            continue
        # The failed probe is harmless if the configuration keeps the resource off that node anyway.
        if instances.should_run and not make_exclusion_test(pacemaker, {failure.node.lower()})(
            resource
        ):
            finding = Finding(
                f"resource '{name}' cannot run on {failure.node}: {describe_failure(failure, failure.node)}",
                at=crm_mon_evidence(f'node name="{failure.node}" resource_history id="{name}"'),
                # An error that the service itself logged outranks the exit code.
                why=("" if failure.by_service else explain_exit_code(failure))
                or "a failover to that node will not work",
                # With the resource, a script would clear a failed action that it has always kept.
                about=resources(name)
                if failure in cluster.failed_probes
                else (node(failure.node),),
            )
            cleanup = sh("crm_resource --cleanup --resource={} --node={}", name, failure.node)
            finding = finding._replace(fix=failure_fix(failure, instances, cleanup))
            yield with_agent_error(finding, (failure,), failure.node)


def _probes_among_failures(cluster: ClusterState) -> Iterator[Failure]:
    """Yields the probes that the status lists as failed monitors without an interval, unless another rule
    warns about their resource. RUN046 does so for a pasted status."""
    if cluster.is_pasted:
        return
    known = {(probe.resource, probe.node) for probe in cluster.failed_probes}
    for trouble in find_troubles(cluster, TroubleKind.RECOVERED):
        for failure in trouble.failures:
            is_probe = failure.task in ("monitor", "probe") and not failure.interval
            if is_probe and (failure.resource, failure.node) not in known:
                yield failure._replace(task="probe")
