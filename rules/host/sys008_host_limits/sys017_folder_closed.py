"""# SYS017 folder-closed

A folder of Pacemaker has the wrong owner or mode.

## Why

Most of Pacemaker's daemons run as hacluster. They don't start, can't store the configuration, or can't write logs.

## When to ignore it

Never.

## Bad

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "files": [
  {"path": "/var/lib/pacemaker/cib", "kind": "folder", "mode": 488, "owner": "root", "group": "root"}
]}}
```

## Good

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "files": [
  {"path": "/var/lib/pacemaker/cib", "kind": "folder", "mode": 488, "owner": "hacluster", "group": "haclient"}
]}}
```

## Sources

* the packages: owners and modes of the folders
"""

from hadoctor.facts.node.files import ClusterFiles
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import PACEMAKER, enters, refuses, writes

LOGS = "/var/log/pacemaker"


@rule(
    "SYS017",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING | Condition.RESOURCE_DOWN,
)
def folder_closed(files: ClusterFiles) -> Findings:
    owner = "hacluster:haclient"
    for state in files.files:
        if state.kind != "folder" or (
            state.owner.isdecimal() and "user hacluster" not in files.users
        ):
            continue
        if state.path == PACEMAKER and not enters(state):
            why = "Pacemaker's daemons run as hacluster, and cannot access their files"
            yield refuses(state, "enter", why, "0750", owner, Severity.ERROR)
        elif state.path.startswith(f"{PACEMAKER}/") and not writes(state):
            why = (
                "Pacemaker's daemons run as hacluster: they do not start, or cannot store anything"
            )
            holds_cib = state.path == f"{PACEMAKER}/cib"
            severity = Severity.ERROR if holds_cib else Severity.WARNING
            yield refuses(state, "write to", why, "0750", owner, severity)
        elif state.path == LOGS and not writes(state):
            why = "most of Pacemaker's daemons run as hacluster, and cannot write logs"
            yield refuses(state, "write to", why, "0770", owner, Severity.WARNING)
