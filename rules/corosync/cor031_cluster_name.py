"""# COR031 cluster-name

The transport is udp, but `cluster_name` is not set.

## Why

udp derives its multicast address from the cluster name. Without the name, `mcastaddr` or `broadcast`, the
daemon stops: `No multicast address specified`. In corosync 2, udp is the default transport.

CLU016 reports two clusters with the same name.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    transport: udp
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: udp
    cluster_name: shop
}
```

## Sources

* corosync.conf(5): cluster_name, mcastaddr
* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule("COR031", severity=Severity.ERROR)
def cluster_name(corosync: Corosync) -> Findings:
    if corosync.transport != "udp" or corosync.entry("totem.cluster_name"):
        return
    if corosync.target.since("3.0"):
        if (
            not corosync.is_certainly_unset("totem.cluster_name")
            or not corosync.possible_local_nodes
        ):
            return  # COR008 reports a missing nodelist.
        if corosync.target.lacks_udp:
            return  # TOT001 reports udp in this build.
    links = corosync.links
    unaddressed = [link for link in links if "mcastaddr" not in link.keys]
    if unaddressed and not any(link.broadcast for link in links):
        entry = corosync.entry("totem.transport")
        yield Finding(
            "no multicast address for udp: neither cluster_name nor mcastaddr is set",
            at=entry.span if entry else corosync.place("totem"),
            why="corosync derives the address from cluster_name, and rejects the whole file if neither is set",
            blocks=Blocks.LOAD,
            fix=guided("set cluster_name"),
        )
