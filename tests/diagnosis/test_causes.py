"""The right node is blamed, and what the others report follows from it."""

import re

import pytest

from hadoctor.report.json import document

from .recorded import causes, diagnosed, recorded

EXPECTED = {
    "healthy": [],
    "firewall-and-stopped": ["RUN017 n3", "FW001 n2"],
    "firewall-one-peer": ["FW001 n2", "FW001 n2"],
    "cut-off": ["CLU022 n3"],
    "one-way": ["CLU022 n2"],
    "other-key": ["CLU002 n3"],
    "other-running-key": ["CLU029 n2"],
    # The other link had been cut several times before; the port does not explain that.
    "other-port": ["CLU025 n3", "CLU027 n2 n3"],
    "other-cipher": ["CLU001 n3"],
    "address-taken": ["CLU026 n2"],
    "smaller-mtu": ["CLU012 n2"],
    "slow": ["CLU027 n2"],
    "no-multicast": ["CLU024 n1 n2 n3"],
    "udpu-one-way": ["CLU022 n2 n3"],
    "stopped-with-cib": ["RUN017 n3", "FEN001 n1 n2 n3"],
}


def first(diagnosis):
    return diagnosis.report.findings[0].finding


@pytest.mark.parametrize("order", ["n1 n2 n3", "n3 n1 n2", "n2 n3 n1"])
@pytest.mark.parametrize("name", EXPECTED)
def test_causes(name, order):
    nodes = recorded(name)
    assert causes(diagnosed({one: nodes[one] for one in order.split()})) == EXPECTED[name]


def test_json_says_where_and_whom():
    found = document(diagnosed(recorded("firewall-and-stopped")).report)["findings"]
    said = {f["code"]: (f["on"], f["affects"], f["follows_from"]) for f in found}
    assert said["FW001"] == (["n2"], ["n1"], None)
    assert said["RUN029"] == (["n1", "n2"], [], "RUN017")


def test_the_lost_direction():
    assert "from n1 and n3 do not reach n2" in first(diagnosed(recorded("one-way"))).message


def test_a_key_that_was_copied_without_a_restart():
    fix = first(diagnosed(recorded("other-running-key"))).fix
    assert "restart the cluster services on n2" in fix.title


def test_nodes_known_by_other_names():
    nodes = {f"{name}.example.com": one for name, one in recorded("other-key").items()}
    assert causes(diagnosed(nodes)) == ["CLU002 n3.example.com"]


def test_a_firewall_does_not_explain_a_third_node_that_is_off():
    found = diagnosed(recorded("firewall-and-stopped"), off=["n3"])
    assert sorted(causes(found)) == ["FW001 n2", "RUN029 n3"]


@pytest.mark.parametrize(("origin", "blamed"), [("n3", "RUN029 n3"), ("", "RUN029 n1 n2")])
def test_a_node_that_reaches_nobody_suspects_itself(origin, blamed):
    assert causes(diagnosed(recorded("cut-off"), ["n1", "n2"], origin)) == [blamed]


@pytest.mark.parametrize("edited", ["n1", "n2"])
def test_of_two_files_the_one_that_does_not_run_is_blamed(edited):
    nodes = recorded("healthy")
    conf = nodes[edited]["texts"]["corosync.conf"]
    conf["text"] = conf["text"].replace("token: 1000", "token: 7000")
    found = diagnosed(nodes, off=["n3"])
    assert sorted(causes(found)) == [f"CLU001 {edited}", f"RUN061 {edited}"]
    assert first(found).at.source.name.startswith(edited)


def test_of_two_keys_neither_is_blamed_alone():
    assert causes(diagnosed(recorded("other-key"), off=["n2"]))[0] == "CLU002 n1 n3"


def test_a_clock_that_is_hours_ahead_hides_no_other_fault():
    nodes = recorded("cut-off")
    for name, ahead in (("n1", 7200), ("n2", 0), ("n3", 0)):
        nodes[name]["facts"]["ClockOffset"] = {"seconds": ahead, "error": 0.01}
        nodes[name]["facts"]["Log"]["now"] += ahead
    assert causes(diagnosed(nodes)) == ["CLU022 n3", "CLU021 n1"]


def test_links_seen_at_different_times_are_not_compared():
    nodes = recorded("cut-off")
    nodes["n1"]["facts"]["Log"]["now"] += 7200
    found = diagnosed(nodes)
    assert causes(found) == ["RUN029 n3", "RUN029 n1 n2"]
    assert "CLU022" in {one.code for one in found.report.skipped}


@pytest.mark.parametrize(("epoch", "reported"), [(0, False), (999, True)])
def test_the_cib_of_a_stopped_node_only_counts_if_it_is_the_newest(epoch, reported):
    nodes = recorded("stopped-with-cib")
    cib = nodes["n3"]["texts"]["cib.xml"]
    text = cib["text"].replace('name="stonith-enabled"', 'name="stonith-enabeld"')
    cib["text"] = re.sub(r' epoch="\d+"', f' epoch="{epoch}"', text)
    assert ("PCM002 n3" in causes(diagnosed(nodes))) is reported


def test_a_reinstalled_node():
    nodes = recorded("firewall-and-stopped")
    nodes["n3"]["texts"]["corosync.conf"] = {"unknown": "corosync.conf does not exist"}
    nodes["n3"]["facts"]["Stack"]["configured"] = False
    assert causes(diagnosed(nodes)) == ["CLU028 n3", "FW001 n2"]


def test_a_link_to_a_node_that_cannot_be_asked():
    assert set(causes(diagnosed(recorded("one-way"), off=["n2"]))) == {"RUN073 n2"}
