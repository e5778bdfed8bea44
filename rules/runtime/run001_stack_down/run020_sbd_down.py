"""# RUN020 sbd-down

SBD is configured for this node, but is not running.

## Why

SBD receives fencing requests from its devices and feeds the hardware watchdog. Without it the node
cannot be fenced that way, and Pacemaker does not start.

## When to ignore it

Never, while SBD is enabled.

## Bad

```facts
{
  "Stack": {"processes": [
    {"name": "corosync", "pid": 31}, {"name": "pacemakerd", "pid": 32}
  ]},
  "Services": {"services": [{"name": "sbd", "enabled": true, "active": "failed"}]}
}
```

## Good

```facts
{
  "Stack": {"processes": [
    {"name": "corosync", "pid": 31}, {"name": "pacemakerd", "pid": 32}, {"name": "sbd", "pid": 30}
  ]},
  "Services": {"services": [{"name": "sbd", "enabled": true, "active": "active"}]}
}
```

## Sources

* sbd(8), sbd.service
* the daemon, killed
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.sbd_disks import SbdDisks
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.stack import Stack
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule

from . import not_running


@rule("RUN020", severity=Severity.ERROR, layer="fencing", when=When.NOW, shows=Condition.SBD_DOWN)
def sbd_down(stack: Stack, services: Services, disks: SbdDisks | Unknown) -> Findings:
    unit = services.get("sbd")
    if not stack.configured or stack.corosync is None or stack.sbd is not None or unit is None:
        return
    if unit.enabled or (not isinstance(disks, Unknown) and disks.disks):
        yield not_running(
            "sbd",
            services,
            "this node neither receives fencing requests from its devices nor feeds a watchdog",
            # Its unit refuses to be started by hand.
            remedy="it starts only with corosync: put the node on standby, then restart corosync"
            " and pacemaker",
        )
