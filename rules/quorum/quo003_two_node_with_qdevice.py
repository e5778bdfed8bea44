"""# QUO003 two-node-with-qdevice

`two_node` is on and a quorum device is configured.

## Why

Both decide which of two nodes continues when they lose contact, but in opposite ways. votequorum does not
start with both (`two_node and quorum device cannot be configured at the same time!`). `corosync -t` does not
notice it, so the next restart fails. If a running cluster reloads such a file, it disables one of the two.

## When to ignore it

Never.

## Bad

```corosync shop-two-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
            algorithm: ffsplit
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
            algorithm: ffsplit
        }
    }
}
```

## Sources

* votequorum(5), corosync-qdevice(8)
* the daemon, started
"""

from hadoctor.edit import delete
from hadoctor.finding import Applicability, Blocks, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, Reach, rule


@rule("QUO003", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def two_node_with_qdevice(corosync: Corosync) -> Findings:
    votes = corosync.votes
    two_node, model = corosync.entry("quorum.two_node"), corosync.entry("quorum.device.model")
    if votes.uses_votequorum and votes.two_node and votes.device and two_node and model:
        yield Finding(
            f"two_node cannot be combined with a quorum device (model {model.text})",
            at=two_node.span,
            notes=(Note(model.span, "the quorum device"),),
            why="corosync will not start if both are set",
            blocks=Blocks.START,
            fix=Fix("remove two_node", (delete(two_node.pair),), Applicability.UNSAFE),
        )
