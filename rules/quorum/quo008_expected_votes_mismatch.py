"""# QUO008 expected-votes-mismatch

`expected_votes` differs from the sum of the votes of the nodes and the quorum device.

## Why

Corosync uses `expected_votes` instead of the sum. If it is too low, partitions that start separately can each
become quorate: three nodes with `expected_votes: 1` are three single-node clusters until they meet. If it is
too high, quorum needs more nodes than necessary, or can never be reached. With `wait_for_all`, a number that
is too high is never reached.

## When to ignore it

Never with a nodelist: corosync counts the votes itself.

## Bad

```corosync three-nodes
quorum {
    provider: corosync_votequorum
    expected_votes: 1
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
* the daemon: three nodes with `expected_votes: 1` start with a quorum of 1
"""

from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Condition, Findings, rule


@rule("QUO008", severity=Severity.ERROR, causes=Condition.NO_QUORUM)
def expected_votes_mismatch(corosync: Corosync) -> Findings:
    votes, entry = corosync.votes, corosync.entry("quorum.expected_votes")
    if (
        not votes.uses_votequorum
        or not votes.node_count
        # The votes are unknown if a quorum_votes is in the file, but could not be read.
        or not corosync.is_certainly_unset("nodelist.node.quorum_votes")
    ):
        return
    # With expected_votes_tracking, corosync uses a number that it has stored on disk, which is unknown
    # here. QUO022 reports a quorum device that leaves the nodes too few votes.
    if (
        not entry
        or not votes.expected_votes
        or votes.tracks_expected_votes
        or votes.too_few_node_votes
    ):
        return
    expected, node_votes = votes.expected_votes, votes.node_votes
    total = node_votes + (votes.device_votes or 0 if votes.device else 0)
    if (votes.device and votes.device_votes is None) or expected in (node_votes, total):
        return
    quorum, device = votes.quorum, " and the quorum device" if total != node_votes else ""
    # The right quorum is more than half of all votes.
    severity, why = Severity.WARNING, f"quorum is {quorum} instead of {(total + 2) // 2}"
    if quorum > total or (votes.wait_for_all and expected > total):
        severity, why = Severity.ERROR, "the cluster will never become quorate"
    elif 2 * quorum <= total and not votes.two_node_in_force:
        severity = Severity.ERROR
        why = f"quorum is {quorum}: partitions that start separately can each become quorate"
    elif votes.wait_for_all and expected < total:
        severity, why = (
            Severity.ERROR,
            "wait_for_all will only wait for that many votes, not for all nodes",
        )
    yield Finding(
        f"expected_votes is {expected}, but the nodes{device} have {total} votes",
        at=entry.span,
        why=why,
        severity=severity,
        fix=Fix(
            "remove expected_votes",
            remove_keys(corosync, "quorum.expected_votes"),
            Applicability.UNSAFE,
        ),
    )
