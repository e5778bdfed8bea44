"""# CLU029 running-key-differs

The daemons of the nodes run with different keys or ciphers, and reject each other's packets.

## Why

Corosync keeps the key that it has read, even if the file is replaced. So the files can be the same on all nodes while
each side still forms a cluster of its own. The logs on both ends show that the packets arrive: the network works.

Corosync does not say which key it uses. A daemon has the old one if its key file is newer than its start or last
reload. If the times do not tell, both of two nodes are named.

## When to ignore it

For a few seconds after the restart that loads the right key.

## Bad

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}},
         "Log": {"now": 10000.0, "symptoms": [
           {"kind": "key-differs", "times": 42, "first": 9000.0, "last": 9999.0, "origin": "journalctl",
            "line": "corosync: [KNET  ] rx: Unable to decrypt packet from 10.0.0.2:5405 (size 80)!"}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}},
         "Log": {"now": 10000.0, "symptoms": [
           {"kind": "key-differs", "times": 42, "first": 9000.0, "last": 9999.0, "origin": "journalctl",
            "line": "corosync: [KNET  ] rx: Unable to decrypt packet from 10.0.0.1:5405 (size 80)!"}]}}
}
```

## Good

No packet has been rejected for a while:

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}},
         "Log": {"now": 10000.0, "symptoms": [
           {"kind": "key-differs", "times": 42, "first": 9000.0, "last": 9100.0, "origin": "journalctl",
            "line": "corosync: [KNET  ] rx: Unable to decrypt packet from 10.0.0.2:5405 (size 80)!"}]}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}},
         "Log": {"now": 10000.0, "symptoms": [
           {"kind": "key-differs", "times": 42, "first": 9000.0, "last": 9100.0, "origin": "journalctl",
            "line": "corosync: [KNET  ] rx: Unable to decrypt packet from 10.0.0.1:5405 (size 80)!"}]}}
}
```

## Sources

* the daemon, started with another key than its peers, which was then replaced by theirs
"""

from hadoctor.command import in_order
from hadoctor.facts.node.outdated_key import nodes_with_old_key
from hadoctor.facts.node.packet_paths import CAPTURE_ORIGIN
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, by_repair, guided
from hadoctor.phrase import FIX_COMMAND, repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.source import Span

from ._paths import (
    group_failures,
    list_names,
    logged_rejections,
    rejecting_pairs,
    separated_pairs,
    unchecked_not_simultaneous,
)
from ._sides import node_things


@rule(
    "CLU029",
    severity=Severity.ERROR,
    layer="corosync",
    when=When.NOW,
    shows=Condition.PACKETS_REJECTED,
    causes=Condition.CUT_OFF,
)
def running_key_differs(peers: Peers) -> Findings:
    if not peers.simultaneous:
        yield unchecked_not_simultaneous(peers)
        return
    for failure in group_failures(rejecting_pairs(peers)):
        paths = failure.paths(separated_pairs(peers))
        old = nodes_with_old_key({peer.name: peer.facts for peer in failure.ends})
        if outdated := [peer for peer in failure.ends if peer.name in old]:
            names = list_names(outdated)
            yield Finding(
                f"corosync on {names} still runs with the old key: the key file is newer than the daemon",
                _rejection(outdated[0], peers),
                why="the packets arrive but are rejected. Copying a key does not affect a running"
                " corosync",
                fix=by_repair(f"restart the cluster services on {names} with", FIX_COMMAND),
                about=node_things(outdated),
                data=paths,
            )
            continue
        culprit = (
            failure.common_node.name
            if failure.common_node
            else "the node that still uses the old ones"
        )
        fix = in_order(
            "give all nodes the same key and settings",
            repair_step(f"then restart the cluster services on {culprit} with"),
        )
        yield Finding(
            f"corosync on {culprit} runs with another key or cipher than on {list_names(failure.ends[1:])}"
            if failure.common_node
            else f"corosync runs with different keys or ciphers on {list_names(failure.ends)}",
            _rejection(failure.ends[0], peers),
            why="the packets arrive but are rejected. Copying a key does not affect a running corosync",
            fix=guided(fix),
            about=node_things(failure.suspected_peers),
            data=paths,
        )


def _rejection(peer: Peer, peers: Peers) -> Span:
    if logged := logged_rejections(peers).get(peer):
        return peer.evidence(logged.origin, logged.line)
    return peer.evidence(CAPTURE_ORIGIN, "packets arrive, and knet accepts none")
