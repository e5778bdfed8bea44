"""Answers the queries of `ip` from the recorded addresses and routes of a node."""

from __future__ import annotations

import json
import re
from itertools import pairwise
from typing import Any

from hadoctor.collect.bundle.collected_node import CollectedNode
from hadoctor.collect.probe.routes.ip_route import (
    IPV4_TABLE,
    IPV6_TABLE,
    REJECTING_TYPES,
    read_main_table,
)
from hadoctor.collect.probe.world import CommandResult, PlainOutput
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.networks import ADDRESS_BITS, network

_INTERFACE_LINE = re.compile(r"(\d+): ([^\s:@]+)(?:@[^\s:]+)?: <([^>]*)>")
_STANDARD_RULE = re.compile(r"\d+:\s+from all lookup (?:local|main|default) *")


def addresses_json(node: CollectedNode) -> str | None:
    return ip_addr_to_json(
        node.output(r"ip_(-d_)?addr(ess)?(_list|_show)?", required_text=" mtu ") or ""
    )


def ip_addr_to_json(text: str) -> str | None:
    """Converts the plain output of `ip addr` to the JSON of `ip -j addr`; None without interfaces.

    The conversion is needed because saved facts store that JSON itself, among a node's texts.
    """
    interfaces: list[dict[str, Any]] = []
    for line in text.splitlines():
        words = line.split()
        next_word = dict(pairwise(words))
        if head := _INTERFACE_LINE.match(line):
            named = {
                "ifindex": parse_unsigned(head[1]),
                "ifname": head[2],
                "flags": head[3].split(","),
            }
            settings = {
                "mtu": parse_unsigned(next_word.get("mtu")),
                "master": next_word.get("master"),
            }
            interfaces.append({**named, **settings, "addr_info": [], "altnames": []})
        elif not interfaces or len(words) < 2:
            continue
        elif words[0].startswith("link/"):
            interfaces[-1].update(link_type=words[0].removeprefix("link/"), address=words[1])
        elif words[0] == "altname":
            interfaces[-1]["altnames"].append(words[1])
        elif words[0] in ("inet", "inet6"):
            length = parse_unsigned(next_word.get("peer", words[1]).partition("/")[2])
            flags: dict[str, Any] = {
                flag: True for flag in ("dynamic", "secondary", "dadfailed") if flag in words
            }
            local = words[1].partition("/")[0]
            interfaces[-1]["addr_info"].append({"local": local, "prefixlen": length, **flags})
    return json.dumps(interfaces) if interfaces else None


def answer_route_get(node: CollectedNode, peer: str) -> CommandResult | None:
    """Answers `ip route get` with the line of the routing table that the kernel would choose, or
    with the kernel's error. Returns None if routing rules or several next hops take part."""
    address = parse(peer)
    if not isinstance(address, IpLiteral):
        return None
    recorded = IPV4_TABLE if address.family == 4 else IPV6_TABLE
    table = node.output(*recorded.other_names, required_text=recorded.required_text)
    rules = node.output(r"ip_(-4_)?rule.*" if address.family == 4 else r"ip_-6_rule.*")
    if not table or not rules or not all(map(_STANDARD_RULE.fullmatch, rules.strip().splitlines())):
        return None
    candidates = []
    for entry in read_main_table(table, address.family):
        start, _, bits = entry.destination.partition("/")
        base, max_length = parse(start), ADDRESS_BITS[address.family]
        # The kernel prefers the longest prefix, and then the lowest metric.
        length = (
            0
            if start == "default"
            else min(parse_unsigned(bits), max_length)
            if bits
            else max_length
        )
        if not isinstance(base, IpLiteral) or network(base, length) == network(address, length):
            candidates.append(((length, -entry.metric), entry))
    if not candidates:
        return CommandResult(2, "", "RTNETLINK answers: Network is unreachable")
    best = max(candidates, key=lambda pair: pair[0])[1]
    if best.rejecting_type:
        return CommandResult(2, "", f"RTNETLINK answers: {REJECTING_TYPES[best.rejecting_type]}")
    return PlainOutput(0, best.line, "") if best.interface else None
