"""# QUO005 two-node-without-fencing

`two_node` is on in corosync.conf, but fencing is off in the CIB.

## Why

With `two_node` both halves of a split keep quorum, and only fencing decides which one continues. Without
fencing both continue: an IP address on two hosts, a file system mounted twice, databases that diverge.

## When to ignore it

In a test cluster without data.

## Bad

```crm
node 1: node1
node 2: node2
property stonith-enabled=false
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
property stonith-enabled=true
```
```file corosync.conf two-nodes
quorum {
    provider: corosync_votequorum
    two_node: 1
}
```

## Sources

* votequorum(5): two_node
* Pacemaker Explained, "Fencing"
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.fencing_setup import fencing_setup
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import shell_of
from hadoctor.finding import Finding, FindingKind, Note, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule


@rule(
    "QUO005",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    finds=Condition.FENCING_OFF,
    covers=Condition.FENCING_OFF,
    # Clusters are often set up like this on purpose, so `diagnose` lists it after likely oversights.
    is_often_intentional=True,
)
def two_node_without_fencing(
    corosync: Corosync, pacemaker: Pacemaker, identity: Identity | Unknown
) -> Findings:
    votes, entry = corosync.votes, corosync.entry("quorum.two_node")
    fencing_setting = pacemaker.fencing_enabled_setting
    if not (
        votes.uses_votequorum
        and votes.two_node_in_force
        and votes.node_count == 2
        and entry
        and fencing_setting
    ):
        return
    if pacemaker.is_fencing_enabled is False:
        yield Finding(
            f"two_node without fencing ({fencing_setting.name} '{fencing_setting.value}')",
            fencing_setting.at,
            notes=(Note(entry.span, "two_node is on"),),
            why="after a network split, both nodes will keep quorum and run all resources",
            fix=guided(fencing_setup(shell_of(identity, pacemaker), pacemaker, corosync).steps),
        )
