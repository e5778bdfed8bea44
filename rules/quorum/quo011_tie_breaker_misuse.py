"""# QUO011 tie-breaker-misuse

With this configuration `auto_tie_breaker` has no effect, or corosync does not start.

## Why

With an odd number of votes the tie breaker needs `wait_for_all: 1`. Otherwise corosync disables the tie
breaker. If `last_man_standing` is on as well, it does not start
(`auto_tie_breaker & last_man_standing not available in odd sized cluster`). `auto_tie_breaker_node` accepts
`lowest`, `highest`, or node ids separated by blanks. Corosync stops reading at the first character that is
not part of a number, so `1,3` means only 1; any other word disables the tie breaker. It does not check
whether the ids belong to nodes. Without `auto_tie_breaker: 1` the line has no effect.

## When to ignore it

Never.

## Bad

```corosync three-nodes
quorum {
    provider: corosync_votequorum
    auto_tie_breaker: 1
    last_man_standing: 1
}
```

## Good

```corosync three-nodes
quorum {
    provider: corosync_votequorum
    wait_for_all: 1
    auto_tie_breaker: 1
    last_man_standing: 1
}
```

## Sources

* votequorum(5): auto_tie_breaker
* the daemon, started
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Note, Severity
from hadoctor.model.cmap import Entry
from hadoctor.model.cmap_edits import with_value
from hadoctor.model.corosync import Corosync
from hadoctor.model.votes import tie_breaker_ids
from hadoctor.phrase import must_be
from hadoctor.rule import Findings, rule


@rule("QUO011", severity=Severity.WARNING)
def tie_breaker_misuse(corosync: Corosync) -> Findings:
    votes = corosync.votes
    tie = corosync.entry("quorum.auto_tie_breaker")
    node = corosync.entry("quorum.auto_tie_breaker_node")
    if not votes.counted:
        return
    if tie and tie.value and votes.tie_breaker_dropped:
        lms = corosync.entry("quorum.last_man_standing") if votes.last_man_standing else None
        edits = with_value(corosync, "quorum.wait_for_all", "1")
        # With a device the tie breaker has to go, not to be made to work.
        fix = Fix("set wait_for_all: 1", edits, Applicability.UNSAFE) if edits else None
        yield Finding(
            f"auto_tie_breaker{' with last_man_standing' if lms else ''} requires wait_for_all,"
            f" as the number of votes is odd ({votes.node_votes})",
            at=tie.span,
            notes=(Note(lms.span, "last_man_standing"),) if lms else (),
            why="corosync does not start" if lms else "corosync turns the tie breaker off",
            blocks=Blocks.START if lms else None,
            severity=Severity.ERROR if lms else None,
            fix=None if votes.device else fix,
        )
    if node and tie and tie.value:
        yield from _node(corosync, node)
    elif node and (tie or corosync.absent("quorum.auto_tie_breaker")):
        yield Finding(
            "auto_tie_breaker_node is set, but auto_tie_breaker is off",
            at=node.span,
            why="corosync ignores auto_tie_breaker_node",
        )


def _node(corosync: Corosync, node: Entry) -> Findings:
    """What is wrong with the choice of the node that breaks ties."""
    key = "auto_tie_breaker_node"
    if not corosync.votes.auto_tie_breaker:
        yield Finding(
            must_be(key, "lowest, highest or node ids separated by spaces", node.text),
            at=node.span if node.text else node.pair.span,
            why="corosync turns the tie breaker off",
        )
        return
    if node.value in ("lowest", "highest"):
        return
    ids = tie_breaker_ids(node.text)
    parts = node.text.split()
    if len(ids) != len(parts) or not all(part.isdigit() for part in parts):
        read = " ".join(map(str, ids))
        yield Finding(
            f"invalid node id in {key} '{node.text}'; corosync reads only {read}",
            at=node.span,
            why="it must be lowest, highest or node ids separated by spaces",
        )
    known = {node.nodeid for node in corosync.nodes}
    strangers = [str(i) for i in ids if i not in known]
    # An id of a node may also be generated, and then only the daemon knows it.
    if strangers and known and None not in known and 0 not in known:
        yield Finding(
            f"{key} has {', '.join(strangers)}, but no node has this nodeid",
            at=node.span,
            why="the id of a missing node cannot break a tie",
        )
