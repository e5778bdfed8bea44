"""# QUO025 lms-device-votes

The algorithm `lms` is used with a wrong number of `votes`.

## Why

With `lms` (last man standing) the device needs one vote less than there are nodes. That is what corosync
calculates if `votes` is not set. With fewer votes the last node loses quorum, with more the device outvotes
the nodes.

## When to ignore it

If you have calculated the votes for every possible partition.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
            algorithm: lms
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
        net {
            host: 10.0.0.9
            algorithm: lms
        }
    }
}
```

## Sources

* corosync-qdevice(8)
"""

from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, rule

from . import read_qdevice


@rule("QUO025", severity=Severity.WARNING)
def lms_device_votes(corosync: Corosync) -> Findings:
    qdevice = read_qdevice(corosync)
    if (
        qdevice is None
        or not qdevice.allows_start
        or qdevice.votes_entry is None
        or not qdevice.is_lms
    ):
        return
    votes, needed = qdevice.votes, qdevice.votes.node_votes - 1
    if (votes.device_votes or 0) == needed:
        return
    calculable = not votes.expected_votes and votes.node_count == votes.node_votes
    edits = remove_keys(corosync, "quorum.device.votes")
    yield Finding(
        f"the quorum device has votes: {votes.device_votes or 0}, but {qdevice.algorithm} requires {needed}"
        " (one less than all nodes together)",
        at=qdevice.votes_entry.span,
        why="with fewer votes, the last node will lose quorum. With more, the device will outvote all nodes",
        fix=Fix("let corosync calculate the votes", edits, Applicability.UNSAFE)
        if calculable
        else None,
    )
