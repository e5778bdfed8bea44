"""# CLU007 versions-differ

The nodes have different versions of the cluster software.

## Why

corosync 2 and corosync 3 cannot communicate. Nodes with different versions of Pacemaker work together during
a rolling upgrade. But the oldest version limits the features of the whole cluster, and once the CIB is
written for the new version, an old node may not be able to join again.

Resource agents of different versions have different parameters and defaults, so a resource can behave
differently after a failover.

## When to ignore it

During a rolling upgrade.

## Bad

```peers n1-n2
{
  "n1": {"Identity": {"corosync": "3.1.7", "pacemaker": "2.1.5"}},
  "n2": {"Identity": {"corosync": "2.4.5", "pacemaker": "2.1.5"}}
}
```

## Good

```peers n1-n2
{
  "n1": {"Identity": {"corosync": "3.1.7", "pacemaker": "2.1.5", "os_id": "debian"}},
  "n2": {"Identity": {"corosync": "3.1.7", "pacemaker": "2.1.5", "os_id": "ubuntu"}}
}
```

## Sources

* Pacemaker Administration, Upgrading a Pacemaker Cluster
* corosync: the packets of 2.x and 3.x
"""

from hadoctor.command import sh
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, rule

from ._sides import format_groups, group_by_value, group_locations, minority_nodes

DAEMONS = ("corosync", "pacemaker")


@rule(
    "CLU007",
    severity=Severity.WARNING,
    layer="host",
    may_cause=Condition.NODE_ABSENT,
    explains=Condition.MIXED_RELEASES,
    advice="upgrade the older nodes, one at a time",
)
def versions_differ(peers: Peers) -> Findings:
    yield from peers.unchecked_without(Identity)
    hosts = peers.with_fact(Identity)
    releases = {peer: _installed_releases(host) for peer, host in hosts}
    for name in dict.fromkeys(name for installed in releases.values() for name in installed):
        # A package that a node lacks is not reported: the node may have it under another name.
        groups = group_by_value(
            (peer, installed[name]) for peer, installed in releases.items() if name in installed
        )
        if not groups:
            continue
        series = {str(group.value).partition(".")[0] for group in groups}
        incompatible = name == "corosync" and len(series) > 1
        origin = sh("{} --version", name) if name in DAEMONS else f"package {name}"
        spans = {
            peer: peer.evidence(origin, installed.get(name, ""))
            for peer, installed in releases.items()
        }
        at, notes = group_locations(groups, spans.__getitem__)
        yield Finding(
            f"the nodes have different versions of {name}: {format_groups(groups)}",
            at,
            notes,
            why="they cannot communicate, and form separate clusters"
            if incompatible
            else "this is supported only during an upgrade",
            severity=Severity.ERROR if incompatible else None if name in DAEMONS else Severity.INFO,
            about=minority_nodes(groups),
        )


def _installed_releases(host: Identity) -> dict[str, str]:
    releases = {"corosync": host.corosync, "pacemaker": host.pacemaker, **host.packages}
    return {name: release for name, release in releases.items() if release}
