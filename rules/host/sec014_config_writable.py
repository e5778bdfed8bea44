"""# SEC014 config-writable

Users other than root can change a file that the cluster's daemons read.

## Why

corosync and Pacemaker run as root. Anyone who can change their configuration can make them start any program, or get
access to corosync (`uidgid.d`).

## When to ignore it

If nobody else can log in to this host.

## Bad

```facts
{"ClusterFiles": {"files": [
  {"path": "/etc/corosync/corosync.conf", "kind": "file", "mode": 438, "owner": "root", "group": "root"}
]}}
```

## Good

```facts
{"ClusterFiles": {"files": [
  {"path": "/etc/corosync/corosync.conf", "kind": "file", "mode": 420, "owner": "root", "group": "root"}
]}}
```

## Sources

* the owners and modes that the packages set
"""

from hadoctor.command import sh
from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule

CLUSTER_ACCOUNTS = ("root", "hacluster", "haclient")
ROOT_ONLY_FOLDER = "/etc/corosync/"
"""Not even Pacemaker's user may change the files here, because corosync runs as root."""
SHARED_FOLDERS = ("/var/lib/pacemaker", "/var/log/")
"""Pacemaker's own user writes to /var/lib/pacemaker, and system groups may write to the log folders."""


@rule("SEC014", severity=Severity.ERROR)
def config_writable(files: ClusterFiles) -> Findings:
    for state in files.files:
        writer = _unwanted_writer(state)
        if writer and state.kind in ("file", "folder"):
            yield Finding(
                f"{writer} can change {state.path} ({state.permissions} {state.owner}:{state.group})",
                at=evidence(sh("ls -ld -- {}", state.path), state.ls_line),
                why="the daemons that read it run as root",
                fix=guided(
                    sh("chown root:root -- {}", state.path), sh("chmod go-w -- {}", state.path)
                )
                if not state.path.startswith(SHARED_FOLDERS)
                else guided(sh("chmod o-w -- {}", state.path)),
            )


def _unwanted_writer(state: FileState) -> str:
    """Returns who can change the file but should not, or an empty string."""
    # Every user can write, and there is no sticky bit that protects the files of others.
    if state.mode & 0o002 and not state.mode & 0o1000:
        return "every user"
    if state.path.startswith(SHARED_FOLDERS):
        return ""
    trusted = ("root",) if f"{state.path}/".startswith(ROOT_ONLY_FOLDER) else CLUSTER_ACCOUNTS
    # The owner is a number if no account has that id.
    if state.owner not in trusted and not state.owner.isdecimal():
        return f"user {state.owner}"
    if state.mode & 0o020 and state.group not in CLUSTER_ACCOUNTS:
        return f"group {state.group}"
    return ""
