"""# SEC019 qdevice-tls-off

The connection to the quorum device's server is not encrypted.

## Why

The server's vote decides which half of a split cluster continues. Without TLS, anyone between the node and
the server can read and forge that vote, and the server cannot verify its clients.

## When to ignore it

On a network that nobody else can reach, or if the server does not support TLS.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
            algorithm: ffsplit
            tls: off
        }
    }
}
```

## Good

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
            algorithm: ffsplit
            tls: required
        }
    }
}
```

## Sources

* corosync-qdevice(8): tls
"""

from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.qdevice import is_qdevice_switch_off
from hadoctor.rule import Findings, Trait, rule


@rule("SEC019", severity=Severity.WARNING, is_often_intentional=True, traits=Trait.FIX_EXCEEDS_FILE)
def qdevice_tls_off(corosync: Corosync) -> Findings:
    tls = corosync.entry("quorum.device.net.tls")
    if (
        tls
        and is_qdevice_switch_off(tls.text)
        and corosync.votes.uses_votequorum
        and corosync.votes.device == "net"
    ):
        yield Finding(
            f"connection to the quorum device server without TLS: tls is '{tls.text}'",
            at=tls.span,
            why="an attacker on the network can forge the vote that decides which partition keeps quorum",
            fix=Fix(
                "set tls: required (install the certificates first)",
                (set_value(tls.pair, "required"),),
                Applicability.UNSAFE,
            ),
        )
