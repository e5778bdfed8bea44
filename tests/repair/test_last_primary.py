"""What the agent's notes and the running replicas add to the history of a promotable resource."""

import xml.etree.ElementTree as ET

import pytest

from hadoctor.repair.gate.handover import starts_without_primary
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.observe.last_primary import DataAges, data_ages
from hadoctor.repair.work.step import Harm
from tests.repair.fake_cluster import APP, DATABASE, Cluster, nvset
from tests.repair.tables import table

# Each entry of a history is an operation and its time.
PRIMARY_AT_50 = [("start", 5), ("promote", 50)]
STOPPED_AT_30 = [("start", 5), ("stop", 30)]
ERASED_AT_60 = [("stop", 60)]


def health(cluster):
    return resource_health(cluster.access, cluster.status)


def without_primary(histories, noted="", running="", following="", nodes="12", synchronous=""):
    """The agent has `noted` that these nodes have the latest data, and that those are `following`."""
    database = DATABASE._replace(on=running, promoted="", parameters={"rep_mode": "sync"})
    cluster = Cluster(nodes).running(database)
    cluster = cluster.on(synchronous, attributes={"db-data-status": "STREAMING|SYNC"})
    cluster = cluster.on(following, attributes={"db-data-status": "STREAMING|ASYNC"})
    state = health(cluster.on(noted, attributes={"db-data-status": "LATEST"}))
    cib = ET.fromstring(state.cib)
    for history, entries in zip(cib.iter("lrm_resource"), histories, strict=True):
        history[:] = []
        for task, time in entries:
            result = {"rc-code": "0", "last-rc-change": str(time)}
            ET.SubElement(history, "lrm_rsc_op", result, operation=task)
    return state._replace(cib=ET.tostring(cib))


@table("histories, facts, newest, older", {
    "only the history is known": ([PRIMARY_AT_50, STOPPED_AT_30], {}, {"n1"}, {"n2"}),
    "the agent and the history name the same primary":
        ([PRIMARY_AT_50, STOPPED_AT_30], {"noted": "1"}, {"n1"}, {"n2"}),
    "the other still runs, and so has followed":
        ([PRIMARY_AT_50, [("start", 5)]], {"running": "2"}, {"n1"}, set()),
    "it has stopped in the second of the promotion":
        ([PRIMARY_AT_50, [("start", 5), ("stop", 50)]], {}, {"n1"}, {"n2"}),
    "a history is erased, but the agent knows":
        ([STOPPED_AT_30, ERASED_AT_60], {"noted": "2"}, {"n2"}, set()),
    "it names the node that the remaining history has as the primary":
        ([PRIMARY_AT_50, ERASED_AT_60], {"noted": "1"}, {"n1"}, set()),
    "the roles were swapped within one second":
        ([[("start", 5), ("demote", 50)], PRIMARY_AT_50], {"noted": "2"}, set(), set()),
    "there is no history, but the agent knows": ([[], []], {"noted": "2"}, {"n2"}, set()),
    "nothing is known": ([[], []], {}, set(), set()),
})  # fmt: skip
def test_which_nodes_have_the_newest_data(histories, facts, newest, older):
    assert data_ages(without_primary(histories, **facts), "db") == DataAges(newest, older)


@table("histories, facts, newest", {
    "the agent names the primary": ([[], []], {"noted": "1"}, {"n1"}),
    "the history names it": ([PRIMARY_AT_50, STOPPED_AT_30], {}, {"n1"}),
    "the primary is not known": ([[], []], {}, set()),
})  # fmt: skip
def test_a_follower_may_lack_the_last_writes(histories, facts, newest):
    state = without_primary(histories, following="2", **facts)
    assert data_ages(state, "db") == DataAges(newest, followers={"n2"})


