"""# NET016 vip-used-as-ring-address

A resource moves an address that corosync uses for a node.

## Why

The address follows the resource. After a failover the old node loses its cluster address and is cut off, and
the new node answers in its place: nodes evict each other.

## When to ignore it

Never.

## Bad

```crm
primitive vip IPaddr2 params ip=10.0.0.2 cidr_netmask=24
property stonith-enabled=true
```
```file corosync.conf five-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alice
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: bob
        nodeid: 2
    }
}
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24
property stonith-enabled=true
```
```file corosync.conf five-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alice
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: bob
        nodeid: 2
    }
}
```

## Sources

* corosync.conf(5): ringX_addr
* the agents' meta-data
"""

from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import LinkMember
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, Reach, rule

ADDRESS_PARAMETERS = {
    "ocf:heartbeat:IPaddr": "ip",
    "ocf:heartbeat:IPaddr2": "ip",
    "ocf:heartbeat:IPv6addr": "ipv6addr",
    "ocf:heartbeat:aws-vpc-move-ip": "ip",
    "ocf:heartbeat:awsvip": "secondary_private_ip",
}
"""For each agent that moves an address between nodes, the parameter that holds the address."""


@rule(
    "NET016",
    severity=Severity.ERROR,
    explains=Condition.PEER_ADDRESS_HERE | Condition.LINK_ADDRESS_MISSING,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def vip_used_as_ring_address(corosync: Corosync, pacemaker: Pacemaker) -> Findings:
    rings: dict[object, LinkMember] = {
        member.address: member
        for member in corosync.members
        if isinstance(member.address, IpLiteral)
    }
    for resource in pacemaker.primitives:
        name = ADDRESS_PARAMETERS.get(resource.agent.name) if resource.agent is not None else None
        setting = resource.param(name) if name else None
        if setting is None:
            continue
        ring_member = rings.get(parse((setting.value or "").partition("/")[0]))
        if ring_member is not None:
            entry, node = ring_member.entry, ring_member.node
            yield Finding(
                f"resource '{resource.id}' manages '{setting.value}', the {entry.pair.key} of node"
                f" '{node.label}'",
                setting.at,
                notes=(Note(entry.span, "the node's address"),),
                why="after a failover, the node will lose its cluster address",
                fix=guided("give the resource a different address"),
            )
