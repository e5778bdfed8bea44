"""# RUN035 corosync-lost-logged

Pacemaker lost its connection to corosync.

## Why

Pacemaker stops with it, and the other nodes fence this one if its resources were running.

## When to ignore it

When corosync was stopped on purpose.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "corosync-lost", "times": 1, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "pacemaker-based: crit: Lost connection to cluster layer"}
]}}
```

## Good

```facts
{"Log": {"now": 10000.0, "symptoms": []}}
```

## Sources

* the messages of Pacemaker
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.log import Log
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import log_findings


@rule(
    "RUN035",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    shows=Condition.COROSYNC_LOST,
    advice=in_order("find out why corosync exited", sh("journalctl -u corosync -n 50")),
)
def corosync_lost_logged(log: Log) -> Findings:
    yield from log_findings(log, "corosync-lost")
