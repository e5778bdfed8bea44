"""# CON006 colocation-without-order

A resource is not ordered after the disk or file system that it needs, or not colocated with it.

## Why

A colocation defines where, an order defines when; neither implies the other. Without an order, the file
system is mounted before DRBD is promoted or the volume group is active. The start fails, and often bans the
node. With only an order, both may run on different nodes. Groups, sets and chains of constraints count.

A resource needs a disk (DRBD or a volume) or a file system if one of its paths is on it. A file system on
`/dev/...`, a volume or a virtual machine also needs the disk that a constraint ties it to.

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

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.completeness import has_all_constraints
from hadoctor.model.pacemaker.constraint_graphs import is_ordered_before
from hadoctor.model.pacemaker.constraints import Location
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.node_attributes import placed_by_service_state
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import ColocatedResources, constrained_resources
from hadoctor.model.pacemaker.storage import storage_needs
from hadoctor.rule import Findings, rule


@rule("CON006", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def colocation_without_order(pacemaker: Pacemaker) -> Findings:
    if not has_all_constraints(pacemaker):
        return
    located, placed_by_state = (
        constrained_resources(pacemaker, Location),
        placed_by_service_state(pacemaker),
    )
    reported = set()
    for user, storage, path, constraint in pacemaker.cached(storage_needs):
        outer_user_id, outer_storage_id = user.outermost.id, storage.outermost.id
        roles = pacemaker.cached(ColocatedResources).roles(user, storage)
        if (
            not roles
            and path.startswith("/dev/drbd")
            and is_agent(user, "ocf:heartbeat:Filesystem")
        ):
            continue  # RES037 reports this.
        # If the two are ordered the wrong way round, CON180 reports that.
        is_unordered = (
            is_ordered_before(pacemaker, storage, user) is False
            and is_ordered_before(pacemaker, user, storage) is False
        )
        # Nothing has to place the two together if either runs everywhere, or if locations place them.
        is_apart = not (
            roles
            or user.clone
            or (storage.clone and not storage.promotable)
            or len(pacemaker.nodes) == 1
            or (
                not constraint
                and (
                    located.issuperset((outer_user_id, outer_storage_id))
                    or outer_user_id in placed_by_state
                )
            )
        )
        if (outer_user_id, outer_storage_id) in reported or not (is_unordered or is_apart):
            continue
        reported.add((outer_user_id, outer_storage_id))
        if is_unordered and is_apart:
            fault = (
                f"needs '{outer_storage_id}' but is neither colocated with it nor ordered after it"
            )
        elif is_apart:
            fault = f"is ordered after '{outer_storage_id}' but not colocated with it"
        elif constraint:
            fault = f"is colocated with '{outer_storage_id}' but not ordered after it"
        else:
            fault = f"needs '{outer_storage_id}' for '{path}' but is not ordered after it"
        remedies = []
        if is_apart:
            remedies.append(f"a colocation of '{user.id}' with '{outer_storage_id}'")
        if is_unordered:
            remedies.append(f"an order constraint: '{outer_storage_id}', then '{user.id}'")
        yield Finding(
            f"'{user.id}' {fault}",
            constraint.span if constraint else user.id_at,
            why=f"'{user.id}' can start on a node without its disk"
            if is_apart
            else f"'{user.id}' can start before its disk is available, and fail",
            fix=fix(f"add {', and '.join(remedies)}"),
            kind=FindingKind.MISTAKE if pacemaker.is_complete else FindingKind.ADVICE,
        )
