"""# QUO023 ffsplit-device-votes

The algorithm `ffsplit` is used without `votes: 1`.

## Why

`ffsplit`, the default algorithm, runs only with an explicit `votes: 1`. Corosync starts without it, but
corosync-qdevice doesn't: the cluster works without its tie-breaker.

## When to ignore it

Never: the quorum device doesn't work.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
            algorithm: ffsplit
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
            algorithm: ffsplit
        }
    }
}
```

## Sources

* corosync-qdevice(8)
* corosync and corosync-qdevice, started
"""

from hadoctor.finding import Applicability, Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

from . import one_vote_fix, read_qdevice


@rule(
    "QUO023",
    severity=Severity.ERROR,
    causes=Condition.QDEVICE_LOST,
    explains=Condition.QDEVICE_DOWN,
)
def ffsplit_device_votes(corosync: Corosync) -> Findings:
    qdevice = read_qdevice(corosync)
    if qdevice is None or not qdevice.allows_start or qdevice.algorithm != "ffsplit":
        return
    if qdevice.votes.device_votes != 1:
        current = (
            f"the quorum device has votes: {qdevice.votes_entry.text}"
            if qdevice.votes_entry
            else "votes is not set"
        )
        yield Finding(
            f"{current}, but ffsplit requires votes: 1",
            at=qdevice.place.span,
            why="corosync starts, but corosync-qdevice doesn't",
            fix=one_vote_fix(corosync, Applicability.UNSAFE),
        )
