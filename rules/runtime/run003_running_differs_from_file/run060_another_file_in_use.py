"""# RUN060 another-file-in-use

Corosync was started with another configuration file.

## Why

All tools, and most people, change /etc/corosync/corosync.conf. Here that has no effect. The file is chosen by the
option `-c` (corosync 2: by the variable COROSYNC_MAIN_CONFIG_FILE), in /etc/default/corosync, /etc/sysconfig/corosync or
a drop-in of corosync.service.

## When to ignore it

While you test something.

## Bad

```corosync two-nodes
```
```facts two-nodes
{"Stack": {"processes": [{"name": "corosync", "pid": 31, "configuration": "/root/test.conf"}]}}
```

## Good

```corosync two-nodes
```
```facts two-nodes
{"Stack": {"processes": [{"name": "corosync", "pid": 31}]}}
```

## Sources

* corosync(8)
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.processes import COROSYNC_CONF, Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule

from . import is_alone


@rule(
    "RUN060",
    severity=Severity.WARNING,
    when=When.NOW_WITHOUT_OUTAGE,
    layer="corosync",
    shows=Condition.STALE_SETTINGS,
    may_cause=Condition.CUT_OFF | Condition.PACKETS_REJECTED,
    advice=in_order(
        "find the option that specifies the other file, in the unit or its EnvironmentFile",
        sh("systemctl cat corosync"),
    ),
)
def another_file_in_use(corosync: Corosync, running: RunningMap, stack: Stack) -> Findings:
    process = stack.corosync
    if process and process.config_path not in ("", COROSYNC_CONF):
        line = f"{process.pid}: corosync reads {process.config_path}"
        is_isolated = is_alone(corosync, running) and differences(corosync, running)
        yield Finding(
            f"corosync uses {process.config_path} instead of this file",
            at=corosync.source.whole if not corosync.source.data else corosync.place("totem"),
            notes=(Note(evidence("ps", line), "set by its environment or its arguments"),),
            why="changes to this file have no effect",
            severity=Severity.ERROR if is_isolated else None,
        )
