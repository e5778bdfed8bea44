"""# NET006 bindnetaddr-no-interface

`bindnetaddr` is not in any network of the host, or of a node.

## Why

Without a nodelist, corosync 2 looks for an interface in this network. If there is none, it binds to
127.0.0.1, logs `The network interface is down`, and forms a separate cluster. If there is a nodelist, the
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

from typing import NamedTuple

from hadoctor.command import sh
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
from hadoctor.source import Span


class _Bindnetaddr(NamedTuple):
    link: int
    address: IpLiteral
    at: Span

    @property
    def outage(self) -> Condition:
        """Returns what follows if corosync finds no interface for it."""
        return Condition.CUT_OFF if self.link == 0 else Condition.LINK_DOWN


@rule(
    "NET006",
    severity=Severity.ERROR,
    finds=Condition.BAD_BINDNETADDR,
    traits=Trait.WRONG_BUT_IGNORED,
)
def bindnetaddr_no_interface(
    corosync: Corosync, interfaces: Interfaces | Unknown, shown: SomeInterfaces | Unknown
) -> Findings:
    for link, keys in sorted(corosync.interfaces.items()):
        entry = keys.get("bindnetaddr")
        address = parse(entry.text) if entry else None
        if entry is None or not isinstance(address, IpLiteral) or address.unspecified:
            continue
        bind = _Bindnetaddr(link, address, entry.span)
        if finding := _compare_with_host(corosync, bind, interfaces):
            yield finding
        elif is_bindnetaddr_overridden(corosync, link):
            yield from _compare_with_nodelist(corosync, bind, interfaces)
        elif finding := _compare_with_pasted_text(corosync, bind, shown):
            yield finding
        elif isinstance(interfaces, Unknown) and corosync.target.before("3.0"):
            yield Unchecked(f"needs the node: whether {address} is in one of its networks", bind.at)


def _compare_with_host(
    corosync: Corosync, bind: _Bindnetaddr, interfaces: Interfaces | Unknown
) -> Finding | None:
    """Returns a finding if all interfaces of the host are known, and none is in the network."""
    if isinstance(interfaces, Unknown) or interfaces.in_network_of(bind.address):
        return None
    message = f"bindnetaddr '{bind.address}' is not in any network of this host"
    fix = _network_fix(corosync, interfaces, bind)
    used_links = interfaces.bindnetaddr_entries(corosync) or ()
    if bind.link in used_links and bind.address.family in corosync.families:
        return Finding(
            message,
            at=bind.at,
            why="corosync binds to loopback, so this node forms a separate one-node cluster",
            fix=fix or guided("use a network of this host"),
            causes=bind.outage,
        )
    if not is_bindnetaddr_overridden(corosync, bind.link):
        return None
    networks = dict.fromkeys(
        str(local.network)
        for local in interfaces.addresses
        if local.literal.family == bind.address.family and not local.literal.loopback
    )
    if networks:
        message += f" ({listed(networks)})"
    return _mark_ignored(corosync, Finding(message, at=bind.at, fix=fix))


def _compare_with_nodelist(
    corosync: Corosync, bind: _Bindnetaddr, interfaces: Interfaces | Unknown
) -> Findings:
    """Yields a finding if the addresses of all nodes are known, and none is in the network."""
    entries = [node.addresses[bind.link] for node in corosync.nodes if bind.link in node.addresses]
    subnets = [
        network(bind.address, length)
        for length in _prefix_lengths(corosync, bind.address, interfaces)
    ]
    if not subnets:
        return
    for entry in entries:
        address = parse(entry.text)
        if not isinstance(address, IpLiteral) or address.family != bind.address.family:
            return
        if any(subnet.holds(address) for subnet in subnets):
            return
    finding = Finding(
        f"bindnetaddr '{bind.address}' does not match the network of any node",
        at=bind.at,
        notes=(Note(entries[0].span, "the address of a node"),),
    )
    yield _mark_ignored(corosync, finding)


def _prefix_lengths(
    corosync: Corosync, address: IpLiteral, interfaces: Interfaces | Unknown
) -> set[int]:
    """Returns the lengths that the netmask of an address may have."""
    if isinstance(interfaces, Interfaces):
        return {local.prefix_length for local in interfaces.in_network_of(address)}
    if address.family == 4 and address.value % 256 == 0 and corosync.target.since("3.0"):
        # It is meant as a network, so take the widest one that begins there.
        return {next(size for size in range(8, 25) if network(address, size).first == address)}
    # If the mask is unknown, at least the first octet of an IPv4 address must match.
    return {8} if address.family == 4 else set()


def _compare_with_pasted_text(
    corosync: Corosync, bind: _Bindnetaddr, shown: SomeInterfaces | Unknown
) -> Finding | None:
    """Returns a finding if none of the shown interfaces is in the network. The host may have more."""
    may_be_version_2 = corosync.target.assumed or corosync.target.before("3.0")
    if corosync.nodes or not may_be_version_2:
        return None
    others = _other_networks(shown, bind.address)
    if not others:
        return None
    return Finding(
        f"bindnetaddr '{bind.address}' is not in any network that is shown ({others})",
        at=bind.at,
        why="without an interface in that network, corosync 2 binds to loopback",
        fix=guided("compare it with all addresses of the host", sh("ip addr")),
        severity=Severity.WARNING,
        causes=bind.outage,
    )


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


def _network_fix(corosync: Corosync, interfaces: Interfaces, bind: _Bindnetaddr) -> Fix | None:
    """Proposes the network of the host's address in the nodelist, or else the host's only network."""
    link = bind.link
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
    if own[0].literal.family != bind.address.family:
        return None
    subnet = own[0].network
    return proposed(
        f"change bindnetaddr to {subnet.first}",
        [set_value(corosync.interfaces[link]["bindnetaddr"].pair, str(subnet.first))],
        f"{own[0].interface} is in {subnet}",
    )
