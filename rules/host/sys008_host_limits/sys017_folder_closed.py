"""# SYS017 folder-closed

A directory of Pacemaker has the wrong owner or mode.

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

from . import (
    PACEMAKER_STATE_FOLDER,
    access_denied_finding,
    hacluster_can_enter,
    hacluster_can_write,
)

LOG_FOLDER = "/var/log/pacemaker"


@rule(
    "SYS017",
    severity=Severity.WARNING,
    finds=Condition.ACCESS_DENIED,
    when=When.NOW,
    may_cause=Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING | Condition.RESOURCE_DOWN,
)
def folder_closed(files: ClusterFiles) -> Findings:
    owner = "hacluster:haclient"
    for state in files.files:
        # An owner that is only a number means that the account was deleted, which SYS016 reports.
        if state.kind != "folder" or (
            state.owner.isdecimal() and "user hacluster" not in files.accounts
        ):
            continue
        if state.path == PACEMAKER_STATE_FOLDER and not hacluster_can_enter(state):
            why = "Pacemaker's daemons run as hacluster, and cannot access their files"
            yield access_denied_finding(state, "enter", why, "0750", owner, Severity.ERROR)
        elif state.path.startswith(f"{PACEMAKER_STATE_FOLDER}/") and not hacluster_can_write(state):
            why = "Pacemaker's daemons run as hacluster, so they will fail to start or to save their data"
            holds_cib = state.path == f"{PACEMAKER_STATE_FOLDER}/cib"
            severity = Severity.ERROR if holds_cib else Severity.WARNING
            yield access_denied_finding(state, "write to", why, "0750", owner, severity)
        elif state.path == LOG_FOLDER and not hacluster_can_write(state):
            why = "most of Pacemaker's daemons run as hacluster, and cannot write logs"
            yield access_denied_finding(state, "write to", why, "0770", owner, Severity.WARNING)
