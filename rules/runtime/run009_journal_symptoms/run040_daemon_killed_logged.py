"""# RUN040 daemon-killed-logged

The kernel killed a daemon of the cluster because the host ran out of memory.

## Why

The node is then usually fenced, and its resources are recovered elsewhere, where they may need the same memory.

The logs of three days count. If corosync has been restarted since, this is an info finding.

## When to ignore it

When the cause is known and gone.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "out-of-memory", "times": 1, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "kernel: Out of memory: Killed process 812 (corosync) total-vm:180000kB"}
]}}
```

## Good

```facts
{"Log": {"now": 10000.0, "symptoms": []}}
```

## Sources

* the messages of the kernel
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.log import Log
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import log_findings


@rule(
    "RUN040",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    shows=Condition.DAEMON_KILLED,
    advice=in_order(
        "find out what used the memory", sh("journalctl -k | grep -i -A 40 oom-killer")
    ),
)
def daemon_killed_logged(log: Log) -> Findings:
    yield from log_findings(log, "out-of-memory", layer="host", includes_earlier_lines=True)
