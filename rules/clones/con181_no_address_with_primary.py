"""# CON181 no-address-with-primary

A virtual IP is tied to a replicated database, but no virtual IP runs with its primary.

## Why

Clients that write must reach the promoted instance. An order only says when the address starts, not where. A
colocation with the unpromoted role, or a negative one with the promoted role, keeps the address on a secondary.

## When to ignore it

If only readers use the address, and writers find the primary in another way.

## Bad

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true notify=true
primitive vip IPaddr2 params ip=10.0.0.9
order primary-first Mandatory: ags:promote vip:start
property stonith-enabled=true
```

## Good

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true notify=true
primitive vip IPaddr2 params ip=10.0.0.9
order primary-first Mandatory: ags:promote vip:start
colocation with-primary inf: vip ags:Promoted
property stonith-enabled=true
```

## Sources

* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.agent_info import is_address, is_agent
from hadoctor.model.pacemaker.completeness import has_all_constraints
from hadoctor.model.pacemaker.constraints import Order
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.node_attributes import placed_by_service_state
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import (
    ColocatedResources,
    ConstraintPair,
    colocation_pairs,
    order_pairs,
)
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.storage import DRBD_AGENT
from hadoctor.rule import Findings, rule


@rule("CON181", severity=Severity.WARNING, since="0.3", depends_only_on=Reach.REPORTED_STATEMENTS)
def no_address_with_primary(pacemaker: Pacemaker) -> Findings:
    addresses = {service.outermost for service in pacemaker.services if _takes_clients(service)}
    if not addresses or not has_all_constraints(pacemaker):
        return
    placed_by_state, checked = placed_by_service_state(pacemaker), set()
    # A part of a configuration may only add an address for readers.
    colocations = pacemaker.cached(colocation_pairs) if pacemaker.is_complete else ()
    for pair in (*colocations, *pacemaker.cached(order_pairs)):
        clone = pair.leader.outermost
        if pair.follower.outermost not in addresses or not clone.promotable or clone in checked:
            continue
        checked.add(clone)
        # Clients do not connect to DRBD. CON160 reports a colocation without a role.
        if not any(is_agent(part, DRBD_AGENT) for part in clone.primitives()) and not any(
            address.id in placed_by_state
            or pacemaker.cached(ColocatedResources).roles(address, clone) - {"unpromoted"}
            for address in addresses
        ):
            # A colocation with a secondary is a choice, unless the address also waits for the primary. An
            # order alone places nothing.
            is_forgotten = pacemaker.is_complete and (
                isinstance(pair.constraint, Order) or _waits_for_promotion(pacemaker, pair)
            )
            yield Finding(
                f"'{pair.follower.id}' does not run with the promoted instance of '{clone.id}',"
                " nor does any other address",
                pair.constraint.span,
                why="clients can reach a secondary, which is not writable",
                fix=fix(f"colocate '{pair.follower.id}' with the role Promoted of '{clone.id}'"),
                kind=FindingKind.MISTAKE if is_forgotten else FindingKind.ADVICE,
            )


def _waits_for_promotion(pacemaker: Pacemaker, colocation: ConstraintPair) -> bool:
    return any(
        order.follower.outermost is colocation.follower.outermost
        and order.leader.outermost is colocation.leader.outermost
        and order.actions == ("promote", "start")
        for order in pacemaker.cached(order_pairs)
    )


def _takes_clients(service: Resource) -> bool:
    """Returns whether the resource leads clients to one node: an address, or a cloud's route to it."""
    agent = service.agent.type if service.agent else ""
    return not service.clone and (
        is_address(service) or "-vpc-move-" in agent or agent == "azure-lb"
    )
