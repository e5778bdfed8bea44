"""# QUO009 expected-votes-redundant

`expected_votes` is set to the value that corosync would calculate.

## Why

It is correct now, but wrong after you add a node. The number overrides the nodelist, and nobody thinks of it
when the nodelist changes.

## When to ignore it

If the program that writes the file always updates both.

## Bad

```corosync three-nodes
quorum {
    provider: corosync_votequorum
    expected_votes: 3
}
```

## Good

```corosync three-nodes
quorum {
    provider: corosync_votequorum
}
```

## Sources

* votequorum(5): expected_votes
"""

from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, rule


@rule("QUO009", severity=Severity.INFO)
def expected_votes_redundant(corosync: Corosync) -> Findings:
    votes, entry = corosync.votes, corosync.entry("quorum.expected_votes")
    if (
        not votes.uses_votequorum
        or not votes.node_count
        # The votes are unknown if a quorum_votes is in the file, but could not be read.
        or not corosync.is_certainly_unset("nodelist.node.quorum_votes")
    ):
        return
    # If a quorum device has no votes configured, expected_votes is not redundant: without it, corosync
    # would calculate votes for the device.
    # With expected_votes_tracking, corosync uses a number from the disk instead.
    if not entry or votes.tracks_expected_votes or (votes.device and votes.device_votes is None):
        return
    if votes.expected_votes and votes.expected_votes == votes.node_votes:
        # Corosync 2 also uses expected_votes on a node that does not find itself in the nodelist. There,
        # removing it is only safe if this host is known to be in the nodelist.
        is_safe = corosync.target.since("3.0") or corosync.assumed_local_node is not None
        yield Finding(
            "expected_votes is redundant: corosync adds up the votes in the nodelist",
            at=entry.span,
            why="the value will be wrong when a node is added or removed",
            fix=Fix(
                "remove expected_votes",
                remove_keys(corosync, "quorum.expected_votes"),
                Applicability.SAFE if is_safe else Applicability.UNSAFE,
            ),
        )
