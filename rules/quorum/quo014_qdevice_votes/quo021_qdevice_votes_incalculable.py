"""# QUO021 qdevice-votes-incalculable

The quorum device has no `votes`, and corosync cannot calculate them.

## Why

Without `votes`, corosync gives the device one vote less than all nodes together. It does that only if every
node has one vote and `expected_votes` is not set. Otherwise it doesn't start.

## When to ignore it

Never: corosync doesn't start.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    expected_votes: 5
    device {
        model: net
        net {
            host: 10.0.0.9
        }
    }
}
```

## Good

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
        }
    }
}
```

## Sources

* votequorum(5), corosync-qdevice(8)
* corosync, started
"""

from hadoctor.finding import Applicability, Blocks, Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

from . import one_vote_fix, read_qdevice, uneven_vote_notes


@rule("QUO021", severity=Severity.ERROR)
def qdevice_votes_incalculable(corosync: Corosync) -> Findings:
    qdevice = read_qdevice(corosync)
    if qdevice is None or not qdevice.incalculable:
        return
    expected = qdevice.expected
    reason = f"expected_votes is {expected.text}" if expected else "not every node has one vote"
    yield Finding(
        f"the quorum device's votes are not set, but {reason}",
        at=qdevice.place.span,
        notes=(Note(expected.span, "expected_votes"),) if expected else uneven_vote_notes(corosync),
        why="corosync cannot calculate the device's votes and will not start",
        blocks=Blocks.START,
        # ffsplit accepts only one vote. For lms, an administrator has to work out the number.
        fix=one_vote_fix(corosync, Applicability.SAFE) if qdevice.algorithm == "ffsplit" else None,
    )
