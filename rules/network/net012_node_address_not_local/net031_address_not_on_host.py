"""# NET031 address-not-on-host

This host has only some of the addresses that the nodelist gives it.

## Why

Corosync finds itself by its name or by one address, uses the node's other addresses as they are, and starts.
A link with an address that no interface has never works: there is no redundancy, or the node never joins. The
same happens if the addresses of two nodes were swapped. This check needs the output of `ip -j addr` in a file
ip-addr.json next to the configuration.

On a node, the finding also says why the address is missing: its interface is gone, down or without a carrier, the program
that sets it up does not run, or DHCP has given the host another address.

If only one of the host's static addresses fits, `diagnose --fix` proposes it, unless the address in the file is
also in the host's network configuration or belongs to the node's name.

## When to ignore it

If the interface with that address did not exist yet when you saved the output.

## Bad

```corosync two-links
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]},
 {"ifname": "eth1", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.1.0.7", "prefixlen": 24}]}]
```

## Good

```corosync two-links
totem {
    version: 2
}
```
```file ip-addr.json
[{"ifname": "eth0", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.0.0.1", "prefixlen": 24}]},
 {"ifname": "eth1", "flags": ["UP"], "addr_info": [
  {"family": "inet", "local": "10.1.0.1", "prefixlen": 24}]}]
```

## Sources

* corosync.conf(5): ringX_addr
* the daemon, started: its search for itself
"""

from hadoctor.command import in_order, sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.next_boot import NextBoot, UnappliedAddress
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.nodelist import NodelistNode
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

from . import format_address, this_node

DISABLE_IPV6_SYSCTL = "net.ipv6.conf.all.disable_ipv6"


@rule(
    "NET031",
    severity=Severity.ERROR,
    finds=Condition.LINK_ADDRESS_MISSING,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.LINK_ADDRESS_DEAD
    | Condition.NO_ROUTE
    | Condition.PEER_ADDRESS_HERE
    | Condition.GATEWAY_SILENT
    | Condition.SUBNET_MISSING,
)
def address_not_on_host(
    corosync: Corosync,
    interfaces: Interfaces,
    identity: Identity | Unknown,
    names: Names | Unknown,
    sysctls: Sysctls | Unknown,
    boot: NextBoot | Unknown,
    corrections: NodelistCorrections,
) -> Findings:
    if isinstance(identity, Identity) and isinstance(names, Names):
        no_ipv6 = not isinstance(sysctls, Unknown) and sysctls.get(DISABLE_IPV6_SYSCTL) == "1"
        host = LocalNodeFinder(interfaces, identity, names)
        unapplied = () if isinstance(boot, Unknown) else boot.unapplied_addresses
        yield from _check_on_host(corosync, host, no_ipv6, unapplied, corrections)
        return
    candidates = interfaces.nodes_here(corosync)
    split_addresses = [_split_addresses(node, interfaces) for node in candidates]
    # A candidate may be this host if the host has all its addresses.
    if not split_addresses or not all(non_local for _, non_local in split_addresses):
        return
    local, non_local = split_addresses[0]
    yield Finding(
        f"{non_local[0].pair.key} '{non_local[0].text}' of node '{candidates[0].label}' is not an"
        " address of this host",
        at=non_local[0].span,
        notes=(
            Note(local[0].span, "this one is"),
            *repetition_notes([entry.span for entry in non_local], "here too"),
        ),
        why="the link will never come up",
        fix=corrections.address_fix(non_local[0]) or guided("use this node's address on that link"),
        about=links(
            *(link for link, entry in candidates[0].addresses.items() if entry in non_local)
        ),
    )


def _check_on_host(
    corosync: Corosync,
    host: LocalNodeFinder,
    no_ipv6: bool,
    unapplied: tuple[UnappliedAddress, ...],
    corrections: NodelistCorrections,
) -> Findings:
    """Checks the addresses with the facts of the host itself, which show which node it is and what names
    resolve to."""
    node = this_node(corosync, host)
    if node is None:
        return
    for link, entry in node.addresses.items():
        literal = host.address(entry, corosync.families)
        if not isinstance(literal, IpLiteral) or literal.loopback:
            continue  # NET009, NET003 and NET004 report these.
        if link and corosync.transport != "knet" and corosync.target.since("3.0"):
            continue  # udp and udpu have no such link; TOT012 reports that.
        if host.interfaces.find_address(literal) is not None:
            continue
        if no_ipv6 and literal.family == 6:
            yield Finding(
                f"IPv6 is disabled, so this host does not have {entry.pair.key}"
                f" {format_address(entry.text, literal)}",
                at=entry.span,
                why="the link will never come up",
                fix=guided(f"set {DISABLE_IPV6_SYSCTL}=0 with sysctl, then restart the interface"),
                about=links(link),
            )
        elif stored := next((item for item in unapplied if item.address == str(literal)), None):
            reason, advice = _why_not_applied(stored, host.interfaces)
            yield Finding(
                f"{entry.pair.key} {format_address(entry.text, literal)} is not an address of this"
                f" host: {reason}",
                at=entry.span,
                why=f"{stored.path} has the address, but the link does not come up without it",
                fix=guided(advice),
                about=links(link),
            )
        else:
            finding = _missing_address_finding(corosync, host, node, entry, literal)
            yield finding._replace(
                fix=corrections.address_fix(entry) or finding.fix, about=links(link)
            )


