"""# SYS018 shared-memory-closed

Pacemaker's user can't write to /dev/shm.

## Why

Programs connect to Pacemaker's daemons over shared memory. They can't connect to daemons that start now.

## When to ignore it

Never.

## Bad

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "shared":
  {"path": "/dev/shm", "kind": "folder", "mode": 493, "owner": "root", "group": "root"}
}}
```

## Good

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "shared":
  {"path": "/dev/shm", "kind": "folder", "mode": 1023, "owner": "root", "group": "root"}
}}
```

## Sources

* shm_overview(7)
* the daemons, with /dev/shm closed
"""

from hadoctor.facts.node.files import ClusterFiles
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import access_denied_finding, hacluster_can_write


@rule(
    "SYS018",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING,
)
def shared_memory_closed(files: ClusterFiles) -> Findings:
    if files.shared_memory is not None and not hacluster_can_write(files.shared_memory):
        why = "Pacemaker's daemons run as hacluster, so clients cannot connect to a daemon that starts now"
        yield access_denied_finding(
            files.shared_memory, "write to", why, "1777", "root:root", Severity.ERROR
        )
