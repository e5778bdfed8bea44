"""# TOT007 implicit-transport

No transport is set, and the default differs between corosync 2 and 3.

## Why

Without `transport` corosync 2 uses udp with multicast. Corosync 3 uses knet, which sends to the addresses in
the nodelist. Both silently accept a file with multicast keys but without `transport`. So an upgrade of the
operating system changes how the nodes communicate, and nodes with different versions do not find each other.

## When to ignore it

If all nodes run the same version, and its default is what you want.

## Bad

```corosync one-node
totem {
    version: 2
    interface {
        linknumber: 0
        mcastaddr: 239.192.1.1
        mcastport: 5405
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: knet
}
```

## Sources

* corosync.conf(5) of 2.4 and of 3.1: transport
* the daemons, started
"""

from hadoctor.edit import prepend
from hadoctor.finding import Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

MULTICAST_KEYS = ("mcastaddr", "broadcast", "ttl")


@rule("TOT007", severity=Severity.INFO, finds=Condition.TRANSPORT_IMPLICIT)
def implicit_transport(corosync: Corosync) -> Findings:
    totem = corosync.sections("totem")
    if not totem or not corosync.is_certainly_unset("totem.transport"):
        return
    is_v2 = corosync.target.before("3.0")
    multicast_entries = [
        entry
        for keys in corosync.interfaces.values()
        for key, entry in keys.items()
        if key in MULTICAST_KEYS or (key == "bindnetaddr" and not corosync.nodes)
    ]
    if not is_v2 and not multicast_entries:
        return
    default = corosync.transport
    other_default = "3 to knet" if is_v2 else "2 to udp"
    yield Finding(
        f"no transport set: this corosync defaults to {default}, corosync {other_default}",
        at=totem[0].head_span,
        notes=tuple(
            Note(entry.pair.key_span, "this is for multicast") for entry in multicast_entries[:1]
        ),
        why="an upgrade from corosync 2 to 3 changes how the nodes communicate",
        fix=Fix(f"set transport: {default}", (prepend(totem[0], f"transport: {default}"),)),
    )
