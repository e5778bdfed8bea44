"""# RUN038 cib-not-stored-logged

The log says that Pacemaker could not store its configuration.

## Why

Changes of the configuration are kept in memory only, and are lost when all nodes stop.

## When to ignore it

When the cause is known and gone.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "cib-not-stored", "times": 1, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "pacemaker-based: error: Disabling CIB disk writes after failure"}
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
    "RUN038",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    shows=Condition.PACEMAKER_FAILING,
    advice=in_order(
        "check disk space and permissions",
        sh("df /var/lib/pacemaker/cib"),
        sh("ls -la /var/lib/pacemaker/cib"),
    ),
)
def cib_not_stored_logged(log: Log) -> Findings:
    yield from log_findings(log, "cib-not-stored", layer="pacemaker")
