"""# QUO007 two-node-with-tie-breaker

`two_node` and `auto_tie_breaker` are both on.

## Why

They decide the same question in opposite ways: `two_node` keeps both halves quorate and lets fencing decide,
the tie breaker chooses one half in advance. Corosync uses the tie breaker and disables `two_node`, with only
a line in the log. `wait_for_all`, which `two_node` turns on, stays on. So if the node that breaks ties fails,
the other one stops.

## When to ignore it

Never. Remove the one that you do not want. The tie breaker is right for SBD without a disk, `two_node` for
nearly everything else.

## Bad

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
    auto_tie_breaker: 1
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

* the daemon: `two_node and auto_tie_breaker are both specified but are not compatible`
"""

from hadoctor.finding import Applicability, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, Reach, rule


@rule("QUO007", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def two_node_with_tie_breaker(corosync: Corosync) -> Findings:
    votes = corosync.votes
    two_node, breaker = corosync.entry("quorum.two_node"), corosync.entry("quorum.auto_tie_breaker")
    if (
        not votes.uses_votequorum
        or not votes.two_node
        or not votes.auto_tie_breaker
        or votes.device
    ):
        return
    if two_node and breaker:
        has_two_nodes = votes.node_count == 2
        keys = ("auto_tie_breaker", "auto_tie_breaker_node") if has_two_nodes else ("two_node",)
        yield Finding(
            "two_node cannot be combined with auto_tie_breaker",
            at=two_node.span,
            notes=(Note(breaker.span, "the tie breaker"),),
            why="corosync disables two_node, and only reports that in its log",
            fix=Fix(
                f"remove {keys[0]}",
                remove_keys(corosync, *(f"quorum.{key}" for key in keys)),
                Applicability.UNSAFE,
            ),
        )
