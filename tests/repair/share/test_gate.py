"""The gate judges the state in which only this node has changed, and the runner obeys it."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.repair.health import LossKind
from hadoctor.repair.jobs import stops_cluster
from hadoctor.repair.rollout import steps
from hadoctor.repair.rollout.actions import CONF, PACEMAKER, Reload
from hadoctor.repair.rollout.record import RunState
from hadoctor.repair.rollout.run import predict_undo, read_runs, run_rollout, undo_run
from hadoctor.repair.share_gate import gate_for
from hadoctor.repair.simulation import Simulation
from hadoctor.repair.step import Disruption
from tests.repair.changes import edit, restart, start
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import QDEVICE, TWO_NODE, Cluster, conf
from tests.repair.fake_sessions import FakeSessions
from tests.repair.tables import assert_objects, table

from .nodes import (
    OTHER_TOKEN,
    OTHER_TRANSPORT,
    SOUND,
    WITHOUT_TWO_NODE,
    members,
    serving_alone,
    share,
    stopped,
    with_file,
    without_quorum,
)

RELOAD = Reload("n1")
ADD_TWO_NODE = (edit("1", SOUND, WITHOUT_TWO_NODE), RELOAD)
NEW_TRANSPORT = edit("1", OTHER_TRANSPORT, SOUND)
REJECTED = conf(2, f"{TWO_NODE}, {QDEVICE}")


@pytest.fixture(autouse=True)
def no_resource_is_simulated(monkeypatch, clock):
    monkeypatch.setattr(Simulation, "_live_state", None)
    monkeypatch.setattr(steps, "time", clock)


def predict(cluster, *actions):
    return gate_for(cluster.access, share(*actions)).rollout(share(*actions))


@table("cluster, actions, objection", {
    "a member gets two_node": (members(""), ADD_TWO_NODE, ""),
    "a member gets a timer": (members(), (edit("1", OTHER_TOKEN, SOUND), RELOAD), ""),
    "a member reloads a transport": (members(), (NEW_TRANSPORT, RELOAD), "could be cut off"),
    "a member only stores it": (members(), (NEW_TRANSPORT,), "could be cut off"),
    "a stopped node stores it": (stopped(), (NEW_TRANSPORT,), ""),
    "the other node was shut down": (without_quorum(n2_is_lost=False), ADD_TWO_NODE, ""),
    "the other node is lost": (without_quorum(n2_is_lost=True), ADD_TWO_NODE, "could get quorum"),
    "a member restarts": (members(), (restart("1"),), "n1 is a member"),
    "a node that is alone restarts": (serving_alone(), (restart("1"),), ""),
    "it has SBD": (serving_alone().on("1", also="sbd"), (restart("1"),), "SBD could reset"),
    "its members are unknown":
        (serving_alone().on("1", hangs="corosync-quorumtool"), (restart("1"),), "cannot check"),
    "a stopped node starts": (stopped(), (start("1"),), ""),
    "its file is invalid": (with_file(stopped(), REJECTED), (start("1"),), "would reject"),
})  # fmt: skip
def test_what_one_node_may_do_alone(cluster, actions, objection):
    assert_objects(predict(cluster, *actions).objections, objection)


def test_a_restart_announces_its_outage_and_is_no_stop_of_all_nodes():
    prediction = predict(serving_alone(), restart("1"))
    assert [loss[:2] for loss in prediction.losses] == [(LossKind.OUTAGE, "app")]
    assert "OUTAGE of app until n2 has joined" in prediction.lines
    assert not stops_cluster(share(restart("1")))
    assert stops_cluster(share(restart("1"))._replace(peers=()))


def test_only_quorum_without_the_other_node_is_a_risk():
    assert "without it" in predict(without_quorum(n2_is_lost=False), *ADD_TWO_NODE).risk
    assert not predict(members(""), *ADD_TWO_NODE).risk


@table("cluster, before, line", {
    "corosync is stopped": (stopped(""), WITHOUT_TWO_NODE, "does not use this file until it starts"),
    "it has the settings": (with_file(members(), OTHER_TOKEN), OTHER_TOKEN, "already runs with"),
})  # fmt: skip
def test_a_file_is_not_said_to_be_in_use_unless_it_is(cluster, before, line):
    assert line in predict(cluster, edit("1", SOUND, before)).lines[0]


def carry_out(cluster, *actions):
    sessions = FakeSessions(cluster)
    accepted = predict(cluster, *actions).approval(Disruption.FAILOVER)
    outcome = run_rollout("a title", share(*actions), sessions, accepted, [].append, lambda: "")
    assert outcome.state is RunState.DONE, outcome
    assert all(line.startswith("n1: ") or line.endswith("records") for line in sessions.log)
    return sessions


@table("cluster, action", {
    "after a restart": (serving_alone(), restart("1")),
    "after a start": (stopped(n2_runs=False), start("1")),
})  # fmt: skip
def test_pacemaker_waits_for_the_other_node(cluster, action):
    sessions = carry_out(cluster, action)
    assert not cluster.nodes["n1"].runs(PACEMAKER)
    assert [line for line in sessions.log if "arm" in line][-1] == "n1: arm_start pacemaker 2"


@table("cib, yields", {
    "with resources": (b"<cib><primitive/></cib>", False),
    "without": (b"<cib/>", True),
})  # fmt: skip
def test_pacemaker_starts_after_a_join_but_an_empty_cib_does_not_go_first(cib, yields, clock):
    cluster = stopped().on("1", files={CIB_PATH: cib})
    sessions, moments = FakeSessions(cluster), []
    sessions.after("start pacemaker", lambda: moments.append(clock.elapsed))
    accepted = predict(cluster, start("1")).approval(Disruption.FAILOVER)
    run_rollout("a title", share(start("1")), sessions, accepted, [].append, lambda: "")
    assert [moment >= steps.HEAD_START for moment in moments] == [yields]


def test_an_undo_restores_and_reloads_the_file():
    cluster = members("")
    sessions = carry_out(cluster, *ADD_TWO_NODE)
    node = cluster.nodes["n1"]
    assert node.loaded == SOUND
    (run,) = read_runs(sessions)
    prediction = predict_undo(run, sessions)
    assert not prediction.objections
    undo_run(run, sessions, prediction.approval(Disruption.RELOAD), [].append)
    assert node.loaded == node.files[CONF] == WITHOUT_TWO_NODE


def test_an_undo_does_not_restart_a_node_that_has_joined():
    cluster = with_file(Cluster("1|2", quorum=TWO_NODE), OTHER_TRANSPORT)
    sessions = carry_out(cluster, restart("1", edit("1", SOUND, OTHER_TRANSPORT)))
    (run,) = read_runs(sessions)
    assert not predict_undo(run, sessions).objections
    cluster.on("1", side=1)
    assert_objects(predict_undo(run, sessions).objections, "n1 is a member")
