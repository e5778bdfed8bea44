"""# RUN007 duplicate-vip

This node has an IP address that the cluster runs on another node, or on none.

## Why

Two hosts answer for the same address, so connections break at random. The usual causes are a stop that did not remove
the address, somebody who has added it manually, and a network configuration that sets it at boot. Without
fencing, a crash of corosync or Pacemaker leaves it behind too; hadoctor sees that if it examines both nodes.

## When to ignore it

Never. Before you remove the address, make sure that no service on this node still uses it.

## Bad

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "addr_info": [{"local": "10.0.0.100", "prefixlen": 24}]}]
```
```file vip.crm
node 1: node1
node 2: node2
primitive vip IPaddr2 params ip=10.0.0.100
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "vip", "agent": "ocf:heartbeat:IPaddr2", "role": "Started", "nodes": ["node2"]}
]}}
```

## Good

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "addr_info": [{"local": "10.0.0.100", "prefixlen": 24}]}]
```
```file vip.crm
node 1: node1
node 2: node2
primitive vip IPaddr2 params ip=10.0.0.100
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "vip", "agent": "ocf:heartbeat:IPaddr2", "role": "Started", "nodes": ["node1"]}
]}}
```

## Sources

* the agent ocf:heartbeat:IPaddr2
"""

from hadoctor.command import in_order, is_plain, prefixed, sh
from hadoctor.facts.gratuitous_arp import announce_command, can_announce
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.own_status import OwnStatus
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

STEADY_ROLES = ("started", "stopped")
"""Roles of resources that are not moving."""


@rule(
    "RUN007",
    severity=Severity.ERROR,
    finds=Condition.VIP_USED_TWICE,
    layer="resources",
    when=When.NOW,
)
def duplicate_vip(interfaces: Interfaces, status: OwnStatus, pacemaker: Pacemaker) -> Findings:
    cluster, own_name = status.cluster, status.node
    if cluster.in_transition:
        return
    by_id = {instances.id: instances for instances in by_resource(cluster)}
    for vip in floating_addresses(pacemaker):
        instances = by_id.get(vip.resource.id)
        local = interfaces.find_address(vip.literal)
        if not (own_name and local and instances) or vip.is_lvs_real_server or vip.resource.clone:
            continue
        is_reliable = (
            instances.first.managed and not cluster.maintenance and not instances.first.failed
        )
        if (
            not is_reliable
            or own_name in instances.nodes
            or instances.first.role.lower() not in STEADY_ROLES
        ):
            continue
        if not cluster.online_names.issuperset(instances.nodes):
            continue
        where = f"on {', '.join(instances.nodes)}" if instances.nodes else "on no node"
        remove = sh(
            "ip addr del {}/{} dev {}", str(local.literal), local.prefix_length, local.interface
        )
        advice = in_order(remove)
        if instances.nodes and can_announce(vip.resource) and is_plain(vip.resource.id):
            announce = sh("{}", announce_command(vip, local))
            advice = in_order(
                remove, f"then, on {instances.nodes[0]}, so that clients find it", announce
            )
        finding = Finding(
            f"this node has the address {local.literal}, but the cluster runs '{instances.id}' {where}",
            at=evidence("ip -j addr", str(local)),
            notes=(Note(vip.ip.at if vip.ip else vip.resource.span, "the address"),),
            why="two hosts answer for the same address, so connections will break"
            if instances.nodes
            else "the address was left behind, and will cause a conflict when the resource starts"
            " elsewhere",
            severity=Severity.ERROR if instances.nodes else Severity.WARNING,
            fix=guided(prefixed("if no service here uses it: ", advice)),
            about=resources(instances.id),
        )
        if not status.witnesses:
            yield finding
        elif instances.nodes and any(other.find_address(vip.literal) for other in status.witnesses):
            yield finding._replace(
                message=f"{own_name} and {instances.nodes[0]} both have the address {local.literal},"
                f" but the cluster runs '{instances.id}' only {where}",
                fix=guided(
                    f"stop the services that use it on {own_name}",
                    prefixed(f"then, on {own_name}: ", advice),
                ),
            )
