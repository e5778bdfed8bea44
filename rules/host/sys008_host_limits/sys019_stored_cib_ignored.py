"""# SYS019 stored-cib-ignored

Pacemaker ignores its stored configuration, because the file belongs to another user.

## Why

This happens if the file was restored from a backup. Pacemaker starts without a configuration, or doesn't start.

## When to ignore it

Never.

## Bad

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "files": [
  {"path": "/var/lib/pacemaker/cib/cib.xml", "kind": "file", "mode": 384, "owner": "root", "group": "root"}
]}}
```

## Good

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "files": [
  {"path": "/var/lib/pacemaker/cib/cib.xml", "kind": "file", "mode": 384, "owner": "hacluster", "group": "haclient"}
]}}
```

## Sources

* Pacemaker: lib/cib/cib_file.c
* the daemons, with the file of another user
"""

from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import PACEMAKER_STATE_FOLDER, access_denied_finding

CIB_FILES = (f"{PACEMAKER_STATE_FOLDER}/cib/cib.xml", f"{PACEMAKER_STATE_FOLDER}/cib/cib.xml.sig")


@rule(
    "SYS019",
    severity=Severity.ERROR,
    finds=Condition.ACCESS_DENIED,
    when=When.NOW,
    causes=Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING | Condition.RESOURCE_DOWN,
)
def stored_cib_ignored(files: ClusterFiles) -> Findings:
    for state in files.files:
        owner_deleted = state.owner.isdecimal() and "user hacluster" not in files.accounts
        if (
            state.path in CIB_FILES
            and state.kind == "file"
            and not owner_deleted
            and not _is_accepted(state)
        ):
            why = "Pacemaker will start without its configuration, or fail to start"
            yield access_denied_finding(
                state, "use", why, "0600", "hacluster:haclient", Severity.ERROR
            )


def _is_accepted(state: FileState) -> bool:
    """Returns whether pacemaker-based accepts a stored file: the user hacluster must own it, or its group
    must be haclient, with a right to read or write. Rights for all other users do not count."""
    return (state.owner == "hacluster" and bool(state.mode & 0o600)) or (
        state.group == "haclient" and bool(state.mode & 0o060)
    )
