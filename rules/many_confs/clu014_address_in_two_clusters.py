"""# CLU014 address-in-two-clusters

Two clusters have a node with the same address.

## Why

A host runs only one corosync: a second one stops with `Another Corosync instance is already running`. So a
host belongs to one cluster, and one of two files with its address is wrong or outdated. The nodes of the
other cluster wait for the host and expect its vote. If the ports are the same, they also send to a corosync
of another cluster.

It is an error if the ports are the same and the address can only be one host: it is public, or both clusters
have the same nodes with the same addresses. Otherwise it is a warning, because private addresses are often
reused.

## When to ignore it

If the clusters are in separate networks that use the same private addresses (10.0.0.0/8, 172.16.0.0/12,
192.168.0.0/16, fd00::/8) for different hosts.

## Bad

```corosync shop-two-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: shop1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: shop2
        nodeid: 2
    }
}
```
```file web/corosync.conf web-one-node
nodelist {
    node {
        ring0_addr: 10.0.0.2
        name: web1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.3
        name: web2
        nodeid: 2
    }
}
```

## Good

```corosync shop-two-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: shop1
        nodeid: 1
    }
}
```
```file web/corosync.conf web-one-node
nodelist {
    node {
        ring0_addr: 10.0.0.3
        name: web1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): ringX_addr, mcastport
* the daemon: exec/main.c, the lock file
"""

from hadoctor.facts.conf_fleet import Fleet
from hadoctor.finding import Finding, FindingKind, Occurrence, Severity
from hadoctor.model.address_claims import node_addresses
from hadoctor.model.address_clashes import AddressClash, find_clashes, is_globally_unique
from hadoctor.model.clusters import Cluster
from hadoctor.rule import Condition, Findings, rule

MAX_SHOWN_ADDRESSES = 8
"""The maximum number of shared addresses that one finding points to."""


@rule(
    "CLU014",
    severity=Severity.WARNING,
    clues=Condition.STALE_SETTINGS,
    advice="if the nodes belong together, give them the same cluster_name and nodelist; otherwise remove the address from one of the clusters",
)
def address_in_two_clusters(fleet: Fleet) -> Findings:
    claims = (
        (cluster, claim)
        for cluster in fleet.clusters
        for file in cluster.files
        for claim in node_addresses(file)
    )
    pairs: dict[tuple[Cluster, Cluster], dict[object, AddressClash]] = {}
    for clash in find_clashes(claims, by_port=False):
        pairs.setdefault((clash.cluster, clash.earlier_cluster), {}).setdefault(
            clash.claim.address, clash
        )
    for (cluster, earlier_cluster), by_address in pairs.items():
        first, *more = by_address.values()
        same_port = [
            clash
            for clash in by_address.values()
            if set(clash.claim.ports) & set(clash.earlier_claim.ports)
        ]
        # Separate networks can use the same private address, so other cases are only warnings.
        certain = cluster.hosts == earlier_cluster.hosts or any(
            is_globally_unique(clash.claim.address) for clash in same_port
        )
        others = f" and {len(more)} more" if more else ""
        yield Finding(
            f"'{first.claim.address}'{others} of {cluster.label} is also a node of {earlier_cluster.label}",
            at=first.claim.at,
            notes=tuple(
                note
                for clash in [first, *more][:MAX_SHOWN_ADDRESSES]
                for note in (
                    Occurrence(clash.earlier_claim.at, earlier_cluster.label),
                    *((Occurrence(clash.claim.at, "the same here"),) if clash is not first else ()),
                )
            ),
            why="a host can only belong to one cluster",
            severity=Severity.ERROR if same_port and certain else Severity.WARNING,
            kind=FindingKind.ADVICE,
        )
