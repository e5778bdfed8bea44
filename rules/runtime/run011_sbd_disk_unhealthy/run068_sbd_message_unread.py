"""# RUN068 sbd-message-unread

A fencing request for this node is on a disk, but its sbd does not react.

## Why

sbd reads its slot about once a second and resets the node at once. A request that stays there shows that it does not
read this disk. So the node cannot be fenced, and the others wait in vain or start its resources a second time.

## When to ignore it

Never.

## Bad

```facts
{
  "Stack": {"processes": [{"name": "sbd", "pid": 7}, {"name": "pacemakerd", "pid": 9}]},
  "Identity": {"hostname": "node1"},
  "SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "slots": [
    {"node": "node1", "message": "reset", "sender": "node2"}
  ]}]}
}
```

## Good

```facts
{
  "Stack": {"processes": [{"name": "sbd", "pid": 7}, {"name": "pacemakerd", "pid": 9}]},
  "Identity": {"hostname": "node1"},
  "SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "slots": [{"node": "node1", "message": "clear"}]}]}
}
```

## Sources

* sbd(8); sbd 1.5.2 on real disks
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.sbd import FENCING_MESSAGES, SbdDisks
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import (
    is_sbd_watching,
    own_slot_name,
    sbd_list_evidence,
)


@rule(
    "RUN068",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    causes=Condition.FENCING_BROKEN,
    advice=in_order("find out why sbd does not read the disk", sh("journalctl -u sbd -n 50")),
)
def sbd_message_unread(
    disks: SbdDisks, stack: Stack, identity: Identity, settings: SbdFile | Unknown
) -> Findings:
    if not is_sbd_watching(stack):
        return
    for disk in disks.usable:
        slot = disk.slot(own_slot_name(settings, identity))
        if slot is not None and slot.message in FENCING_MESSAGES:
            yield Finding(
                f"'{disk.path}' has the request '{slot.message}' for this node, but sbd does not react",
                at=sbd_list_evidence(disk, slot),
                why=f"'{slot.sender}' cannot fence this node through that disk, because sbd does"
                " not read it",
            )
