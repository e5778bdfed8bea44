"""# QUO004 wait-for-all-disabled

`two_node` is on, but `wait_for_all: 0` removes its protection at startup.

## Why

With `two_node` a single node has quorum. So corosync also enables `wait_for_all`: a node gets quorum for the
first time only after it has seen the other one. Without that, a node that boots while the link is down is
quorate alone, fences its healthy neighbour and starts everything. The neighbour boots and does the same, and
so on. Without fencing both run everything at once.

## When to ignore it

While one node is permanently broken and the other one must start alone, and only for that time.

## Bad

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
    wait_for_all: 0
}
```

## Good

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
}
```

## Sources

* votequorum(5): two_node, wait_for_all
* the daemon: with both lines the first of two nodes is quorate alone
"""

from hadoctor.finding import Applicability, Finding, FindingKind, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, rule


@rule("QUO004", severity=Severity.ERROR, reports=FindingKind.ADVICE)
def wait_for_all_disabled(corosync: Corosync) -> Findings:
    votes = corosync.votes
    two_node, wait_for_all = (
        corosync.entry("quorum.two_node"),
        corosync.entry("quorum.wait_for_all"),
    )
    if not votes.uses_votequorum or not votes.two_node_in_force or votes.device:
        return
    if two_node and wait_for_all and not votes.wait_for_all:
        edits = remove_keys(corosync, "quorum.wait_for_all")
        yield Finding(
            f"two_node is on, but wait_for_all is '{wait_for_all.text}'",
            at=wait_for_all.span,
            notes=(Note(two_node.span, "turns wait_for_all on by default"),),
            why="a node that boots alone will get quorum at once, and fence the other node",
            fix=Fix("remove wait_for_all", edits, Applicability.UNSAFE),
        )
