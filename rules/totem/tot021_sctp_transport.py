"""# TOT021 sctp-transport

A link uses SCTP.

## Why

knet drops SCTP: corosync has warned about it since 3.1.10, and the next libknet no longer supports it. The
kernel needs the module `sctp`, which many systems block. Without it the link is dead, and since 3.1.8
corosync does not start.

## When to ignore it

As long as your version supports it.

## Bad

```corosync
totem {
    version: 2
    interface {
        linknumber: 0
        knet_transport: sctp
    }
}
```

## Good

```corosync
totem {
    version: 2
    interface {
        linknumber: 0
        knet_transport: udp
    }
}
```

## Sources

* corosync.conf(5): knet_transport
* the daemon, started on a kernel without SCTP
"""

from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Finding, Fix, Severity, Unchecked
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, Trait, rule


@rule("TOT021", severity=Severity.WARNING, traits=Trait.FIX_EXCEEDS_FILE)
def sctp_transport(corosync: Corosync) -> Findings:
    entries = [keys.get("knet_transport") for _, keys in sorted(corosync.interfaces.items())]
    sctp = [entry for entry in entries if entry and entry.value == "sctp"]
    if not sctp or corosync.transport != "knet" or corosync.target.before("3.0"):
        return
    yield Finding(
        "the link uses SCTP, which is deprecated",
        at=sctp[0].span,
        notes=repetition_notes([entry.span for entry in sctp], "here too"),
        why="the next version of knet will not support SCTP",
        fix=Fix(
            "change to udp on all nodes at once, with the cluster stopped",
            tuple(set_value(entry.pair, "udp") for entry in sctp),
            Applicability.UNSAFE,
        ),
    )
    yield Unchecked("needs the node: whether its kernel supports SCTP", sctp[0].span)
