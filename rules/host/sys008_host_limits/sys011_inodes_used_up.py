"""# SYS011 inodes-used-up

A file system that the cluster writes to has almost no free inodes.

## Why

No new files can be created there, although there is free space. Usually a program has created many small files and
never deleted them.

## When to ignore it

If the number of files does not change.

## Bad

```facts
{"Storage": {"rooms": [
  {"path": "/var/log", "mount": "/var", "total": 10737418240, "free": 5368709120,
   "inodes": 655360, "inodes_free": 12}
]}}
```

## Good

```facts
{"Storage": {"rooms": [
  {"path": "/var/log", "mount": "/var", "total": 10737418240, "free": 5368709120,
   "inodes": 655360, "inodes_free": 500000}
]}}
```

## Sources

* the daemons, on full file systems
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.capacity import Storage
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import file

from . import NEEDED_FOLDERS


@rule(
    "SYS011",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.COROSYNC_DOWN
    | Condition.PACEMAKER_DOWN
    | Condition.PACEMAKER_FAILING
    | Condition.RESOURCE_DOWN,
    advice=in_order(
        "find the directories with the most files",
        sh("du --inodes -x"),
        "then delete those you don't need",
    ),
)
def inodes_used_up(storage: Storage) -> Findings:
    for space in storage.file_systems:
        # At most 2% of free inodes is reported. The count is 0 if the file system has no fixed number of
        # them.
        if not space.inodes or space.inodes_free > space.inodes // 50:
            continue
        mount, needed = space.mount or space.path, space.path.startswith(NEEDED_FOLDERS)
        yield Finding(
            f"{mount} has only {space.inodes_free} of {space.inodes} inodes left",
            at=evidence(sh("df -i -- {}", space.path), str(space.inodes_free)),
            why="no new files can be created there",
            severity=Severity.ERROR if space.inodes_free < 100 and needed else Severity.WARNING,
            about=(file(mount),),
        )
