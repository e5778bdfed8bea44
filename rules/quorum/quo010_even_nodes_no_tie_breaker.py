"""# QUO010 even-nodes-no-tie-breaker

An even number of four or more nodes, but nothing decides between two equal halves.

## Why

If the network splits such a cluster in the middle, neither half has more than half of the votes, and
everything stops on both sides. Typical halves are two rooms or two sites. A quorum device gives one half the
missing vote; `auto_tie_breaker` with `wait_for_all` decides by node id.

## When to ignore it

If the nodes cannot split into equal halves, or if everything should stop in that case.

## Bad

```corosync four-nodes
quorum {
    provider: corosync_votequorum
}
```

## Good

```corosync four-nodes
quorum {
    provider: corosync_votequorum
    auto_tie_breaker: 1
    wait_for_all: 1
}
```

## Sources

* votequorum(5): auto_tie_breaker; corosync-qdevice(8)
"""

from hadoctor.facts.node.proxmox_ve import QDEVICE_SETUP, Proxmox
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule("QUO010", severity=Severity.WARNING)
def even_nodes_no_tie_breaker(corosync: Corosync, proxmox: Proxmox) -> Findings:
    votes = corosync.votes
    # If one of these keys is set, other rules check it.
    remedies = ("auto_tie_breaker", "two_node", "device.model")
    if not votes.uses_votequorum or any(corosync.entry(f"quorum.{key}") for key in remedies):
        return
    if not all(corosync.is_certainly_unset(f"quorum.{key}") for key in remedies):
        return
    vote_counts = {node.votes for node in corosync.nodes}
    if (
        votes.node_count >= 4
        and votes.node_count % 2 == 0
        and len(vote_counts) == 1
        and 0 not in vote_counts
    ):
        if votes.expected_at_startup != votes.node_votes:
            return
        half = votes.node_count // 2
        yield Finding(
            f"{votes.node_count} nodes without a quorum device or tie breaker",
            at=corosync.place("quorum"),
            why=f"after a split into {half} and {half}, neither side will have quorum",
            fix=guided(
                QDEVICE_SETUP if proxmox.present else "add a quorum device or a tie breaker"
            ),
        )
