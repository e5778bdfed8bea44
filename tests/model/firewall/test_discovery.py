"""IPv6 neighbour discovery: which messages a firewall has to drop before the nodes lose each other."""

from __future__ import annotations

import json

import pytest
from hadoctor.rules.firewall._discovery import find_blocked_discovery

from hadoctor.model.firewall import nft
from hadoctor.model.firewall.corosync_traffic import Host
from hadoctor.model.firewall.packets import Direction

from .lab import literal
from .test_traffic import ONE_LINK, corosync

TYPE = {"payload": {"protocol": "icmpv6", "field": "type"}}
ASK, ANSWER = "nd-neighbor-solicit", "nd-neighbor-advert"


def rules(*drops: str, hook: str = "input") -> str:
    """A chain that drops these messages."""
    place = {"family": "inet", "table": "f"}
    chain = {**place, "name": "c", "type": "filter", "hook": hook, "prio": 0, "policy": "accept"}
    right = {"set": list(drops)}
    expr = [{"match": {"op": "==", "left": TYPE, "right": right}}, {"drop": None}]
    return json.dumps(
        {
            "nftables": [
                {"table": {"family": "inet", "name": "f"}},
                {"chain": chain},
                {"rule": {**place, "chain": "c", "handle": 2, "expr": expr}},
            ]
        }
    )


@pytest.mark.parametrize(
    ("text", "wanted"),
    [
        (rules(ASK, ANSWER), [(Direction.IN, ("b", "c"))]),
        (rules(ASK, ANSWER, hook="output"), [(Direction.OUT, ("b", "c"))]),
        # A node also learns the sender's address from the question.
        (rules(ANSWER), []),
        (rules("echo-request"), []),
    ],
)
def test_all_of_it_one_way(text: str, wanted: list[tuple[Direction, tuple[str, ...]]]) -> None:
    conf = corosync(nodes=ONE_LINK.replace("10.0.0.", "fd00::"))
    host = Host(conf.nodes[0], {literal("fd00::1"): "eth0"})
    found = find_blocked_discovery(nft.read(text), conf, host, lambda own, peer: True)
    assert [(one.direction, one.peers) for one in found] == wanted
