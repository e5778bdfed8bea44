"""# SAP005 ascs-ers-order

The order "start ASCS, then stop ERS" is missing or wrong.

## Why

When the ASCS moves to the node of the ERS, the ERS moves away. It must keep running until the ASCS has
started and fetched the locks. Without this order, it stops first and the locks are lost. The order must not
be symmetrical: the reverse order forms a loop with it, and nothing moves.

## When to ignore it

Never.

## Bad

```crm
primitive ascs SAPInstance params InstanceName=EN2_ASCS00_ascs
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers IS_ERS=true
colocation apart -5000: ers ascs
order ascs-first Optional: ascs:start ers:start symmetrical=false
```

## Good

```crm
primitive ascs SAPInstance params InstanceName=EN2_ASCS00_ascs
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers IS_ERS=true
colocation apart -5000: ers ascs
order ascs-first Optional: ascs:start ers:stop symmetrical=false
```

## Sources

* SUSE's check 58002B in trento-project/checks
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.completeness import has_all_constraints
from hadoctor.model.pacemaker.constraints import Order
from hadoctor.model.pacemaker.edits import add_attribute, fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import order_pairs
from hadoctor.rule import Findings, rule

from ._instances import enqueue_pairs, ties_between


@rule("SAP005", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def ascs_ers_order(pacemaker: Pacemaker, understood: Understood) -> Findings:
    yield from understood.unchecked()
    for ascs, ers in enqueue_pairs(pacemaker):
        if not understood.covers(ascs, ers):
            continue
        pairs = ties_between(pacemaker.cached(order_pairs), ascs, ers)
        correct_orders = [
            pair.constraint
            for pair in pairs
            if pair.leader.outermost is ascs.outermost and pair.actions == ("start", "stop")
        ]
        for order in correct_orders:
            if isinstance(order, Order) and order.symmetrical:
                edit = set_value(order.element, "symmetrical", "false") or add_attribute(
                    order.element, "symmetrical", "false"
                )
                yield Finding(
                    f"order '{order.id}' of ASCS and ERS is symmetrical",
                    order.id_at,
                    why="when both have to swap nodes, each will wait for the other",
                    fix=fix("set symmetrical=false", edit),
                    kind=FindingKind.MISTAKE,
                )
        if (
            not correct_orders
            and ascs.outermost is not ers.outermost
            and (pairs or has_all_constraints(pacemaker))
        ):
            yield Finding(
                f"no order constraint starts ASCS '{ascs.id}' before ERS '{ers.id}' stops",
                pairs[0].follower_member.at if pairs else ers.id_at,
                why="during a failover, the ERS can stop first, and the locks will then be lost",
                fix=fix(
                    f"use an optional order with symmetrical=false: start '{ascs.id}', then stop '{ers.id}'"
                ),
            )
