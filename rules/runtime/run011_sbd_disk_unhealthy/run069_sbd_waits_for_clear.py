"""# RUN069 sbd-waits-for-clear

sbd does not start, because an old fencing request for this node is still on a disk.

## Why

With SBD_STARTMODE=clean, a fenced node stays out of the cluster until an administrator has looked at it and cleared
the request. Pacemaker does not start without sbd.

## When to ignore it

Until you know why the node was fenced.

## Bad

```crm
node 1: node1
property stonith-enabled=true
```
```file default/sbd
SBD_DEVICE=/dev/disk/by-id/one
SBD_STARTMODE=clean
```
```facts
{
  "Stack": {"processes": []},
  "Identity": {"hostname": "node1"},
  "SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "slots": [
    {"node": "node1", "message": "reset", "sender": "node2"}
  ]}]}
}
```

## Good

```crm
node 1: node1
property stonith-enabled=true
```
```file default/sbd
SBD_DEVICE=/dev/disk/by-id/one
SBD_STARTMODE=always
```
```facts
{
  "Stack": {"processes": []},
  "Identity": {"hostname": "node1"},
  "SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "slots": [
    {"node": "node1", "message": "reset", "sender": "node2"}
  ]}]}
}
```

## Sources

* sbd(8): SBD_STARTMODE
* sbd 1.5.2 on real disks
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.sbd import CLEAN_STOP_MESSAGES, FENCING_MESSAGES, SbdSlots
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from . import own_slot_name, sbd_list_evidence


@rule(
    "RUN069",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    causes=Condition.SBD_DOWN | Condition.PACEMAKER_DOWN,
)
def sbd_waits_for_clear(
    slots: SbdSlots,
    stack: Stack | Unknown,
    identity: Identity | Unknown,
    settings: SbdFile | Unknown,
) -> Findings:
    if isinstance(stack, Unknown):
        if isinstance(settings, Unknown) or settings.sbd.clean_start:
            yield from _check_all_slots(slots)
        return
    if isinstance(identity, Unknown) or isinstance(settings, Unknown):
        return
    if stack.sbd is not None or not settings.sbd.clean_start:
        return
    own_slot = own_slot_name(settings, identity)
    for disk in slots.disks:
        slot = disk.slot(own_slot)
        # After sbd has stopped normally, its slot holds "clear" or "exit".
        if slot is not None and slot.message not in CLEAN_STOP_MESSAGES:
            clear = sh("sbd -d {} -- message {} clear", disk.path, own_slot)
            yield Finding(
                f"sbd will not start: '{disk.path}' still has the request '{slot.message}' for this node,"
                f" from '{slot.sender}'",
                at=sbd_list_evidence(disk, slot),
                why="SBD_STARTMODE is 'clean', so an administrator has to clear the request",
                fix=guided("find out why the node was fenced, then", clear),
            )


def _check_all_slots(slots: SbdSlots) -> Findings:
    """Yields a finding for each slot that still has a fencing request. This is used if it is unknown
    whether sbd runs."""
    for disk in slots.disks:
        for slot in (slot for slot in disk.slots or () if slot.message in FENCING_MESSAGES):
            clear = sh("sbd -d {} -- message {} clear", disk.path, slot.node)
            yield Finding(
                f"{slot.node} was fenced, and its slot still has the request '{slot.message}'",
                at=sbd_list_evidence(disk, slot),
                why="with SBD_STARTMODE=clean, sbd and Pacemaker will not start on that node"
                " until the request is cleared",
                fix=guided("find out why the node was fenced, then", clear),
                severity=Severity.WARNING,
            )
