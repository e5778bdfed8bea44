"""# QUO012 last-man-standing-misuse

`last_man_standing` is configured in an unsafe way, or has no effect.

## Why

It lets the cluster recalculate its votes after nodes fail, so that a few of many nodes can continue. The
manual calls `wait_for_all` essential for it: without it, nodes that boot separately from the remaining ones
can become quorate too. It works only if every node has one vote: corosync disables it as soon as it sees a
node with more. `last_man_standing_window` has no effect while it is off.

## When to ignore it

Without `wait_for_all`, if every failed node is certainly fenced and kept from booting.

## Bad

```corosync five-nodes
quorum {
    provider: corosync_votequorum
    last_man_standing: 1
}
```

## Good

```corosync five-nodes
quorum {
    provider: corosync_votequorum
    wait_for_all: 1
    last_man_standing: 1
    last_man_standing_window: 20000
}
```

## Sources

* votequorum(5): last_man_standing
* the daemon: `Last Man Standing feature is supported only when all cluster nodes votes are set to 1`
"""

from hadoctor.finding import Applicability, Finding, FindingKind, Fix, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys, set_key
from hadoctor.rule import Findings, rule


@rule("QUO012", severity=Severity.WARNING)
def last_man_standing_misuse(corosync: Corosync) -> Findings:
    votes, lms = corosync.votes, corosync.entry("quorum.last_man_standing")
    window = corosync.entry("quorum.last_man_standing_window")
    if not votes.uses_votequorum or votes.device:
        return
    if window and not votes.last_man_standing:
        if lms or corosync.is_certainly_unset("quorum.last_man_standing"):
            edits = remove_keys(corosync, "quorum.last_man_standing_window")
            yield Finding(
                "last_man_standing_window is set, but last_man_standing is off",
                at=window.span,
                why="corosync ignores last_man_standing_window",
                severity=Severity.INFO,
                fix=Fix("remove last_man_standing_window", edits),
            )
        return
    if not lms or not votes.last_man_standing:
        return
    multiple_votes = [node.keys["quorum_votes"] for node in corosync.nodes if node.votes > 1]
    if multiple_votes:
        yield Finding(
            "last_man_standing requires exactly one vote per node",
            at=lms.span,
            notes=tuple(
                Occurrence(entry.span, f"{entry.text} votes") for entry in multiple_votes[:3]
            ),
            why="corosync disables last_man_standing when it sees a node with more than one vote",
            kind=FindingKind.MISTAKE,
        )
    # With a tie breaker and an odd number of votes, this is worse. QUO011 reports it.
    if not votes.wait_for_all and not votes.tie_breaker_dropped and not multiple_votes:
        edits = set_key(corosync, "quorum.wait_for_all", "1")
        yield Finding(
            "last_man_standing without wait_for_all",
            at=lms.span,
            why="nodes that boot while cut off from the running nodes can become quorate too",
            fix=Fix("set wait_for_all: 1", edits, Applicability.UNSAFE),
        )
