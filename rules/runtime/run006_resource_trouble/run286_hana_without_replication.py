"""# RUN286 hana-without-replication

SAP HANA's system replication is off on a node whose database the cluster manages.

## Why

The second field of the attribute `hana_<sid>_roles` is P on the primary and S on the secondary. N means that the
database is neither. The agent does not start or promote such a database.

A pasted status may also show the state SFAIL: the secondary is not in sync, so the cluster will not promote it. That
is a warning.

## When to ignore it

While replication is being set up, with the cluster in maintenance mode.

## Bad

```facts two-nodes
{"ClusterState": {"attributes": [{"node": "node1", "name": "hana_ha1_roles", "value": "1:N:master1::worker:"}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"attributes": [{"node": "node1", "name": "hana_ha1_roles", "value": "4:P:master1:master:worker:master"}]}}
```

## Sources

* SAPHanaSR-showAttr(8), and the agents SAPHana and SAPHanaTopology
"""

from hadoctor.command import in_order, prefixed, sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._status_evidence import crm_mon_evidence


@rule(
    "RUN286",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    causes=Condition.RESOURCE_DOWN,
)
def hana_without_replication(cluster: ClusterState) -> Findings:
    if cluster.is_pasted:
        for state in cluster.attributes:
            if state.value == "SFAIL":
                yield Finding(
                    "HANA's secondary is not in sync (SFAIL)"
                    + (f" on '{state.node}'" if state.node else ""),
                    at=crm_mon_evidence(f'name="{state.name}" value="SFAIL"'),
                    why="the cluster will not promote it if the primary fails",
                    severity=Severity.WARNING,
                    fix=guided(
                        "on the primary, as <sid>adm: HDBSettings.sh systemReplicationStatus.py"
                    ),
                    about=resources(state.name),
                )
    roles = [attribute for attribute in cluster.attributes if attribute.name.endswith("_roles")]
    # The second field of hana_<sid>_roles is P (primary), S (secondary) or N (neither).
    unreplicated = [role for role in roles if role.value.split(":")[1:2] == ["N"]]
    if not unreplicated:
        return
    sid = unreplicated[0].name.split("_")[1]
    has_primary = any(":P:" in role.value for role in roles if role.name == unreplicated[0].name)
    # A status lists most clones without their agent. Those are recognised by their id instead.
    databases = [
        instances.id
        for instances in by_resource(cluster)
        if ":SAPHana" in instances.first.agent
        or (
            not instances.first.agent
            and (sid in instances.id.lower() or "hana" in instances.id.lower())
        )
    ]
    steps = (
        in_order("register it as the secondary", sh("hdbnsutil -sr_register OPTIONS"))
        if has_primary
        else in_order(
            "enable replication on the site with the good data",
            sh("hdbnsutil -sr_enable OPTIONS"),
            "then register the other one",
            sh("hdbnsutil -sr_register OPTIONS"),
        )
    )
    yield Finding(
        f"HANA's system replication is off on {quoted([*dict.fromkeys(role.node for role in unreplicated)], 8)}",
        at=crm_mon_evidence(f'name="{unreplicated[0].name}" value="{unreplicated[0].value}"'),
        why=f"the N in {unreplicated[0].name} means neither primary nor secondary, and the agent does not"
        " start such a database",
        fix=guided(
            prefixed("in maintenance mode, ", steps),
            "then clear the fail counts",
            sh("crm_resource --cleanup"),
        ),
        about=resources(*databases or [unreplicated[0].name]),
    )
