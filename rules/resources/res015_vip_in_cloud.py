"""# RES015 vip-in-cloud

A virtual IP in a cloud, but nothing tells the cloud which node has it.

## Why

In your own network, a node that takes over an address announces it, and switches and hosts follow. The
networks of AWS, Azure and Google Cloud do not: they route packets according to their own tables. The address
is on the other node, every monitor succeeds, and no client can reach it.

## When to ignore it

If something outside Pacemaker updates the route, or if only the node itself uses the address.

## Bad

```crm
node 1: alice
node 2: bob
primitive vip IPaddr2 params ip=10.0.0.100 cidr_netmask=24 op monitor interval=10s
property stonith-enabled=false
```
```facts
{"Identity": {"hostname": "alice", "cloud": "azure"}}
```

## Good

```crm
node 1: alice
node 2: bob
primitive vip IPaddr2 params ip=10.0.0.100 cidr_netmask=24 op monitor interval=10s
property stonith-enabled=false
```
```facts
{"Identity": {"hostname": "alice", "virtualization": "microsoft"}}
```

## Sources

* the guides of AWS, Azure and Google Cloud for clusters
* resource-agents: aws-vpc-move-ip, awsvip, azure-lb, gcp-vpc-move-vip
"""

import re
from collections.abc import Iterable

from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.cloud_platforms import PLATFORMS, Platform
from hadoctor.model.pacemaker.agent_info import is_address, is_passive
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule

CLOUD_AGENTS = re.compile(
    r"(?i)aws|azure|gcp|gce|google|vpc|route53|haproxy|socat|anything|(?:^|[-_])i?lb(?:$|[-_])"
)
"""Agents and units that tell the cloud where the address is, or that answer the health probes of its
load balancer."""
REMEDY = {
    "aws": "add ocf:heartbeat:aws-vpc-move-ip or awsvip to the virtual IP's group",
    "azure": "add an Azure load balancer, and ocf:heartbeat:azure-lb to the virtual IP's group",
    "gcp": "add ocf:heartbeat:gcp-vpc-move-vip to the group, or a Google Cloud load balancer",
}


@rule("RES015", severity=Severity.WARNING)
def vip_in_cloud(
    pacemaker: Pacemaker, identity: Identity | Unknown, platform: Platform | Unknown
) -> Findings:
    cloud = "" if isinstance(identity, Unknown) else identity.cloud
    if not cloud and isinstance(platform, Platform):
        cloud = platform.name
    if cloud not in REMEDY or _updates_cloud(pacemaker.services):
        return
    for service in pacemaker.services:
        if (
            is_address(service)
            and not is_passive(service)
            and not service.clone
            and _is_in_cloud_network(service)
        ):
            yield Finding(
                f"'{service.id}': no resource tells {PLATFORMS[cloud].title} which node has the address",
                at=service.agent_at,
                why="after a failover, traffic will still go to the old node",
                fix=guided(REMEDY[cloud]),
            )


def _updates_cloud(resources: Iterable[Resource]) -> bool:
    """Returns whether a resource may tell the cloud where an address is. One with an unknown agent may."""
    return any(
        resource.agent is None or CLOUD_AGENTS.search(resource.agent.type) for resource in resources
    )


def _is_in_cloud_network(resource: Resource) -> bool:
    """Returns whether the address is in the cloud's network, not in a tunnel or on the loopback
    interface."""
    literal = parse(setting_text(resource.param("ip")))
    nic = setting_text(resource.param("nic"))
    on_ethernet = not nic or re.match(r"(?:eth|en)[\w.]*(?::|$)", nic) is not None
    return on_ethernet and isinstance(literal, IpLiteral) and not literal.loopback
