"""# TOT019 mtu-keys

With this `netmtu` corosync does not start, or hardly any network can carry its packets.

## Why

`corosync -t` checks only that it is a number. When corosync starts, it divides its queues by the value: below
91 (2.x: below about 240) and above about one million it aborts. With udp and udpu, a packet gets lost if it
is too large for any network card, switch or tunnel on its way. The nodes then see each other, but hang as
soon as there is more data. knet detects the right size itself; `knet_mtu` changes it.

## When to ignore it

With jumbo frames on every device of that network.

## Bad

```corosync one-node
totem {
    version: 2
    netmtu: 64
}
```

## Good

```corosync shop-one-node
totem {
    version: 2
}
```

## Sources

* corosync.conf(5): netmtu, knet_mtu
* the daemon, started with values from 1 to 4294967295
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity
from hadoctor.model.cmap_edits import without
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import use_default
from hadoctor.rule import Condition, Findings, rule

LOW, LOW_2X, HIGH = 91, 200, 1_049_000
"""Outside these limits, corosync never starts. Corosync 2 needs up to 500, depending on its encryption, and
near the upper limit it starts only sometimes."""
SMALL, LUCKY, FRAME = 576, 1_000_000, 1500
"""Corosync may abort with a netmtu outside the safe range."""


@rule("TOT019", severity=Severity.WARNING)
def mtu_keys(corosync: Corosync) -> Findings:
    entry = corosync.entry("totem.netmtu")
    if entry is None or not entry.number:
        return
    netmtu, knet = entry.number, corosync.transport == "knet"
    minimum = LOW_2X if corosync.target.before("3.0") else LOW
    message, why, blocks = "", "corosync aborts on startup", None
    causes = Condition.NONE
    if netmtu < minimum or netmtu > HIGH:
        message, blocks = f"netmtu is {netmtu}, but must be at least {minimum}", Blocks.START
        if netmtu > HIGH:
            message = f"netmtu is {netmtu}, more than corosync can queue"
    elif netmtu < SMALL or netmtu > LUCKY:
        size = "small" if netmtu < SMALL else "large"
        message = f"netmtu is {netmtu}, so {size} that corosync may abort"
        why = "corosync calculates the size of its queues from netmtu"
    elif netmtu > FRAME and not knet:
        message = f"netmtu is {netmtu}, but most networks carry only {FRAME}"
        why = "larger packets are lost if a device on the way does not support them"
        causes = Condition.LARGE_PACKETS_LOST
    elif knet and netmtu <= FRAME:
        message = "netmtu does not set the MTU of knet"
        why = "knet detects the MTU itself; knet_mtu overrides it"
    if message:
        yield Finding(
            message,
            at=entry.span,
            why=why,
            blocks=blocks,
            causes=causes,
            severity=Severity.ERROR if blocks else None,
            fix=Fix(
                use_default(entry.pair.key),
                without(corosync, entry.path),
                Applicability.UNSAFE,
            ),
        )
