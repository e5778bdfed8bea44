"""# TOT004 broadcast-and-mcastaddr

An `interface` section has both `broadcast: yes` and `mcastaddr`.

## Why

Corosync sends packets either to a multicast address or as broadcasts. With both settings it sends broadcasts,
while `corosync-cmapctl` still shows the multicast address. With udpu and knet both have no effect (TOT002).

## When to ignore it

Never.

## Bad

```corosync
totem {
    version: 2
    transport: udp
    interface {
        broadcast: yes
        mcastaddr: 239.192.10.1
    }
}
```

## Good

```corosync
totem {
    version: 2
    transport: udp
    interface {
        mcastaddr: 239.192.10.1
    }
}
```

## Sources

* corosync.conf(5): broadcast, which says not to set mcastaddr beside it
* the daemon, started, and what it sends
"""

from hadoctor.finding import Applicability, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Condition, Findings, rule


@rule("TOT004", severity=Severity.WARNING, finds=Condition.BAD_MULTICAST)
def broadcast_and_mcastaddr(corosync: Corosync) -> Findings:
    udp = corosync.transport == "udp"
    for _, keys in sorted(corosync.interfaces.items()):
        broadcast, mcastaddr = keys.get("broadcast"), keys.get("mcastaddr")
        if broadcast is None or broadcast.value != "yes" or mcastaddr is None:
            continue
        # Corosync 2 requires a node ID if the multicast address is IPv6, even an unused one. So removing
        # the address may change whether it accepts the file.
        safe = corosync.target.since("3.0") or corosync.families == (4,)
        yield Finding(
            f"mcastaddr '{mcastaddr.span.text}' has no effect because broadcast is on",
            at=mcastaddr.span,
            notes=(Note(broadcast.span, "this one is used" if udp else "not used either"),),
            why="corosync sends broadcasts, not multicast"
            if udp
            else f"{corosync.transport} sends neither broadcasts nor multicast",
            severity=None if udp else Severity.INFO,
            fix=Fix(
                "remove mcastaddr",
                remove_keys(corosync, mcastaddr.path),
                Applicability.SAFE if safe else Applicability.UNSAFE,
            ),
        )
