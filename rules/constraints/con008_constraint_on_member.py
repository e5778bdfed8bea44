"""# CON008 constraint-on-member

A constraint refers to a member of a clone, bundle or group.

## Why

The scheduler looks for a resource of that name. It finds none until an instance of the clone has run, and
ignores the constraint ("is not a valid resource or tag") just when the cluster starts and order matters.
Later, once its history has an instance, the same constraint applies to the clone. A colocation should name
the whole group. If a resource is tied to one member, it moves or stops only with that member, and the later
members with it.

## When to ignore it

For a member of a group, if you mean exactly that member.

## Bad

```crm
primitive web nginx
clone webs web
primitive vip IPaddr2 params ip=10.0.0.9
colocation vip-with-web inf: vip web
```

## Good

```crm
primitive web nginx
clone webs web
primitive vip IPaddr2 params ip=10.0.0.9
colocation vip-with-web inf: vip webs
```

## Sources
* crm_verify and crm_simulate of Pacemaker 2.1.5, with and without a history
* for groups: the check of the crm shell
"""

from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity
from hadoctor.model.pacemaker.constraints import Colocation, Constraint, ConstraintMember
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.rule import Findings, Trait, rule


@rule(
    "CON008",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    traits=Trait.WRONG_TARGET,
)
def constraint_on_member(pacemaker: Pacemaker) -> Findings:
    for constraint in pacemaker.constraints:
        for member in constraint.members():
            resource = pacemaker.resources.get(member.name)
            if resource is None:
                continue
            clone = resource.clone
            if clone is not None and clone is not resource:
                is_later = clone.id_at.start > member.at.start
                yield Finding(
                    f"constraint on '{resource.id}' instead of its {clone.kind} '{clone.id}'",
                    member.at,
                    (Note(clone.id_at, "defined after the constraint"),) if is_later else (),
                    why="pcs rejects the command without --force"
                    if pacemaker.notation == "pcs" and not is_later
                    else "Pacemaker ignores the constraint until an instance has run",
                    fix=fix(
                        f"use '{clone.id}'", set_value(member.element, member.attribute, clone.id)
                    ),
                    kind=FindingKind.ADVICE if is_later else None,
                )
            elif isinstance(constraint, Colocation) and _is_member_of_outside_group(
                constraint, resource, pacemaker
            ):
                group = resource.outermost
                yield Finding(
                    f"colocation with '{resource.id}' instead of its group '{group.id}'",
                    member.at,
                    why=_describe_effect(member),
                    severity=Severity.INFO,
                    fix=fix(
                        f"use '{group.id}'", set_value(member.element, member.attribute, group.id)
                    ),
                )


def _is_member_of_outside_group(
    constraint: Constraint, resource: Resource, pacemaker: Pacemaker
) -> bool:
    """Returns whether the resource is a member of a group, and the other resources of the constraint are
    outside that group."""
    group = resource.parent
    if group is None or group.kind != "group":
        return False
    others = (pacemaker.resources.get(member.name) for member in constraint.members())
    return all(
        other is None or other is resource or other.outermost is not resource.outermost
        for other in others
    )


def _describe_effect(member: ConstraintMember) -> str:
    if member.attribute == "with-rsc":
        return "the constraint does not apply to the group members that come later"
    return "if it cannot run, the group members before it run without it"
