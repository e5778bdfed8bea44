"""# RUN022 qdevice-without-certificates

corosync-qdevice cannot start, because this node has no certificates for the quorum device.

## Why

Unless `tls` is off, the connection to the server of the quorum device is encrypted, and that server signs a
certificate for the cluster. Without it the daemon ends at once, and this node counts one vote less.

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
        }
    }
}
```

```facts
{"Stack": {
  "processes": [{"name": "corosync", "pid": 31}], "pacemaker_used": false, "device_certified": false
}}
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

* corosync-qdevice(8), corosync-qdevice-net-certutil(8)
* the daemon, started without its certificates
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.processes import NSSDB, Stack, lacks_certificates
from hadoctor.facts.node.services import Services
from hadoctor.finding import Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule

from . import not_running_finding


@rule(
    "RUN022",
    severity=Severity.ERROR,
    layer="quorum",
    when=When.NOW,
    causes=Condition.QDEVICE_LOST | Condition.NO_QUORUM,
)
def qdevice_without_certificates(
    stack: Stack, corosync: Corosync, services: Services | Unknown
) -> Findings:
    if not stack.has_corosync_conf or stack.corosync is None or corosync.votes.device != "net":
        return
    # The kernel cuts process names to 15 characters.
    if not stack.process("corosync-qdevic") and lacks_certificates(stack, corosync):
        yield not_running_finding(
            "corosync-qdevice",
            services,
            "this node does not get the quorum device's vote",
            message_suffix=f"; there are no certificates in {NSSDB}",
            remedy=guided(
                "get the certificates",
                sh("corosync-qdevice-net-certutil -Q"),
                "or copy the directory from another node",
            ),
        )
