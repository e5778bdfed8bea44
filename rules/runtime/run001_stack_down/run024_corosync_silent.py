"""# RUN024 corosync-silent

Corosync runs, but does not answer.

## Why

Until corosync has formed a ring, with itself at least, none of its tools gets an answer and Pacemaker does
not start. Often one of its own addresses is on no interface.

## When to ignore it

In the first seconds after it was started.

## Bad

```facts
{
  "Stack": {"processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false},
  "RunningMap": {"unknown": "corosync-cmapctl did not answer in 5 s"}
}
```

## Good

```facts
{
  "Stack": {"processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false},
  "RunningMap": {"keys": {"runtime.members.1.status": "joined"}}
}
```

## Sources

* corosync_overview(7): CS_ERR_TRY_AGAIN
* the daemon, with an address that its host does not have
"""

import re

from hadoctor.command import in_order, sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.facts.node.unit_notes import with_last_lines
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon

PRIVATE_NETWORK = re.compile(r"PrivateNetwork=(yes|true|on|1)")


@rule(
    "RUN024",
    severity=Severity.ERROR,
    layer="corosync",
    when=When.NOW,
    shows=Condition.COROSYNC_SILENT,
    causes=Condition.COROSYNC_HANGS,
    advice=in_order("read its last messages", sh("journalctl -u corosync -n 50")),
)
def corosync_silent(
    stack: Stack, running: RunningMap | Unknown, services: Services | Unknown
) -> Findings:
    corosync = stack.corosync
    if corosync is None or corosync.stopped or not isinstance(running, Unknown):
        return
    unit = unit_of(services, "corosync")
    isolating = (
        [override for override in unit.overrides if PRIVATE_NETWORK.match(override.line)]
        if unit
        else []
    )
    if isolating and running.kind is not Missing.NO_PERMISSION:
        yield Finding(
            f"corosync is running (process {corosync.pid}), but in its own network namespace",
            at=evidence(*isolating[0]),
            why="neither the other nodes nor the programs on this host can reach it",
            fix=guided(
                "remove that line, and run",
                sh("systemctl daemon-reload"),
                repair_step("then restart corosync with"),
            ),
            about=(daemon("corosync"),),
        )
    elif running.kind is Missing.NO_ANSWER and not (unit and unit.frozen):
        finding = Finding(
            f"corosync is running (process {corosync.pid}), but does not answer",
            at=evidence("corosync-cmapctl", running.why),
            why="it is blocked in the kernel (state D), for example because a disk or a network"
            " file system hangs"
            if corosync.state == "D"
            else "it hangs, accepts no more clients, or has not formed a ring yet, for example because"
            " one of its addresses is missing",
            about=(daemon("corosync"),),
        )
        yield with_last_lines(finding, unit)
