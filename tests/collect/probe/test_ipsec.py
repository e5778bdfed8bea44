"""Reads IPsec policies, and keeps those whose counter is growing."""

from hadoctor.collect.probe.network.packet_drops import XFRM_STATISTICS, ipsec
from hadoctor.facts import Unknown
from tests.collect.probe.worlds import world

SHOWN = (
    "src 10.0.0.2/32 dst 10.0.0.1/32 \\\tdir in action block priority 0 ptype main \\\n"
    "src 10.0.0.0/24 dst 10.0.0.2/32 proto udp dport 5405 \\\tdir out priority 5 ptype main \\"
    "\ttmpl src 0.0.0.0 dst 0.0.0.0\\\t\tproto esp reqid 0 mode transport\\\n"
    "src 10.0.0.0/24 dst 10.0.0.0/24 proto tcp \\\tdir out action block priority 0 ptype main \\\n"
    "src 10.0.0.0/24 dst 10.0.0.0/24 \\\tdir out priority 0 ptype main \\\n"
    "src 0.0.0.0/0 dst 0.0.0.0/0 \\\tsocket in priority 0 ptype main \\\n"
)


def test_only_policies_that_drop_packets_now_are_kept(monkeypatch):
    node = world(commands={"ip -o xfrm policy": SHOWN})
    counts = (
        f"XfrmInPolBlock \t7\nXfrmOutPolBlock \t{n}\nXfrmOutNoStates \t{n}\n".encode()
        for n in (1, 4)
    )
    monkeypatch.setattr(node, "read", lambda path: next(counts))
    assert ipsec(node).dropping == (("out", "10.0.0.0/24", "10.0.0.2/32", False),)


def test_without_counters_nothing_is_known():
    found = ipsec(world(commands={"ip -o xfrm policy": SHOWN}))
    assert isinstance(found, Unknown)
    assert XFRM_STATISTICS in found.why
