"""# FEN007 diskless-sbd-quorum

Diskless SBD in a cluster with two nodes, or with an even number of nodes and no tie breaker.

## Why

Without a disk, a node resets itself when it loses quorum; it has no other way to know that it is lost. With
`two_node` a single node keeps quorum, but SBD (since 1.3.1) does not trust that: if one node fails, the other
one resets itself after SBD_WATCHDOG_TIMEOUT, and all services are down. With an older SBD both nodes keep
running after a split, and all services run twice.

With an even number of nodes and no tie breaker, both halves of a split lose quorum and all nodes reset.

## When to ignore it

Never with two nodes: add a quorum device or a disk.

## Bad

```crm
node 1: node1
node 2: node2
property stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=10s
```
```file corosync.conf two-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
}
```

## Good

```crm
node 1: node1
node 2: node2
property stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=10s
```
```file corosync.conf two-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.9.9
            algorithm: ffsplit
        }
    }
}
```

## Sources

* sbd(8), votequorum(5), corosync-qdevice(8)
* sbd 1.5.2 on two nodes, one of which was switched off: "requires both nodes present"
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import watchdog_timeout
from hadoctor.rule import Findings, rule


@rule("FEN007", severity=Severity.ERROR)
def diskless_sbd_quorum(
    corosync: Corosync, pacemaker: Pacemaker, sbd: SbdFile | Unknown
) -> Findings:
    setting, votes = watchdog_timeout(pacemaker), corosync.votes
    if setting is None or pacemaker.is_fencing_enabled is not True or not corosync.reads_nodelist:
        return
    if fence_devices(pacemaker) or (isinstance(sbd, SbdFile) and sbd.sbd.devices):
        return
    node_count = len(corosync.nodes)
    # Only an even number of nodes without a quorum device can split into equal halves.
    if not votes.uses_votequorum or votes.device or node_count % 2 or node_count == 0:
        return
    two_node = corosync.entry("quorum.two_node")
    if node_count == 2 and votes.two_node and two_node is not None:
        yield Finding(
            f"two_node with diskless SBD as the only fencing ({setting.name} '{setting.value}')",
            two_node.span,
            (Note(setting.at, "the time after which a lost node is assumed to be reset"),),
            why="if one node fails, SBD will also reset the other. With SBD before 1.3.1,"
            " both will run all resources after a split",
        )
    elif not votes.two_node and not votes.tie_breaking:
        yield Finding(
            f"{node_count} nodes without a tie breaker, with diskless SBD as the only fencing"
            f" ({setting.name} '{setting.value}')",
            corosync.place("quorum"),
            (Note(setting.at, "the watchdog"),),
            why="if the cluster splits into halves, every node will lose quorum and reset itself",
            severity=Severity.WARNING,
        )