def _missing_address_finding(
    corosync: Corosync, host: LocalNodeFinder, node: NodelistNode, entry: Entry, literal: IpLiteral
) -> Finding:
    """Returns the finding for an address that the host lacks for no known reason."""
    by_name = host.by_name(corosync) is node
    matched = ", found by its name" if by_name else ""
    message = (
        f"{entry.pair.key} {format_address(entry.text, literal)} is not an address of this host"
        f" (node '{node.label}'{matched})"
    )
    why = "the link will never come up"
    same_network = host.interfaces.in_network_of(literal)
    if same_network:
        local = same_network[0]
        message += f"; {local.interface} has {local.literal}{' from DHCP' if local.dynamic else ''}"
        # udp and udpu look for an interface in the network of the address, and use the address of that
        # interface.
        if corosync.transport != "knet":
            why = (
                f"corosync uses {local.literal} instead, but the other nodes send to the address in their"
                " own file"
            )
    is_name = isinstance(parse(entry.text), HostName)
    owners = host.interfaces.nodes_here(corosync)
    if is_name:
        advice = f"correct the address of '{entry.text}' in the hosts file"
    elif by_name and len(owners) == 1 and owners[0] is not node:
        # The host name selects one node, but the addresses of this host belong to another.
        advice = (
            f"this host has the address of '{owners[0].label}': correct its host name"
            f" '{host.identity.hostname}', or the nodelist on all nodes"
        )
    else:
        advice = _advise_host_or_file(literal, same_network)
    data = WrongHosts((entry.text,)) if is_name else None
    return Finding(message, at=entry.span, why=why, fix=guided(advice), data=data)


def _why_not_applied(stored: UnappliedAddress, interfaces: Interfaces) -> tuple[str, str]:
    """Returns why an address of the host's network configuration is not in effect, and what to do."""
    name = stored.interface
    device = next((nic for nic in interfaces.interfaces if name in (nic.name, *nic.altnames)), None)
    if stored.unit_state == "inactive":
        return f"{stored.unit}, which sets it up, is not running", sh(
            "systemctl start -- {}", stored.unit
        )
    if name and device is None:
        return (
            f"its interface {name} does not exist",
            f"check whether the interface was renamed or removed (ip link), and correct {stored.path}",
        )
    if device and "NO-CARRIER" in device.flags:
        return f"its interface {name} has no carrier", "check the cable and the switch"
    if stored.unit_state == "failed":
        return f"{stored.unit}, which sets it up, has failed", in_order(
            "see why", sh("journalctl -u {} -n 20", stored.unit)
        )
    if device is None:
        return f"it is set in {stored.path}, but not in effect", "apply that file again"
    advice = {
        "networking.service": sh("ifup --force {}", name),
        "systemd-networkd.service": sh("networkctl reconfigure {}", name),
        "NetworkManager.service": sh("nmcli device connect {}", name),
    }.get(stored.unit, f"apply {stored.path} again")
    if not device.up:
        return f"its interface {name} is down", advice
    return f"it is set in {stored.path}, but {name} does not have it", advice


def _advise_host_or_file(listed_address: IpLiteral, same_network: list[HostAddress]) -> str:
    """Returns advice for both cases: the host may have lost its address, or the file may be wrong."""
    if not same_network:
        return (
            f"give this host the address {listed_address}, or correct it in the file on all nodes"
        )
    if same_network[0].dynamic:
        return (
            f"set {listed_address} as a static address on {same_network[0].interface},"
            " or reserve it on the DHCP server"
        )
    other = f"{same_network[0].literal} on {same_network[0].interface}"
    return f"if {other} is right, correct the file on all nodes; if not, give this host {listed_address}"


def _split_addresses(node: NodelistNode, interfaces: Interfaces) -> tuple[list[Entry], list[Entry]]:
    """Returns the addresses of a node that belong to this host, and those that do not."""
    local, non_local = [], []
    for entry in node.addresses.values():
        literal = parse(entry.text)
        if interfaces.find_address(literal):
            local.append(entry)
        elif isinstance(literal, IpLiteral) and not literal.loopback:  # NET003 reports loopback.
            non_local.append(entry)
    return local, non_local
