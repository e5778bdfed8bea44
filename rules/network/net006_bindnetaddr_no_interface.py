"""# NET006 bindnetaddr-no-interface

`bindnetaddr` is not in any network of the host, or of a node.

## Why

Without a nodelist, corosync 2 looks for an interface in this network. If there is none, it binds to
127.0.0.1, logs `The network interface is down`, and is a cluster of its own. If there is a nodelist, the
value does no harm, but misleads readers. The output of `ip -j addr` shows the networks of the host: save it
as ip-addr.json next to the configuration. If pasted text shows only some interfaces, the finding is a warning.

## When to ignore it

If the network is on an interface that the pasted text leaves out.

## Bad

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.5.0
        mcastaddr: 239.255.1.1
        mcastport: 5405
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```

## Good

```corosync corosync=2.4
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.255.1.1
        mcastport: 5405
    }
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]}]
```

## Sources

* corosync.conf(5): bindnetaddr
* the daemon 2.4, started
"""

from hadoctor.edit import set_value
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.interface_health import SomeInterfaces
from hadoctor.finding import Finding, Fix, Note, Severity, Unchecked, guided, proposed
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.address_uses import is_bindnetaddr_overridden
from hadoctor.model.corosync import Corosync
from hadoctor.model.networks import network
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, Trait, rule


@rule(
    "NET006",
    severity=Severity.ERROR,
    finds=Condition.BAD_BINDNETADDR,
    traits=Trait.WRONG_BUT_IGNORED,
)
def bindnetaddr_no_interface(
    corosync: Corosync, interfaces: Interfaces | Unknown, shown: SomeInterfaces | Unknown
) -> Findings:
    has_interfaces = isinstance(interfaces, Interfaces)
    # The links whose bindnetaddr corosync really uses on this host, or None if that is unknown.
    used_entries = (
        interfaces.bindnetaddr_entries(corosync) if isinstance(interfaces, Interfaces) else None
    )
    for number, keys in sorted(corosync.interfaces.items()):
        entry = keys.get("bindnetaddr")
        bind = parse(entry.text) if entry else None
        if entry is None or not isinstance(bind, IpLiteral) or bind.unspecified:
            continue
        same_network = interfaces.in_network_of(bind) if isinstance(interfaces, Interfaces) else []
        if (
            has_interfaces
            and used_entries
            and number in used_entries
            and not same_network
            and bind.family in corosync.families
        ):
            yield Finding(
                f"bindnetaddr '{bind}' is not in any network of this host",
                at=entry.span,
                why="corosync binds to loopback, and this node forms a cluster of its own",
                fix=_network_fix(corosync, interfaces, number)
                or guided("use a network of this host"),
                causes=Condition.CUT_OFF if number == 0 else Condition.LINK_DOWN,
            )
        elif (
            isinstance(interfaces, Interfaces)
            and not same_network
            and is_bindnetaddr_overridden(corosync, number)
        ):
            same_family = (
                address for address in interfaces.addresses if address.literal.family == bind.family
            )
            networks = listed(
                dict.fromkeys(
                    str(local.network) for local in same_family if not local.literal.loopback
                )
            )
            yield _mark_ignored(
                corosync,
                Finding(
                    f"bindnetaddr '{bind}' is not in any network of this host"
                    + (f" ({networks})" if networks else ""),
                    at=entry.span,
                    fix=_network_fix(corosync, interfaces, number),
                ),
            )
        elif is_bindnetaddr_overridden(corosync, number):
            node_entries = [
                node.addresses[number] for node in corosync.nodes if number in node.addresses
            ]
            parsed = [parse(node_entry.text) for node_entry in node_entries]
            # If the mask is unknown, at least the first octet of an IPv4 address must match.
            masks = {local.prefix_length for local in same_network} or (
                {8} if bind.family == 4 else set()
            )
            if any(
                not isinstance(address, IpLiteral) or address.family != bind.family
                for address in parsed
            ):
                continue
            if not masks or any(
                network(bind, mask).holds(address) for address in parsed for mask in masks
            ):
                continue
            yield _mark_ignored(
                corosync,
                Finding(
                    f"bindnetaddr '{bind}' does not match the network of any node",
                    at=entry.span,
                    notes=(Note(node_entries[0].span, "the address of a node"),),
                ),
            )
        elif (
            not corosync.nodes
            and (corosync.target.assumed or corosync.target.before("3.0"))
            and (others := _other_networks(shown, bind))
        ):
            yield Finding(
                f"bindnetaddr '{bind}' is not in any network that is shown ({others})",
                at=entry.span,
                why="without an interface in that network, corosync 2 binds to loopback",
                fix=guided("compare it with all addresses of the host: ip addr"),
                severity=Severity.WARNING,
                causes=Condition.CUT_OFF if number == 0 else Condition.LINK_DOWN,
            )
        elif not has_interfaces and corosync.target.before("3.0"):
            yield Unchecked(f"needs the node: whether {bind} is in one of its networks", entry.span)


def _other_networks(shown: SomeInterfaces | Unknown, bind: IpLiteral) -> str:
    """Returns the networks of some of the host's interfaces; empty if `bind` is in one of them."""
    if isinstance(shown, Unknown):
        return ""
    networks = dict.fromkeys(
        local.network
        for interface in shown.interfaces
        for local in interface.addresses
        if local.literal.family == bind.family and local.literal.loopback == bind.loopback
    )
    return "" if any(subnet.holds(bind) for subnet in networks) else listed(map(str, networks))


def _mark_ignored(corosync: Corosync, finding: Finding) -> Finding:
    """Returns the finding with the reason and the severity for a bindnetaddr that the nodelist
    overrides."""
    is_version_2 = corosync.target.before("3.0")
    fallback = (
        ", but falls back to this network if it does not find itself there" if is_version_2 else ""
    )
    return finding._replace(
        why=f"corosync uses the nodelist instead{fallback}",
        severity=Severity.WARNING if is_version_2 else Severity.INFO,
    )


def _network_fix(corosync: Corosync, interfaces: Interfaces | Unknown, link: int) -> Fix | None:
    """Proposes the network of the host's address in the nodelist, or else the host's only network."""
    if isinstance(interfaces, Unknown):
        return None
    entries = (node.addresses[link] for node in corosync.nodes if link in node.addresses)
    own = [local for entry in entries if (local := interfaces.find_address(parse(entry.text)))]
    if not own and link == 0:
        own = [
            local
            for local in interfaces.addresses
            if not (local.literal.loopback or local.literal.link_local)
        ]
    if len({local.network for local in own}) != 1:
        return None
    subnet = own[0].network
    return proposed(
        f"change bindnetaddr to {subnet.first}",
        [set_value(corosync.interfaces[link]["bindnetaddr"].pair, str(subnet.first))],
        f"{own[0].interface} is in {subnet}",
    )
