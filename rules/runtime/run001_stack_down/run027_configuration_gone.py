"""# RUN027 configuration-gone

The node is or was in a cluster, but its corosync.conf is gone.

## Why

A running corosync continues with the settings that it has read, but cannot start again without the file. A node on
which it is not running cannot rejoin its cluster.

## When to ignore it

On a node that was taken out of its cluster.

## Bad

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31}], "configured": false}}
```

## Good

```facts
{"Stack": {"processes": [], "configured": false, "pacemaker_used": false}}
```

## Sources

* corosync(8)
* the daemon, after its file was removed
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.processes import COROSYNC_CONF, Stack
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon, file


@rule(
    "RUN027", severity=Severity.ERROR, finds=Condition.CONF_MISSING, layer="corosync", when=When.NOW
)
def configuration_gone(
    stack: Stack, services: Services | Unknown, key: Authkey | Unknown
) -> Findings:
    corosync = stack.corosync
    if stack.has_corosync_conf or (
        corosync is not None and corosync.config_path not in ("", COROSYNC_CONF)
    ):
        return
    fix = guided(f"copy {COROSYNC_CONF} from another node")
    if corosync is not None:
        yield Finding(
            f"corosync is running (process {corosync.pid}), but {COROSYNC_CONF} is gone",
            at=evidence(COROSYNC_CONF, f"no file {COROSYNC_CONF}"),
            why="corosync keeps running with its current settings, but will not start again",
            fix=fix,
            about=(daemon("corosync"), file(COROSYNC_CONF)),
        )
    elif stack.pacemaker_used or not isinstance(key, Unknown):
        leftover = (
            "Pacemaker has a stored configuration"
            if stack.pacemaker_used
            else "there is an authkey"
        )
        # A node whose daemons are not enabled at boot may have been taken out of its cluster.
        units = () if isinstance(services, Unknown) else services.services
        starts_at_boot = any(
            unit.name in ("corosync", "pacemaker") and unit.enabled for unit in units
        )
        yield Finding(
            f"corosync cannot start: {COROSYNC_CONF} is gone, but {leftover} here",
            at=evidence(COROSYNC_CONF, f"no file {COROSYNC_CONF}"),
            why="this node was set up for a cluster and cannot join it",
            severity=None if starts_at_boot else Severity.WARNING,
            fix=fix,
            about=(daemon("corosync"), file(COROSYNC_CONF)),
        )
