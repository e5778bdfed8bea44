"""The gate judges the state in which only this node has changed, and the runner obeys it."""

from __future__ import annotations

import pytest

from hadoctor.repair.apply.run import predict_undo, read_runs, run_rollout, undo_run
from hadoctor.repair.gate.jobs import stops_cluster
from hadoctor.repair.gate.local_rollout_gate import gate_for
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.work.actions import CONF, PACEMAKER, Reload
from hadoctor.repair.work.step import Disruption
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
NEW_TOKEN = (edit("1", OTHER_TOKEN, SOUND), RELOAD)
NEW_TRANSPORT = edit("1", OTHER_TRANSPORT, SOUND)
REJECTED = conf(2, f"{TWO_NODE}, {QDEVICE}")


@pytest.fixture(autouse=True)
def no_resource_is_simulated(monkeypatch, clock):
    monkeypatch.setattr(Simulation, "_live_state", None)


def predict(cluster, *actions):
    return gate_for(cluster.access, share(*actions)).rollout(share(*actions))


@table("cluster, actions, objection", {
    "a member stores two_node": (members(""), ADD_TWO_NODE[:1], ""),
    "a member reloads it": (members(""), ADD_TWO_NODE, "not all of them could be read"),
    "a member reloads a timer": (members(), NEW_TOKEN, "not all of them could be read"),
    "a node that is alone reloads it": (serving_alone(), NEW_TOKEN, ""),
    "a member reloads a transport": (members(), (NEW_TRANSPORT, RELOAD), "could be cut off"),
    "a member only stores it": (members(), (NEW_TRANSPORT,), "could be cut off"),
    "a stopped node stores it": (stopped(), (NEW_TRANSPORT,), ""),
    "the other node was shut down": (without_quorum(n2_is_lost=False), ADD_TWO_NODE, "could get quorum"),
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


@table("quorum, starts", {"they have quorum": ("Yes", True), "they do not": ("No", False)})
def test_pacemaker_waits_for_quorum_although_the_other_node_is_there(quorum, starts):
    cluster = stopped()
    node = cluster.nodes["n1"]
    answer = node.run

    def run_program(*command, limit=0):
        result = answer(*command)
        return result._replace(out=result.out.replace("Quorate: Yes", f"Quorate: {quorum}"))

    node.run = run_program
    carry_out(cluster, start("1"))
    assert node.runs(PACEMAKER) is starts


def test_an_undo_restores_and_reloads_the_file():
    cluster = serving_alone()
    sessions = carry_out(cluster, *NEW_TOKEN)
    node = cluster.nodes["n1"]
    assert node.loaded == OTHER_TOKEN
    (run,) = read_runs(sessions)
    prediction = predict_undo(run, sessions)
    assert not prediction.objections
    undo_run(run, sessions, prediction.approval(Disruption.RELOAD), [].append)
    assert node.loaded == node.files[CONF] == SOUND


def test_an_undo_does_not_restart_a_node_that_has_joined():
    cluster = with_file(Cluster("1|2", quorum=TWO_NODE), OTHER_TRANSPORT)
    sessions = carry_out(cluster, restart("1", edit("1", SOUND, OTHER_TRANSPORT)))
    (run,) = read_runs(sessions)
    assert not predict_undo(run, sessions).objections
    cluster.on("1", side=1)
    assert_objects(predict_undo(run, sessions).objections, "n1 is a member")
