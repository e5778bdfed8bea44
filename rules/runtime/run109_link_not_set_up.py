"""# RUN109 link-not-set-up

A node is missing, and corosync has logged that it could not set up a link.

## Why

Corosync keeps running without that link, and sends nothing on it. "Protocol not supported" means that the link uses
SCTP, but the kernel lacks the module `sctp`.

## When to ignore it

If you have corrected the link and reloaded corosync since, and the other node is down on purpose.

## Bad

```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.2.status": "left"}},
 "Log": {"symptoms": [{"kind": "link-not-set-up", "times": 1, "origin": "journalctl",
                       "line": "[TOTEM ] knet_link_set_config failed: Protocol not supported (93)"}]}}
```

## Good

```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.2.status": "left"}}, "Log": {}}
```

## Sources

* corosync 3.1.7, with SCTP on a kernel without it
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.absent_nodes import absent_nodes
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import after_plan
from hadoctor.rule import Condition, Findings, When, rule

SCTP_ADVICE = in_order(
    "use knet_transport: udp, or load the driver on all nodes",
    sh("modprobe sctp"),
    after_plan("then restart corosync"),
)


@rule(
    "RUN109",
    severity=Severity.ERROR,
    layer="corosync",
    when=When.NOW,
    causes=Condition.CUT_OFF,
    advice=after_plan("correct the error in the log message; then restart corosync on this node"),
)
def link_not_set_up(running: RunningMap, log: Log) -> Findings:
    sctp = any(
        key.endswith(".knet_transport") and value == "sctp" for key, value in running.keys.items()
    )
    for symptom in log.symptoms:
        if symptom.kind == "link-not-set-up" and absent_nodes(running, links=None):
            yield Finding(
                "corosync could not set up a link",
                at=evidence(symptom.origin, symptom.line),
                why="it keeps running, but sends nothing on that link",
                fix=guided(SCTP_ADVICE) if sctp else None,
            )
