"""# QUO024 ffsplit-uneven-nodes

The algorithm `ffsplit` is used with nodes that don't have one vote each.

## Why

`ffsplit` gives its vote to one of two equal halves. If the nodes have different votes, corosync starts, but
corosync-qdevice doesn't.

## When to ignore it

Never: the quorum device doesn't work.

## Bad

```corosync two-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        nodeid: 1
        quorum_votes: 2
    }
    node {
        ring0_addr: 10.0.0.2
        nodeid: 2
    }
}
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

```corosync two-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        nodeid: 2
    }
}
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

* corosync-qdevice(8)
* corosync and corosync-qdevice, started
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

from . import read_qdevice, uneven_vote_notes


@rule("QUO024", severity=Severity.ERROR)
def ffsplit_uneven_nodes(corosync: Corosync) -> Findings:
    qdevice = read_qdevice(corosync)
    if qdevice is None or qdevice.algorithm != "ffsplit":
        return
    if any(node.votes != 1 for node in corosync.nodes):
        yield Finding(
            "ffsplit requires one vote per node",
            at=qdevice.model.span,
            notes=uneven_vote_notes(corosync),
            why="corosync starts, but corosync-qdevice doesn't",
        )
