"""# SEC022 remote-key-missing

The cluster has remote nodes, but this node doesn't have their key.

## Why

Without the key, Pacemaker can't connect from here to remote nodes, guest nodes and bundles.

## When to ignore it

If this node must never connect to them.

## Bad

```crm
primitive far ocf:pacemaker:remote params server=far.example op monitor interval=60s
```
```facts
{"ClusterFiles": {"absent": ["/etc/pacemaker/authkey"]}}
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

* Pacemaker Remote: the key and its location
* the libraries of Pacemaker: PCMK_authkey_location
"""

from hadoctor.command import sh
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

from . import resource_needing_key


@rule("SEC022", severity=Severity.ERROR, advice="copy the key from a node that has it")
def remote_key_missing(pacemaker: Pacemaker, files: ClusterFiles) -> Findings:
    path, resource_id = files.remote_key, resource_needing_key(pacemaker)
    if resource_id and path in files.absent:
        yield Finding(
            f"{path} is missing, but '{resource_id}' needs it",
            at=evidence(sh("ls -l -- {}", path)),
            why="Pacemaker cannot connect to the remote nodes from here",
        )
