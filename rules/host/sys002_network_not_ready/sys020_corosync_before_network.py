"""# SYS020 corosync-before-network

corosync.service doesn't wait for the network.

## Why

At boot, corosync may start before its interface has an address. Then it fails, or the node does not rejoin the
cluster. The unit of the package waits for network-online.target, so this one was probably replaced by an edited
copy.

## When to ignore it

If something else delays the start of corosync.

## Bad

```facts
{"Services": {"services": [{"name": "corosync", "enabled": true,
  "origin": "systemctl show corosync", "after": ["network.target"]}]}}
```

## Good

```facts
{"Services": {"services": [{"name": "corosync", "enabled": true,
  "origin": "systemctl show corosync", "after": ["network-online.target"]}]}}
```

## Sources

* systemd.special(7): network-online.target
"""

from hadoctor import thing
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule

from . import (
    ONLINE_TARGET,
    WHY,
    corosync_at_boot,
    waits_for_network,
)


@rule("SYS020", severity=Severity.WARNING, finds=Condition.CHANGES_AT_BOOT)
def corosync_before_network(services: Services) -> Findings:
    corosync = corosync_at_boot(services)
    if corosync is not None and not waits_for_network(corosync):
        yield Finding(
            f"corosync.service does not wait for {ONLINE_TARGET}",
            at=evidence(corosync.origin, f"After={' '.join(corosync.after)}"),
            why=WHY,
            fix=guided(
                f"add a drop-in for corosync.service: [Unit] Wants={ONLINE_TARGET} After={ONLINE_TARGET}"
            ),
            about=(thing.unit("corosync.service"),),
        )
