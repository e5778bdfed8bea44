"""# RUN028 no-ring

Corosync cannot form a ring with the other nodes.

## Why

Packets get lost: those of the other nodes, or this node's own. A firewall, an interface that is down, or
another cluster with the same multicast address can cause this.

## When to ignore it

In the first seconds after corosync was started.

## Bad

```facts
{
  "RunningMap": {"keys": {"runtime.members.1.status": "joined"}},
  "Ring": {"firewall_suspected": true, "gather_in_a_row": 42}
}
```

## Good

```facts
{
  "RunningMap": {"keys": {"runtime.members.1.status": "joined"}},
  "Ring": {"gather_in_a_row": 0}
}
```

## Sources

* cmap_keys(7): stats.srp
* the daemon, behind a firewall
"""

from hadoctor.facts.node.links import Ring
from hadoctor.facts.node.place import evidence
from hadoctor.facts.node.running import RunningMap
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._leads import COMPARE, Lead, multicast

STATS = "corosync-cmapctl -m stats"


@rule("RUN028", severity=Severity.ERROR, layer="corosync", when=When.NOW, shows=Condition.NO_RING)
def no_ring(running: RunningMap, ring: Ring) -> Findings:
    first = multicast(running) or Lead(
        "packets of this node, or of another one, are lost or arrive too late",
        f"test the paths, and compare the firewalls and files of the nodes: {COMPARE}",
    )
    if ring.firewall_suspected:
        often = f": {ring.gather_in_a_row} attempts have failed" if ring.gather_in_a_row else ""
        yield Finding(
            f"corosync cannot form a ring{often}",
            at=evidence(STATS, "stats.srp.firewall_enabled_or_nic_failure = 1"),
            why=first.why,
            fix=first.fix,
            about=links(*running.links),
        )
    elif ring.stuck(running):
        yield Finding(
            f"corosync has received no token for {ring.token_age / 1000:.0f} s and is trying to form a"
            " new ring; its list of members is older",
            at=evidence(STATS, f"stats.srp.time_since_token_last_received = {ring.token_age}"),
            why=first.why,
            fix=first.fix,
            about=links(*running.links),
        )
