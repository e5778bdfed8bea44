"""# RUN039 clock-stepped-logged

The clock of this node jumped while the cluster was running.

## Why

Failure timeouts, lifetimes of constraints and logs depend on the clock. A jump can expire them at once.

## When to ignore it

When it happened at boot, before the cluster was started.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "clock-stepped", "times": 1, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "chronyd: System clock was stepped by 93.1 seconds"}
]}}
```

## Good

```facts
{"Log": {"now": 10000.0, "symptoms": []}}
```

## Sources

* the messages of chronyd and systemd
"""

from hadoctor.facts.node.log import Log
from hadoctor.finding import Severity
from hadoctor.rule import Findings, When, rule

from . import log_findings


@rule(
    "RUN039",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    advice="let the NTP service step the clock only at boot (chrony: makestep 1 3)",
)
def clock_stepped_logged(log: Log) -> Findings:
    yield from log_findings(log, "clock-stepped", layer="time")
