"""# CON005 contradictory-constraints

Constraints contradict each other: a loop of orders, or resources that must be both together and apart.

## Why

With a loop of orders, the scheduler makes a plan that cannot be carried out: none of its resources start,
whatever kind the orders are. A resource that is ordered after itself makes the scheduler of 2.1 abort. Groups
count too, because their members start one after the other, and so does the reverse of a symmetrical order. Two
resources that must be both together and apart never both run, or Pacemaker drops one of the constraints. It
breaks a loop of colocations at some point, so it is random which resource follows which. No tool reports any of
this.

## When to ignore it

Perhaps you use a loop of colocations for "both or none". It does not work: only one side waits for the other. A
loop of colocations among the members of one group is only reported as info, because the group keeps them
together anyway.

## Bad

```crm
primitive db Dummy
primitive web Dummy
group service db web
order o1 web db
```

## Good

```crm
primitive disk ocf:linbit:drbd
clone disks disk meta promotable=true
primitive db Dummy
primitive web Dummy
group service db web
order o1 disks:promote service:start
order o2 service:stop disks:demote symmetrical=false
colocation together inf: service disks:Promoted
colocation apart -100: service disks:Unpromoted
```

## Sources
crm_simulate of Pacemaker 2.1.5: "An invalid transition was produced"; crm_verify says nothing
"""

from collections.abc import Iterator

