"""# FEN028 sbd-headers-differ

The SBD disks have different timeouts.

## Why

A node uses the watchdog timeout of the first disk that it can read. If that disk fails, it uses another timeout. The
node that fences it waits until more than half of the disks have waited for their `msgwait`, and these may be the
disks with the shorter one. Then it starts the services before the fenced node is off.

## When to ignore it

Never.

## Bad

```facts
{"SbdDisks": {"disks": [
  {"path": "/dev/disk/by-id/one", "watchdog": 5, "msgwait": 10},
  {"path": "/dev/disk/by-id/two", "watchdog": 15, "msgwait": 30},
  {"path": "/dev/disk/by-id/three", "watchdog": 5, "msgwait": 10}
]}}
```

## Good

```facts
{"SbdDisks": {"disks": [
  {"path": "/dev/disk/by-id/one", "watchdog": 15, "msgwait": 30},
  {"path": "/dev/disk/by-id/two", "watchdog": 15, "msgwait": 30},
  {"path": "/dev/disk/by-id/three", "watchdog": 15, "msgwait": 30}
]}}
```

## Sources

* sbd 1.5.2, started on disks with different timeouts; src/sbd-md.c: open_any_device, messenger
"""

from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.finding import Finding, Note, Severity
from hadoctor.rule import Findings, rule

from . import WHY_RUNS_TWICE, differing_timeouts, timeout_evidence


@rule(
    "FEN028",
    severity=Severity.ERROR,
    advice="stop the cluster, then initialize all SBD disks with the same timeouts",
)
def sbd_headers_differ(disks: SbdDisks) -> Findings:
    first = disks.first_readable
    if first is None:
        return
    waits = sorted(disk.msgwait for disk in disks.usable)
    # A message counts as delivered when more than half of the disks have waited their msgwait. So the
    # median of the sorted times decides.
    deciding_msgwait = waits[min(len(disks.disks) // 2, len(waits) - 1)]
    may_run_twice = deciding_msgwait <= max(disk.watchdog for disk in disks.usable)
    for disk in disks.usable:
        names = differing_timeouts(disk, first)
        if names:
            times = ", ".join(
                f"{name} {disk.timeouts[name]} s and {first.timeouts[name]} s" for name in names
            )
            yield Finding(
                f"SBD disks '{disk.path}' and '{first.path}' have different timeouts: {times}",
                at=timeout_evidence(disk, names[0]),
                notes=(Note(timeout_evidence(first, names[0]), "the first disk"),),
                why=WHY_RUNS_TWICE
                if may_run_twice
                else "a node uses the timeouts from the first disk that it can read",
                severity=None if may_run_twice else Severity.WARNING,
            )
