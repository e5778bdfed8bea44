"""# RUN066 sbd-disk-unusable

SBD cannot use one of its disks.

## Why

SBD needs more than half of its disks to fence a node. With one disk of three lost, fencing still works, but the next
lost disk ends that. A disk without a header was never initialised, or something has overwritten it.

## When to ignore it

While somebody works on the storage.

## Bad

```facts
{"SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "trouble": "it has no header of sbd"}]}}
```

## Good

```facts
{"SbdDisks": {"disks": [{"path": "/dev/disk/by-id/one", "uuid": "7e96", "watchdog": 15, "msgwait": 30}]}}
```

## Sources

* sbd(8); sbd 1.5.2 on real disks
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN066",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    causes=Condition.FENCING_BROKEN | Condition.SBD_DOWN | Condition.PACEMAKER_DOWN,
    advice=in_order(
        "check that it is the right disk and that this node can read it", sh("lsblk --fs")
    ),
)
def sbd_disk_unusable(disks: SbdDisks) -> Findings:
    for disk in disks.disks:
        if disk.why_unusable:
            yield Finding(
                f"sbd cannot use '{disk.path}': {disk.why_unusable}",
                at=evidence(disk.path, disk.why_unusable),
                why="more than half of the disks still work, so nodes can be fenced"
                if disks.has_usable_majority
                else "nodes cannot be fenced, because fencing needs more than half of the disks",
                severity=Severity.WARNING if disks.has_usable_majority else None,
                data=disk,
            )
