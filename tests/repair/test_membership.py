"""The advice if nodes are missing and this node does not show why."""

from __future__ import annotations

import re

import pytest

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.command import commands_in
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState, Voter
from hadoctor.repair.plan.node_plan import Plan
from tests.collect.probe.worlds import ADDRESSES, CONF, world
from tests.diagnosis.recorded import alone

from .planned import planned

PATH = "/etc/corosync/corosync.conf"
COMPARE = f"  sha256sum {PATH}    # must show the same on each node"
GONE = RunningMap(
    {
        "nodelist.local_node_pos": "0",
        **{f"nodelist.node.{n}.nodeid": str(n + 1) for n in (0, 1)},
        **{f"nodelist.node.{n}.name": name for n, name in enumerate(("alpha", "beta"))},
        **{f"nodelist.node.{n}.ring0_addr": f"10.0.0.{n + 1}" for n in (0, 1)},
        "runtime.members.1.status": "joined",
        "runtime.members.2.status": "left",
    }
)


def told(found: Plan) -> bool:
    return any(COMPARE in one.lines for one in found.procedures)


@pytest.mark.real
def test_the_nodes_are_compared() -> None:
    assert told(planned(world(), GONE, conf=CONF))


@pytest.mark.real
def test_packets_are_captured_on_the_port_of_their_link() -> None:
    conf = re.sub(r"ring0_addr: 10.0.0.(\d)", r"\g<0>\nring1_addr: 10.0.1.\1", CONF)
    running = RunningMap({**GONE.keys, "nodelist.node.1.ring1_addr": "10.0.1.2"})
    routes = Routes((Route(1, "10.0.1.1", "10.0.1.2", "eth1"),))
    found = planned(world(), running, routes, conf=conf)
    assert "host 10.0.1.2 and udp port 5406" in str(found.procedures)


@pytest.mark.real
def test_nobody_is_missing() -> None:
    """Without quorum because more votes are expected than exist: no node is called missing or down."""
    running = RunningMap({**GONE.keys, "runtime.members.2.status": "joined"})
    voters = (Voter(1, 1), Voter(2, 1))
    lost = QuorumState(False, nodeid=1, expected=5, total=2, quorum=3, voters=voters)
    found = planned(world(), running, lost, conf=CONF)
    assert [one for one in found.procedures if one.cures[0].code == "RUN002"] == []
    assert "--confirm" not in str(found.procedures)


def test_not_where_the_cause_is_known() -> None:
    assert not told(planned(world(), GONE, conf=CONF.replace("nodeid: 2", "nodeid: 1")))


@pytest.mark.real
def test_a_node_whose_address_is_in_doubt_may_be_alive() -> None:
    """The hosts file has another one, which may answer."""
    lost = QuorumState(False, nodeid=1, expected=2, total=1, quorum=2, voters=(Voter(1, 1),))
    for address, off in (("10.0.0.2", True), ("10.0.0.22", False)):
        hosts = f"{address} beta\n".encode()
        found = planned(
            world(), GONE, lost, Identity("alpha"), conf=CONF, hosts=hosts, addresses=ADDRESSES
        )
        assert told(found)
        assert ("powered off" in str(found.procedures)) is off


@pytest.mark.real
def test_packets_that_arrive_need_no_test_of_the_network() -> None:
    """The key or the crypto settings differ."""
    line = "rx: Unable to decrypt packet from 10.0.0.2:5405 (size 80)!"
    log = Log((Symptom("key-differs", 9, line, "journalctl", 90.0, 99.0),), now=100.0)
    found = planned(world(), GONE, log, conf=CONF)
    (procedure,) = [one for one in found.procedures if COMPARE in one.lines]
    assert [cure.code for cure in procedure.cures] == ["RUN010"]
    assert [command for step in procedure.steps for command in commands_in(step)] == [
        COMPARE.strip()
    ]
    assert procedure.steps[0].steps[0].node == "alpha and beta"


@pytest.mark.parametrize(
    ("status", "last", "severity"),
    [("joined", 80.0, "INFO"), ("joined", 99.0, "WARNING"), ("left", 80.0, "WARNING")],
)
def test_rejected_packets_are_past_once_the_node_has_joined(status, last, severity) -> None:
    log = Log((Symptom("key-differs", 9, "", "journalctl", 10.0, last),), now=100.0)
    running = RunningMap({**GONE.keys, "runtime.members.2.status": status})
    node = NodeSnapshot("node", 0.0, {}, {Log: log, RunningMap: running})
    (found,) = (one for one in alone(node).report.findings if one.code == "RUN037")
    assert found.severity.name == severity


@pytest.mark.real
@pytest.mark.parametrize(("state", "has_tests"), [("FAILED", False), ("STALE", True)])
def test_a_node_without_a_sign_of_life_gets_no_tests(state, has_tests) -> None:
    routes = Routes((Route(0, "10.0.0.1", "10.0.0.2", "eth0")._replace(neighbour_state=state),))
    found = planned(world(), GONE, routes, conf=CONF)
    assert told(found) is has_tests
    assert ("check its cable" in str(found.procedures)) is not has_tests
