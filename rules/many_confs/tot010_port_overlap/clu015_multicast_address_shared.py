"""# CLU015 multicast-address-shared

Two clusters that use udp send to the same multicast address and port, or to the port next to it.

## Why

Two clusters in one network need different multicast addresses or ports: otherwise each receives the messages
of the other. With encryption the log fills with messages that cannot be read; without it the clusters disturb
each other. udp uses two ports for a ring: the configured one, and the one below.

The address may also come from `cluster_name`: there are few of these addresses, so two names can give the
same one. With `broadcast: yes` only the ports tell clusters apart.

## When to ignore it

When the clusters are in different networks or VLANs, and `ttl` is 1.

## Bad

```corosync one-node
totem {
    version: 2
    transport: udp
    interface {
        mcastaddr: 239.192.10.1
    }
    cluster_name: shop
}
```
```file web/corosync.conf web-one-node
totem {
    version: 2
    transport: udp
    interface {
        mcastaddr: 239.192.10.1
    }
    cluster_name: web
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: udp
    interface {
        mcastaddr: 239.192.10.1
    }
    cluster_name: shop
}
```
```file web/corosync.conf web-one-node
totem {
    version: 2
    transport: udp
    interface {
        mcastaddr: 239.192.10.2
    }
    cluster_name: web
}
```

## Sources

* corosync.conf(5): mcastaddr, mcastport, cluster_name
* the daemon, started
"""

from hadoctor.facts.conf_fleet import Fleet
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address_claims import multicast_groups
from hadoctor.model.address_clashes import find_clashes
from hadoctor.rule import Findings, rule


@rule("CLU015", severity=Severity.WARNING)
def multicast_address_shared(fleet: Fleet) -> Findings:
    claims = (
        (cluster, claim)
        for cluster in fleet.clusters
        for file in cluster.files
        for claim in multicast_groups(file)
    )
    seen = set()
    for claim, cluster, earlier_claim, earlier_cluster in find_clashes(claims, by_port=True):
        if (cluster, earlier_cluster) not in seen:
            seen.add((cluster, earlier_cluster))
            derived = ", derived from the name" if claim.is_derived_from_name else ""
            yield Finding(
                f"{cluster.label} and {earlier_cluster.label} both send to '{claim.address}'{derived},"
                f" ports {claim.port} and {earlier_claim.port}",
                at=claim.at,
                notes=(
                    Note(earlier_claim.at, f"{earlier_cluster.label}, port {earlier_claim.port}"),
                ),
                why="on the same network, each cluster will receive the other's messages (udp also"
                " uses mcastport - 1)",
                fix=guided("use different ports or addresses"),
            )
