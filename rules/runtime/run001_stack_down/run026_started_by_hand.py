"""# RUN026 started-by-hand

Corosync runs, but systemd does not know it.

## Why

It was started manually. systemd neither stops it at a shutdown nor starts Pacemaker with it, and a start by
systemd would make a second one.

## When to ignore it

While you test something.

## Bad

```facts
{
  "Stack": {"processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false},
  "Services": {"services": [{"name": "corosync", "enabled": true, "active": "inactive"}]}
}
```

## Good

```facts
{
  "Stack": {"processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false},
  "Services": {"services": [{"name": "corosync", "enabled": true, "active": "active"}]}
}
```

## Sources

* corosync.service
"""

from hadoctor.command import in_order
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import after_plan
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon


@rule(
    "RUN026",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.NOW,
    advice=in_order(
        after_plan("put the node in standby and stop the daemon"), "then start it with systemctl"
    ),
)
def started_by_hand(stack: Stack, services: Services) -> Findings:
    corosync, unit = stack.corosync, services.get("corosync")
    if not stack.has_corosync_conf or corosync is None or unit is None or not services.systemd:
        return
    if unit.active_state in ("inactive", "failed"):
        yield Finding(
            f"corosync is running (process {corosync.pid}), but systemd reports it as {unit.active_state}",
            at=evidence(
                unit.origin or "systemctl show corosync", f"ActiveState={unit.active_state}"
            ),
            why="it was started manually, so systemd will neither stop it nor start pacemaker with it",
            # A standby needs Pacemaker.
            fix=None
            if stack.pacemaker
            else guided(after_plan("stop the daemon"), "then start it with systemctl"),
            about=(daemon("corosync"), daemon("pacemaker")),
            # Pacemaker's unit requires that of corosync. That unit fails while the daemon that was started
            # by hand runs, so Pacemaker cannot start.
            causes=Condition.PACEMAKER_DOWN if unit.active_state == "failed" else Condition.NONE,
        )
