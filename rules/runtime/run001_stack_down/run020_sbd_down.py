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

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.finding import Severity, by_repair, guided
from hadoctor.phrase import FIX_COMMAND, repair_step
from hadoctor.rule import Condition, Findings, When, rule

from . import not_running_finding

RESTART = by_repair(
    "sbd only starts together with corosync, so restart corosync and pacemaker with", FIX_COMMAND
)
"""The unit of sbd refuses a manual start."""
AFTER_FAILURE = guided(
    "correct what made it exit; test each disk",
    sh("sbd -d DEVICE dump"),
    "then the watchdog",
    sh("sbd query-watchdog"),
    repair_step("only then start the cluster here with"),
)
"""The advice if the disks and the watchdog could not be examined, so that no other rule reports them."""


@rule("RUN020", severity=Severity.ERROR, layer="fencing", when=When.NOW, shows=Condition.SBD_DOWN)
def sbd_down(daemons: Daemons, disks: SbdDisks | Unknown) -> Findings:
    stack, services = daemons.stack, daemons.services
    # If the processes are unknown, as in pasted text, only systemd or the error of a tool shows that a
    # daemon is down.
    if stack is None:
        down = daemons.stopped("sbd") and not daemons.stopped("corosync")
    else:
        down = stack.has_corosync_conf and stack.corosync is not None and stack.sbd is None
    unit = services.get("sbd")
    if not down or unit is None:
        return
    if unit.enabled or daemons.failed("sbd") or (not isinstance(disks, Unknown) and disks.disks):
        yield not_running_finding(
            "sbd",
            services,
            "this node neither receives fencing requests from its devices nor feeds a watchdog",
            remedy=AFTER_FAILURE if stack is None and unit.result == "exit-code" else RESTART,
        )
