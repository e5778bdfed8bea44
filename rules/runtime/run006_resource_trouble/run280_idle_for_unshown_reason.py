"""# RUN280 idle-for-unshown-reason

A resource is stopped, is not promoted or has no replica, and the status alone does not show why.

## Why

It has not failed, and nobody has disabled it. The reason is usually a constraint, a resource that it depends on, or a
missing promotion score. With the whole configuration, RUN048, RUN104 and RUN415 report it.

## When to ignore it

If it runs only at some hours, or only at one of several sites.

## Bad

```facts two-nodes
{"ClusterState": {"resources": [{"id": "web", "agent": "ocf:heartbeat:nginx", "role": "Stopped"}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [{"id": "web", "agent": "ocf:heartbeat:nginx", "role": "Started", "nodes": ["node1"]}]}}
```

## Sources

* crm_mon of Pacemaker 2.1.5 and 3.0.0
"""

from collections.abc import Iterator

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import FailedOn, explain_exit_code, summarize_failure
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.instances import Instances, by_resource, can_start_resources
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._status_evidence import crm_mon_evidence
from .._trouble_wording import failure_fix
from ._status_only import cluster_obstacle, find_idle


@rule(
    "RUN280",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    # Not RESOURCE_STOPPED, because the diagnosis would then name any absent node as the cause of this
    # finding.
    shows=Condition.RESOURCE_FAULTY,
    advice=in_order(
        "on any node",
        sh("cibadmin --query | tee cib.xml > /dev/null"),
        "then",
        sh("hadoctor diagnose cib.xml"),
    ),
)
def idle_for_unshown_reason(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Findings:
    if cluster_obstacle(cluster):
        return
    if cluster.inactive_instances > 0 and not (
        cluster.failures or cluster.maintenance or cluster.stop_all_resources
    ):
        yield Finding(
            "no resource is active; the status does not show why",
            at=evidence("crm_mon", "No active resources"),
            why="without -r, crm_mon does not list stopped resources",
        )
    unavailable = [
        instances.id
        for instances in by_resource(cluster)
        if not instances.is_fencing and _is_unavailable(instances)
    ]
    pings = (attribute for attribute in cluster.attributes if attribute.name.startswith("ping"))
    zero_pings = [attribute for attribute in pings if attribute.value == "0"][:8]
    failed_probes = {
        without_instance_number(probe.resource): probe for probe in reversed(cluster.failed_probes)
    }
    for resource in find_idle(cluster, pacemaker):
        failed_promotes = (
            failure for failure in resource.instances.failures if failure.task == "promote"
        )
        down = [name for name in unavailable[:5] if name != resource.instances.id]
        if failure := next(failed_promotes, failed_probes.get(resource.instances.id)):
            cleanup = sh("crm_resource --refresh --resource={}", resource.instances.id)
            fix = failure_fix(failure, resource.instances, cleanup)
            message = f"{resource.description}: {summarize_failure(failure)}"
            yield Finding(
                message,
                crm_mon_evidence(resource.line),
                why=explain_exit_code(failure),
                fix=fix,
                about=resource.about,
                data=FailedOn((failure.node,), (failure,)) if cluster.is_pasted else None,
            )
            continue
        yield Finding(
            f"{resource.description}; the status does not show why",
            at=crm_mon_evidence(resource.line),
            notes=tuple(
                Note(
                    crm_mon_evidence(f'name="{ping.name}" value="0"'),
                    f"{ping.node} reaches no ping target",
                )
                for ping in zero_pings
            ),
            why=f"the configuration would show whether it needs {quoted(down[:4])}"
            if down
            else "constraints and scores decide that, and they are not in the status",
            severity=Severity.WARNING if down else None,
            about=resource.about,
        )
    # RUN415 judges the instances of a clone if both the status and the configuration are complete.
    if cluster.is_pasted or isinstance(pacemaker, Unknown) or not pacemaker.is_complete:
        for clone in _clones_without_replica(cluster):
            if clone.id not in failed_probes:
                yield Finding(
                    f"'{clone.id}' is promoted on {clone.nodes[0]}, but stopped on every other node;"
                    " the status does not show why",
                    at=crm_mon_evidence(f'id="{clone.id}" role="Stopped"'),
                    why="no replica is ready to take over",
                    severity=Severity.WARNING,
                    about=resources(clone.id, *clone.first.parents),
                )


def _clones_without_replica(cluster: ClusterState) -> Iterator[Instances]:
    """Yields the promotable clones that run only their primary, although all nodes are in service and
    nothing has failed. Other stopped instances are common: a node that only adds a vote runs none."""
    if cluster.pending_resources or not can_start_resources(cluster):
        return
    if any(not node.is_steady_member or node.standby or node.maintenance for node in cluster.nodes):
        return
    for clone in by_resource(cluster):
        roles = {instance.role for instance in clone.instances}
        if (
            roles in ({"Promoted", "Stopped"}, {"Master", "Stopped"})
            and len(clone.nodes) == 1 < len(cluster.nodes)
            and clone.should_run
            and not (clone.failures or clone.fail_counts)
        ):
            yield clone


def _is_unavailable(resource: Instances) -> bool:
    """Returns whether a resource is unavailable to the resources that need it."""
    if resource.nodes:
        return resource.unpromoted or any(instance.failed for instance in resource.instances)
    # The role is empty if the status does not show the resource's state.
    return bool(
        resource.first.role and (resource.stopped or resource.failures or resource.fail_counts)
    )
