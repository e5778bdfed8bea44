"""# RUN462 key-not-loaded

The key file was written after the running corosync has read it.

## Why

Corosync reads its key when it starts. With knet, corosync 3.1 and later also reads it at each reload. Until then the
cluster works with the old key. If only some nodes have the new one, the next restart or reload will split the cluster.

Corosync does not reveal its key, so the rule compares times. It is silent if a repair by hadoctor has installed the
file. With `--all` it is also silent if another member's file is unchanged: CLU002 then compares the keys.

## When to ignore it

While you roll out a new key, if the file was written again with the same content, or if the logs lack a later reload.

## Bad

```corosync two-nodes
totem {
    version: 2
    secauth: on
}
```
```facts two-nodes
{"RunningMap": {"keys": {"totem.secauth": "on"}},
 "Authkey": {"written_since_start": 9000.0, "file": {"path": "/etc/corosync/authkey", "kind": "file", "mode": 256,
             "owner": "root", "group": "root", "size": 256, "digest": "665779db09ae1d4c"}}}
```

## Good

Only its permissions have changed:

```corosync two-nodes
totem {
    version: 2
    secauth: on
}
```
```facts two-nodes
{"RunningMap": {"keys": {"totem.secauth": "on"}},
 "Authkey": {"changed_since_start": 9000.0, "file": {"path": "/etc/corosync/authkey", "kind": "file", "mode": 256,
             "owner": "root", "group": "root", "size": 256, "digest": "665779db09ae1d4c"}}}
```

## Sources

* corosync-keygen(8): the same key has to be on all nodes
* the daemon, with a new key before and after a reload
"""

from hadoctor.command import sh
from hadoctor.facts.node.outdated_key import UnloadedKey
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.rule import Findings, When, rule


@rule(
    "RUN462", severity=Severity.WARNING, since="0.5", when=When.NOW_WITHOUT_OUTAGE, layer="corosync"
)
def key_not_loaded(key: UnloadedKey) -> Findings:
    if key.file is None:
        return
    at = evidence(sh("ls -l -- {}", key.file.path), key.file.ls_line)
    if key.doubt:
        yield Unchecked(key.doubt, at)
        return
    yield Finding(
        f"corosync has not read {key.file.path} since the file was written",
        at=at,
        why="if the nodes now have different keys, the next restart or reload will split the cluster",
        fix=guided(
            "compare the keys with",
            sh("hadoctor diagnose --all"),
            "load a new key only once all nodes have it, and on all nodes at the same time",
        ),
    )
