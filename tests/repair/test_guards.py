"""What forbids a stop or a start."""

from __future__ import annotations

import pytest

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.facts.node.running import QuorumState, Voter
from hadoctor.repair import gate
from hadoctor.repair.prediction import QuorumModel
from hadoctor.repair.rollout.actions import Need, Require, Start, WhileStopped
from hadoctor.repair.status import ClusterStatus, NodeAccess, NodeStatus, PacemakerStatus
from tests.collect.probe.frozen import Frozen

UNITS = ("corosync", "pacemaker")
N1 = WhileStopped(("n1",), UNITS)
VIP = ResourceState("vip", "ocf:heartbeat:IPaddr2", "Started", ("n1",))
DLM = VIP._replace(id="dlm", agent="ocf:pacemaker:controld")


def part(
    ids: str, needed: int, *flags: str, device: str = "", also: str = "", **cluster: object
) -> dict[str, NodeStatus]:
    """One partition. `device`: its state on each node; `also`: more daemons."""
    voters = [Voter(int(one), 1, device) for one in ids] + [Voter(0, 1)] * bool(device)
    nodes = tuple(NodeState(f"n{one}", online=True, id=one) for one in ids)
    state = ClusterState(f"n{ids[0]}", nodes=nodes)._replace(**cluster)  # type: ignore[arg-type]  # any field
    quorum = QuorumState(
        len(voters) >= needed, ring=ids, quorum=needed, flags=flags, voters=tuple(voters)
    )
    running = frozenset((*UNITS, *also.split()))
    return {
        f"n{one}": NodeStatus(
            running, quorum._replace(nodeid=int(one)), PacemakerStatus(state, "S_IDLE")
        )
        for one in ids
    }


def stop(
    nodes: dict[str, NodeStatus], action: WhileStopped = N1, *, maintenance: bool = False
) -> str:
    status, access = ClusterStatus(nodes, {}), NodeAccess(lambda _: Frozen({}), {}, {})
    votes = QuorumModel(access, status).stop(action.nodes, action.units)
    return "; ".join((*votes, *gate.stop_objections(status, action, maintenance=maintenance)))


@pytest.mark.parametrize(
    "nodes",
    [
        part("123", 2),
        part("12", 1, "2Node", "WaitForAll"),
        part("12", 2, "Qdevice", device="A,V,NMW"),
        part("1", 2) | part("23", 2),
        part("1", 2) | part("2", 2),
    ],
)
def test_quorum_holds_or_was_lost_before(nodes: dict[str, NodeStatus]) -> None:
    assert stop(nodes) == ""


@pytest.mark.parametrize(
    "nodes",
    [
        part("12", 2),
        part("12", 2, "LastManStanding"),
        part("12", 2, "AutoTieBreaker"),
        part("12", 2, "Qdevice", device="A,NV,NMW"),
        part("12", 2, "Qdevice", device="NA,V,NMW"),
        part("12", 2) | {"n3": NodeStatus()},
    ],
)
def test_quorum_would_be_lost(nodes: dict[str, NodeStatus]) -> None:
    assert stop(nodes) == "without n1, n2 would lose quorum: 1 of 2 required votes"


def test_a_member_that_hangs_still_has_its_vote() -> None:
    nodes = part("12", 2)
    nodes["n1"] = nodes["n1"]._replace(quorum=Unknown("no answer"))
    assert "n2 would lose quorum" in stop(nodes)
    assert stop(nodes, WhileStopped(("n2",), UNITS)) == "cannot check quorum on n1: no answer"


def test_all_nodes_stop_together() -> None:
    assert stop(part("12", 2), WhileStopped(("n1", "n2"), UNITS)) == ""


def test_the_quorum_device_has_the_deciding_vote() -> None:
    restart = WhileStopped(("n1",), ("corosync-qdevice",))
    assert stop(part("12", 2, device="A,V"), restart) == ""
    assert "n1 would lose quorum" in stop(part("1", 2, device="A,V"), restart)


def test_two_nodes_need_a_disk_for_sbd() -> None:
    nodes = part("12", 1, "2Node", also="sbd")
    assert "the watchdog would reset n2" in stop(nodes)
    assert stop({name: one._replace(disks=("/dev/sdb",)) for name, one in nodes.items()}) == ""


def test_resources_that_cannot_stay_behind() -> None:
    assert stop(part("123", 2, resources=(VIP,)), maintenance=True) == ""
    with_sbd = part("123", 2, also="sbd", resources=(VIP,))
    with_dlm = part("123", 2, also="dlm_controld", resources=(DLM,))
    assert (stop(with_sbd), stop(with_dlm)) == ("", "")
    assert "SBD might reset n1" in stop(with_sbd, maintenance=True)
    assert "'dlm' needs corosync" in stop(with_dlm, maintenance=True)
    assert "'dlm' needs corosync" in stop(part("123", 2, resources=(DLM._replace(managed=False),)))
    assert "outside Pacemaker" in stop(part("123", 2, also="dlm_controld"))
    assert "blocked" in stop(part("123", 2, resources=(VIP._replace(blocked=True),)))


def test_corosync_never_stops_under_pacemaker() -> None:
    assert "pacemaker runs on n1" in stop(part("123", 2), WhileStopped(("n1",), ("corosync",)))


def test_a_stuck_node_may_be_pending_but_not_unclean() -> None:
    def why(state: NodeState, *excused: str) -> list[str]:
        nodes = part("2", 1, nodes=(state, NodeState("n2", online=True)))
        return list(gate.why_not_idle(ClusterStatus(nodes, {}), excused))

    one = NodeState("n1", online=True)
    assert why(one._replace(pending=True)) == ["node 'n1' is pending"]
    assert why(one._replace(pending=True), "n1") == []
    assert why(one._replace(unclean=True), "n1") == ["node 'n1' is unclean"]


def test_the_first_pacemaker_needs_all_members() -> None:
    down = {"n1": NodeStatus(), "n2": NodeStatus(), "n3": NodeStatus()}
    assert not any(gate.start_objections(ClusterStatus(down, {}), Start(("n1", "n2", "n3"), UNITS)))
    assert "fence n3" in next(
        gate.start_objections(ClusterStatus(down, {}), Start(("n1", "n2"), UNITS))
    )
    assert "fence n4" in next(
        gate.start_objections(ClusterStatus(down, {"n4": "off"}), Start((*down,), UNITS))
    )
    assert not any(
        gate.start_objections(ClusterStatus(down | part("23", 2), {}), Start(("n1",), UNITS))
    )


def test_a_node_with_quorum_of_its_own_has_not_joined() -> None:
    split = ClusterStatus(part("1", 1, "2Node") | part("2", 1, "2Node"), {})
    assert list(gate.why_not_joined(split, ["n1"])) == ["n1 did not join n2"]
    assert not any(gate.why_not_joined(ClusterStatus(part("12", 2) | part("3", 2), {}), ["n1"]))


def test_requirements() -> None:
    view = ClusterStatus(part("12", 2) | part("3", 2) | {"n4": NodeStatus()}, {})

    def holds(need: Need, *nodes: str) -> bool:
        return not any(gate.unmet_requirement(view, Require(need, nodes)))

    assert [holds(Need.MEMBERS, "n1", one) for one in ("n2", "n3", "n4")] == [True, False, False]
    assert [holds(Need.OUTSIDE, one) for one in ("n2", "n3", "n4")] == [False, True, True]
    assert [holds(Need.DOWN, one) for one in ("n3", "n4")] == [False, True]
