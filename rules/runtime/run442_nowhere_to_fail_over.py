"""# RUN442 nowhere-to-fail-over

If a node is lost, Pacemaker finds no other node for a resource.

## Why

Everything runs, so the status shows nothing. With `--all`, `--on` or `--probe`, hadoctor asks Pacemaker's scheduler
about the loss of each node, starting from the present status. A ping attribute, the health of a node or a lack of
capacity can keep the resource off the remaining nodes.

Lost quorum, fencing that cannot work, failures, leftover bans and broken replication have rules of their own. A
resource that location constraints limit to some nodes is an info finding.

## When to ignore it

If the resource is not meant to survive the loss of that node.

## Bad

```facts
{"Takeovers": {"failovers": [{"lost": "node1", "down": [{"resource": "web", "why": "pingd is 0 on node2"}]}]}}
```

## Good

```facts
{"Takeovers": {"failovers": [{"lost": "node1", "targets": [{"resource": "web", "node": "node2"}]}]}}
```

## Sources

* crm_simulate(8)
"""

from hadoctor.command import sh
from hadoctor.facts.node.failover import OutageCause, Takeovers
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import resources

SEVERITIES = {OutageCause.OTHER: Severity.WARNING, OutageCause.INTENDED: Severity.INFO}
"""The causes of an outage that this rule reports, with their severity. The others have rules of their own."""


@rule(
    "RUN442",
    severity=Severity.WARNING,
    since="0.3",
    layer="resources",
    when=When.NOW_WITHOUT_OUTAGE,
    always_in_overview=True,
)
def nowhere_to_fail_over(takeovers: Takeovers) -> Findings:
    for failover in takeovers.failovers:
        for cause, severity in SEVERITIES.items():
            if down := [lost for lost in failover.down if lost.cause is cause]:
                names = [lost.resource for lost in down]
                yield Finding(
                    f"if {failover.lost_node} is lost, no node will take over {quoted(names)}",
                    evidence(
                        sh("crm_simulate --live-check --run --node-fail={}", failover.lost_node)
                    ),
                    why="; ".join(dict.fromkeys(lost.why for lost in down[:3])),
                    severity=None if severity is Severity.WARNING else severity,
                    fix=guided(
                        f"correct what keeps '{names[0]}' off the other nodes: {down[0].why}"
                    ),
                    about=resources(*names),
                )
