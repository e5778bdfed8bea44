"""Writes firewall rules that accept the cluster's packets only from its nodes, and survive a reboot.

They look like those that a repair adds. All nodes get the same file."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from hadoctor.generate.description import Description
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.accept_rules import (
    AcceptRule,
    BlockingChain,
    PeerFlow,
    accept_rules,
    group_flows,
)
from hadoctor.model.firewall.corosync_traffic import Host, packets
from hadoctor.model.firewall.managers import Manager
from hadoctor.model.firewall.packets import Direction
from hadoctor.model.firewall.service_traffic import other_service_packets

RULE_TAG = "hadoctor:cluster"
"""The comment that marks the generated rules."""


def firewall_files(cluster: Description, corosync: Corosync) -> dict[str, str]:
    """Returns the firewall manager's files, by file name."""
    flows = (*incoming_traffic(corosync, pcsd=cluster.pcsd), *replication_traffic(cluster))
    if cluster.firewall == "nftables":
        return {"nftables.conf": _join_lines(_nftables(cluster, flows))}
    if cluster.firewall == "iptables":
        return {
            f"rules.v{family}": _join_lines(_iptables(cluster, flows, family)) for family in (4, 6)
        }
    if cluster.firewall == "ufw":
        return {"ufw.sh": _join_lines(_ufw(cluster, flows))}
    if cluster.firewall == "firewalld":
        return {"firewalld.sh": _join_lines(_firewalld(cluster, flows))}
    return {}


def incoming_traffic(corosync: Corosync, *, pcsd: bool = False) -> tuple[PeerFlow, ...]:
    """Returns the kinds of packets that any node receives from the others."""
    hosts = [Host(node) for node in corosync.nodes]
    all_packets = [packet for host in hosts for packet in packets(corosync, host)]
    all_packets += [
        packet
        for host in hosts
        for packet in other_service_packets(corosync, host, pcsd=pcsd, dlm=False)
    ]
    # Packets from a node to itself arrive on lo, which every ruleset here accepts.
    return group_flows(
        packet
        for packet in all_packets
        if packet.direction is Direction.IN and packet.interface != "lo"
    )


def replication_traffic(cluster: Description) -> Iterator[PeerFlow]:
    """Yields the connections of the workload between the nodes, on every link."""
    if not cluster.workload:
        return
    for low, high in cluster.workload.ports:
        for node in cluster.nodes:
            yield from (
                PeerFlow(
                    direction=Direction.IN,
                    protocol="tcp",
                    peer=peer,
                    interface="",
                    low=low,
                    high=high,
                )
                for peer in node.addresses
            )


def _join_lines(lines: Iterator[str]) -> str:
    return "\n".join([*lines, ""])


def _accept_rules(
    flow: PeerFlow, tool: str, table: str = "", chain: str = ""
) -> tuple[AcceptRule, ...]:
    """Returns the rules with which a firewall tool accepts one kind of packet."""
    # Reuses the code that builds rules for repairs, which asks for the chain that blocks the packets. For
    # firewalld it also needs a zone, but any name will do: `_firewalld` uses only the text of the rule, and
    # its script finds the real zone on the node.
    place = BlockingChain(Manager(tool), table, chain)
    return accept_rules(
        place, flow, zone="placeholder" if tool == "firewalld" else "", tag=RULE_TAG
    )


def _public_ports(cluster: Description) -> Iterator[tuple[str, str]]:
    """Yields the protocol and number of each port that is open to everybody."""
    for text in cluster.open_ports:
        protocol, _, port = text.partition("/")
        yield protocol, port


def _nftables(cluster: Description, flows: tuple[PeerFlow, ...]) -> Iterator[str]:
    yield "#!/usr/sbin/nft -f"
    yield f"# {RULE_TAG}: all rules of the host. Loading this file removes every other rule."
    yield "flush ruleset"
    yield ""
    yield "table inet filter {"
    yield "    chain input {"
    yield "        type filter hook input priority filter; policy drop;"
    yield '        iif "lo" accept'
    yield "        ct state established,related accept"
    yield "        meta l4proto { icmp, ipv6-icmp } accept"
    # Accepts DHCPv6 answers. The request goes to a multicast address, so the kernel does not treat the
    # server's answer as a reply.
    yield "        ip6 saddr fe80::/10 ip6 daddr fe80::/10 udp sport 547 udp dport 546 accept"
    for protocol, port in _public_ports(cluster):
        yield f"        {protocol} dport {port} accept"
    for flow in flows:
        for accept in _accept_rules(flow, "nft", "inet filter", "input"):
            yield f'        {" ".join(accept.rule)} comment "{accept.tag}"'
    yield "    }"
    yield "}"


