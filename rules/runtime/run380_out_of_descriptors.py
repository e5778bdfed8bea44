"""# RUN380 out-of-descriptors

A daemon of the cluster has as many files open as its limit allows.

## Why

Each client of a daemon needs a file descriptor. At the limit, the daemon keeps its existing connections, so the node
remains a member. But it accepts no new client: tools hang, and Pacemaker cannot start or run an agent.

## When to ignore it

Never.

## Bad

```facts
{"OpenFiles": {"daemons": [{"name": "corosync", "pid": 32, "used": 1024, "limit": 1024}]}}
```

## Good

```facts
{"OpenFiles": {"daemons": [{"name": "corosync", "pid": 32, "used": 40, "limit": 1024}]}}
```

## Sources

* getrlimit(2), RLIMIT_NOFILE
"""

from hadoctor.command import sh
from hadoctor.facts.node.capacity import OpenFiles
from hadoctor.facts.node.processes import Process
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon


@rule("RUN380", severity=Severity.ERROR, layer="host", when=When.NOW)
def out_of_descriptors(files: OpenFiles) -> Findings:
    for process in (usage for usage in files.daemons if usage.used >= usage.limit):
        name = Process(process.name, process.pid).full_name
        command = sh("prlimit --pid={} --nofile={}", process.pid, max(65536, 2 * process.limit))
        yield Finding(
            f"{name} is out of file descriptors: {process.used} are open, and its limit is {process.limit}",
            at=evidence(f"/proc/{process.pid}/limits", f"Max open files {process.limit}"),
            why="it accepts no more clients",
            fix=guided(
                "raise the limit", command, "then make it permanent with LimitNOFILE in its unit"
            ),
            about=(daemon(name),),
            causes=Condition.COROSYNC_SILENT
            if name == "corosync"
            else Condition.PACEMAKER_FAILING
            if name.startswith("pacemaker")
            else Condition.NONE,
        )
