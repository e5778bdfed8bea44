"""# CON180 starts-before-its-storage

A resource starts before the file system, volume or other resource that it needs.

## Why

The members of a group start in the order in which they are listed, and stop in reverse. A file system that
comes before its volume group cannot be mounted. A database that comes before its file system fails, or writes
to the local disk below the mount point. Orders, sets and chains of them count too.

Some agents also need another one to run first:

* an iSCSI unit its target, and an NVMe namespace or port its subsystem;
* `exportfs` and `nfsnotify` the NFS server, unless that is a clone;
* `IPsrcaddr`, `Route` and `nfsnotify` their source address, and an address or route its VLAN or bridge;
* `lvmlockd`, `clvm`, GFS2 and OCFS2 the lock manager `controld`, and a shared volume its lock daemon;
* a `portblock` that unblocks a port the one that blocks it.

## When to ignore it

If the resource does not use the path until the other one has started.

## Bad

```crm
primitive vg LVM-activate params vgname=vg1 vg_access_mode=system_id
primitive fs Filesystem params device=/dev/vg1/data directory=/srv fstype=xfs
primitive db mysql params datadir=/srv/mysql
group service vg db fs
```

## Good

```crm
primitive vg LVM-activate params vgname=vg1 vg_access_mode=system_id
primitive fs Filesystem params device=/dev/vg1/data directory=/srv fstype=xfs
primitive db mysql params datadir=/srv/mysql
group service vg fs db
```

## Sources

* Pacemaker Explained, "Groups"
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity
from hadoctor.model.pacemaker.constraint_graphs import is_ordered_before
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.needs import STORAGE, needs
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule
from hadoctor.thing import resources


@rule(
    "CON180",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    since="0.3",
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def starts_before_its_storage(pacemaker: Pacemaker) -> Findings:
    for user, provider, what, needs_order, path, _ in pacemaker.cached(needs):
        # CON005 reports orders in both directions.
        if (
            needs_order
            and is_ordered_before(pacemaker, user, provider)
            and not is_ordered_before(pacemaker, provider, user)
        ):
            missing = repr(path) if path else "its disk"
            yield Finding(
                f"'{user.id}' starts before '{provider.id}', which provides its {what}",
                user.id_at,
                (Note(provider.id_at, "starts later"),),
                why=f"{missing} is not available yet"
                if what == STORAGE
                else f"'{user.id}' works only if it starts after its {what}",
                fix=fix(f"start '{provider.id}' before '{user.id}'"),
                about=resources(user.id, provider.id),
            )