def _iptables(cluster: Description, flows: tuple[PeerFlow, ...], family: int) -> Iterator[str]:
    """Yields the rules for one IP version, in the format of iptables-save."""
    icmp = "icmp" if family == 4 else "ipv6-icmp"
    yield f"# {RULE_TAG}: all rules of the host."
    yield "*filter"
    yield ":INPUT DROP [0:0]"
    yield ":FORWARD DROP [0:0]"
    yield ":OUTPUT ACCEPT [0:0]"
    yield "-A INPUT -i lo -j ACCEPT"
    yield "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"
    yield f"-A INPUT -p {icmp} -j ACCEPT"
    if family == 6:
        # Accepts DHCPv6 answers, as in `_nftables`.
        yield "-A INPUT -s fe80::/10 -d fe80::/10 -p udp -m udp --sport 547 --dport 546 -j ACCEPT"
    for protocol, port in _public_ports(cluster):
        yield f"-A INPUT -p {protocol} -m {protocol} --dport {port} -j ACCEPT"
    for flow in flows:
        if flow.peer.family == family:
            tool = "iptables" if family == 4 else "ip6tables"
            for accept in _accept_rules(flow, tool, "ip filter", "INPUT"):
                yield f"-A INPUT {' '.join(accept.rule)}"
    yield "COMMIT"


_SCRIPT_HEADER = (
    "#!/bin/sh",
    "# Adds missing rules, now and permanently. --check: exit with 0 if none are missing.",
    "set -eu",
    "check=${1-}",
)


def _ufw(cluster: Description, flows: tuple[PeerFlow, ...]) -> Iterator[str]:
    yield from _SCRIPT_HEADER
    yield "added=$(ufw show added)"
    yield 'rule() { # the rule as "ufw show added" prints it; arguments of ufw'
    yield "    shown=$1"
    yield "    shift"
    yield '    if printf \'%s\\n\' "$added" | grep -qxF "$shown"; then return; fi'
    yield '    [ -z "$check" ] || exit 1'
    yield '    ufw "$@"'
    yield "}"
    for protocol, port in _public_ports(cluster):
        yield f"rule 'ufw allow {port}/{protocol}' allow {port}/{protocol}"
    for flow in flows:
        shown = (
            f"ufw allow from {flow.peer} to any port {flow.ports(':')} proto {flow.protocol}"
            f" comment '{RULE_TAG}'"
        )
        for accept in _accept_rules(flow, "ufw"):
            # The script's function `rule` adds the word `ufw` itself.
            yield f'rule "{shown}" {shlex.join(accept.add_command[1:])}'
    yield "if LC_ALL=C ufw status | grep -q '^Status: active'; then exit 0; fi"
    yield '[ -z "$check" ] || exit 1'
    yield "ufw --force enable"


def _firewalld(cluster: Description, flows: tuple[PeerFlow, ...]) -> Iterator[str]:
    yield from _SCRIPT_HEADER
    yield "# Ports for everybody are opened in the default zone, ports for the nodes in the zone where their"
    yield "# packets arrive."
    yield "zone_to() {"
    yield "    dev=$(ip route get \"$1\" | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p' | head -n 1)"
    yield '    firewall-cmd --get-zone-of-interface="$dev" 2>/dev/null || firewall-cmd --get-default-zone'
    yield "}"
    yield "rule() { # the part after --add- and --query-; options"
    yield "    words=$1"
    yield "    shift"
    yield '    if [ -n "$check" ]; then firewall-cmd --quiet "$@" "--query-$words" || exit 1'
    yield '    else firewall-cmd --quiet "$@" "--add-$words"; fi'
    yield "}"
    for protocol, port in _public_ports(cluster):
        for scope in (" --permanent", ""):
            yield f"rule port={port}/{protocol}{scope}"
    for flow in flows:
        yield f"zone=$(zone_to {flow.peer})"
        for accept in _accept_rules(flow, "firewalld"):
            scope = " --permanent" if accept.permanent else ""
            # For firewalld, `rule` has a single word, the rich rule.
            words = shlex.quote(f"rich-rule={accept.rule[0]}")
            yield f'rule {words}{scope} --zone="$zone"'
