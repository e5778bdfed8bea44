"""# RUN441 only-current-copy-down

Nothing is promoted, and the only current copy of the data is on a node where the resource does not run.

## Why

The primary has failed while its replicas were not following it. Their agent refuses to promote them, because they lack
the latest writes. Those writes are lost if you force a promotion, or rebuild the former primary from a replica.

The agent pgsql also keeps a former primary from starting, with the file PGSQL.lock. That protects a new primary.
As there is none, the file can be removed.

## When to ignore it

If that copy is destroyed, and you accept the loss of the latest writes.

## Bad

```crm
primitive db pgsql params rep_mode=sync
clone dbs db meta promotable=true
```
```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Unpromoted", "nodes": ["node2"]}],
  "attributes": [{"node": "node1", "name": "db-data-status", "value": "LATEST"},
                 {"node": "node2", "name": "db-data-status", "value": "DISCONNECT"}]
}}
```

## Good

```crm
primitive db pgsql params rep_mode=sync
clone dbs db meta promotable=true
```
```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Unpromoted", "nodes": ["node2"]}],
  "attributes": [{"node": "node1", "name": "db-data-status", "value": "LATEST"},
                 {"node": "node2", "name": "db-data-status", "value": "STREAMING|SYNC"}]
}}
```

## Sources

* the agent pgsql of resource-agents 4.12, and pgsqlms of PAF 2.3
"""

from hadoctor.command import prefixed, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.replication import CopyState, Replications, pgsql_lock
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources


@rule(
    "RUN441",
    severity=Severity.ERROR,
    since="0.3",
    layer="resources",
    when=When.NOW,
    causes=Condition.RESOURCE_STOPPED,
    explains=Condition.NOT_PROMOTABLE,
)
def only_current_copy_down(
    replications: Replications, cluster: ClusterState, pacemaker: Pacemaker | Unknown
) -> Findings:
    if cluster.in_transition:
        return
    # Without quorum, the primary may be running in another partition.
    wanted = (
        resource for resource in by_resource(cluster) if resource.should_run and cluster.quorate
    )
    for instances in wanted:
        replication = replications.by_id.get(instances.id)
        if replication is None or not replication.replicas or replication.primaries:
            continue
        latest = [copy for copy in replication.copies if copy.report.state is CopyState.LATEST]
        stale = [
            copy for copy in replication.replicas if copy.why_not_promotable and not copy.is_current
        ]
        if len(latest) != 1 or latest[0].running or stale != replication.replicas:
            continue
        name, newest, others = instances.id, latest[0].node, listed(copy.node for copy in stale)
        resource = None if isinstance(pacemaker, Unknown) else pacemaker.resources.get(name)
        steps = sh("crm_resource --cleanup --resource={} --node={}", name, newest)
        if lock := resource and pgsql_lock(resource):
            steps = sh("{} && {}", sh("rm -f -- {}", lock), steps)
        first = (
            "correct what stopped it" if newest in cluster.online_names else "bring the node back"
        )
        yield Finding(
            f"nothing is promoted: the only current copy of '{name}' is on {newest}, where it is"
            " not running",
            evidence(latest[0].report.source, latest[0].report.line),
            tuple(
                Note(
                    evidence(copy.report.source, copy.report.line),
                    f"{copy.node} lacks the latest writes",
                )
                for copy in stale
            ),
            why=f"promoting {others}, or rebuilding {newest} from it, would lose the latest writes",
            fix=guided(
                prefixed(f"keep the data on {newest}, and ", first),
                prefixed(f"then, on {newest}: ", steps),
            ),
            about=resources(name, *instances.first.parents),
        )
