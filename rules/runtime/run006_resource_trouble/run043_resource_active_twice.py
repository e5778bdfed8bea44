"""# RUN043 resource-active-twice

A resource is active on several nodes, but may run only once.

## Why

Two copies of a database or two mounts of the same file system damage the data. It happens when somebody starts a
service manually or systemd starts it at boot. By default the cluster stops all instances and starts one of them again.

## When to ignore it

Never.

## Bad

```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Started", "nodes": ["node1", "node2"]}
]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Started", "nodes": ["node1"]}
]}}
```

## Sources

* Pacemaker Explained: multiple-active
"""

from hadoctor.command import in_order, instruction, mentioned, sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from .._trouble import TroubleKind, find_troubles
from .._trouble_wording import trouble_finding


@rule(
    "RUN043",
    severity=Severity.ERROR,
    finds=Condition.RUNS_TWICE,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    advice=in_order(
        "stop the instance that the cluster did not start, and disable its start at boot; then",
        sh("crm_resource --refresh -r NAME"),
    ),
)
def resource_active_twice(cluster: ClusterState) -> Findings:
    for trouble in find_troubles(cluster, TroubleKind.ACTIVE_ON_SEVERAL_NODES):
        why = "it must run only once, because two instances can corrupt its data"
        kind, _, script = trouble.instances.first.agent.partition(":")
        if kind == "lsb":
            status = sh("{} status", f"/etc/init.d/{script}")
            why += f"; or its init script is not LSB-compliant: {mentioned(status)} must exit with 3 where it is stopped"
        finding = trouble_finding(
            trouble,
            f"resource '{trouble.instances.id}' is active on {' and '.join(trouble.instances.nodes)} at"
            " the same time",
            why,
        )
        if not trouble.instances.first.managed:
            probe = sh("crm_resource --refresh --resource={}", trouble.instances.id)
            advice = instruction(
                "it is unmanaged, so one location may be out of date; before you stop an instance",
                probe,
            )
            finding = finding._replace(fix=guided(advice))
        yield finding
