"""# RUN037 packets-rejected-logged

The log reports packets that this node cannot authenticate.

## Why

The key or the crypto settings of another node differ, or a host that is not of this cluster sends to its port.
Once all nodes are members and the lines have stopped, this is an info finding.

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

from hadoctor.facts import Unknown
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import log_findings

QUIET_SECONDS = 10.0
"""The packets of a daemon with another key are rejected several times within this many seconds."""


@rule(
    "RUN037",
    severity=Severity.WARNING,
    finds=Condition.FOREIGN_PACKETS,
    layer="corosync",
    when=When.PAST,
    shows=Condition.PACKETS_REJECTED,
    advice="compare the key and the crypto settings of all nodes, and look for another cluster on this port",
)
def packets_rejected_logged(log: Log, running: RunningMap | Unknown) -> Findings:
    nodeids = set() if isinstance(running, Unknown) else {node.nodeid for node in running.nodes}
    all_joined = isinstance(running, RunningMap) and bool(nodeids) and nodeids <= running.member_ids
    times = [symptom.last for symptom in log.symptoms if symptom.kind == "key-differs"]
    has_ended = (
        all_joined
        and not log.pasted
        and all(time and log.now - time > QUIET_SECONDS for time in times)
    )
    for finding in log_findings(log, "key-differs"):
        yield finding._replace(severity=Severity.INFO) if has_ended else finding
