"""# RUN028 no-ring

Corosync cannot form a ring with the other nodes.

## Why

Packets from the other nodes, or this node's own packets, get lost. A firewall, an interface that is down, or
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

from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.absent_nodes import other_nodes, without_old_answers
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.links import KnetLinks, Ring
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

STATS = "corosync-cmapctl -m stats"


@rule("RUN028", severity=Severity.ERROR, layer="corosync", when=When.NOW, shows=Condition.NO_RING)
def no_ring(
    running: RunningMap,
    ring: Ring,
    knet: KnetLinks | Unknown,
    routes: Routes | Unknown,
    log: Log | Unknown,
    paths: PacketPaths | Unknown,
    pings: Pings | Unknown,
    hosts: Hosts | Unknown,
    key: Authkey | Unknown,
    interfaces: Interfaces | Unknown,
) -> Findings:
    if ring.firewall_suspected:
        attempts = f": {ring.gather_in_a_row} attempts have failed" if ring.gather_in_a_row else ""
        message = f"corosync cannot form a ring{attempts}"
        line = "stats.srp.firewall_enabled_or_nic_failure = 1"
    elif ring.stuck(running):
        message = (
            f"corosync has had no token for {ring.token_age / 1000:.0f} s and is trying to form a"
            " new ring; its list of members is older"
        )
        line = f"stats.srp.time_since_token_last_received = {ring.token_age}"
    else:
        return
    from ._elimination import MissingNodeFacts

    facts = MissingNodeFacts(
        running=running,
        paths=paths,
        pings=pings,
        hosts=hosts,
        key=key,
        interfaces=interfaces,
        log=log,
    )
    nodes = other_nodes(
        running,
        None if isinstance(knet, Unknown) else knet,
        # A host without power stays in the ARP cache for a while, so entries from before its loss are not
        # trusted.
        None if isinstance(routes, Unknown) else without_old_answers(routes, running, log),
    )
    # A node that is off or down does not prevent a ring, but one that only half works does. Such nodes are
    # sorted first, because `reason` explains only the first node in full.
    ordered = sorted(
        nodes, key=lambda peer: (bool(facts.evidence_for(peer).peer_down), peer.connected)
    )
    reason = facts.reason(ordered)
    yield Finding(
        message,
        at=evidence(STATS, line),
        notes=reason.notes,
        why=reason.why,
        guess=reason.guess,
        by_exclusion=reason.by_exclusion,
        fix=guided(reason.step),
        about=links(*running.links),
    )
