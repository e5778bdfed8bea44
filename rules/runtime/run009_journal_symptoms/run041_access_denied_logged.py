"""# RUN041 access-denied-logged

SELinux or AppArmor denied something to the cluster.

## Why

An agent or a daemon then fails in a way that its own messages do not explain.

## When to ignore it

When the denied access is not needed.

## Bad

```facts
{"Log": {"now": 10000.0, "symptoms": [
  {"kind": "denied", "times": 1, "first": 9000.0, "last": 9990.0, "origin": "journalctl",
   "line": "audit: apparmor=\\"DENIED\\" operation=\\"open\\" profile=\\"/usr/sbin/corosync\\" name=\\"/etc/x\\""}
]}}
```

## Good

```facts
{"Log": {"now": 10000.0, "symptoms": []}}
```

## Sources

* the messages of the kernel and of auditd
"""

from hadoctor.facts.node.log import Log
from hadoctor.finding import Severity
from hadoctor.rule import Findings, When, rule

from . import log_findings


@rule(
    "RUN041",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.PAST,
    advice="see what was denied: journalctl -b | grep -i denied (SELinux: ausearch -m avc)",
)
def access_denied_logged(log: Log) -> Findings:
    yield from log_findings(log, "denied", layer="host")
