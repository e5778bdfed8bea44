"""# RUN090 configuration-discarded

Pacemaker discarded its configuration at a start and continues with an empty one. No resource is running.

## Why

Pacemaker keeps a checksum of its configuration. If somebody edits `cib.xml` manually, or a full disk cuts it off, the
checksum no longer matches. Pacemaker then renames the file to `cib.auto.` and six characters, and tries its backups.
If there are none and no other node has the configuration, it starts with an empty one.

The old configuration is still on the disk. Load it once, on one node; the others get it from there. All resources
start at once, so first read what you load:

```sh
crm_verify -V --xml-file FILE
cibadmin --replace --scope configuration --xml-file FILE
```

## When to ignore it

If you don't need the old configuration any more. Then delete the file.

## Bad

```crm
node 1: alice
node 2: bob
```
```facts
{"DiscardedCibs": {"files": [
  {"path": "/var/lib/pacemaker/cib/cib.auto.HKYI18", "modified": 1700000000, "resources": 5}
]}}
```

## Good

```crm
node 1: alice
node 2: bob
primitive web ocf:heartbeat:apache
```
```facts
{"DiscardedCibs": {"files": [
  {"path": "/var/lib/pacemaker/cib/cib.auto.HKYI18", "modified": 1700000000, "resources": 5}
]}}
```

## Sources

* Pacemaker 2.1.5, with a `cib.xml` that was edited on all nodes
"""

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.discarded_cibs import DiscardedCibs
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import file

DISCARDED_MESSAGE = "cib-discarded"
"""The kind of log line, in `facts/logs/messages/`, that reports a discarded CIB."""


@rule(
    "RUN090",
    severity=Severity.ERROR,
    layer="pacemaker",
    when=When.NOW,
)
def configuration_discarded(
    discarded: DiscardedCibs, pacemaker: Pacemaker, log: Log | Unknown
) -> Findings:
    if pacemaker.resources or not discarded.files:
        return
    newest = next(
        (cib_file for cib_file in discarded.files if cib_file.complete), discarded.files[0]
    )
    logged = (
        []
        if isinstance(log, Unknown)
        else [symptom for symptom in log.symptoms if symptom.kind == DISCARDED_MESSAGE]
    )
    load = sh("cibadmin --replace --scope configuration --xml-file {}", newest.path)
    yield Finding(
        "Pacemaker discarded its configuration and continues with an empty one:"
        f" none of its {newest.resources} resources is running",
        at=evidence(newest.path, f"{newest.resources} resources"),
        notes=tuple(
            Note(evidence(symptom.origin, symptom.line), "when Pacemaker started")
            for symptom in logged
        ),
        why="the checksum of cib.xml was wrong when Pacemaker started, and there was no usable backup",
        fix=guided(
            instruction(f"read {newest.path}, then load it on one node", load)
            if newest.complete
            else f"{newest.path} is incomplete: complete it, or look for one on the other nodes"
        ),
        about=(file("cib.xml"),),
    )
