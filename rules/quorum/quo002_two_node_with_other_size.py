"""# QUO002 two-node-with-other-size

`two_node` is on, but the cluster does not have two nodes.

## Why

Corosync does not check the number of nodes: it sets quorum to 1 as long as it sees at most two. If three or
more nodes lose contact, every partition with one or two nodes is quorate and continues. The result is a split
brain and a fencing race. With a single node the option has no effect yet, but it is easy to forget when the
cluster grows beyond two nodes.

## When to ignore it

With one node, if the second one will join soon.

## Bad

```corosync three-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
}
```

## Good

```corosync three-nodes
quorum {
    provider: corosync_votequorum
}
```

## Sources

* votequorum(5): two_node
* the daemon: five nodes with two_node start with a quorum of 1
"""

from hadoctor.finding import Applicability, Finding, Fix, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, rule


@rule("QUO002", severity=Severity.ERROR)
def two_node_with_other_size(corosync: Corosync) -> Findings:
    votes, two_node = corosync.votes, corosync.entry("quorum.two_node")
    size = votes.node_count or votes.expected_votes
    # With a quorum device or a tie breaker, two_node has no effect. QUO003 and QUO007 report that.
    if not votes.uses_votequorum or not votes.two_node_in_force or votes.device or size in (0, 2):
        return
    if two_node and votes.node_count == 1:
        yield Finding(
            "two_node is on, but the nodelist has only 1 node",
            at=two_node.span,
            why="the other node is missing, so each node will form a separate cluster",
            severity=Severity.WARNING,
            fix=guided("add the other node to the nodelist, on both nodes"),
        )
    elif two_node:
        noun = "nodes" if votes.node_count else "expected votes"
        yield Finding(
            f"two_node is on, but the cluster has {size} {noun if size != 1 else noun[:-1]}",
            at=two_node.span,
            why="one vote is enough for quorum, so even an isolated node will keep running resources"
            if size > 2
            else "two_node is only for clusters of two nodes",
            severity=None if size > 2 else Severity.WARNING,
            fix=Fix(
                "remove two_node", remove_keys(corosync, "quorum.two_node"), Applicability.UNSAFE
            ),
        )
