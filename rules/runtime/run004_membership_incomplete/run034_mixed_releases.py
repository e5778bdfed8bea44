"""# RUN034 mixed-releases

The nodes run different versions of Pacemaker.

## Why

That works during a rolling upgrade. Afterwards a node with the older version may not be able to
join again once it has left.

## When to ignore it

During an upgrade.

## Bad

```facts
{"ClusterState": {"dc": "alice", "mixed": true, "nodes": [
  {"name": "alice", "id": "1", "online": true, "feature_set": "3.16.2"},
  {"name": "bob", "id": "2", "online": true, "feature_set": "3.19.0"}
]}}
```

## Good

```facts
{"ClusterState": {"dc": "alice", "nodes": [
  {"name": "alice", "id": "1", "online": true, "feature_set": "3.19.0"},
  {"name": "bob", "id": "2", "online": true, "feature_set": "3.19.0"}
]}}
```

## Sources

* Pacemaker Administration: Upgrading a Pacemaker cluster
"""

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule

from .._status_evidence import crm_mon_evidence


@rule(
    "RUN034",
    severity=Severity.WARNING,
    finds=Condition.MIXED_RELEASES,
    when=When.NOW,
    advice="upgrade the older nodes, one at a time",
)
def mixed_releases(cluster: ClusterState) -> Findings:
    # Pacemaker stores the feature set of a node as a transient attribute. It is missing while the node
    # joins and after a split cluster has merged; crm_mon then shows "<3.15.1" and a mixed cluster. Releases
    # older than that never publish their feature set, so nothing is reported for them.
    members = [node for node in cluster.nodes if node.type == "member"]
    feature_sets = sorted(
        {
            member.feature_set
            for member in members
            if member.online and member.feature_set[:1].isdigit()
        }
    )
    some_unknown = any(
        member.pending or (member.online and member.feature_set.startswith("<"))
        for member in members
    )
    if not cluster.starting and (
        len(feature_sets) > 1 or (cluster.has_mixed_releases and not some_unknown)
    ):
        detail = f" (feature sets {', '.join(feature_sets)})" if len(feature_sets) > 1 else ""
        yield Finding(
            f"the nodes run different versions of Pacemaker{detail}",
            at=crm_mon_evidence('mixed_version="true"'),
            why="a node that leaves may not be able to join again",
        )
