"""# CON165 pings-own-address

A ping resource pings one of the cluster's own virtual IPs.

## Why

The node that has the address always reaches it, even with its cable pulled, so it never looks disconnected.
If the address is the only host and depends on the result, it cannot start at all: no node reaches it while
it is stopped.

## When to ignore it

If the result is meant to tell other resources whether the address is up.

## Bad

```crm
primitive vip IPaddr2 params ip=10.0.0.9
primitive ping ocf:pacemaker:ping params host_list="10.0.0.1 10.0.0.9"
clone pings ping
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9
primitive ping ocf:pacemaker:ping params host_list="10.0.0.1 10.0.0.2"
clone pings ping
```

## Sources

* ocf:pacemaker:ping of Pacemaker 2.1.5
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.node_attributes import ping_resources
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Condition, Findings, rule


@rule("CON165", severity=Severity.WARNING, covers=Condition.PING_UNRELIABLE)
def pings_own_address(pacemaker: Pacemaker) -> Findings:
    pings = ping_resources(pacemaker).values()
    cluster_addresses = (
        {address.text: address.resource for address in floating_addresses(pacemaker)}
        if pings
        else {}
    )
    for ping in pings:
        hosts = ping.param("host_list")
        host = next(
            (word for word in setting_text(hosts).split() if word in cluster_addresses), None
        )
        if hosts is not None and host is not None:
            yield Finding(
                f"'{ping.id}' pings {host}, the cluster's own address '{cluster_addresses[host].id}'",
                hosts.at,
                (Note(cluster_addresses[host].id_at, "the address"),),
                why="the node that has this address can ping it even when its network is down",
                fix=fix("ping hosts outside the cluster, such as the gateway"),
            )
