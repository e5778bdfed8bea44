"""# RES007 vip-without-service

A virtual IP is not tied to any service.

## Why

Such an address moves only when its node fails. If the web server or load balancer behind it stops, the
address stays where nothing answers. The service may also run on a different node than the address.

## When to ignore it

If the service runs on all nodes and something else monitors it, or if the address is all that should fail
over.

## Bad

```crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
primitive web nginx op monitor interval=10s
property no-quorum-policy=stop
```

## Good

```crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
primitive web nginx op monitor interval=10s
group service vip web
property no-quorum-policy=stop
```

## Sources
* Pacemaker Explained: constraints
"""

from hadoctor.finding import Finding, FindingKind, Occurrence, Severity
from hadoctor.model.pacemaker.agent_info import is_address, is_passive
from hadoctor.model.pacemaker.completeness import is_complete_configuration, is_self_contained
from hadoctor.model.pacemaker.constraints import Colocation, Order
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress
from hadoctor.model.pacemaker.node_attributes import placed_by_service_state
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import (
    constrained_resources,
    order_pairs,
    sibling_primitives,
)
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, Trait, rule


@rule("RES007", severity=Severity.WARNING, traits=Trait.TRANSIENT_STATE)
def vip_without_service(pacemaker: Pacemaker) -> Findings:
    is_complete = is_complete_configuration(pacemaker)
    if not is_complete and not is_self_contained(pacemaker):
        return
    # A part of a configuration that orders an address would also have its colocation.
    ordered = constrained_resources(pacemaker, Order)
    tied = constrained_resources(pacemaker, Colocation) | placed_by_service_state(pacemaker)
    lone_vips = [
        service
        for service in pacemaker.services
        if is_address(service)
        and (is_complete or service.outermost.id in ordered)
        and service.clone is None
        and service.outermost.id not in tied
        and all(is_address(other) for other in sibling_primitives(service))
        and not is_passive(service)
        and not FloatingAddress(service).is_lvs_real_server
    ]
    if not lone_vips:
        return
    has_services = any(not is_address(service) for service in pacemaker.services)
    names = quoted([vip.id for vip in lone_vips])
    verb = "is" if len(lone_vips) == 1 else "are"
    noun, pronoun = ("IP", "it") if len(lone_vips) == 1 else ("IPs", "them")
    yield Finding(
        f"{names} {verb} not tied to a service by a group or colocation"
        if has_services
        else f"the cluster manages only the virtual {noun} {names}, not the service behind {pronoun}",
        lone_vips[0].id_at,
        tuple(Occurrence(vip.id_at, "this one, too") for vip in lone_vips[1:]),
        why="the virtual IP will not move when the service fails",
        fix=fix(
            "put the virtual IP and its service in one group"
            if has_services
            else "let the cluster manage the service too, in one group with the virtual IP"
        ),
        kind=FindingKind.MISTAKE if _starts_with_a_service(pacemaker, lone_vips) else None,
    )


def _starts_with_a_service(pacemaker: Pacemaker, vips: list[Resource]) -> bool:
    """Returns whether an order shows that one of the addresses belongs to a service that runs on one node.
    The scheduler spreads resources, so it tends to put the two on different nodes."""
    addresses = {vip.outermost for vip in vips}
    return any(
        address.outermost in addresses
        and not service.clone
        and not all(is_address(part) or is_passive(part) for part in service.primitives())
        for pair in pacemaker.cached(order_pairs)
        if isinstance(pair.constraint, Order)
        and pair.constraint.is_mandatory
        and pair.actions == ("start", "start")
        for address, service in ((pair.leader, pair.follower), (pair.follower, pair.leader))
    )
