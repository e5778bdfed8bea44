"""# SYS025 qdevice-not-at-boot

The cluster has a quorum device, but corosync-qdevice doesn't start at boot.

## Why

After a reboot the vote of the quorum device is missing on this node, although the cluster counts on it.

## When to ignore it

If something else starts corosync-qdevice.

## Bad

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 192.0.2.9
        }
    }
}
```
```facts
{"Services": {"services": [
  {"name": "corosync", "enabled": true}, {"name": "corosync-qdevice", "enabled": false}
]}}
```

## Good

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 192.0.2.9
        }
    }
}
```
```facts
{"Services": {"services": [
  {"name": "corosync", "enabled": true}, {"name": "corosync-qdevice", "enabled": true}
]}}
```

## Sources

* corosync-qdevice(8)
"""

from hadoctor import thing
from hadoctor.command import sh
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

from . import is_enabled_command


@rule("SYS025", severity=Severity.WARNING, finds=Condition.FAILS_AT_BOOT)
def qdevice_not_at_boot(services: Services, corosync: Corosync) -> Findings:
    device = services.get("corosync-qdevice")
    daemons = (services.get("corosync"), services.get("pacemaker"))
    if not corosync.text("quorum.device.model") or device is None or device.enabled is not False:
        return
    if daemons[0] is not None and any(daemon is not None and daemon.enabled for daemon in daemons):
        yield Finding(
            "corosync.conf has a quorum device, but corosync-qdevice does not start at boot",
            at=evidence(f"{is_enabled_command(services)} corosync-qdevice", "disabled"),
            why="after a reboot, this node will not get the device's vote",
            fix=guided(sh("systemctl enable corosync-qdevice")),
            about=(thing.unit("corosync-qdevice"),),
        )
