"""# QUO026 qdevice-outvotes-nodes

The quorum device has at least as many votes as all nodes together.

## Why

The device is then a single point of failure: without it the nodes have no quorum, even if all are online.

## When to ignore it

Never.

## Bad

```corosync shop-one-node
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

## Good

```corosync shop-two-nodes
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

* votequorum(5)
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

from . import read_qdevice


@rule("QUO026", severity=Severity.WARNING)
def qdevice_outvotes_nodes(corosync: Corosync) -> Findings:
    qdevice = read_qdevice(corosync)
    if qdevice is None or not qdevice.allows_start or qdevice.votes_entry is None:
        return
    device_votes, node_votes = qdevice.votes.device_votes or 0, qdevice.votes.node_votes
    # QUO023 and QUO025 report wrong votes for these algorithms.
    reported_elsewhere = qdevice.is_lms or (qdevice.algorithm == "ffsplit" and device_votes != 1)
    if device_votes and device_votes >= node_votes and not reported_elsewhere:
        yield Finding(
            f"the quorum device has votes: {device_votes}, but all nodes together have only {node_votes}",
            at=qdevice.votes_entry.span,
            why="if the device is unavailable, the nodes will lose quorum, even if they are all online",
        )
