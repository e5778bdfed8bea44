"""# CON013 role-without-promotion

A constraint refers to the promotion of a resource that is never promoted.

## Why

Only a promotable clone (`ms`, `clone ... meta promotable=true`) has promoted instances. An order that waits
for the promotion of any other resource waits forever. An order that promotes it, and a colocation or location
with that role, have no effect at all. (For a plain clone that others are colocated with, Pacemaker ignores
only the role.) The most common case is an order of the form `disks:promote fs`. The action of the second
resource then defaults to the first one's, **promote**, so `fs` starts at any time.

## When to ignore it

Never. Write the action `start`, or make the clone promotable.

## Bad

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
clone disks disk meta promotable=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=xfs
order disk-then-fs Mandatory: disks:promote fs
```

## Good

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
clone disks disk meta promotable=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=xfs
colocation fs-with-disk inf: fs disks:Promoted
order disk-then-fs Mandatory: disks:promote fs:start
```

## Sources
* crm_simulate of Pacemaker 2.1.5; crm_verify says nothing
* Pacemaker Explained, "Ordering Properties": then-action is by default the value of first-action
"""

from collections.abc import Iterator

from hadoctor.finding import Edit, Finding, FindingKind, Fix, Note, Reach, Severity
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.constraints import (
    Colocation,
    Constraint,
    ConstraintMember,
    Location,
    Order,
)
from hadoctor.model.pacemaker.edits import add_attribute, fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.source import Span
from hadoctor.thing import resources


@rule(
    "CON013",
    severity=Severity.ERROR,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    finds=Condition.NOT_PROMOTABLE,
    covers=Condition.NEVER_STARTS,
    causes=Condition.RESOURCE_STOPPED,
    traits=Trait.NEEDS_PROMOTION,
)
def role_without_promotion(pacemaker: Pacemaker) -> Findings:
    for constraint in pacemaker.constraints:
        for member, role, at in _expected_roles(constraint):
            promoted = role in ("promote", "demote") or is_promoted(role)
            resource = pacemaker.resources.get(member.name)
            if not promoted or resource is None or resource.promotable is not False:
                continue
            if isinstance(constraint, Order) and constraint.mode != "Mandatory":
                continue
            if isinstance(constraint, Colocation) and resource.clone and member.attribute != "rsc":
                continue  # Pacemaker ignores the role of a clone that other resources follow.
            implied = isinstance(constraint, Order) and member.role is None
            yield Finding(
                f"the {_short_kind(constraint)} expects '{member.name}' to be"
                f" {'demoted' if role == 'demote' else 'promoted'}, but it is not promotable"
                + (" (the action defaults to that of the first resource)" if implied else ""),
                at,
                (Note((resource.clone or resource).id_at, "not promotable"),),
                why=_describe_effect(constraint, member, role),
                severity=None if _is_mandatory(constraint) else Severity.WARNING,
                kind=FindingKind.MISTAKE,
                fix=_start_action_fix(constraint, member)
                if implied and role == "promote"
                else None,
                about=resources(*(affected.name for affected in constraint.members())),
            )


def _expected_roles(constraint: Constraint) -> Iterator[tuple[ConstraintMember, str, Span]]:
    """Yields each member with the role or action that the constraint expects of it, and where that is
    written."""
    first = constraint.first if isinstance(constraint, Order) else None
    for member in constraint.members():
        expected, at = (member.role or "").lower(), member.role_at
        # In an order, the action of the second resource defaults to that of the first.
        if not expected and member.attribute == "then" and first is not None:
            expected, at = (first.role or "").lower(), member.at
        yield member, expected, at
    if isinstance(constraint, Location):
        members = list(constraint.members())
        for rule_element in constraint.rules:
            role = rule_element.get("role")
            if role and members:
                yield members[0], role.lower(), rule_element.place("role")


def _is_mandatory(constraint: Constraint) -> bool:
    return isinstance(constraint, Colocation | Order) and constraint.is_mandatory


def _short_kind(constraint: Constraint) -> str:
    return constraint.kind.removeprefix("rsc_")


def _describe_effect(constraint: Constraint, member: ConstraintMember, action: str) -> str:
    if not isinstance(constraint, Order):
        return f"the {_short_kind(constraint)} has no effect"
    if action == "promote" and (member.attribute == "first"):
        return "the resources ordered after it will never start"
    return (
        f"the order does not delay '{member.name}'" if action == "promote" else "it has no effect"
    )


def _start_action_fix(constraint: Constraint, member: ConstraintMember) -> Fix:
    title = f"use the action start for '{member.name}'"
    source = constraint.element.source
    # XML gets an attribute; in crm syntax the action follows the name of the resource.
    if source.text.startswith("<", max(constraint.element.start, 0)):
        return fix(title, add_attribute(constraint.element, "then-action", "start"))
    at = member.at
    return fix(title, Edit(Span(source, at.end, at.end), ":start"))