from hadoctor.defect import Minor
from hadoctor.finding import Finding, FindingKind, Note, Occurrence, Reach, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import (
    ConstraintGraphs,
    constraint_pairs,
    is_colocated_with,
    is_promoted,
    order_graph,
)
from hadoctor.model.pacemaker.constraints import (
    INFINITY,
    Colocation,
    Constraint,
    ConstraintMember,
    Order,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_graph import Cycle, is_group_option_on
from hadoctor.model.pacemaker.resource_pairs import colocation_pairs
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.thing import resources


@rule(
    "CON005",
    severity=Severity.ERROR,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    causes=Condition.RESOURCE_DOWN,
    covers=Condition.NEVER_STARTS | Condition.NEVER_SETTLES,
    advice="remove one of these constraints",
    traits=Trait.CONTRADICTION,
)
def contradictory_constraints(pacemaker: Pacemaker) -> Findings:
    """Checks for cycles and opposed colocations. Tested with crm_simulate of Pacemaker 2.1.5."""
    self_referring = set()
    constraints: tuple[Order | Colocation, ...] = (*pacemaker.orders, *pacemaker.colocations)
    for constraint in constraints:
        finding = _check_self_reference(constraint)
        if finding is not None:
            self_referring.add(constraint.id)
            yield finding
    for cycle in pacemaker.cached(ConstraintGraphs).all_orders.cycles():
        if not self_referring & {constraint.id for constraint in cycle.constraints}:
            text = " before ".join(_cycle_names(cycle))
            why = "each resource waits for another, so if they all have to start, none will"
            yield _cycle_finding(cycle, f"circular order: {text}", why)
    one_way = {order for order in pacemaker.orders if not order.symmetrical}
    if one_way:
        for cycle in order_graph(pacemaker, ("mandatory",), stopping=True).cycles():
            if one_way.intersection(cycle.constraints) and len(cycle.constraints) > 1:
                text = " after ".join(_cycle_names(cycle))
                why = "a symmetrical order also applies to stops, in reverse: these resources can never move"
                yield _cycle_finding(
                    cycle, f"circular order of stops: {text}", why, Severity.WARNING
                )._replace(kind=FindingKind.MISTAKE)
    for cycle in pacemaker.cached(ConstraintGraphs).mandatory_colocations.cycles():
        if not self_referring & {constraint.id for constraint in cycle.constraints}:
            text = " with ".join(_cycle_names(cycle))
            why = "Pacemaker ignores one of the constraints, so one resource can run without the others"
            finding = _cycle_finding(cycle, f"circular colocation: {text}", why, Severity.WARNING)
            yield finding._replace(data=Minor()) if _is_in_one_group(pacemaker, cycle) else finding
    yield from _check_opposed_colocations(pacemaker)


def _check_self_reference(constraint: Order | Colocation) -> Finding | None:
    """Returns a finding if the constraint relates a resource to itself."""
    is_order = isinstance(constraint, Order)
    kind = "action" if is_order else "role"
    if isinstance(constraint, Colocation) and constraint.score == 0:
        return None
    for first, second in constraint_pairs(constraint):
        if first.name == second.name and _normalize_role(first, kind) == _normalize_role(
            second, kind
        ):
            return Finding(
                f"'{constraint.id}' orders '{first.name}' after itself"
                if is_order
                else f"'{constraint.id}' colocates '{first.name}' with itself",
                constraint.span,
                why="nothing can start: the scheduler of Pacemaker 2.1 fails with an assertion"
                if is_order
                else "it has no effect",
                severity=None if is_order else Severity.WARNING,
                kind=FindingKind.MISTAKE,
                about=resources(first.name),
            )
    return None


def _cycle_finding(
    cycle: Cycle, message: str, why: str, severity: Severity | None = None
) -> Finding:
    first, *others = cycle.constraints
    notes = tuple(Occurrence(constraint.span, "this one, too") for constraint in others)
    about = resources(*cycle.resources)
    return Finding(message, first.span, notes, why=why, severity=severity, about=about)


def _is_in_one_group(pacemaker: Pacemaker, cycle: Cycle) -> bool:
    """Returns whether a cycle has only members of one group that keeps them together, and perhaps the
    group."""
    first = pacemaker.resources[cycle.resources[0]]
    group = first if first.kind == "group" else first.parent
    if group is None or group.kind != "group" or not is_group_option_on(group, "collocated"):
        return False
    return set(cycle.resources) <= {group.id, *(member.id for member in group.children)}


def _cycle_names(cycle: Cycle) -> list[str]:
    """Returns the quoted names of the resources in a cycle. The middle of a long cycle is left out."""
    names = (*cycle.resources, cycle.resources[0])
    shown = names if len(names) <= 12 else (*names[:10], "...", names[-1])
    return [f"'{name}'" for name in shown]


def _check_opposed_colocations(pacemaker: Pacemaker) -> Iterator[Finding]:
    """Reports pairs with a colocation of -INFINITY that another constraint or a group keeps together."""
    together: dict[tuple[str, str, str, str], Colocation] = {}
    for colocation in pacemaker.colocations:
        if colocation.score == INFINITY and not colocation.element.get("node-attribute"):
            for dependent, primary in constraint_pairs(colocation):
                together.setdefault(_pair_key(dependent, primary), colocation)
    for colocation in pacemaker.colocations:
        if colocation.score != -INFINITY or colocation.element.get("node-attribute"):
            continue
        for dependent, primary in constraint_pairs(colocation):
            same, reverse = (
                together.get(_pair_key(dependent, primary)),
                together.get(_pair_key(primary, dependent)),
            )
            if same is not None or reverse is not None:
                opposed = same if same is not None else reverse
                yield _conflict_finding(
                    colocation, opposed, dependent, primary, never_runs=same is not None
                )
            elif _follows(pacemaker, dependent, primary):
                yield _conflict_finding(colocation, None, dependent, primary, never_runs=True)
            elif _follows(pacemaker, primary, dependent):
                yield _conflict_finding(colocation, None, dependent, primary, never_runs=False)


def _conflict_finding(
    ban: Colocation,
    other: Constraint | None,
    dependent: ConstraintMember,
    primary: ConstraintMember,
    *,
    never_runs: bool,
) -> Finding:
    """Returns the finding for two resources that `ban` keeps apart and `other` keeps together.

    `other` is None if a group or a chain of colocations keeps them together. `never_runs` says that
    `dependent` must both follow and avoid `primary`, so that it cannot run."""
    if never_runs:
        why = f"'{dependent.name}' will never run"
    else:
        why = (
            "the resources do not stay together"
            if other is None
            else "Pacemaker ignores one of the two constraints"
        )
    return Finding(
        f"'{ban.id}' keeps '{dependent.name}' and '{primary.name}' apart, but "
        + (
            "a group or other colocations keep them together"
            if other is None
            else f"'{other.id}' keeps them together"
        ),
        ban.span,
        () if other is None else (Note(other.span, "keeps them together"),),
        why=why,
        severity=None if never_runs else Severity.WARNING,
        kind=FindingKind.MISTAKE,
        about=resources(dependent.name),
    )


def _normalize_role(member: ConstraintMember, kind: str) -> str:
    """Returns the role or action of a member in a comparable form. `kind` is "role" for a colocation and
    "action" for an order."""
    role = (member.role or "").lower()
    if kind == "role":
        return "promoted" if is_promoted(role) else "" if role == "started" else role
    return role or "start"


def _pair_key(dependent: ConstraintMember, primary: ConstraintMember) -> tuple[str, str, str, str]:
    return (
        dependent.name,
        _normalize_role(dependent, "role"),
        primary.name,
        _normalize_role(primary, "role"),
    )


def _follows(pacemaker: Pacemaker, dependent: ConstraintMember, primary: ConstraintMember) -> bool:
    """Returns whether a group or a chain of mandatory colocations makes `dependent` run with `primary`."""
    first, second = pacemaker.resources.get(dependent.name), pacemaker.resources.get(primary.name)
    if first is None or second is None or first is second:
        return False
    if (group := first.parent) and group is second.parent:
        collocated = values.boolean(setting_text(group.own_meta.get("collocated"))) is not False
        return collocated and group.children.index(first) > group.children.index(second)
    # The graph has no roles, so it cannot tell the instances of a promotable clone apart.
    if second.promotable is not False or pacemaker.cached(_has_promotable_follower):
        return False
    graph = pacemaker.cached(ConstraintGraphs).mandatory_colocations
    return not first.promotable and bool(is_colocated_with(graph, first, second))


def _has_promotable_follower(pacemaker: Pacemaker) -> bool:
    pairs = pacemaker.cached(colocation_pairs)
    return any(pair.follower.promotable and pair.score == INFINITY for pair in pairs)
