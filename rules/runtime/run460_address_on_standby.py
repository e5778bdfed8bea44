"""# RUN460 address-on-standby

A pasted status shows every virtual IP on a node with an unpromoted instance, and none with the primary.

## Why

Clients that write must reach the promoted instance. Without a colocation with that role, Pacemaker spreads the resources
over the nodes, and so tends to put the address on the passive node. With the whole configuration, CON160 and CON181 report
the missing colocation.

## When to ignore it

If only readers use the address, and writers find the primary in another way.

## Bad

```facts
{"ClusterState": {"dc": "alice", "unshown": ["configuration"], "resources": [
  {"id": "vip", "agent": "ocf:heartbeat:IPaddr2", "role": "Started", "nodes": ["bob"]},
  {"id": "db", "agent": "ocf:heartbeat:pgsqlms", "role": "Promoted", "nodes": ["alice"], "around": "clone", "parents": ["dbs"]},
  {"id": "db", "agent": "ocf:heartbeat:pgsqlms", "role": "Unpromoted", "nodes": ["bob"], "around": "clone", "parents": ["dbs"]}]}}
```

## Good

```facts
{"ClusterState": {"dc": "alice", "unshown": ["configuration"], "resources": [
  {"id": "vip", "agent": "ocf:heartbeat:IPaddr2", "role": "Started", "nodes": ["alice"]},
  {"id": "db", "agent": "ocf:heartbeat:pgsqlms", "role": "Promoted", "nodes": ["alice"], "around": "clone", "parents": ["dbs"]},
  {"id": "db", "agent": "ocf:heartbeat:pgsqlms", "role": "Unpromoted", "nodes": ["bob"], "around": "clone", "parents": ["dbs"]}]}}
```

## Sources

* crm_simulate of Pacemaker 2.1.5
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.agent_info import ADDRESS_AGENTS
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import resources

from ._status_evidence import crm_mon_evidence


@rule("RUN460", severity=Severity.WARNING, since="0.4", layer="resources", when=When.NOW)
def address_on_standby(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Findings:
    has_configuration = isinstance(pacemaker, Pacemaker) and pacemaker.is_complete
    if not cluster.is_pasted or has_configuration or cluster.pending_resources:
        return
    active = [resource for resource in cluster.resources if resource.active]
    promoted = [resource for resource in active if resource.role in ("Promoted", "Master")]
    addresses = list(filter(_is_address, cluster.resources))
    # Clients do not connect to DRBD, and a stopped address may be the one for writers.
    if not promoted or any(map(_is_drbd, promoted)) or not addresses:
        return
    if not all(address.active for address in addresses):
        return
    standbys = {
        name
        for resource in active
        if resource.role in ("Unpromoted", "Slave")
        for name in resource.nodes
    }
    # An address on a node with the primary or with another service may belong to that.
    with_service = {
        name
        for resource in active
        if resource in promoted or _is_single_service(resource)
        for name in resource.nodes
    }
    if all(standbys.difference(with_service).issuperset(address.nodes) for address in addresses):
        address, primary = addresses[0], promoted[0]
        clone = primary.parents[0] if primary.parents else primary.id
        yield Finding(
            f"'{address.id}' is running on {address.nodes[0]}, but '{clone}' is promoted on"
            f" {primary.nodes[0]}",
            at=crm_mon_evidence(f'id="{address.id}" role="{address.role}"'),
            why="clients reach a replica, which is not writable, and no virtual IP is running"
            " with the primary",
            fix=guided(
                f"unless it is meant for reading, colocate '{address.id}' with the Promoted role"
                f" of '{clone}'"
            ),
            about=resources(address.id),
        )


def _is_address(resource: ResourceState) -> bool:
    return resource.agent.rpartition(":")[2] in ADDRESS_AGENTS and not resource.is_clone_instance


def _is_drbd(resource: ResourceState) -> bool:
    return "drbd" in f"{resource.id} {resource.agent}".lower()


def _is_single_service(resource: ResourceState) -> bool:
    is_helper = resource.agent.startswith("stonith:") or resource.agent.endswith(":azure-lb")
    return not (is_helper or resource.is_clone_instance or _is_address(resource))
