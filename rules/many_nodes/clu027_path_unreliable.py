"""# CLU027 path-unreliable

A link between nodes is slow, or keeps going down.

## Why

If one node has a bad cable or an overloaded switch port, all nodes complain about their links (RUN074, RUN075).
The node that all these links have in common is the place to look. If all paths suffer alike, it is the network.

## When to ignore it

After maintenance on the network, until the outages have aged out of the log.

## Bad

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1", "runtime.members.2.status": "joined", "runtime.config.totem.token": "1000"}},
         "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "latency": 300000}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2", "runtime.members.1.status": "joined", "runtime.config.totem.token": "1000"}},
         "KnetLinks": {"links": [{"nodeid": 1, "link": 0, "connected": true, "latency": 300000}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1", "runtime.members.2.status": "joined", "runtime.config.totem.token": "1000"}},
         "KnetLinks": {"links": [{"nodeid": 2, "link": 0, "connected": true, "latency": 400}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2", "runtime.members.1.status": "joined", "runtime.config.totem.token": "1000"}},
         "KnetLinks": {"links": [{"nodeid": 1, "link": 0, "connected": true, "latency": 400}]}}
}
```

## Sources

* cmap_keys(7): stats.knet
"""

from itertools import combinations

from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.unstable_links import flapping, slow_links
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from ._paths import group_failures, knet_states, list_names
from ._sides import node_things


@rule(
    "CLU027",
    severity=Severity.WARNING,
    layer="network",
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    explains=Condition.PATH_BROKEN,
)
def path_unreliable(peers: Peers) -> Findings:
    running = dict(peers.with_fact(RunningMap))
    links_by_defect = {
        "keeps going down": {peer: _flapping_links(peer, cmap) for peer, cmap in running.items()},
        "is slow": {peer: _slow_links_of(peer, cmap) for peer, cmap in running.items()},
    }
    for link in peers.links:
        states = knet_states(peers, link)
        defect_by_pair = {
            frozenset(pair): defect
            for defect, by_peer in links_by_defect.items()
            for pair, state in states.items()
            if state in by_peer.get(pair[0], ())
        }
        for failure in group_failures(
            [pair for pair in combinations(running, 2) if frozenset(pair) in defect_by_pair]
        ):
            if not any(states[pair].connected for pair in failure.pairs if pair in states):
                continue  # CLU022 reports a link that is down.
            defects = " or ".join(
                sorted({defect_by_pair[frozenset(pair)] for pair in failure.pairs})
            )
            fix = f"check the load, cable and switch port of {list_names(failure.suspected_peers)}"
            yield Finding(
                f"link {link} {defects} {failure.between_phrase}",
                failure.ends[0].evidence("corosync-cmapctl -m stats"),
                why="if it gets worse while the cluster depends on this link, nodes will drop out",
                fix=guided(fix),
                about=(*node_things(failure.suspected_peers), *links(link)),
                data=failure.paths(),
            )


def _flapping_links(peer: Peer, running: RunningMap) -> list[LinkState]:
    knet, log = peer.get(KnetLinks), peer.get(Log)
    if isinstance(knet, KnetLinks) and isinstance(log, Log):
        return [flap.state for flap in flapping(running, knet, log)]
    return []


def _slow_links_of(peer: Peer, running: RunningMap) -> list[LinkState]:
    knet = peer.get(KnetLinks)
    return slow_links(running, knet) if isinstance(knet, KnetLinks) else []
