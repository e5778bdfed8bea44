"""Each row is decided by one alternative of a guard about what a joining node takes over."""

from __future__ import annotations

import pytest

from hadoctor.diagnosis.stop import ResourceChange
from hadoctor.diagnosis.stop.takeover import TakeoverJudge
from hadoctor.repair.gate.handover import blind_promotions, predict_takeover
from hadoctor.repair.gate.joining_attributes import with_attributes_of_peers, with_equal_attributes
from hadoctor.repair.observe.health import resource_health
from hadoctor.scheduler import cib_xml
from tests.repair.fake_cluster import DATABASE, Cluster
from tests.repair.tables import table

from .test_join_effects import NEEDS_UPLINK, WEB, diagnosis_of


def state_of(cluster):
    return resource_health(cluster.access, cluster.status)


@table("agent, action, is_current, needs_person", {
    "its state is unknown": (DATABASE.agent, "promote", None, True),
    "it is stale": (DATABASE.agent, "promote", False, True),
    "it is current": (DATABASE.agent, "promote", True, False),
    "it keeps no data": ("ocf:pacemaker:Stateful", "promote", None, False),
    "a replica moves": (DATABASE.agent, "move", None, False),
})  # fmt: skip
def test_which_change_may_lose_writes(monkeypatch, agent, action, is_current, needs_person):
    change = ResourceChange("db", action, ("n2",), replica_current=is_current)
    monkeypatch.setattr(TakeoverJudge, "change", lambda *_, **__: change)
    database = DATABASE._replace(agent=agent)
    old = Cluster("12").running(database).on("2", attributes={"master-db": "100"})
    new = Cluster("12").running(database._replace(promoted="2"))
    prediction = predict_takeover(state_of(old), state_of(new), diagnosis_of(old.nodes["n2"]))
    assert prediction.needs_person is needs_person


@pytest.mark.parametrize("is_stopped", [True, False])
def test_the_way_around_a_promotion_by_a_stale_score(is_stopped):
    redis = DATABASE._replace(agent="ocf:heartbeat:redis")
    old = state_of(Cluster("12").running(redis).on("2", attributes={"master-db": "1001"}))
    if is_stopped:
        running = tuple(item for item in old.cluster.resources if "n2" not in item.nodes)
        old = old._replace(cluster=old.cluster._replace(resources=running))
    new = state_of(Cluster("12").running(redis._replace(promoted="2")))
    (risk,) = blind_promotions(old, new)
    assert ("--node=n2 --lifetime=reboot --name=master-db --delete" in risk.way_out) is is_stopped
    assert ("--name=db_REPL_INFO --update=n1" in risk.way_out) is is_stopped
    (guessed,) = blind_promotions(old, new, is_assumed=True)
    assert guessed.way_out == ""


@table("first, third, assumed", {
    "the first is higher": ("1000", "900", "1000"),
    "the last is higher": ("900", "1000", "1000"),
    "a word counts as 0": ("down", "1", "1"),
})  # fmt: skip
def test_a_joining_node_gets_the_highest_value(first, third, assumed):
    cluster = Cluster("123").running(WEB).having(constraints=NEEDS_UPLINK)
    cluster.on("1", attributes={"uplink": first}).on("3", attributes={"uplink": third})
    cib = with_attributes_of_peers(state_of(cluster), ["n2"])
    assert cib_xml.attributes(cib, "n2") == {"uplink": assumed}


ON_N2 = '<expression id="name" attribute="#uname" operation="eq" value="n2"/></rule>'


@table("constraint, is_lifted", {
    "a ban by a transient attribute": (NEEDS_UPLINK, True),
    "it also names a node": (NEEDS_UPLINK.replace("</rule>", ON_N2), False),
    "a preference": (NEEDS_UPLINK.replace("-INFINITY", "100"), False),
    "its score is an attribute": (NEEDS_UPLINK.replace('score="-INFINITY', 'score-attribute="uplink'), False),
})  # fmt: skip
def test_only_a_ban_that_treats_all_nodes_alike_is_lifted(constraint, is_lifted):
    state = state_of(Cluster("12").running(WEB).having(constraints=constraint))
    expected = cib_xml.with_neutral_rules(state.cib, ["ban"] if is_lifted else [])
    assert with_equal_attributes(state.cib, state.pacemaker) == expected
