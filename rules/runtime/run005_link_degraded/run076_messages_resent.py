"""# RUN076 messages-resent

Corosync has to repeat messages at this moment.

## Why

Packets between the nodes get lost. Corosync repeats them, which delays everything that the cluster does. With more
losses, members drop out.

## When to ignore it

A few repeated messages are normal when a node joins.

## Bad

```facts two-nodes
{"Ring": {"retransmitted": 1040, "again": 12, "seconds": 0.5}}
```

## Good

```facts two-nodes
{"Ring": {"retransmitted": 1040, "again": 0, "seconds": 0.5}}
```

## Sources

* cmap_keys(7): stats.srp
* the daemon, with packets lost in a switch
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.links import Ring
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import STATS

MIN_RETRANSMITS = 2
"""A healthy network has no retransmission for hours, but a node that has just joined may cause one."""


@rule(
    "RUN076",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.NOW,
    shows=Condition.PACKETS_LOST,
    advice=in_order("look for dropped packets on all nodes", sh("ip -s link")),
)
def messages_resent(ring: Ring) -> Findings:
    if ring.recently_retransmitted >= MIN_RETRANSMITS:
        yield Finding(
            f"corosync retransmitted {ring.recently_retransmitted} messages within {ring.seconds:.1f} s",
            at=evidence(STATS, f"stats.srp.mcast_retx = {ring.retransmitted}"),
            why="packets between the nodes are being lost right now",
        )
