"""What the nodes measure of one fault becomes one finding, on the right node."""

import json

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from tests.diagnosis.recorded import alone, causes, diagnosed, recorded

NODES = ("n1", "n2", "n3")
FAULTS = {
    "NET340": {"round_trip": 1800.0},
    "NET341": {"sent": 90, "received": 45},
}
OTHER = "52:54:00:00:00:99"


def measured(fault, *pairs, state="healthy"):
    """The nodes, with that fault on link 0 between each pair, such as "n1 n3"."""
    nodes = recorded(state)
    bad = [set(pair.split()) for pair in pairs]
    for name, node in nodes.items():
        pings = [
            {
                "link": 0,
                "own": f"10.10.0.{name[1]}",
                "peer": f"10.10.0.{other[1]}",
                "node": other,
                "size": 1500,
                "answered": True,
                **(fault if {name, other} in bad else {}),
            }
            for other in NODES
            if other != name
        ]
        node["facts"]["Pings"] = {"pings": pings, "node": name}
    return nodes


def of_one(nodes, name="n1"):
    found = alone(load_facts(json.dumps(nodes[name]).encode())).report.findings
    return [one for one in found if one.code.startswith("NET34")]


@pytest.mark.parametrize("off", [(), ("n3",)], ids=["asked", "without-ssh"])
@pytest.mark.parametrize("code", FAULTS)
def test_the_third_node_tells_the_side(code, off):
    found = diagnosed(measured(FAULTS[code], "n1 n3", "n2 n3"), off, "n1")
    assert causes(found) == [f"{code} n3"]
    message = found.report.causes[0].finding.finding.message
    assert [one.hint.partition(": ")[2] for one in found.snapshots.unreachable] == [message] * len(
        off
    )


@pytest.mark.parametrize("code", FAULTS)
def test_one_path_has_two_ends(code):
    assert causes(diagnosed(measured(FAULTS[code], "n1 n2"))) == [f"{code} n1 n2"]


@pytest.mark.parametrize(("off", "code"), [((), "CLU023"), (("n3",), "NET342")])
def test_large_packets_are_reported_once(off, code):
    nodes = measured({"large_lost": True, "largest": 1400}, "n1 n3", "n2 n3")
    (cause,) = diagnosed(nodes, off, "n1").report.causes
    assert [(one.code, one.on) for one in cause.findings] == [(code, ("n3",))]
    assert "1400" in cause.finding.finding.message


@pytest.mark.parametrize(
    ("pairs", "suspect"), [(["n1 n3"], "of n3 (the path to n2"), (["n1 n2", "n1 n3"], "of n1")]
)
def test_one_node_tells_the_side(pairs, suspect):
    (found,) = of_one(measured(FAULTS["NET341"], *pairs))
    assert suspect in found.finding.fix.title


@pytest.mark.parametrize(
    "harmless",
    [
        {"answered": False, "sent": 20},
        {"sent": 60, "received": 9, "limited": True},
        {"sent": 90, "received": 88},
        {"round_trip": 20.0},
    ],
)
def test_what_is_no_fault(harmless):
    assert not of_one(measured(harmless, "n1 n2"))


def test_a_node_that_was_asked_knows_its_own_interfaces():
    nodes = measured({"macs": ["52:54:00:00:00:02", OTHER]}, "n1 n2")
    assert of_one(nodes)
    assert "NET343" not in [one.code for one in diagnosed(nodes).report.findings]


@pytest.mark.parametrize("router", [False, True])
def test_a_router_answers_for_all_addresses(router):
    nodes = measured({"macs": [OTHER] * router}, "n1 n2", "n1 n3")
    rival = {"address": "10.10.0.1", "interface": "eth0", "mac": OTHER}
    nodes["n1"]["facts"]["Pings"]["rivals"] = [rival]
    assert causes(diagnosed(nodes)) == ([] if router else ["NET343 n1"])


@pytest.mark.parametrize("probed", [False, True])
def test_a_plain_diagnosis_suggests_the_probe(probed):
    node = recorded("slow")["n1"]
    if not probed:
        del node["facts"]["Pings"]
    first = alone(load_facts(json.dumps(node).encode())).report.causes[0].finding
    assert first.code == "RUN074"
    assert ("--probe" in first.finding.fix.title) is not probed


def test_a_throttled_link_explains_a_hanging_corosync_and_ssh():
    nodes = recorded("healthy")
    late = {"unknown": "corosync-cmapctl did not answer in 5 s", "kind": "no answer"}
    queue = {"interface": "eth0", "parent": "root", "effect": "tbf rate 1Kbit"}
    nodes["n1"]["facts"] |= {"RunningMap": late, "Qdiscs": {"disturbing": [queue]}}
    found = diagnosed(nodes, ("n2", "n3"), "n1")
    assert causes(found)[0] == "NET103 n1"
    message = found.report.causes[0].finding.finding.message
    assert all(message in one.hint for one in found.snapshots.unreachable)
