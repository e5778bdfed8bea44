"""The text of `ip` as the JSON of `ip -j`."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from itertools import pairwise
from typing import Any

from hadoctor.bundle.collected import Collected
from hadoctor.facts.node.running import number
from hadoctor.model.address import Literal, parse
from hadoctor.model.network import BITS, network
from hadoctor.probe.world import Ran

_HEAD = re.compile(r"(\d+): ([^\s:@]+)(?:@[^\s:]+)?: <([^>]*)>")
_REFUSALS = {
    "blackhole": "Invalid argument",
    "prohibit": "Permission denied",
    "unreachable": "No route to host",
}
_STANDARD_RULE = re.compile(r"\d+:\s+from all lookup (?:local|main|default) *")


def addresses(node: Collected) -> str | None:
    return as_json(node.output(r"ip_(-d_)?addr(ess)?(_list|_show)?", having=" mtu ") or "")


def as_json(text: str) -> str | None:
    """From the output of `ip addr`."""
    found: list[dict[str, Any]] = []
    for line in text.splitlines():
        words = line.split()
        after = dict(pairwise(words))
        if head := _HEAD.match(line):
            named = {"ifindex": number(head[1]), "ifname": head[2], "flags": head[3].split(",")}
            settings = {"mtu": number(after.get("mtu")), "master": after.get("master")}
            found.append({**named, **settings, "addr_info": [], "altnames": []})
        elif not found or len(words) < 2:
            continue
        elif words[0].startswith("link/"):
            found[-1].update(link_type=words[0].removeprefix("link/"), address=words[1])
        elif words[0] == "altname":
            found[-1]["altnames"].append(words[1])
        elif words[0] in ("inet", "inet6"):
            length = number(after.get("peer", words[1]).partition("/")[2])
            flags: dict[str, Any] = {
                flag: True for flag in ("dynamic", "secondary", "dadfailed") if flag in words
            }
            local = words[1].partition("/")[0]
            found[-1]["addr_info"].append({"local": local, "prefixlen": length, **flags})
    return json.dumps(found) if found else None


def neighbours(node: Collected) -> str:
    text = node.output(r"ip_(-s_-s_neigh_show|n_show|-stats_neighbor)") or ""
    rows = filter(None, map(str.split, text.splitlines()))
    return json.dumps([{**dict(pairwise(row)), "dst": row[0], "state": row[-1:]} for row in rows])


def networks(node: Collected, family: int) -> str | None:
    text = _table(node, family)
    routes = _routes(text or "", family)
    found = [one for one in routes if family == 6 or one.get("scope") == "link"]
    return None if text is None else json.dumps(found)


def route(node: Collected, peer: str) -> Ran | None:
    """Like `ip route get`. None if routing rules or several next hops take part."""
    address = parse(peer)
    if not isinstance(address, Literal):
        return None
    text = _table(node, address.family)
    rules = node.output(r"ip_(-4_)?rule.*" if address.family == 4 else r"ip_-6_rule.*")
    if not text or not rules or not all(map(_STANDARD_RULE.fullmatch, rules.strip().splitlines())):
        return None
    fitting = []
    for one in _routes(text, address.family):
        start, _, bits = one["dst"].partition("/")
        base, most = parse(start), BITS[address.family]
        length = 0 if start == "default" else min(number(bits), most) if bits else most
        if not isinstance(base, Literal) or network(base, length) == network(address, length):
            fitting.append(((length, -number(one.get("metric"))), one))
    if not fitting:
        return Ran(2, "", "RTNETLINK answers: Network is unreachable")
    best = max(fitting, key=lambda pair: pair[0])[1]
    if best["type"]:
        return Ran(2, "", f"RTNETLINK answers: {_REFUSALS[best['type']]}")
    hop = {"dev": best.get("dev"), "gateway": best.get("via", "")}
    return Ran(0, json.dumps([hop]), "") if hop["dev"] else None


def _table(node: Collected, family: int) -> str | None:
    if family == 6:
        return node.output(r"ip_-6_route(_show_table_all)?")
    return node.output(r"ip_route(_show_table_all)?", having=" dev ")


def _routes(text: str, family: int) -> Iterator[dict[str, str]]:
    """Those in the main table."""
    for words in map(str.split, text.splitlines()):
        if len(words) < 2 or "table" in words:
            continue
        kind = words.pop(0) if words[0] in _REFUSALS else ""
        base = parse(words[0].partition("/")[0])
        # Only IPv6 routes have a preference.
        default = words[0] == "default" and (family == 6 or "pref" not in words)
        if default or (isinstance(base, Literal) and base.family == family):
            yield {**dict(pairwise(words)), "dst": words[0], "type": kind}
