"""# SEC023 remote-key-permissions

Pacemaker can't read the key of its remote nodes, or every user can.

## Why

The daemon that connects to remote nodes runs as the user hacluster. If only root can read the key, it can't connect.
And anyone with the key can run commands as root on the remote nodes.

## When to ignore it

If this node must never connect to remote nodes.

## Bad

```crm
primitive far ocf:pacemaker:remote params server=far.example op monitor interval=60s
```
```facts
{"ClusterFiles": {"files": [
  {"path": "/etc/pacemaker/authkey", "kind": "file", "mode": 256, "owner": "root", "group": "root"}
]}}
```

## Good

```crm
primitive far ocf:pacemaker:remote params server=far.example op monitor interval=60s
```
```facts
{"ClusterFiles": {"files": [
  {"path": "/etc/pacemaker/authkey", "kind": "file", "mode": 416, "owner": "root", "group": "haclient"}
]}}
```

## Sources

* Pacemaker Remote: the mode of the key
"""

from hadoctor.command import sh
from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

from . import resource_needing_key


@rule("SEC023", severity=Severity.ERROR)
def remote_key_permissions(pacemaker: Pacemaker, files: ClusterFiles) -> Findings:
    state = files.get(files.remote_key)
    if state is None or not resource_needing_key(pacemaker):
        return
    # Every user can read or write the key.
    public = state.mode & 0o006
    if public or not _is_readable_by_hacluster(state):
        subject = "every user can" if public else "user hacluster cannot"
        yield Finding(
            f"{subject} {'change' if state.mode & 0o002 else 'read'} {state.path} ({state.permissions}"
            f" {state.owner}:{state.group})",
            at=evidence(sh("ls -l -- {}", state.path), state.ls_line),
            why="anyone with the key can run commands as root on the remote nodes"
            if public
            else "Pacemaker connects to the remote nodes as hacluster",
            fix=guided(
                sh("chown root:haclient -- {}", state.path), sh("chmod 0640 -- {}", state.path)
            ),
        )


def _is_readable_by_hacluster(state: FileState) -> bool:
    return bool(
        (state.owner == "hacluster" and state.mode & 0o400)
        or (state.group == "haclient" and state.mode & 0o040)
    )
