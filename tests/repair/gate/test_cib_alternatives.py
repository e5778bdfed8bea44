"""Each row is decided by one alternative of a guard about the CIBs that meet at a join."""

from __future__ import annotations

from hadoctor.collect.probe.tasks.cib_backups import SCHEDULER_INPUTS
from hadoctor.repair.gate.cib_meeting import CibMeeting
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.prediction import Join, Risk
from hadoctor.repair.observe.cib_choice import read_cibs
from tests.repair.fake_cluster import POWER, TWO_NODE, Cluster
from tests.repair.tables import assert_objects, table

from .test_joins import OPEN_FIREWALL, SPLIT, START, cib, stopped


def cibs_of(cluster, names="n1 n2"):
    return read_cibs(cluster.access, cluster.status, names.split())


def concerns(cluster, names="n1 n2", unread=(), *, is_restart=False):
    return list(CibMeeting(cibs_of(cluster, names), unread, 2, is_restart).concerns())


NEW = {"by": "crmd", "node": "node1"}
NAMELESS = cib(5, "", **NEW).replace('<node id="1" uname="node1"/>', "")


@table("text, is_restart, is_refused", {
    "it is empty and foreign": (cib(5, "", **NEW), True, True),
    "nothing restarts": (cib(5, "", **NEW), False, False),
    "it has a resource": (cib(5, **NEW), True, False),
    "it knows the other node": (cib(5, "", by="crmd", node="n2"), True, False),
    "it knows no node": (NAMELESS, True, False),
})  # fmt: skip
def test_the_cib_of_another_cluster(text, is_restart, is_refused):
    found = concerns(stopped([text]), "n1", ["n2"], is_restart=is_restart)
    assert ["another cluster" in item.why for item in found] == [True] * is_refused


def test_a_wrong_cib_is_the_only_concern():
    cluster = stopped([cib(8, "app a")], [cib(8), cib(10, "app b", option="x", quorum=0)])
    (refusal,) = concerns(cluster)
    assert "only the CIB on n1 has a" in refusal.why


@table("other, is_asked", {
    "it has resources": (cib(9), True),
    "it is empty": (cib(9, ""), False),
    "it has the same edit": (cib(9, option="batch-limit"), False),
})  # fmt: skip
def test_an_edit_without_quorum_matters_if_it_replaces_something(other, is_asked):
    found = concerns(stopped([other], [cib(9), cib(10, option="batch-limit", quorum=0)]))
    assert [type(item) for item in set(found)] == [Risk] * is_asked


@table("history, is_edited", {
    "a later edit had quorum": ([cib(8), cib(9, quorum=0), cib(10)], False),
    "it has joined since": ([cib(8), cib(9, quorum=0), cib(9)], False),
    "an edit without quorum is the latest": ([cib(8), cib(9, quorum=0), cib(9, quorum=0)], True),
})  # fmt: skip
def test_an_edit_without_quorum(history, is_edited):
    (own,) = cibs_of(stopped(history), "n1")
    assert own.was_edited_without_quorum is is_edited


@table("latest, descends", {
    "a resource was deleted": (cib(9, "test"), True),
    "it was erased and filled": (cib(2, "test", admin=1), False),
    "only admin_epoch was raised": (cib(2, "app test", admin=1), True),
})  # fmt: skip
def test_an_erased_cib_descends_from_none(latest, descends):
    old, new = cibs_of(stopped([cib(8)], [cib(8), latest]))
    assert new.descends_from(old) is descends


@table("by, objection", {"a person": ("cibadmin", "cut off"), "Pacemaker": ("crmd", "")})
def test_who_has_edited_during_a_split_brain(by, objection):
    inputs = [cib(8), cib(8, status=SPLIT), cib(9, status=SPLIT, by=by)]
    files = {f"{SCHEDULER_INPUTS}/pe-warn-{n}": text.encode() for n, text in enumerate(inputs)}
    cluster = stopped([cib(8), cib(9)]).on("1", files=files)
    assert_objects(Gate(cluster.access, ["n1"]).repair("n1", START).objections, objection)


@table("cluster, has_services", {
    "its own empty CIB is in service": (Cluster("1|2", quorum=TWO_NODE), False),
    "it is not in service": (Cluster("1|2"), True),
    "it has only a fence device": (Cluster("1|2", quorum=TWO_NODE).running(POWER), False),
})  # fmt: skip
def test_whether_an_unread_node_may_have_services(cluster, has_services):
    prediction = Gate(cluster.access, ["n1"]).preconditions_of_steps("n1", OPEN_FIREWALL.steps)
    assert prediction.joins == (Join(has_services, ("n2",)),)
