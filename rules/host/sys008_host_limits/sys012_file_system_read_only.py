"""# SYS012 file-system-read-only

A file system that the cluster writes to is read-only.

## Why

The daemons can't write there, so they don't start, or exit. The kernel makes a file system read-only if its disk fails.

## When to ignore it

Never.

## Bad

```facts
{"Storage": {"rooms": [
  {"path": "/var/lib/pacemaker/cib", "mount": "/var", "total": 10737418240, "free": 5368709120, "read_only": true}
]}}
```

## Good

```facts
{"Storage": {"rooms": [
  {"path": "/var/lib/pacemaker/cib", "mount": "/var", "total": 10737418240, "free": 5368709120}
]}}
```

## Sources

* the daemons, on a read-only file system
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.capacity import Storage
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import file

from . import NEEDED_FOLDERS


@rule(
    "SYS012",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.COROSYNC_DOWN
    | Condition.PACEMAKER_DOWN
    | Condition.PACEMAKER_FAILING
    | Condition.RESOURCE_DOWN,
    advice=in_order("look for disk errors before you remount it", sh("journalctl -k -p err")),
)
def file_system_read_only(storage: Storage) -> Findings:
    for space in storage.file_systems:
        if space.read_only and space.path.startswith(NEEDED_FOLDERS):
            yield Finding(
                f"{space.path} is read-only",
                at=evidence("/proc/self/mountinfo", f"{space.mount} ro"),
                why="the daemons cannot write there, so they will exit or fail to start",
                about=(file(space.path),),
            )
