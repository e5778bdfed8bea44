"""# QUO022 qdevice-starves-nodes

`expected_votes` minus the votes of the quorum device leaves fewer than 2 votes to the nodes.

## Why

`expected_votes` includes the votes of the device. Corosync doesn't start if fewer than 2 remain.

## When to ignore it

Never: corosync doesn't start.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    expected_votes: 4
    device {
        model: net
        votes: 3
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
        votes: 3
        net {
            host: 10.0.0.9
            algorithm: lms
        }
    }
}
```

## Sources

* votequorum(5)
* corosync, started
"""

from hadoctor.finding import Blocks, Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, Reach, rule

from . import read_qdevice


@rule("QUO022", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def qdevice_starves_nodes(corosync: Corosync) -> Findings:
    qdevice = read_qdevice(corosync)
    if qdevice is None or not qdevice.starves_nodes or qdevice.expected is None:
        return
    yield Finding(
        f"expected_votes is {qdevice.expected.text}, but the quorum device already has"
        f" {qdevice.votes.device_votes} of them",
        at=qdevice.expected.span,
        notes=(Note(qdevice.votes_entry.span, "the votes of the device"),)
        if qdevice.votes_entry
        else (),
        why="fewer than 2 votes remain for the nodes, so corosync will not start",
        blocks=Blocks.START,
    )
