"""# CON006 colocation-without-order

A file system is colocated with its disk but not ordered after it, or vice versa.

## Why

A colocation defines where, an order defines when; neither implies the other. Without an order, the file
system is mounted before DRBD is promoted or the volume group is active. The start fails, and often bans the
node. With only an order, both may run on different nodes. This rule checks only pairs in which one resource
provides a disk (DRBD or a volume) and the other uses it (a file system on `/dev/...`, a volume or a virtual
machine).

## When to ignore it

If the two are on different disks and are colocated for other reasons.

## Bad

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
ms disks disk meta notify=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=xfs
colocation fs-with-disk inf: fs disks:Master
property stonith-enabled=true
```

## Good

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
ms disks disk meta notify=true
primitive vg LVM-activate params vgname=vg1 vg_access_mode=system_id
primitive fs Filesystem params device=/dev/vg1/data directory=/srv fstype=xfs
group storage vg fs
colocation storage-with-disk inf: storage disks:Master
order disk-then-storage Mandatory: disks:promote storage:start
property stonith-enabled=true
```

## Sources
* Pacemaker Explained, "Constraints"
* DRBD user's guide, "Integrating DRBD with Pacemaker clusters"
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import (
    ConstraintGraphs,
    constraint_pairs,
    is_colocated_with,
    is_promoted,
    starts_before,
)
from hadoctor.model.pacemaker.services import StorageStack, member_resources
from hadoctor.model.pacemaker.values import INFINITY
from hadoctor.rule import Findings, rule


@rule("CON006", severity=Severity.WARNING)
def colocation_without_order(pacemaker: Pacemaker) -> Findings:
    if not pacemaker.is_complete:
        return
    # In both loops, `upper` is the resource that may need a disk, and `lower` the one that may provide it.
    # A search in the graphs returns None if it takes too long; the pair then gets no finding.
    stack, graphs = StorageStack(pacemaker), pacemaker.cached(ConstraintGraphs)
    checked: set[tuple[str, str]] = set()
    for colocation in pacemaker.colocations:
        if colocation.score != INFINITY:
            continue
        for dependent, primary in constraint_pairs(colocation):
            for upper in member_resources(pacemaker, dependent):
                for lower in member_resources(pacemaker, primary):
                    user_and_disk = stack.disk_dependency(
                        upper, lower, promoted=is_promoted(primary.role)
                    )
                    if user_and_disk is None or (upper.id, lower.id) in checked:
                        continue
                    checked.add((upper.id, lower.id))
                    user, disk = user_and_disk
                    unordered = starts_before(graphs.all_orders, disk, user) is False
                    if unordered and starts_before(graphs.all_orders, user, disk) is False:
                        yield Finding(
                            f"'{user.id}' is colocated with '{lower.id}' but not ordered after it",
                            colocation.span,
                            why=f"'{user.id}' can start before its disk is available, and fail",
                            fix=fix(f"add an order constraint: '{lower.id}', then '{user.id}'"),
                        )
    for order in pacemaker.orders:
        if order.mode != "Mandatory":
            continue
        for first, second in constraint_pairs(order):
            promoted = (first.role or "").lower() == "promote"
            for lower in member_resources(pacemaker, first):
                for upper in member_resources(pacemaker, second):
                    user_and_disk = stack.disk_dependency(upper, lower, promoted=promoted)
                    if user_and_disk is None or (upper.id, lower.id) in checked:
                        continue
                    checked.add((upper.id, lower.id))
                    user, disk = user_and_disk
                    runs_on_many = upper.clone is not None or (
                        lower.clone is not None and not promoted
                    )
                    apart = is_colocated_with(graphs.positive_colocations, user, disk) is False
                    if (
                        not runs_on_many
                        and apart
                        and is_colocated_with(graphs.positive_colocations, disk, user) is False
                    ):
                        yield Finding(
                            f"'{user.id}' is ordered after '{lower.id}' but not colocated with it",
                            order.span,
                            why=f"'{user.id}' can start on a node without its disk",
                            fix=fix(f"add a colocation of '{user.id}' with '{lower.id}'"),
                        )
