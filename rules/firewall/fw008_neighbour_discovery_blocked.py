"""# FW008 neighbour-discovery-blocked

The firewall of this node blocks the neighbour discovery of IPv6.

## Why

IPv6 uses ICMPv6 messages to find the hardware address of another host, as IPv4 uses ARP. If the firewall accepts only
the cluster's ports, the link fails as soon as the kernel forgets the addresses: seconds later, or after a reboot.

## When to ignore it

If the hardware addresses of all nodes are set manually (`ip -6 neigh`).

## Bad

```corosync two-nodes
nodelist {
    node {
        ring0_addr: fd00::1
        name: alice
        nodeid: 1
    }
    node {
        ring0_addr: fd00::2
        name: bob
        nodeid: 2
    }
}
```
```ip6tables
*filter
:INPUT DROP [0:0]
-A INPUT -p udp -m udp --dport 5405 -j ACCEPT
COMMIT
```

## Good

```corosync two-nodes
nodelist {
    node {
        ring0_addr: fd00::1
        name: alice
        nodeid: 1
    }
    node {
        ring0_addr: fd00::2
        name: bob
        nodeid: 2
    }
}
```
```ip6tables
*filter
:INPUT DROP [0:0]
-A INPUT -p ipv6-icmp -j ACCEPT
-A INPUT -p udp -m udp --dport 5405 -j ACCEPT
COMMIT
```

## Sources

* RFC 4861; RFC 4890, 4.4.1: messages that a firewall must not drop
* the daemons, with `meta l4proto ipv6-icmp drop` on one node
"""

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.packets import Direction
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from ._discovery import find_blocked_discovery


@rule("FW008", severity=Severity.ERROR, when=When.NOW, causes=Condition.CUT_OFF)
def neighbour_discovery_blocked(
    corosync: Corosync, firewall: FirewallContext, interfaces: Interfaces
) -> Findings:
    if isinstance(firewall.host, Unknown):
        return  # This node's addresses in the cluster are unknown, which FW001 reports.

    def in_same_network(address: IpLiteral, peer: IpLiteral) -> bool:
        local = interfaces.find_address(address)
        return local is not None and local.network.holds(peer)

    for blocked in find_blocked_discovery(firewall.rules, corosync, firewall.host, in_same_network):
        preposition = "from" if blocked.direction is Direction.IN else "to"
        yield Finding(
            f"the firewall blocks IPv6 neighbour discovery {preposition} {listed(blocked.peers)}",
            evidence(blocked.rule.place, blocked.rule.text),
            why="the link will fail as soon as the MAC address expires from the kernel's neighbour cache",
            fix=guided("accept ICMPv6 before this rule, at least types 135 and 136"),
        )
