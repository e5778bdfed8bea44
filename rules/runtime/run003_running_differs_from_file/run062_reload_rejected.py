"""# RUN062 reload-rejected

Corosync has rejected its file at the last reload.

## Why

It keeps running with the old settings. But it cannot start with this file, so the next restart takes the node out of
the cluster. `corosync -t` shows what is wrong.

## When to ignore it

Never.

## Bad

```facts two-nodes
{"RunningMap": {"keys": {"config.totemconfig_reload_in_progress": "1"}}}
```

## Good

```facts two-nodes
{"RunningMap": {"keys": {"config.totemconfig_reload_in_progress": "0"}}}
```

## Sources

* corosync-cfgtool(8)
* the daemon, with a file that it rejects
"""

from hadoctor.command import sh
from hadoctor.defect import RefusedReload
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule

from . import CMAPCTL

RELOAD_KEY = "config.totemconfig_reload_in_progress"


@rule(
    "RUN062",
    severity=Severity.WARNING,
    when=When.NOW_WITHOUT_OUTAGE,
    layer="corosync",
    shows=Condition.STALE_SETTINGS,
)
def reload_rejected(running: RunningMap) -> Findings:
    # Corosync 3.1.7 leaves RELOAD_KEY set if it cannot read the file. A successful reload sets it for some
    # milliseconds only, so the rule skips a reload that is still in progress.
    if (
        running.keys.get(RELOAD_KEY) != "1"
        or running.keys.get("config.reload_in_progress", "0") != "0"
    ):
        return
    yield Finding(
        "corosync rejected its file at the last reload (corosync-cfgtool -R)",
        at=evidence(CMAPCTL, running.line(RELOAD_KEY)),
        why="corosync keeps its old settings, but will not start with this file",
        fix=guided(
            "see what is wrong",
            sh("corosync -t"),
            "then correct it",
            repair_step("and reload with"),
        ),
        data=RefusedReload(),
    )
