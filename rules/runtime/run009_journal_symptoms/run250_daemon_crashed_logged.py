"""# RUN250 daemon-crashed-logged

A daemon of the cluster crashed or was killed in the last three days. It runs again.

## Why

When corosync ends like that, the other nodes usually fence this one. After the restart everything looks
healthy, but the cause may still be there: a bug, a watchdog of systemd, or a script that kills processes.

## When to ignore it

If somebody killed it to test the cluster.

## Bad

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31}]},
 "Log": {"since": 9900.0, "now": 10000.0, "events": [
  {"kind": "killed", "time": 9800.0, "origin": "journalctl",
   "line": "systemd: corosync.service: Main process exited, code=killed, status=9/KILL",
   "values": {"daemon": "corosync", "signal": "KILL"}}
]}}
```

## Good

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31}]}, "Log": {"now": 10000.0}}
```

## Sources

* the messages of systemd 252, after `systemctl kill -s KILL corosync`
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.log import SAME_EVENT_SECONDS, Log
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import log as log_thing

PROCESSES = {"corosync": "corosync", "pacemaker": "pacemakerd", "sbd": "sbd"}
"""The name of the main process of each unit."""


@rule(
    "RUN250",
    severity=Severity.INFO,
    layer="corosync",
    when=When.PAST,
    advice=in_order(
        "read the journal from that time. After a crash, also check", sh("coredumpctl list")
    ),
)
def daemon_crashed_logged(log: Log, stack: Stack) -> Findings:
    # RUN040 reports daemons that the OOM killer ended.
    oom_times = [event.time for event in log.events if event.kind == "out-of-memory"]
    last_kills = {
        event.values.get("daemon"): event
        for event in log.events
        if event.kind == "killed"
        and event.time
        and all(abs(event.time - at) > SAME_EVENT_SECONDS for at in oom_times)
    }
    for unit, process in PROCESSES.items():
        if (kill := last_kills.get(unit)) and stack.process(process):
            yield Finding(
                f"{unit} was terminated by signal {kill.values.get('signal')} {ago(log.now - kill.time)},"
                " and has been restarted since",
                at=evidence(kill.origin, kill.line),
                why="it crashed or was killed, which may happen again",
                layer="pacemaker" if unit == "pacemaker" else "",
                about=(log_thing(kill.kind),),
            )
