"""# RUN037 packets-rejected-logged

The log reports packets that this node cannot authenticate.

## Why

The key or the crypto settings of another node differ, or a host that is not of this cluster sends to its port.

## When to ignore it

When the cause is known and gone.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "key-differs", "times": 1, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "corosync: [KNET  ] rx: Packet rejected: Digest does not match"}
]}}
```

## Good

```facts
{"Log": {"now": 10000.0, "symptoms": []}}
```

## Sources

* the messages of corosync and libknet
"""

from hadoctor.facts.node.log import Log
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import logged


@rule(
    "RUN037",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    shows=Condition.PACKETS_REJECTED,
    advice="compare the key and the crypto settings of all nodes, and look for another cluster on this port",
)
def packets_rejected_logged(log: Log) -> Findings:
    yield from logged(log, "key-differs")
