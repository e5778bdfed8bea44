"""# RUN050 floating-address-missing

The cluster runs an IP address on this node, but no interface has it.

## Why

Somebody has removed the address, or something has reset the interface (`ifdown`, NetworkManager, netplan). Clients
get no answer until the next monitor of the resource notices that.

## When to ignore it

Never.

## Bad

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}]}]
```
```file vip.crm
node 1: node1
node 2: node2
primitive vip IPaddr2 params ip=10.0.0.100 op monitor interval=10s
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "vip", "agent": "ocf:heartbeat:IPaddr2", "role": "Started", "nodes": ["node1"]}
]}}
```

## Good

```corosync
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "addr_info": [{"local": "10.0.0.1", "prefixlen": 24}, {"local": "10.0.0.100", "prefixlen": 24}]}]
```
```file vip.crm
node 1: node1
node 2: node2
primitive vip IPaddr2 params ip=10.0.0.100 op monitor interval=10s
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

from hadoctor.command import in_order, instruction, prefixed, sh
from hadoctor.defect import AwaitsRecovery
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import recurring_monitors
from hadoctor.phrase import after_probe
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources


@rule(
    "RUN050",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    advice="find out what removed the address, then restart the resource",
)
def floating_address_missing(
    cluster: ClusterState, interfaces: Interfaces, pacemaker: Pacemaker, running: RunningMap
) -> Findings:
    own_name = cluster.name_of(running.local_nodeid)
    if own_name is None or own_name not in cluster.online_names or cluster.in_transition:
        return
    by_id = {instances.id: instances for instances in by_resource(cluster)}
    busy = {without_instance_number(name) for name in cluster.pending_resources}
    for vip in floating_addresses(pacemaker):
        instances = by_id.get(vip.resource.id)
        if vip.literal is None or vip.is_lvs_real_server or vip.resource.clone or instances is None:
            continue
        has_address = vip.literal.loopback or interfaces.find_address(vip.literal) is not None
        started_here = instances.nodes == (own_name,) and instances.first.role.lower() == "started"
        cluster_knows = instances.id in busy or instances.failures or instances.first.failed
        if has_address or cluster_knows or not started_here:
            continue
        managed = instances.first.managed and not cluster.maintenance
        monitors = recurring_monitors(pacemaker, vip.resource)
        restart = sh("crm_resource --restart --resource={}", instances.id)
        # Pacemaker does not restart a resource that it does not manage.
        step = instruction("restart it, and what depends on it", restart)
        if not managed:
            step = in_order(
                after_probe("let the cluster manage it again,"), prefixed("then ", step)
            )
        yield Finding(
            f"address {vip.literal} of resource '{instances.id}' is missing on this node, where"
            " the resource is running",
            at=evidence("ip -j addr", f"no {vip.literal}"),
            why="clients get no answer, and the cluster will not react because the resource is unmanaged"
            if not managed
            else "clients will get no answer until the next monitor notices the failure"
            if monitors
            else "clients get no answer, and the cluster will not notice because the resource has"
            " no monitor",
            fix=guided(step) if not (managed and monitors) else None,
            about=resources(instances.id),
            data=None if managed else AwaitsRecovery(),
        )
