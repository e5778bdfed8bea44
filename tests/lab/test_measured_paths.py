"""`diagnose --probe` and `--all` name a fault of the network with its figures, also without ssh."""

from __future__ import annotations

import json
import re
from contextlib import contextmanager

import pytest

from .fixtures import lab
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
COUNTERS = """
table bridge counted {
  counter own {}
  counter other {}
  chain seen {
    type filter hook prerouting priority -1
    iifname != "n1e0" accept
    icmp type echo-request ip daddr 10.10.0.2 counter name own accept
    arp saddr ip 0.0.0.0 arp daddr ip { 10.10.0.1, 10.10.0.2 } counter name own accept
    arp saddr ip 10.10.0.1 arp daddr ip 10.10.0.2 accept
    ip daddr 10.10.0.2 udp sport 5405 accept
    meta protocol { ip, arp } counter name other
  }
}
"""


def diagnosis(node, option):
    """The findings that are causes, and the board."""
    ran = node.hadoctor("diagnose", option, "--output", "json=/run/report.json", timeout=120)
    report = json.loads(node.read("/run/report.json"))
    assert not report["broken"]
    found = [f for f in report["findings"] if f["severity"] != "info" and not f["follows_from"]]
    return found, ran.out


def first(node, code, words, option="--probe"):
    def right(said):
        return said[0] and said[0][0]["code"] == code and re.search(words, said[0][0]["message"])

    said = until(lambda: diagnosis(node, option), right)
    assert right(said), said[1]
    assert [one["code"] for one in said[0]].count(code) == 1, said[1]
    return said[0][0], said[1]


@pytest.fixture
def cluster(lab):
    found = lab.shared()
    yield found
    found.switch.heal()


@contextmanager
def second_host(switch, address):
    switch.run("ip", "address", "add", f"{address}/24", "dev", "br0", check=True)
    try:
        yield
    finally:
        switch.run("ip", "address", "del", f"{address}/24", "dev", "br0")


def test_only_probe_sends_and_only_to_the_cluster(cluster):
    one, switch = cluster["n1"], cluster.switch

    def counted():
        listed = json.loads(switch.run("nft", "-j", "list", "counters", check=True).out)
        counters = [item["counter"] for item in listed["nftables"] if "counter" in item]
        return {counter["name"]: counter["packets"] for counter in counters}

    switch.run("nft", "-f", "-", stdin=COUNTERS, check=True)
    try:
        assert one.hadoctor("diagnose").out
        assert counted() == {"own": 0, "other": 0}
        assert one.hadoctor("diagnose", "--probe").out
        assert 0 < counted()["own"] <= 150
        assert counted()["other"] == 0
    finally:
        switch.run("nft", "delete table bridge counted")


@pytest.mark.parametrize("match", ["", "limit rate over 5/second"], ids=["filter", "limit"])
def test_restricted_pings_are_no_fault(cluster, match):
    cluster.switch.drop(f"icmp type echo-request {match}")
    found, board = diagnosis(cluster["n1"], "--probe")
    assert not [one for one in found if one["code"].startswith("NET34")], board


def test_the_largest_packet(cluster):
    cluster.switch.drop("ip protocol icmp ip length > 1234")
    first(cluster["n1"], "NET342", "the largest that gets through is 1234 bytes")


@pytest.mark.exhaustive
def test_saved_facts_keep_the_measurements(cluster):
    one = cluster["n1"]
    cluster.switch.drop("ip protocol icmp ip length > 1234")

    def later():
        one.write("/run/facts.json", one.hadoctor("show", "facts", "--probe").out)
        return one.hadoctor("diagnose", "/run/facts.json").out

    assert "NET342" in until(later, lambda board: "NET342" in board)


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "plan", [{}, {"ip": 6}, {"transport": "udpu"}, {"transport": "udp"}], ids=str
)
def test_loss(lab, plan):
    with lab.cluster(**plan) as cluster:
        cluster.switch.loss(30)
        first(cluster["n1"], "NET341", r"between n1 and n2 on link 0: \d+ of \d+ pings")


@pytest.mark.exhaustive
@pytest.mark.parametrize("transport", ["knet", "udpu"])
def test_delay(lab, transport):
    with lab.cluster(transport=transport) as cluster, cluster.switch.delay("n2", 400):
        first(cluster["n1"], "NET340", r"between n1 and n2 on link 0 takes \d+ ms.* 1000 ms")


@pytest.mark.exhaustive
def test_a_second_host(lab):
    with lab.cluster(ssh=True) as cluster, second_host(cluster.switch, "10.10.0.2"):
        first(cluster["n2"], "NET343", "another host .* answers for 10.10.0.2")
        # The second host wins whenever n1 asks.
        cluster.switch.drop('iifname "n2e0" arp operation reply arp daddr ip 10.10.0.1')
        cluster["n1"].sh("ip neigh flush all", check=True)
        first(cluster["n1"], "NET343", "both answer for 10.10.0.2")
        assert first(cluster["n1"], "NET343", "both answer", "--all")[0]["on"] == ["n2"]


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("code", "match"),
    [
        ("NET341", "meta protocol != arp numgen random mod 100 < 40"),
        ("NET342", "meta length > 500"),
    ],
)
def test_the_fault_breaks_ssh_too(lab, code, match):
    with lab.cluster(nodes=3, ssh=True) as cluster:
        cluster.switch.drop(f'oifname "n3e0" {match}')
        cluster.switch.drop('oifname "n3e0" tcp dport 22')
        found, board = first(cluster["n1"], code, "n3", "--all")
        assert found["on"] == ["n3"], board
        assert f"first fix what may also be blocking SSH: {found['message']}" in board
