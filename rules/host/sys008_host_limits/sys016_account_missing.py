"""# SYS016 account-missing

Pacemaker's user hacluster or its group haclient does not exist.

## Why

Pacemaker's daemons run as hacluster and don't start without it. The package creates both.

## When to ignore it

Never.

## Bad

```facts
{"ClusterFiles": {"users": [], "files": [
  {"path": "/var/lib/pacemaker/cib", "kind": "folder", "mode": 488, "owner": "189", "group": "189"}
]}}
```

## Good

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "files": [
  {"path": "/var/lib/pacemaker/cib", "kind": "folder", "mode": 488,
   "owner": "hacluster", "group": "haclient"}
]}}
```

## Sources

* the daemons, without their account
"""

from hadoctor.command import in_order
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule

from . import PACEMAKER_STATE_FOLDER


@rule(
    "SYS016",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING,
    explains=Condition.ACCESS_DENIED,
    advice=in_order("create them as Pacemaker's package does", repair_step("for the commands")),
)
def account_missing(files: ClusterFiles) -> Findings:
    # An account that is not in the local files may come from LDAP, so it is reported only if it owns none
    # of Pacemaker's files either. The files of a deleted account belong to a number, or to the user who has
    # that number now.
    owners = {
        file.owner for file in files.files if file.path.startswith(PACEMAKER_STATE_FOLDER)
    } - {"root"}
    orphaned = bool(owners) and "hacluster" not in owners
    missing = [
        account for account in ("user hacluster", "group haclient") if account not in files.accounts
    ]
    if orphaned and missing:
        yield Finding(
            f"{' and '.join(missing)} {'is' if len(missing) == 1 else 'are'} missing",
            at=evidence("/etc/passwd"),
            why="Pacemaker's daemons run as hacluster, so they cannot start",
        )
