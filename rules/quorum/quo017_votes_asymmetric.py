"""# QUO017 votes-asymmetric

One node decides alone, or some nodes have no vote.

## Why

A node with half of the votes or more is a single point of failure: without it nobody else has quorum. With
more than half it is even quorate alone, whatever the other nodes do. A node with `quorum_votes: 0` never
counts, and if no node has a vote there is no quorum at all. Corosync calculates with 32 bits, so very large
numbers overflow.

## When to ignore it

For nodes with 0 votes that should run services but not vote.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
        quorum_votes: 3
    }
    node {
        ring0_addr: 10.0.0.2
        name: node2
        nodeid: 2
    }
    node {
        ring0_addr: 10.0.0.3
        name: node3
        nodeid: 3
    }
}
quorum {
    provider: corosync_votequorum
}
```

## Good

```corosync three-nodes
quorum {
    provider: corosync_votequorum
}
```

## Sources

* votequorum(5)
* the daemon: a node with 50 of 52 votes is quorate alone
"""

from hadoctor.finding import Finding, Occurrence, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

ONE_VOTE_FIX = guided("give every node one vote")


@rule("QUO017", severity=Severity.WARNING, may_cause=Condition.NO_QUORUM)
def votes_asymmetric(corosync: Corosync) -> Findings:
    votes, nodes = corosync.votes, corosync.nodes
    # The votes are unknown if a quorum_votes is in the file, but could not be read.
    if (
        not votes.uses_votequorum
        or not nodes
        or not corosync.is_certainly_unset("nodelist.node.quorum_votes")
    ):
        return
    entries = [node.keys["quorum_votes"] for node in nodes if "quorum_votes" in node.keys]
    total = sum(node.votes for node in nodes)
    zero_votes = [entry for entry in entries if entry.value == 0]
    if total > 0xFFFFFFFF:
        yield Finding(
            f"too many votes: {total} (maximum 4294967295)",
            at=max(entries, key=lambda entry: entry.number or 0).span,
            why=f"corosync adds them in 32 bits and gets {votes.node_votes}",
            severity=Severity.ERROR,
        )
    elif total == 0:
        yield Finding(
            "no node has a vote",
            at=zero_votes[0].span,
            notes=tuple(Occurrence(entry.span, "") for entry in zero_votes[1:4]),
            why="the cluster will never become quorate",
            fix=ONE_VOTE_FIX,
            severity=Severity.ERROR,
        )
    elif zero_votes:
        yield Finding(
            f"quorum_votes is 0 for {len(zero_votes)} of {len(nodes)} nodes",
            at=zero_votes[0].span,
            notes=tuple(Occurrence(entry.span, "") for entry in zero_votes[1:4]),
            why="these nodes do not count towards quorum",
            severity=Severity.INFO,
        )
    heaviest = max(nodes, key=lambda node: node.votes)
    # Without its own quorum_votes, the heaviest node has one vote. It then only dominates if the others
    # have none, so the finding points at one of those.
    entry = heaviest.keys.get("quorum_votes") or next(iter(zero_votes), None)
    if entry and 0 < total <= 0xFFFFFFFF and len(nodes) > 1 and not votes.device:
        other_votes = total - heaviest.votes
        if heaviest.votes >= other_votes and (heaviest.votes > 1 or other_votes == 0):
            quorate_alone = heaviest.votes > other_votes
            yield Finding(
                f"node '{heaviest.label}' has {heaviest.votes} of {total} votes",
                at=entry.span,
                why="this node has quorum on its own, and the other nodes cannot get quorum without it"
                if quorate_alone
                else "the other nodes are never quorate without it",
                fix=ONE_VOTE_FIX,
            )
