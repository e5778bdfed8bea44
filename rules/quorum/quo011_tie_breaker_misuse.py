"""# QUO011 tie-breaker-misuse

With this configuration `auto_tie_breaker` has no effect, or corosync does not start.

## Why

With an odd number of votes the tie breaker needs `wait_for_all: 1`. Otherwise corosync disables the tie
breaker. If `last_man_standing` is on as well, it does not start
(`auto_tie_breaker & last_man_standing not available in odd sized cluster`). `auto_tie_breaker_node` accepts
`lowest`, `highest`, or node ids separated by spaces. Corosync stops reading at the first character that is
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

from hadoctor.finding import Applicability, Blocks, Finding, FindingKind, Fix, Note, Severity
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.model.votes import tie_breaker_ids
from hadoctor.phrase import must_be
from hadoctor.rule import Findings, rule


@rule("QUO011", severity=Severity.WARNING, reports=FindingKind.MISTAKE)
def tie_breaker_misuse(corosync: Corosync) -> Findings:
    votes = corosync.votes
    breaker = corosync.entry("quorum.auto_tie_breaker")
    breaker_node = corosync.entry("quorum.auto_tie_breaker_node")
    if not votes.uses_votequorum:
        return
    # corosync gives up the tie breaker if the number of votes is odd and wait_for_all is off.
    if breaker and breaker.value and votes.tie_breaker_dropped:
        lms = corosync.entry("quorum.last_man_standing") if votes.last_man_standing else None
        edits = set_key(corosync, "quorum.wait_for_all", "1")
        fix = Fix("set wait_for_all: 1", edits, Applicability.UNSAFE) if edits else None
        yield Finding(
            f"auto_tie_breaker{' with last_man_standing' if lms else ''} requires wait_for_all,"
            f" because the number of votes is odd ({votes.node_votes})",
            at=breaker.span,
            notes=(Note(lms.span, "last_man_standing"),) if lms else (),
            why="corosync does not start" if lms else "corosync disables the tie breaker",
            blocks=Blocks.START if lms else None,
            severity=Severity.ERROR if lms else None,
            # With a quorum device, the tie breaker must be removed, not repaired.
            fix=None if votes.device else fix,
        )
    if breaker_node and breaker and breaker.value:
        yield from _check_tie_breaker_node(corosync, breaker_node)
    elif breaker_node and (breaker or corosync.is_certainly_unset("quorum.auto_tie_breaker")):
        yield Finding(
            "auto_tie_breaker_node is set, but auto_tie_breaker is off",
            at=breaker_node.span,
            why="corosync ignores auto_tie_breaker_node",
            kind=FindingKind.ADVICE,
        )


def _check_tie_breaker_node(corosync: Corosync, entry: Entry) -> Findings:
    """Yields findings for an invalid value of auto_tie_breaker_node."""
    key = "auto_tie_breaker_node"
    if not corosync.votes.auto_tie_breaker:
        yield Finding(
            must_be(key, "lowest, highest or node ids separated by spaces", entry.text),
            at=entry.span if entry.text else entry.pair.span,
            why="corosync disables the tie breaker",
        )
        return
    if entry.value in ("lowest", "highest"):
        return
    ids = tie_breaker_ids(entry.text)
    parts = entry.text.split()
    if len(ids) != len(parts) or not all(part.isdigit() for part in parts):
        parsed = " ".join(map(str, ids))
        yield Finding(
            f"invalid node id in {key} '{entry.text}'; corosync reads only {parsed}",
            at=entry.span,
            why="it must be lowest, highest or node ids separated by spaces",
        )
    nodeids = {node.nodeid for node in corosync.nodes}
    unknown_ids = [str(i) for i in ids if i not in nodeids]
    # If a node has no nodeid, corosync may generate one that only the daemon knows, so the check needs the
    # IDs of all nodes.
    if unknown_ids and nodeids and None not in nodeids and 0 not in nodeids:
        yield Finding(
            f"{key} has {', '.join(unknown_ids)}, but no node has this nodeid",
            at=entry.span,
            why="the id of a missing node cannot break a tie",
        )
