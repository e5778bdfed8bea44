"""# CON161 ordered-after-start

A resource runs with the promoted instance of a clone, but does not wait for the promotion.

## Why

An instance is first started, then promoted. A mandatory colocation only says where a resource runs. Without an
order, or with one that only waits for the start of the clone, it can start before the promotion: a file system
then fails to mount, and a virtual IP leads clients to a database that is not writable yet.

## When to ignore it

If the resource works before the promotion. hadoctor does not require an order constraint where the vendor does
not use one: for SAP HANA, for Db2 as db2cm sets it up, and for an address next to DRBD.

## Bad

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true notify=true
primitive vip IPaddr2 params ip=10.0.0.9
colocation with-primary inf: vip ags:Promoted
order primary-first Mandatory: ags:start vip:start
```

## Good

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true notify=true
primitive vip IPaddr2 params ip=10.0.0.9
colocation with-primary inf: vip ags:Promoted
order primary-first Mandatory: ags:promote vip:start
```

## Sources

* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from collections.abc import Iterator

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.agent_info import is_address, is_agent
from hadoctor.model.pacemaker.completeness import has_all_constraints
from hadoctor.model.pacemaker.constraint_graphs import (
    ConstraintGraphs,
    is_ordered_before,
    is_promoted,
)
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import (
    ColocatedResources,
    colocation_pairs,
    order_pairs,
)
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.storage import DRBD_AGENT, storage_needs
from hadoctor.model.pacemaker.values import INFINITY
from hadoctor.rule import Findings, rule


@rule("CON161", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def ordered_after_start(pacemaker: Pacemaker, understood: Understood) -> Findings:
    yield from understood.unchecked()
    if not any(top.promotable for top in pacemaker.top_level_resources):
        return
    yield from _check_orders_after_start(pacemaker, understood)
    if has_all_constraints(pacemaker):
        yield from _check_missing_orders(pacemaker)


def _check_orders_after_start(pacemaker: Pacemaker, understood: Understood) -> Iterator[Finding]:
    for pair in pacemaker.cached(order_pairs):
        follower, clone = pair.follower, pair.leader.outermost
        if pair.actions != ("start", "start") or follower.clone or not clone.promotable:
            continue
        if not understood.covers(follower, clone):
            continue
        # A tool of the agent's vendor writes these constraints, so they are not the administrator's
        # mistake.
        if any(
            primitive.agent_traits.is_configured_by_vendor_tool for primitive in clone.primitives()
        ):
            continue
        roles = pacemaker.cached(ColocatedResources).roles(follower, clone)
        if "promoted" in roles and _is_unordered(pacemaker, follower, clone):
            # The action of the second resource defaults to that of the first. So the edit is only right if
            # the second one names its action; otherwise it would become `promote` too.
            edit = (
                set_value(pair.constraint.element, "first-action", "promote")
                if pair.follower_member.role
                else None
            )
            yield Finding(
                f"'{follower.id}' waits for the start of '{clone.id}', not for its promotion",
                pair.leader_member.at,
                why="the resource can start before the instance on its node is promoted",
                fix=fix(f"promote '{clone.id}', then start '{follower.id}'", edit),
                kind=FindingKind.MISTAKE if _needs_order(follower, clone) else FindingKind.ADVICE,
            )


def _check_missing_orders(pacemaker: Pacemaker) -> Iterator[Finding]:
    # Any order between the two shows that the administrator has considered it.
    handled = {
        frozenset((pair.follower.outermost, pair.leader.outermost))
        for pair in pacemaker.cached(order_pairs)
    }
    # CON006 reports a resource that does not wait for its disk.
    handled.update(
        frozenset((need.user.outermost, need.storage.outermost))
        for need in pacemaker.cached(storage_needs)
        if not is_ordered_before(pacemaker, need.storage, need.user)
    )
    for pair in pacemaker.cached(colocation_pairs):
        follower, clone = pair.follower.outermost, pair.leader.outermost
        if (
            pair.score != INFINITY
            or not is_promoted(pair.leader_member.role)
            or not clone.promotable
        ):
            continue
        if follower.clone or frozenset((follower, clone)) in handled:
            continue
        if _needs_order(follower, clone) and _is_unordered(pacemaker, follower, clone):
            handled.add(frozenset((follower, clone)))
            yield Finding(
                f"'{follower.id}' runs with the promoted instance of '{clone.id}',"
                " but does not wait for the promotion",
                pair.constraint.span,
                why="the resource can start before the instance on its node is promoted",
                fix=fix(
                    f"add an order constraint: promote '{clone.id}', then start '{follower.id}'"
                ),
            )


def _needs_order(resource: Resource, clone: Resource) -> bool:
    """Returns whether the resource has to wait for the promotion of the clone.

    An IP address need not wait for DRBD, because clients do not connect to DRBD. They connect to a service
    on top of it, which has its own order constraint."""
    # The vendors of some agents recommend no order, or have a tool that writes the constraints.
    primitives = list(clone.primitives())
    if any(
        primitive.agent_traits.colocated_without_order
        or primitive.agent_traits.is_configured_by_vendor_tool
        for primitive in primitives
    ):
        return False
    only_addresses = all(map(is_address, resource.primitives()))
    return not (only_addresses and all(is_agent(primitive, DRBD_AGENT) for primitive in primitives))


def _is_unordered(pacemaker: Pacemaker, resource: Resource, clone: Resource) -> bool:
    """Returns whether no order puts the start of the resource after or before the promotion of the clone."""
    graph = pacemaker.cached(ConstraintGraphs).all_orders
    # In the graph, `promote.` is the end of a promotion and `start>` is the beginning of a start.
    promotion = [(part.id, "promote.") for part in clone.walk()]
    start = [(part.id, "start>") for part in resource.walk()]
    return graph.reaches(promotion, start) is False and graph.reaches(start, promotion) is False
