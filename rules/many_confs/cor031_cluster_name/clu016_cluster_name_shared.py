"""# CLU016 cluster-name-shared

Two clusters have the same `cluster_name`.

## Why

A qnetd server identifies a cluster by its name, and considers both as one. udp derives the same multicast
address for both (if the ports overlap as well, that is CLU015). Otherwise it is an info: corosync itself is not
affected, but other programs identify a cluster by its name, too.

## When to ignore it

When the clusters share neither a network nor a qnetd server.

## Bad

```corosync one-node
totem {
    version: 2
    cluster_name: hacluster
}
```
```file web/corosync.conf web-one-node
totem {
    version: 2
    cluster_name: hacluster
}
```

## Good

```corosync one-node
totem {
    version: 2
    cluster_name: shop
}
```
```file web/corosync.conf web-one-node
totem {
    version: 2
    cluster_name: web
}
```

## Sources

* corosync.conf(5): cluster_name
* corosync-qdevice(8), corosync-qnetd(8)
"""

from hadoctor.facts.kinds import Fleet
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.clusters import Cluster, groups
from hadoctor.rule import Findings, rule


@rule("CLU016", severity=Severity.WARNING)
def cluster_name_shared(fleet: Fleet) -> Findings:
    first: dict[str, Cluster] = {}
    for cluster in fleet.clusters:
        other = first.setdefault(cluster.name, cluster) if cluster.name else cluster
        if other is cluster:
            continue
        mine, theirs = cluster.files[0], other.files[0]
        devices = (mine.votes.device, theirs.votes.device) == ("net", "net")
        here, there = ([g for g in groups(f) if g.derived] for f in (mine, theirs))
        shared = {(g.what, port) for g in here for port in g.ports}
        if shared & {(g.what, port) for g in there for port in g.ports} and not devices:
            continue  # CLU015
        entry, before = mine.entry("totem.cluster_name"), theirs.entry("totem.cluster_name")
        if entry and before:
            grave = devices or (here and there)
            yield Finding(
                f"the cluster name '{cluster.name}' is also used by the cluster of '{other.paths[0]}'",
                at=entry.span,
                notes=(Note(before.span, "the other cluster"),),
                why="a qnetd server considers both as one cluster"
                if devices
                else "udp derives the multicast address from the name"
                if grave
                else "programs that identify a cluster by its name cannot tell them apart",
                severity=Severity.WARNING if grave else Severity.INFO,
                fix=guided("use a different name for each cluster"),
            )
