"""# TOT019 mtu-keys

With this `netmtu` corosync does not start, or hardly any network can carry its packets.

## Why

`corosync -t` checks only that it is a number. When corosync starts, it divides its queues by the value: below
91 (2.x: below 200) and above about one million it aborts. With udp and udpu, a packet gets lost if it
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
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.phrase import use_default
from hadoctor.rule import Condition, Findings, rule

MIN_MTU, MIN_MTU_V2, MAX_MTU = 91, 200, 1_049_000
"""Outside these limits, corosync never starts. Inside them it may still abort: the real minimum of corosync 2
is higher, up to 500, depending on its encryption, and near MAX_MTU corosync starts only sometimes."""
MIN_SAFE_MTU, MAX_SAFE_MTU, ETHERNET_MTU = 576, 1_000_000, 1500
"""Corosync may abort with a netmtu outside the safe range. ETHERNET_MTU is what most networks carry."""


@rule("TOT019", severity=Severity.WARNING)
def mtu_keys(corosync: Corosync) -> Findings:
    entry = corosync.entry("totem.netmtu")
    if entry is None or not entry.number:
        return
    netmtu, knet = entry.number, corosync.transport == "knet"
    minimum = MIN_MTU_V2 if corosync.target.before("3.0") else MIN_MTU
    message, why, blocks = "", "corosync aborts on startup", None
    causes = Condition.NONE
    if netmtu < minimum or netmtu > MAX_MTU:
        message, blocks = f"netmtu is {netmtu}, but must be at least {minimum}", Blocks.START
        if netmtu > MAX_MTU:
            message = f"netmtu is {netmtu}, more than corosync can queue"
    elif netmtu < MIN_SAFE_MTU or netmtu > MAX_SAFE_MTU:
        size = "small" if netmtu < MIN_SAFE_MTU else "large"
        message = f"netmtu is {netmtu}, so {size} that corosync may abort"
        why = "corosync calculates the size of its queues from netmtu"
    elif netmtu > ETHERNET_MTU and not knet:
        message = f"netmtu is {netmtu}, but most networks carry only {ETHERNET_MTU}"
        why = "larger packets will be lost if a device on the path does not support them"
        causes = Condition.LARGE_PACKETS_LOST
    elif knet and netmtu <= ETHERNET_MTU:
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
                remove_keys(corosync, entry.path),
                Applicability.UNSAFE,
            ),
        )
