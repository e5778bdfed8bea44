"""# RUN018 pacemaker-down

Pacemaker is not running on a node that runs corosync.

## Why

The node is a member of the cluster and has a vote, but it neither runs nor monitors resources.

## When to ignore it

On a node that only provides a vote. Where Pacemaker has never run, nothing is reported.

If the logs show an orderly stop since the last boot, `diagnose` says when it was, and who ran the command if that was
done with sudo. After such a stop, a repair starts the daemon only if you select or confirm that repair.

## Bad

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31}]}}
```

## Good

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false}}
```

## Sources

* pacemakerd(8)
* the daemon, killed
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.processes import PACEMAKER_DAEMONS
from hadoctor.facts.node.services import Services
from hadoctor.finding import Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon

from . import (
    not_running_finding,
    reported_down_finding,
    stopped_by_pacemaker,
)


@rule(
    "RUN018",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.PACEMAKER_DOWN,
    explains=Condition.COROSYNC_STOPPED,
)
def pacemaker_down(daemons: Daemons, services: Services | Unknown) -> Findings:
    stack = daemons.stack
    # If the processes are unknown, as in pasted text, only systemd or the error of a tool shows that a
    # daemon is down.
    if stack is None:
        if daemons.stopped("pacemaker") and not daemons.stopped("corosync"):
            yield reported_down_finding(
                "pacemaker", daemons, "the node does not run or monitor any resources"
            )
        return
    units = Services() if isinstance(services, Unknown) else services
    pacemaker, sbd = units.get("pacemaker"), units.get("sbd")
    # Pacemaker's program may be gone while its unit still says that it should run; that counts as installed
    # too. But Debian's package enables the unit, so the finding also requires `stack.pacemaker_used`.
    installed = stack.pacemaker_installed or (
        pacemaker is not None and (pacemaker.active_state == "failed" or bool(pacemaker.enabled))
    )
    if not stack.has_corosync_conf or stack.pacemaker is not None:
        return
    if stack.corosync is None:
        if stopped_by_pacemaker(services):
            finding = not_running_finding("pacemaker", services, "it then stops corosync too")
            yield finding._replace(about=(*finding.about, daemon("corosync")))
        return
    if installed and stack.pacemaker_used:
        # Pacemaker's unit requires that of sbd.
        by_sbd = sbd and sbd.active_state == "failed" and not (pacemaker and pacemaker.blockers)
        detail = ", and cannot start because sbd has failed" if by_sbd else ""
        if any(process.name in PACEMAKER_DAEMONS for process in stack.processes):
            detail += ", but its subdaemons are still running"
        why = "the node is a member, but cannot run or monitor resources"
        yield not_running_finding("pacemaker", services, why, message_suffix=detail)
