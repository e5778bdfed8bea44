"""# RUN282 switched-off-in-status

The status shows that the cluster is in maintenance, or that a resource is disabled or unmanaged.

## Why

Somebody has set this, and it stays until somebody removes it. With the whole configuration, PCM004 and RES022 show
the setting itself.

## When to ignore it

While the work that it was set for goes on.

## Bad

```facts two-nodes
{"ClusterState": {"unshown": ["configuration"], "resources": [{"id": "web", "agent": "ocf:heartbeat:nginx", "role": "Stopped", "target_role": "Stopped"}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"unshown": ["configuration"], "resources": [{"id": "web", "agent": "ocf:heartbeat:nginx", "role": "Started", "nodes": ["node1"]}]}}
```

## Sources

* crm_mon of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.command import instruction
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import after_probe, quoted
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._status_evidence import crm_mon_evidence


@rule(
    "RUN282",
    severity=Severity.WARNING,
    layer="resources",
    when=When.NOW,
    shows=Condition.MAINTENANCE,
)
def switched_off_in_status(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Findings:
    if not cluster.is_pasted or (isinstance(pacemaker, Pacemaker) and pacemaker.is_complete):
        return
    if cluster.maintenance or cluster.stop_all_resources:
        name = "maintenance-mode" if cluster.maintenance else "stop-all-resources"
        # Shell.NONE gives the command for Pacemaker's own tools, without crmsh or pcs.
        command = Shell.NONE.delete_property(name)
        yield Finding(
            "the cluster is in maintenance mode: nothing will be started, stopped or recovered"
            if cluster.maintenance
            else "stop-all-resources is set: all resources will stay stopped",
            at=crm_mon_evidence(f'{name}="true"'),
            fix=guided(after_probe("when the work is done, and"), "then", command)
            if cluster.maintenance
            else guided(instruction("", command, condition="when the work is done")),
        )
        return
    configured = [resource for resource in by_resource(cluster) if not resource.first.orphaned]
    if disabled := [resource.id for resource in configured if resource.stopped]:
        yield _switched_off_finding(disabled, "disabled", 'target_role="Stopped"', "target-role")
    in_maintenance = {node.name for node in cluster.nodes if node.maintenance}
    unmanaged = [
        resource.id
        for resource in configured
        if not any(
            instance.managed
            or instance.failed
            or instance.blocked
            or in_maintenance & {*instance.nodes}
            for instance in resource.instances
        )
    ]
    if unmanaged:
        state = "unmanaged or in maintenance"
        yield _switched_off_finding(unmanaged, state, 'managed="false"', "is-managed")


def _switched_off_finding(names: list[str], state: str, line: str, setting: str) -> Finding:
    command = Shell.NONE.delete_meta(names[0], setting)
    undo = "unless that is intended, undo it where it was set"
    return Finding(
        f"{quoted(names, 8)} {'is' if len(names) == 1 else 'are'} {state}",
        at=crm_mon_evidence(f'id="{names[0]}" {line}'),
        why="the cluster will not start or recover such a resource",
        fix=guided(after_probe(f"{undo},"), "then, for example", command)
        if setting == "is-managed"
        else guided(f"{undo}, for example", command),
        about=resources(*names),
    )
