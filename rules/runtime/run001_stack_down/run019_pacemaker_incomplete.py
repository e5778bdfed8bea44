"""# RUN019 pacemaker-incomplete

Pacemaker runs without some of its subdaemons.

## Why

Each subdaemon has a task of its own: without the fencer nobody can be fenced from here, without the
executor no resource is started or monitored. pacemakerd restarts a subdaemon that has ended, unless that
fails again and again.

## When to ignore it

In the seconds after Pacemaker was started.

## Bad

```facts
{"Stack": {"processes": [
  {"name": "corosync", "pid": 31}, {"name": "pacemakerd", "pid": 32},
  {"name": "pacemaker-based", "pid": 39}, {"name": "pacemaker-execd", "pid": 41}
]}}
```

## Good

```facts
{"Stack": {"processes": [
  {"name": "corosync", "pid": 31}, {"name": "pacemakerd", "pid": 32},
  {"name": "pacemaker-based", "pid": 39}, {"name": "pacemaker-fence", "pid": 40},
  {"name": "pacemaker-execd", "pid": 41}, {"name": "pacemaker-attrd", "pid": 42},
  {"name": "pacemaker-sched", "pid": 43}, {"name": "pacemaker-contr", "pid": 44}
]}}
```

## Sources

* pacemakerd(8)
* the subdaemons, killed one by one
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.facts.node.unit_notes import with_last_lines
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon


@rule(
    "RUN019",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.PACEMAKER_FAILING,
    advice=in_order("find out why they exited", sh("journalctl -u pacemaker -n 50")),
)
def pacemaker_incomplete(stack: Stack, services: Services | Unknown) -> Findings:
    if stack.has_corosync_conf and stack.corosync is not None and stack.missing_daemons:
        missing = ", ".join(stack.missing_daemons)
        finding = Finding(
            f"pacemakerd is running without {missing}",
            at=evidence("/proc", f"no process {missing}"),
            why="without these daemons, the node cannot run resources or take part in fencing",
            about=tuple(map(daemon, stack.missing_daemons)),
        )
        yield with_last_lines(finding, unit_of(services, "pacemaker"))
