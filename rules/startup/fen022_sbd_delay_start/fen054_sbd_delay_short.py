"""# FEN054 sbd-delay-short

SBD_DELAY_START is shorter than the time in which the other nodes notice a lost node.

## Why

A node that was reset must not rejoin before its fencing is confirmed. A few seconds are over before the other nodes have
even noticed that it was lost. `yes` waits long enough.

## When to ignore it

If the machine takes minutes to boot.

## Bad

```file sysconfig/sbd with=two-nodes
SBD_DEVICE=/dev/disk/by-id/one
SBD_DELAY_START=5
```

## Good

```file sysconfig/sbd with=two-nodes
SBD_DEVICE=/dev/disk/by-id/one
SBD_DELAY_START=yes
```

## Sources

* the comments in /etc/sysconfig/sbd; sbd(8)
"""

from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule(
    "FEN054",
    severity=Severity.WARNING,
    advice="raise SBD_DELAY_START above the sum of token and consensus",
)
def sbd_delay_short(file: SbdFile, corosync: Corosync) -> Findings:
    delay = file.sbd.get("SBD_DELAY_START")
    if delay is None or not file.sbd.devices:
        return
    text, timers = delay.value.strip(), corosync.timers
    seconds = int(text) if text.isascii() and text.isdigit() and len(text) < 7 else 0
    detection = (timers.token + timers.consensus) / 1000
    # The value 1 means "yes", not one second.
    if 1 < seconds < detection:
        yield Finding(
            f"SBD_DELAY_START is {seconds} s, but a lost node is noticed only after {detection:g} s"
            " (token and consensus)",
            delay.at,
            why="a node that was reset can rejoin before its fencing is confirmed; use 'yes'",
            # The shortest sufficient delay in seconds, for the repair.
            data=int(detection) + 1,
        )
