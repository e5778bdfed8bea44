"""# RES034 local-file-system-cloned

A clone mounts a non-cluster file system on several nodes.

## Why

ext4, xfs and similar file systems keep the state of the disk in memory. If two nodes mount one at once, they
corrupt it. So the agent rejects such a clone, and the resource does not start.

## When to ignore it

Never. For several nodes, use GFS2 or OCFS2.

## Bad

```crm
primitive fs Filesystem params device=/dev/vg/data directory=/srv fstype=xfs
clone fs-clone fs
```

## Good

```crm
primitive fs Filesystem params device=/dev/vg/data directory=/srv fstype=gfs2
clone fs-clone fs meta interleave=true
```

## Sources
* ocf:heartbeat:Filesystem of resource-agents 4.12
"""

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.storage import LOCAL_FILE_SYSTEMS
from hadoctor.rule import Findings, rule

from . import file_systems, fstype_of, mount_options

NOT_IN_CLONES = frozenset("ext3 ext4 ext4dev xfs jfs reiserfs reiser4".split())
"""File systems that the agent rejects in a clone even if they are mounted read-only."""


@rule("RES034", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def local_file_system_cloned(pacemaker: Pacemaker) -> Findings:
    for resource in file_systems(pacemaker):
        clone, setting = resource.clone, resource.param("fstype")
        if (
            clone is None
            or clone.kind == "bundle"
            or setting is None
            or fstype_of(resource) not in LOCAL_FILE_SYSTEMS
        ):
            continue
        if values.boolean(setting_text(resource.param("force_clones"))) is True:
            continue
        if values.integer(setting_text(clone.meta("clone-max")) or "2") == 1:
            continue
        if "ro" in mount_options(resource) and fstype_of(resource) not in NOT_IN_CLONES:
            continue
        yield Finding(
            f"'{resource.id}' mounts {setting.value} on several nodes (clone '{clone.id}')",
            setting.at,
            why="this would corrupt the file system, so the agent refuses to start",
            fix=fix("remove the clone, or use a cluster file system such as GFS2"),
        )
