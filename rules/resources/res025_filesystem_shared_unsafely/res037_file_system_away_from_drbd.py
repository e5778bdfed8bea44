"""# RES037 file-system-away-from-drbd

A file system on DRBD has no colocation with the promoted DRBD resource.

## Why

Only the promoted side of DRBD is writable. Without a colocation the cluster may start the file system on a
node where it cannot be mounted. Groups, sets and chains of colocations count.

## When to ignore it

If location constraints keep both on one node.

## Bad

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
clone disk-clone disk meta promotable=true notify=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=ext4
property stonith-enabled=true
```

## Good

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
clone disk-clone disk meta promotable=true notify=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=ext4
colocation fs-with-disk inf: fs disk-clone:Promoted
order disk-then-fs Mandatory: disk-clone:promote fs:start
property stonith-enabled=true
```

## Sources
* LINBIT: DRBD 9 User's Guide, resource roles
"""

from hadoctor.finding import Finding, Note, Reach, Severity
from hadoctor.model.pacemaker.agent_info import is_agent, is_passive
from hadoctor.model.pacemaker.completeness import has_all_constraints
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import ColocatedResources, has_one_primary
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.storage import LOCAL_FILE_SYSTEMS, storage_needs
from hadoctor.rule import Findings, rule

from . import file_systems, fstype_of


@rule("RES037", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def file_system_away_from_drbd(pacemaker: Pacemaker) -> Findings:
    replicas = [service for service in pacemaker.services if is_agent(service, "ocf:linbit:drbd")]
    if not replicas or not has_all_constraints(pacemaker):
        return
    storage_by_user = {
        need.user: [need.storage]
        for need in pacemaker.cached(storage_needs)
        if need.path.startswith("/dev/drbd")
    }
    for resource in file_systems(pacemaker):
        device = resource.param("device")
        if (
            device is None
            or not setting_text(device).startswith("/dev/drbd")
            or resource.clone
            or is_passive(resource)
        ):
            continue
        # A device such as /dev/drbd0 may belong to any of the DRBD resources. CON160 reports a colocation
        # without a role.
        disks = storage_by_user.get(resource, replicas)
        roles = (pacemaker.cached(ColocatedResources).roles(resource, disk) for disk in disks)
        is_shared = fstype_of(resource) not in LOCAL_FILE_SYSTEMS and not all(
            map(has_one_primary, disks)
        )
        if all(role <= {"unpromoted"} for role in roles) and not is_shared:
            yield Finding(
                f"'{resource.id}' is on '{device.value}' but has no colocation with the promoted DRBD",
                device.at,
                (Note(disks[0].id_at, "the DRBD resource"),),
                why="the file system can start on a node where the device is not writable",
                severity=None if pacemaker.is_complete else Severity.WARNING,
                fix=fix(
                    "add a colocation with the promoted clone, and an order that promotes it first"
                ),
            )
