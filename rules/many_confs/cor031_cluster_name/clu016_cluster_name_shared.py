"""# CLU016 cluster-name-shared

Two clusters have the same `cluster_name`.

## Why

A qnetd server identifies a cluster by its name, and treats both as one cluster. udp derives the same multicast
address for both (if the ports overlap as well, that is CLU015). Otherwise the finding is informational:
corosync itself is not affected, but other programs identify a cluster by its name, too.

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

from hadoctor.facts.conf_fleet import Fleet
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address_claims import multicast_groups
from hadoctor.model.clusters import Cluster
from hadoctor.rule import Findings, rule


@rule("CLU016", severity=Severity.WARNING)
def cluster_name_shared(fleet: Fleet) -> Findings:
    by_name: dict[str, Cluster] = {}
    for cluster in fleet.clusters:
        other = by_name.setdefault(cluster.name, cluster) if cluster.name else cluster
        if other is cluster:
            continue
        file, other_file = cluster.files[0], other.files[0]
        both_use_qnetd = (file.votes.device, other_file.votes.device) == ("net", "net")
        derived, other_derived = (
            [group for group in multicast_groups(conf) if group.is_derived_from_name]
            for conf in (file, other_file)
        )
        endpoints = {(group.address, port) for group in derived for port in group.ports}
        if (
            endpoints & {(group.address, port) for group in other_derived for port in group.ports}
            and not both_use_qnetd
        ):
            continue  # CLU015 reports the shared multicast address.
        entry, other_entry = (
            file.entry("totem.cluster_name"),
            other_file.entry("totem.cluster_name"),
        )
        if entry and other_entry:
            serious = both_use_qnetd or (derived and other_derived)
            yield Finding(
                f"the cluster name '{cluster.name}' is also used by the cluster of '{other.paths[0]}'",
                at=entry.span,
                notes=(Note(other_entry.span, "the other cluster"),),
                why="a qnetd server will treat both as one cluster"
                if both_use_qnetd
                else "udp derives the multicast address from the name"
                if serious
                else "programs that identify a cluster by its name cannot tell them apart",
                severity=Severity.WARNING if serious else Severity.INFO,
                fix=guided("use a different name for each cluster"),
            )
