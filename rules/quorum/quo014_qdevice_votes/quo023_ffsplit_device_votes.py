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

from . import device, one_vote


@rule("QUO023", severity=Severity.ERROR, causes=Condition.QDEVICE_LOST, explains=("RUN021",))
def ffsplit_device_votes(corosync: Corosync) -> Findings:
    found = device(corosync)
    if found is None or not found.lets_start or found.algorithm != "ffsplit":
        return
    if found.votes.device_votes != 1:
        now = (
            f"the quorum device has votes: {found.given.text}"
            if found.given
            else "votes is not set"
        )
        yield Finding(
            f"{now}, but ffsplit requires votes: 1",
            at=found.place.span,
            why="corosync starts, but corosync-qdevice doesn't",
            fix=one_vote(corosync, Applicability.UNSAFE),
        )
