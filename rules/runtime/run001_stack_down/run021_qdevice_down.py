"""# RUN021 qdevice-down

A quorum device is configured, but corosync-qdevice is not running on this node.

## Why

The daemon asks the device for its vote. Without it this node counts one vote less, and loses quorum
earlier than planned. Stopping corosync stops it as well, and starting corosync does not start it again.

## When to ignore it

While the quorum device is being set up.

## Bad

```corosync
totem {
    version: 2
    cluster_name: shop
}
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
            tls: off
        }
    }
}
```

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false}}
```

## Good

```corosync
totem {
    version: 2
    cluster_name: shop
}
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
            tls: off
        }
    }
}
```

```facts
{"Stack": {
  "processes": [{"name": "corosync", "pid": 31}, {"name": "corosync-qdevic", "pid": 33}],
  "pacemaker_used": false
}}
```

## Sources

* corosync-qdevice(8)
* the daemon, killed
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.processes import lacks_certificates
from hadoctor.facts.node.services import Services
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule

from . import (
    not_running_finding,
    reported_down_finding,
)


@rule(
    "RUN021",
    severity=Severity.ERROR,
    finds=Condition.QDEVICE_DOWN,
    layer="quorum",
    when=When.NOW,
    causes=Condition.QDEVICE_LOST | Condition.NO_QUORUM,
)
def qdevice_down(
    daemons: Daemons, corosync: Corosync | Unknown, services: Services | Unknown
) -> Findings:
    stack, why = daemons.stack, "this node does not get the quorum device's vote"
    # If the processes are unknown, as in pasted text, only systemd or the error of a tool shows that a
    # daemon is down.
    if stack is None or isinstance(corosync, Unknown):
        if daemons.failed("corosync-qdevice") and not daemons.stopped("corosync"):
            yield reported_down_finding("corosync-qdevice", daemons, why)
        return
    if not stack.has_corosync_conf or stack.corosync is None or corosync.votes.device != "net":
        return
    # The kernel cuts process names to 15 characters. RUN022 reports missing certificates.
    if not stack.process("corosync-qdevic") and not lacks_certificates(stack, corosync):
        yield not_running_finding("corosync-qdevice", services, why)
