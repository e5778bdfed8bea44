"""# RUN412 split-brain

The cluster is split, and more than one partition has quorum.

## Why

Each partition with quorum considers itself the cluster. Unless one fences the other, both run the resources and change
shared data. This happens with `two_node`, after somebody has lowered the expected votes, or if the nodelists differ.

## When to ignore it

For the seconds until the nodes of a two-node cluster have fenced one side.

## Bad

```peers n1-n2
{
  "n1": {"QuorumState": {"quorate": true, "voters": [{"nodeid": 1, "votes": 1}]}},
  "n2": {"QuorumState": {"quorate": true, "voters": [{"nodeid": 2, "votes": 1}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"QuorumState": {"quorate": true, "voters": [{"nodeid": 1, "votes": 1}]}},
  "n2": {"QuorumState": {"quorate": false, "voters": [{"nodeid": 2, "votes": 1}]}}
}
```

## Sources

* votequorum(5); corosync 3.1.7
"""

from hadoctor.facts.invariants_across_nodes import describe_split, quorate_partitions
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN412",
    severity=Severity.ERROR,
    since="0.3",
    layer="quorum",
    when=When.NOW,
    finds=Condition.SPLIT_BRAIN_POSSIBLE,
    advice="stop the cluster in all partitions but one, then repair the connection",
)
def split_brain(peers: Peers) -> Findings:
    partitions = quorate_partitions(peers)
    if len(partitions) > 1:
        yield Finding(
            describe_split(partitions),
            partitions[0][0].evidence("corosync-quorumtool -s", "Quorate: Yes"),
            why="each partition may run the resources and change shared data",
        )