@table("mode, status, newest", {
    "it is synchronous": ("sync", "STREAMING|SYNC", {"n1", "n2"}),
    "it has only just connected": ("sync", "STREAMING|ASYNC", {"n1"}),
    "the agent does not control the mode": ("async", "STREAMING|SYNC", {"n1"}),
})  # fmt: skip
def test_a_synchronous_replica_has_every_confirmed_write(mode, status, newest):
    database = DATABASE._replace(on="", promoted="", parameters={"rep_mode": mode})
    cluster = Cluster("12").running(database).on("1", attributes={"db-data-status": "LATEST"})
    state = health(cluster.on("2", attributes={"db-data-status": status}))
    assert data_ages(state, "db").newest == newest


REPLICA_SINCE_55 = [*PRIMARY_AT_50, ("monitor", 55)]


@table("histories, following, is_disputed", {
    "a cleanup has erased its successor's history": ([REPLICA_SINCE_55, ERASED_AT_60], "1", False),
    "it has not run as a replica since": ([PRIMARY_AT_50, ERASED_AT_60], "1", True),
    "the agent has not seen it follow": ([REPLICA_SINCE_55, ERASED_AT_60], "", True),
    "the other node was never promoted": ([REPLICA_SINCE_55, STOPPED_AT_30], "1", True),
})  # fmt: skip
def test_a_former_primary_that_has_become_a_replica(histories, following, is_disputed):
    ages = data_ages(without_primary(histories, noted="2", following=following), "db")
    assert (ages.newest, ages.rivals) == ((set(), {"n1", "n2"}) if is_disputed else ({"n2"}, set()))


@table("synchronous, newest", {"it was promoted": ("1", {"n1"}), "it was not": ("3", set())})
def test_a_disputed_note_about_a_synchronous_replica(synchronous, newest):
    histories = [PRIMARY_AT_50, ERASED_AT_60, ERASED_AT_60]
    state = without_primary(histories, noted="2", nodes="123", synchronous=synchronous)
    assert data_ages(state, "db").newest == newest


def test_an_outdated_note_is_noticed_although_a_third_node_has_no_history():
    state = without_primary([PRIMARY_AT_50, STOPPED_AT_30, []], noted="2", nodes="123")
    assert data_ages(state, "db") == DataAges(rivals={"n1", "n2"})


@table("histories, noted", {
    "the agent and the history name different nodes": ([PRIMARY_AT_50, STOPPED_AT_30], "2"),
    "the noted node's history begins after the other's promotion": ([PRIMARY_AT_50, ERASED_AT_60], "2"),
    "it has no history": ([PRIMARY_AT_50, []], "2"),
    "the agent names two": ([[], []], "12"),
})  # fmt: skip
@pytest.mark.parametrize("started", ["1", "2", "12"])
def test_evidence_that_disagrees_makes_any_choice_a_risk(histories, noted, started):
    state = without_primary(histories, noted=noted)
    after = without_primary(histories, noted=noted, running=started)
    risks = starts_without_primary(state, after, state).risks
    assert [(risk.harm, risk.needs_person) for risk in risks] == [(Harm.WRITES, True)]
    assert data_ages(state, "db") == DataAges(rivals={"n1", "n2"})


def test_a_resource_without_replicas_has_no_newest_data():
    assert data_ages(health(Cluster("12").running(APP)), "app") == DataAges()


@table("meta, expected", {
    "by default": ({"promotable": "true"}, True),
    "one is set": ({"promotable": "true", "promoted-max": "1"}, True),
    "two are allowed": ({"promotable": "true", "promoted-max": "2"}, False),
    "under the older name": ({"promotable": "true", "master-max": "2"}, False),
    "a plain clone": ({}, False),
})  # fmt: skip
def test_whether_only_one_replica_is_promoted(meta, expected):
    cluster = Cluster("12").running(DATABASE)
    usual = nvset("meta_attributes", "db-meta", {"promotable": "true"})
    cib = health(cluster).cib.decode().replace(usual, nvset("meta_attributes", "db-meta", meta))
    state = health(cluster.on("12", answers={"cibadmin --query": cib}))
    assert state.pacemaker.resources["db"].has_single_primary is expected
