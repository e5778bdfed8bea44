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
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.address_uses import is_bindnetaddr_overridden
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.model.networks import Network, network
from hadoctor.rule import Condition, Findings, Trait, rule


@rule(
    "NET001",
    severity=Severity.WARNING,
    finds=Condition.BAD_BINDNETADDR,
    always_in_overview=True,
    traits=Trait.WRONG_BUT_IGNORED,
)
def bindnetaddr_is_broadcast(corosync: Corosync, interfaces: Interfaces | Unknown) -> Findings:
    addresses = {parse(entry.text) for node in corosync.nodes for entry in node.addresses.values()}
    for number, keys in sorted(corosync.interfaces.items()):
        entry = keys.get("bindnetaddr")
        bind = parse(entry.text) if entry else None
        if not entry or not isinstance(bind, IpLiteral) or bind.family != 4 or bind in addresses:
            continue
        unused = corosync.target.since("3.0") and is_bindnetaddr_overridden(corosync, number)
        # If no interface is in that network, the interfaces say nothing about its mask.
        if isinstance(interfaces, Interfaces) and interfaces.in_network_of(bind):
            local = interfaces.broadcast_of(bind)
            subnet, remark = (local.network, f" ({local.interface})") if local else (None, "")
            fix = (
                _network_address_fix(corosync, entry, subnet, interfaces, unused)
                if subnet
                else None
            )
        else:
            subnet, remark = _probable_network(bind, addresses), ""
            fix = guided("use the network address, or a nodelist instead")
        if subnet:
            yield Finding(
                f"bindnetaddr '{bind}' is the broadcast address of {subnet}{remark}",
                at=entry.span,
                why="corosync uses the nodelist instead"
                if unused
                else "it must be the address of the interface or its network",
                severity=Severity.INFO if unused else None,
                fix=fix,
            )


def _probable_network(
    bind: IpLiteral, addresses: set[IpLiteral | HostName | None]
) -> Network | None:
    """Returns the network of which `bind` is probably the broadcast address: one that contains a node, or
    else a /24.

    Returns None if the last octet is not 255, because nothing is certain then without the mask."""
    if bind.value & 0xFF != 0xFF:
        return None
    # The prefix lengths /24 to /16, the smallest network first.
    for length in range(24, 15, -1):
        subnet = network(bind, length)
        if subnet.broadcast == bind and any(subnet.holds(address) for address in addresses):
            return subnet
    return network(bind, 24)


def _network_address_fix(
    corosync: Corosync, entry: Entry, subnet: Network, interfaces: Interfaces, unused: bool
) -> Fix:
    if unused:
        return Fix("remove bindnetaddr", remove_keys(corosync, entry.path))
    # If the same addresses match in the same order, corosync chooses the same one after the change.
    broadcast = subnet.broadcast
    same = broadcast is not None and interfaces.in_network_of(
        broadcast
    ) == interfaces.in_network_of(subnet.first)
    same = same and interfaces.find_address(subnet.first) is None
    return Fix(
        f"change to {subnet.first}, the network address",
        (set_value(entry.pair, str(subnet.first)),),
        Applicability.SAFE if same else Applicability.UNSAFE,
    )
