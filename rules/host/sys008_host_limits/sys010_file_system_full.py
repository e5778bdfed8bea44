"""# SYS010 file-system-full

A file system that the cluster writes to is full, or nearly full.

## Why

Pacemaker can no longer store its configuration, and the daemons can't write logs. If /dev/shm is full, programs can't
connect to corosync. If /run is full, resources fail, because agents store their state there.

## When to ignore it

If the file system is small on purpose, and you monitor it.

## Bad

```facts
{"Storage": {"rooms": [
  {"path": "/var/lib/pacemaker/cib", "mount": "/var", "total": 10737418240, "free": 0}
]}}
```

## Good

```facts
{"Storage": {"rooms": [
  {"path": "/var/lib/pacemaker/cib", "mount": "/var", "total": 10737418240, "free": 5368709120}
]}}
```

## Sources

* the daemons, on full file systems
"""

from hadoctor.command import sh
from hadoctor.facts.node.capacity import Storage
from hadoctor.facts.node.wording import evidence, format_bytes, percent
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import file

from . import MIB, NEEDED_FOLDERS

EFFECTS = (
    ("/var/lib/", "the cluster cannot store its configuration, and the daemons cannot write logs"),
    ("/var/log", "the daemons can no longer write logs"),
    ("/dev/shm", "programs can no longer connect to corosync"),
    ("/run", "agents cannot store their state, and resources fail"),
    ("/", "programs cannot write there"),
)
"""The effect of a full file system, by the start of the path of the folder that was measured. The first
match counts."""


@rule(
    "SYS010",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.COROSYNC_DOWN
    | Condition.COROSYNC_SILENT
    | Condition.PACEMAKER_DOWN
    | Condition.PACEMAKER_FAILING
    | Condition.RESOURCE_DOWN,
    advice="delete or move files there, but do not touch the cluster's files in /var/lib or /dev/shm/qb-*",
)
def file_system_full(storage: Storage) -> Findings:
    for space in storage.file_systems:
        # Less than 5% free is reported; for a tmpfs only if that is also less than 100 MiB.
        minimum = min(space.total // 20, 100 * MIB)
        scarce = space.free < space.total // 20 and not space.in_memory
        if space.read_only or not (space.free < minimum or scarce):
            continue
        mount = space.mount or space.path
        nearly_full = (
            f"has only {format_bytes(space.free)} left ({percent(space.free, space.total)})"
        )
        needed = space.path.startswith(NEEDED_FOLDERS)
        yield Finding(
            f"{mount} {'is full' if space.free < MIB else nearly_full}",
            at=evidence(
                sh("df -- {}", space.path),
                f"{space.mount}: {format_bytes(space.free)} free of {format_bytes(space.total)}",
            ),
            why="corosync cannot store its ring ID, and exits"
            if space.mount == "/var/lib/corosync"
            else next(why for path, why in EFFECTS if space.path.startswith(path)),
            severity=Severity.ERROR if space.free < MIB and needed else Severity.WARNING,
            about=(file(mount),),
        )
