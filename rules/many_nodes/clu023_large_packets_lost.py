"""# CLU023 large-packets-lost

Small packets pass between two nodes, but full-sized ones vanish.

## Why

A switch, tunnel or interface on the way has a smaller MTU and does not report it. The cluster looks healthy until
it sends a large message, such as the CIB. knet adapts after a while; `udp` and `udpu` never do.

With `--all` or `--on`, each node pings the others with packets as large as its interface allows. Nothing is
reported if small pings are lost too, or if a router answers that the packet is too large.

## When to ignore it

If a firewall drops large pings on purpose, but lets large UDP packets pass.

## Bad

```peers n1-n2
{
  "n1": {"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 9000, "answered": true, "large_lost": true}]}},
  "n2": {"Pings": {"pings": [{"link": 0, "peer": "10.0.0.1", "size": 9000, "answered": true, "large_lost": true}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 9000, "answered": true}]}},
  "n2": {"Pings": {"pings": [{"link": 0, "peer": "10.0.0.1", "size": 9000, "answered": true}]}}
}
```

## Sources

* ping(8): -M do; corosync.conf(5): netmtu
"""

from itertools import combinations

from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._paths import group_failures, list_names, pings_by_pair
from ._sides import node_things


@rule(
    "CLU023",
    severity=Severity.WARNING,
    layer="network",
    when=When.NOW,
    shows=Condition.LARGE_PACKETS_LOST,
    causes=Condition.LARGE_PACKETS_LOST,
    explains=Condition.LARGE_PACKETS_LOST,
)
def large_packets_lost(peers: Peers) -> Findings:
    for peer in peers.members:
        fact = peer.get(Pings)
        if isinstance(fact, Unknown) and fact.kind is not Missing.NOT_GIVEN:
            yield Unchecked(f"{peer.name}: {fact.why}", peer.evidence("ping"))
    for link in peers.links:
        sent = pings_by_pair(peers, link)
        not_answering = [receiver for (_, receiver), ping in sent.items() if not ping.answered]
        if not_answering:
            why = f"pings to {list_names(not_answering)} get no answer on link {link}"
            yield Unchecked(why, not_answering[0].evidence("ping"))
        lost = {frozenset(pair): (pair[0], ping) for pair, ping in sent.items() if ping.large_lost}
        for failure in group_failures(
            [pair for pair in combinations(peers.members, 2) if frozenset(pair) in lost]
        ):
            sender, ping = lost[frozenset(failure.pairs[0])]
            fix = f"raise the MTU of the switch ports of {list_names(failure.suspected_peers)}, or lower it on all nodes"
            yield Finding(
                f"packets of {ping.size} bytes are lost {failure.between_phrase} on link {link}{ping.passing_size_phrase}",
                sender.evidence(
                    sh("ping -M do -s {} -- {}", ping.payload, ping.peer), "100% packet loss"
                ),
                why="the cluster can stall when it sends a large message, such as the CIB",
                fix=guided(fix),
                about=(*node_things(failure.suspected_peers), *links(link)),
                data=failure.paths(),
                # Only knet can do without packets of the lost size.
                causes=Condition.CUT_OFF
                if ping.stalls_corosync(sender.corosync.transport)
                else Condition.NONE,
            )
