"""# RUN290 unit-failed

A service beside corosync, Pacemaker, sbd and corosync-qdevice has failed.

## Why

The cluster may run without it, but cannot be managed (pcsd, pve-cluster), loses a vote (corosync-qnetd) or cannot
mount its shared file systems (dlm).

## When to ignore it

If you do not use that service. `systemctl reset-failed` forgets the failure.

## Bad

```facts
{
  "Stack": {"processes": [], "configured": false, "pacemaker_used": false},
  "Services": {"services": [{"name": "corosync-qnetd", "active": "failed", "result": "exit-code"}]}
}
```

## Good

```facts
{
  "Stack": {"processes": [], "configured": false, "pacemaker_used": false},
  "Services": {"services": [{"name": "corosync-qnetd", "active": "active"}]}
}
```

## Sources

* systemctl(1)
"""

from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.finding import Severity
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import daemon, unit

from .run001_stack_down import reported_down_finding

WITH_OWN_RULE = ("corosync", "pacemaker", "sbd", "corosync-qdevice")
"""The units whose failure RUN001 reports."""
CONSEQUENCES = {
    "pve-cluster": "without /etc/pve, this node cannot start or manage guests",
    "corosync-qnetd": "the clusters that use this server get no vote from it",
    "pacemaker_remote": "the cluster cannot run resources on this node",
}


@rule("RUN290", severity=Severity.WARNING, layer="host", when=When.NOW)
def unit_failed(daemons: Daemons) -> Findings:
    names = (
        *(service.name for service in daemons.units),
        *(tool.unit for tool in daemons.unreachable),
    )
    for name in dict.fromkeys(names):
        if name not in WITH_OWN_RULE and daemons.failed(name):
            finding = reported_down_finding(
                name, daemons, CONSEQUENCES.get(name, "anything that depends on it will not work")
            )
            yield finding._replace(
                severity=Severity.ERROR if name in CONSEQUENCES else None,
                about=(daemon("pmxcfs" if name == "pve-cluster" else name), unit(name)),
            )
