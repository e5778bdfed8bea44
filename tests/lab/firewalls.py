"""The firewalls of a node, enabled as an administrator would do it.

Each accepts the cluster, its services, ssh and ping and drops the rest. On a light node, ufw, nftables and
iptables work without their services.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from . import services
from .inside import LabError

if TYPE_CHECKING:
    from .node import Node

NFTABLES = """#!/usr/sbin/nft -f
flush ruleset

table inet filter {
	chain input {
		type filter hook input priority filter; policy drop;
		ct state established,related accept
		iif lo accept
		meta l4proto { icmp, ipv6-icmp } accept
		tcp dport { 22, 2224, 3121 } accept
		udp dport 5404-5405 accept
	}
	chain forward {
		type filter hook forward priority filter; policy drop;
	}
	chain output {
		type filter hook output priority filter; policy accept;
	}
}
"""
IPTABLES = """*filter
:INPUT DROP [0:0]
:FORWARD DROP [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p {icmp} -j ACCEPT
-A INPUT -p tcp -m multiport --dports 22,2224,3121 -j ACCEPT
-A INPUT -p udp -m udp --dport 5404:5405 -j ACCEPT
COMMIT
"""
ONLY_SSH = """flush ruleset

table inet filter {
	chain input {
		type filter hook input priority filter; policy drop;
		meta l4proto tcp ct state established accept
		iif lo accept
		meta l4proto { icmp, ipv6-icmp } accept
		tcp dport 22 accept
		udp sport 123 accept
	}
}
"""
"""With a rule for all established connections, the packets of corosync would pass as replies."""
LIMIT = 30.0


def accepting_only(*matches: str) -> str:
    """Returns rules for nftables that accept replies, ping, ssh and these packets, and drop the rest."""
    cluster_rules = "tcp dport { 22, 2224, 3121 } accept\n\t\tudp dport 5404-5405 accept"
    rules = "\n\t\t".join(f"{match} accept" for match in ("tcp dport 22", *matches))
    return NFTABLES.replace(cluster_rules, rules)


def change(node: Node, kind: str) -> None:
    """Disable all other firewalls, then enable this one."""
    steps = {
        "none": lambda: None,
        "ufw": lambda: _ufw(node),
        "firewalld": lambda: _firewalld(node),
        "nftables": lambda: _nftables(node),
        "iptables": lambda: _iptables(node),
    }
    if kind not in steps:
        raise LabError(f"no firewall {kind!r}")
    off(node)
    steps[kind]()


def off(node: Node) -> None:
    """No firewall, and no rules of one."""
    if "ENABLED=yes" in node.read("/etc/ufw/ufw.conf"):
        node.run("ufw", "disable", check=True, timeout=LIMIT)
    if node.plan.full:
        for unit in ("firewalld", "nftables", "ufw"):
            if node.run("systemctl", "is-active", unit).code == 0:
                node.run("systemctl", "disable", "--now", unit, check=True, timeout=LIMIT)
    node.run("nft", "flush", "ruleset", check=True)


def _ufw(node: Node) -> None:
    more = (f"{port}/tcp" for port in services.ports(node.plan))
    for port in ("22/tcp", "2224/tcp", "3121/tcp", "5404:5405/udp", *more):
        node.run("ufw", "allow", port, check=True, timeout=LIMIT)
    node.run("ufw", "--force", "enable", check=True, timeout=LIMIT)
    if node.plan.full:
        node.run("systemctl", "enable", "--now", "ufw", check=True, timeout=LIMIT)


def _firewalld(node: Node) -> None:
    if not node.plan.full:
        raise LabError("firewalld needs full nodes")
    node.run("systemctl", "enable", "--now", "firewalld", check=True, timeout=LIMIT)
    allow = ("firewall-cmd", "--permanent", "--add-service=high-availability")
    node.run(*allow, check=True, timeout=LIMIT)
    if more := [f"--add-port={port}/tcp" for port in services.ports(node.plan)]:
        node.run("firewall-cmd", "--permanent", *more, check=True, timeout=LIMIT)
    node.run("firewall-cmd", "--reload", check=True, timeout=LIMIT)


def _nftables(node: Node) -> None:
    node.write("/etc/nftables.conf", _with_services(node, NFTABLES, ", "), 0o755)
    if node.plan.full:
        node.run("systemctl", "enable", "--now", "nftables", check=True, timeout=LIMIT)
    else:
        node.run("nft", "-f", "/etc/nftables.conf", check=True)


def _iptables(node: Node) -> None:
    for tool, icmp in (("iptables-restore", "icmp"), ("ip6tables-restore", "ipv6-icmp")):
        node.run(tool, stdin=_with_services(node, IPTABLES.format(icmp=icmp), ","), check=True)


def _with_services(node: Node, rules: str, comma: str) -> str:
    return rules.replace("3121", comma.join(map(str, (3121, *services.ports(node.plan)))))
