"""# CON007 colocation-direction

A disk, file system or primary depends on the resource that uses it: the colocation has the wrong direction.

## Why

In `colocation id inf: A B` (`rsc` and `with-rsc` in XML) A follows B. If you write the disk first, the disk
follows the file system: if the file system cannot run, the disk is stopped or demoted too. And if the disk
cannot run, that does not affect the file system. An order that starts the disk first shows the intended
direction.

## When to ignore it

If the disk should really stop together with the resource that uses it.

## Bad

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
ms disks disk meta notify=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=xfs
colocation disk-with-fs inf: disks:Master fs
order disk-then-fs Mandatory: disks:promote fs:start
```

## Good

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
ms disks disk meta notify=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=xfs
colocation fs-with-disk inf: fs disks:Master
order disk-then-fs Mandatory: disks:promote fs:start
```

## Sources
* Pacemaker Explained, "Colocation Properties"
* crm_simulate of 2.1.5
"""

from hadoctor.finding import Finding, FindingKind, Fix, Reach, Severity
from hadoctor.model.pacemaker.constraint_graphs import is_promoted, waits_for_promotion
from hadoctor.model.pacemaker.constraints import Constraint
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import reversed_colocations
from hadoctor.model.pacemaker.storage import needs_storage
from hadoctor.rule import Findings, rule


@rule("CON007", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def colocation_direction(pacemaker: Pacemaker) -> Findings:
    for constraint, follower, leader, follower_member, _ in reversed_colocations(pacemaker):
        if constraint.sets:
            continue  # CON012 reports sets.
        # Other resources may follow what starts after them on purpose, as an address follows its proxy.
        if (
            is_promoted(follower_member.role) and waits_for_promotion(pacemaker, leader, follower)
        ) or needs_storage(pacemaker, leader, follower):
            yield Finding(
                f"reversed colocation: '{follower.id}' follows '{leader.id}', which needs it",
                constraint.span,
                why=f"'{follower.id}' stops where '{leader.id}' cannot run: the first resource"
                " follows the second",
                fix=_swap_fix(constraint),
                kind=FindingKind.MISTAKE
                if is_promoted(follower_member.role)
                else FindingKind.ADVICE,
            )


def _swap_fix(colocation: Constraint) -> Fix:
    """Returns a fix that swaps the two resources and their roles."""
    element = colocation.element
    title = "swap the two resources"
    if ("rsc-role" in element.attributes) != ("with-rsc-role" in element.attributes):
        return fix(title)
    names = ("rsc", "with-rsc"), ("rsc-role", "with-rsc-role")
    edits = [
        set_value(element, name, element.get(opposite) or "")
        for pair in names
        for name, opposite in (pair, pair[::-1])
        if name in element.attributes
    ]
    return fix(title, *edits)
