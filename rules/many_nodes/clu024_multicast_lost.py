"""# CLU024 multicast-lost

Nodes that use multicast can ping each other, but do not form one ring.

## Why

With transport `udp`, nodes find each other and send their messages by multicast. A switch with IGMP snooping stops
forwarding it after a few minutes if the network has no querier, and most clouds never forward it.

hadoctor sends no multicast itself: it concludes this from the pings of `--all` or `--on`, if the nodes use the same
address, no other cluster does, and they do not see each other's multicast. An idle ring survives without
multicast, so the fault only shows once the cluster has something to send.

## When to ignore it

If a firewall between the nodes blocks corosync's port, which looks the same.

## Bad

```corosync n1-n2
totem {
    version: 2
    cluster_name: shop
    transport: udp
}
```
```peers
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}},
         "Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 9000, "answered": true}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}},
         "Pings": {"pings": [{"link": 0, "peer": "10.0.0.1", "size": 9000, "answered": true}]}}
}
```

## Good

```corosync n1-n2
totem {
    version: 2
    cluster_name: shop
    transport: udp
}
```
```peers
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1", "runtime.members.2.status": "joined"}},
         "Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 9000, "answered": true}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2", "runtime.members.1.status": "joined"}},
         "Pings": {"pings": [{"link": 0, "peer": "10.0.0.1", "size": 9000, "answered": true}]}}
}
```

## Sources

* corosync.conf(5): transport, mcastaddr
"""

from itertools import combinations

from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Fix, Severity, guided, proposed
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys, set_key
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._paths import (
    group_failures,
    peers_without_ring,
    pings_by_pair,
    separated_pairs,
    unchecked_not_simultaneous,
)
from ._sides import node_things

FIX = guided("enable an IGMP querier on the switch, or change to a unicast transport (knet, udpu)")


@rule(
    "CLU024",
    severity=Severity.ERROR,
    layer="network",
    when=When.NOW,
    shows=Condition.NODE_ABSENT,
    causes=Condition.CUT_OFF,
    explains=Condition.PATH_BROKEN | Condition.MESSAGE_STUCK,
)
def multicast_lost(peers: Peers) -> Findings:
    running = dict(peers.with_fact(RunningMap))
    files = [peer.corosync for peer in running]
    if any(file.transport != "udp" or any(link.broadcast for link in file.links) for file in files):
        return
    # Nodes that use different addresses, or share one with hosts outside the nodelist, have another
    # problem.
    if len({(cmap.multicast_address, cmap.port(0)) for cmap in running.values()}) > 1:
        return
    packet_paths = dict(peers.with_fact(PacketPaths))
    if any(paths.foreign_flows for paths in packet_paths.values()):
        return
    if not peers.simultaneous:
        yield unchecked_not_simultaneous(peers)
        return
    answered = {pair for pair, ping in pings_by_pair(peers, 0).items() if ping.answered}
    if not answered.issuperset(combinations(running, 2)):
        return
    # The nodes that receive multicast from a node outside their ring, so the switch does pass it.
    hearing = {
        peer
        for peer, paths in packet_paths.items()
        if any(_is_outside_multicast(path) for path in paths.trails)
    }
    separated = separated_pairs(peers) or list(combinations(peers_without_ring(peers), 2))
    for failure in group_failures([pair for pair in separated if not hearing.issuperset(pair)]):
        group = running[failure.ends[0]].keys.get("totem.interface.0.mcastaddr")
        yield Finding(
            f"multicast{f' to {group}' if group else ''} is probably filtered {failure.between_phrase}",
            failure.ends[0].evidence("ping", "the other nodes answer"),
            why="corosync is running on these nodes and unicast gets through, but they do not"
            " form one ring",
            fix=_unicast_fix(failure.ends[0].corosync),
            about=(*node_things(failure.suspected_peers), *links(*peers.links)),
            data=failure.paths(exact=False),
            # The cause is only what remains after others were ruled out, so a measured defect ranks higher.
            by_exclusion=True,
        )


def _is_outside_multicast(path: PacketPath) -> bool:
    """Returns whether the packets that were observed from one peer are multicast from a node outside the
    ring."""
    return path.multicast and not path.is_member


def _unicast_fix(conf: Corosync) -> Fix:
    """Proposes a unicast transport, if the nodelist has the addresses that it needs."""
    if not conf.nodes or any(
        link.number not in node.addresses for link in conf.links for node in conf.nodes
    ):
        return FIX
    has_knet = conf.target.since("3.0") and all(
        node.name and 0 < (node.nodeid or 0) <= 0xFFFF for node in conf.nodes
    )
    transport = "knet" if has_knet else "udpu"
    unused = (
        keys[key].path
        for keys in conf.interfaces.values()
        for key in ("mcastaddr", "ttl")
        if key in keys
    )
    return proposed(
        f"change to transport: {transport} on all nodes, or enable an IGMP querier on the switch",
        (*set_key(conf, "totem.transport", transport), *remove_keys(conf, *unused)),
        "the nodes answer pings, but do not form one ring with multicast",
    )
