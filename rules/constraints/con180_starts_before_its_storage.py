"""# CON180 starts-before-its-storage

A resource starts before the file system, volume or DRBD device that it needs.

## Why

The members of a group start in the order in which they are listed, and stop in reverse. A file system that
comes before its volume group cannot be mounted. A database that comes before its file system fails, or writes
to the local disk below the mount point. Orders, sets and chains of them count too.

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
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.storage import storage_needs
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
    for user, storage, path, _ in pacemaker.cached(storage_needs):
        # CON005 reports orders in both directions.
        if is_ordered_before(pacemaker, user, storage) and not is_ordered_before(
            pacemaker, storage, user
        ):
            yield Finding(
                f"'{user.id}' starts before '{storage.id}', which provides its storage",
                user.id_at,
                (Note(storage.id_at, "starts later"),),
                why=f"{repr(path) if path else 'its disk'} is not available yet",
                fix=fix(f"start '{storage.id}' before '{user.id}'"),
                about=resources(user.id, storage.id),
            )
