"""# CLU005 nodeid-conflict

Two hosts use the same entry of the nodelist.

## Why

corosync looks for its own entry in the nodelist, first by host name, then by address. A host that was cloned
with its name, or that has the address of another host, finds the entry of the other host. Then two daemons
send with one node ID: the ring breaks again and again, and Pacemaker considers both hosts as one node.
Comparing the files does not show this, because they are equal.

## When to ignore it

Never.

## Bad

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}}}
}
```

## Good

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "1"}}},
  "n2": {"RunningMap": {"keys": {"runtime.votequorum.this_node_id": "2"}}}
}
```

## Sources

* corosync.conf(5): nodeid, name
* the daemon: exec/main.c and exec/totemconfig.c, the search for the local node
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span

from ._sides import node_things

FIX = guided("give each host the name and addresses from its own nodelist entry")


@rule(
    "CLU005",
    severity=Severity.ERROR,
    causes=Condition.PACKETS_REJECTED | Condition.NO_RING | Condition.NODE_ABSENT,
)
def nodeid_conflict(peers: Peers) -> Findings:
    owners: dict[int, list[tuple[Peer, Span]]] = {}
    for peer in peers.members:
        nodeid, at = _effective_nodeid(peer)
        if nodeid:
            owners.setdefault(nodeid, []).append((peer, at))
    for nodeid, hosts in owners.items():
        if len(hosts) > 1:
            (_, first_at), *others = hosts
            yield Finding(
                f"{len(hosts)} hosts use node ID {nodeid}: "
                + ", ".join(peer.name for peer, _ in hosts),
                others[-1][1],
                (
                    Note(first_at, hosts[0][0].name),
                    *(Note(at, peer.name) for peer, at in others[:-1]),
                ),
                why="the hosts send packets with the same ID, so the ring keeps breaking",
                fix=FIX,
                about=node_things(peer for peer, _ in hosts),
            )


def _effective_nodeid(peer: Peer) -> tuple[int, Span]:
    """Returns the id that the daemon has, or else the id that it would find, with the evidence for it."""
    running = peer.get(RunningMap)
    # With the package's sample file, every daemon is node 1, but none of them meets another.
    if not isinstance(running, Unknown) and running.local_nodeid and not running.is_package_sample:
        text = f"runtime.votequorum.this_node_id = {running.local_nodeid}"
        return running.local_nodeid, peer.evidence("corosync-cmapctl", text)
    node = peer.corosync_node
    nodeid = 0 if node is None else node.nodeid or 0
    return nodeid, peer.evidence("hostname", peer.hostname)
