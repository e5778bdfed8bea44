"""# NET001 bindnetaddr-is-broadcast

`bindnetaddr` is the broadcast address of a network.

## Why

It should be the network (192.168.0.0) or the address of the interface. The broadcast address works only by
chance: corosync masks both this address and its own ones, so with another netmask the same value selects no
interface or the wrong one. If there is a nodelist, corosync 3 ignores the key.

The netmasks are known if the addresses of the host (`ip -j addr`) are in a file ip-addr.json next to the
configuration. Otherwise the rule assumes that an address that ends in 255 is the last one of its network.

## When to ignore it

In a network larger than /24, where an address that ends in 255 is an ordinary one. With ip-addr.json it is
not reported.

## Bad

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 192.168.0.255
        mcastport: 5405
    }
}
```

## Good

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 192.168.0.0
        mcastport: 5405
    }
}
```

## Sources

* corosync.conf(5): bindnetaddr
* the daemon 2.4, started
"""

from hadoctor.edit import set_value
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.finding import Applicability, Finding, Fix, Severity, guided
from hadoctor.model.address import Literal, Name, parse
from hadoctor.model.addresses import Network, network, overridden
from hadoctor.model.cmap import Entry
from hadoctor.model.cmap_edits import without
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule("NET001", severity=Severity.WARNING, noted=True)
def bindnetaddr_is_broadcast(corosync: Corosync, interfaces: Interfaces | Unknown) -> Findings:
    addresses = {parse(e.text) for node in corosync.nodes for e in node.addresses.values()}
    for number, keys in sorted(corosync.interfaces.items()):
        entry = keys.get("bindnetaddr")
        bind = parse(entry.text) if entry else None
        if not entry or not isinstance(bind, Literal) or bind.family != 4 or bind in addresses:
            continue
        unused = corosync.target.since("3.0") and overridden(corosync, number)
        # An interface list that knows no such network says nothing about its mask.
        if isinstance(interfaces, Interfaces) and interfaces.near(bind):
            local = interfaces.broadcast_of(bind)
            found, shown = (local.network, f" ({local.interface})") if local else (None, "")
            fix = _fix(corosync, entry, found, interfaces, unused) if found else None
        else:
            found, shown = _guess(bind, addresses), ""
            fix = guided("use the network address, or a nodelist instead")
        if found:
            yield Finding(
                f"bindnetaddr '{bind}' is the broadcast address of {found}{shown}",
                at=entry.span,
                why="corosync uses the nodelist instead"
                if unused
                else "it must be the address of the interface or its network",
                severity=Severity.INFO if unused else None,
                fix=fix,
            )


def _guess(bind: Literal, addresses: set[Literal | Name | None]) -> Network | None:
    """The probable network: one that has a node, or a /24. With another last octet than 255 nothing is
    certain without the mask."""
    if bind.value & 0xFF != 0xFF:
        return None
    for length in range(24, 15, -1):
        found = network(bind, length)
        if found.broadcast == bind and any(found.holds(address) for address in addresses):
            return found
    return network(bind, 24)


def _fix(
    corosync: Corosync, entry: Entry, found: Network, interfaces: Interfaces, unused: bool
) -> Fix:
    if unused:
        return Fix("remove bindnetaddr", without(corosync, entry.path))
    # The same addresses fit, in the same order: then the daemon takes the same one.
    last = found.broadcast
    same = last is not None and interfaces.near(last) == interfaces.near(found.first)
    same = same and interfaces.own(found.first) is None
    return Fix(
        f"change to {found.first}, the network address",
        (set_value(entry.pair, str(found.first)),),
        Applicability.SAFE if same else Applicability.UNSAFE,
    )
