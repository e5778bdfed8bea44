"""Each row is decided by one alternative of the conditions for announcing an address."""

from __future__ import annotations

from hadoctor.collect.snapshots import Snapshots
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.repair.observe.address_copies import doubled_addresses, due_announcements
from tests.repair.tables import table

from .fakes import node_result
from .test_announcements import ADDRESS, VIP, node, seen

OFF = Unreachable(name="n1", kind=ConnectionFailure.OFF, why="it is off")


def with_facts(snapshots, facts):
    members = (
        item._replace(inputs=(item.subject._replace(facts=item.facts.with_(facts)),))
        for item in snapshots.members
    )
    return snapshots._replace(members=tuple(members))


def announcers(before, after, affected=("vip",)):
    return [item.node for item in due_announcements(before, after, affected)]


def apart(holders, *names, **site):
    return seen(holders, names or ("n1", "n2"), is_joined=False, **site)


def over_ssh(*unreachable):
    members = (node("n2", "n2", is_joined=False),)
    return Snapshots(members, ssh_results=[node_result("n2")], unreachable=unreachable)


@table("snapshots, is_doubled", {
    "a rival may have it too": (apart("n2", "n2"), True),
    "only the rival may have it": (apart("", "n2"), False),
    "ssh has missed a node": (over_ssh(OFF), True),
    "ssh has reached all nodes": (over_ssh(), False),
    "its agent cannot announce it": (apart("n1 n2", crm=VIP.replace("IPaddr2", "Dummy")), False),
})  # fmt: skip
def test_which_address_may_be_doubled(snapshots, is_doubled):
    assert doubled_addresses(snapshots, ["vip"]) == [ADDRESS] * is_doubled


@table("before, after, expected", {
    "one copy has gone without a join": (apart("n1 n2"), apart("n1"), ["n1"]),
    "a third node has started it": (apart("n1 n2"), seen("n3", ("n1", "n2", "n3"), is_joined=True), []),
    "this node never had it": (apart("", "n2"), seen("n1", ["n2"], is_joined=True), []),
    "both copies have gone to an unseen node": (apart("n1 n2"), apart("", "n2"), [""]),
})  # fmt: skip
def test_which_node_announces(before, after, expected):
    assert announcers(before, after) == expected


@table(
    "is_sample, expected", {"a member": (False, [""]), "it ran the package's sample": (True, [])}
)
def test_a_new_node_has_never_shared_its_address(monkeypatch, is_sample, expected):
    monkeypatch.setattr(RunningMap, "is_package_sample", is_sample)
    assert announcers(apart("n2", "n2"), apart("", "n2")) == expected


def test_the_holder_is_the_node_of_the_address_and_not_of_another_resource():
    places = {"web": "n3", "vip": "n1"}
    resources = tuple(ResourceState(id_, "", "Started", (name,)) for id_, name in places.items())
    state = {ClusterState: ClusterState("n2", resources=resources)}
    after = with_facts(seen("n1", ["n2"], is_joined=True), state)
    assert announcers(apart("n2", "n2"), after) == ["n1"]
