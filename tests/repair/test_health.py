"""What counts as worse, and what the user has accepted."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.snapshot import NodeText, pacemaker_of
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.repair.health import (
    Approval,
    Health,
    LiveLoss,
    LossKind,
    NodeHealth,
    ResourceHealth,
    losses,
)
from hadoctor.repair.step import Disruption
from hadoctor.target import DEFAULTS

CIB = """<cib validate-with="pacemaker-3.0" epoch="1" admin_epoch="0" num_updates="0"><configuration>
<crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>{fencing}</resources>
<constraints/></configuration><status>
<tickets><ticket_state id="site" granted="{granted}"/></tickets></status></cib>"""
DEVICE = """<primitive id="power" class="stonith" type="fence_dummy"><instance_attributes id="p">
<nvpair id="h" name="pcmk_host_list" value="n1 n2"/></instance_attributes></primitive>"""
MEMBER = NodeHealth(frozenset({"corosync", "pacemaker"}), 2, True, {(2, 0): True, (2, 1): True})


def running(
    on: str = "n1", *, granted: str = "true", fencing: str = DEVICE, standby: bool = False
) -> Health:
    cib = CIB.format(granted=granted, fencing=fencing).encode()
    nodes = (NodeState("n1", online=True), NodeState("n2", online=True, standby=standby))
    app = ResourceState(
        "app", "ocf:heartbeat:Dummy", "Started" if on else "Stopped", (*on.split(),)
    )
    cluster = ClusterState("n1", nodes=nodes, resources=(app,))
    return Health(
        {"n1": MEMBER}, ResourceHealth(cluster, cib, pacemaker_of(NodeText("cib", cib), DEFAULTS))
    )


def with_node(**changes: object) -> Health:
    return running()._replace(nodes={"n1": MEMBER._replace(**changes)})


@pytest.mark.parametrize(
    ("after", "kinds"),
    [
        (running(), set()),
        (running("n2"), {LossKind.MOVE}),
        (running(""), {LossKind.OUTAGE}),
        (running(granted="false"), {LossKind.TICKET}),
        (running(fencing=""), {LossKind.FENCING}),
        (running(fencing=DEVICE.replace("n1 n2", "n1")), {LossKind.FENCING}),
        (running(standby=True), {LossKind.PAUSE}),
        (with_node(members=1), {LossKind.MEMBER}),
        (with_node(quorate=False), {LossKind.MEMBER}),
        (with_node(daemons=frozenset({"corosync"})), {LossKind.MEMBER}),
        (with_node(links={(2, 0): True, (2, 1): False}), {LossKind.LINK}),
        (with_node(links={}), {LossKind.LINK}),
        (with_node(links={}, without_knet=True), set()),
    ],
)
def test_each_way_to_be_worse(after: Health, kinds: set[LossKind]) -> None:
    assert {loss.kind for loss in losses(running(), after)} == kinds


@pytest.mark.parametrize(
    "after", [running()._replace(nodes={}), running()._replace(resources=Unknown("no answer"))]
)
def test_what_can_no_longer_be_seen_is_lost(after: Health) -> None:
    assert [loss.kind for loss in losses(running(), after)] == [LossKind.MEMBER]


@pytest.mark.parametrize(
    "before", [running(""), running(granted="false"), running(fencing=""), with_node(members=1)]
)
def test_a_recovery_is_no_loss(before: Health) -> None:
    assert list(losses(before, running())) == []


def test_a_failover_covers_any_move_but_only_the_outages_that_were_shown() -> None:
    move, outage = LiveLoss(LossKind.MOVE, "app", ""), LiveLoss(LossKind.OUTAGE, "app", "")
    assert not Approval(Disruption.RESTART).covers(move)
    assert Approval(Disruption.FAILOVER).covers(move)
    assert not Approval(Disruption.FAILOVER).covers(outage)
    shown = Approval(Disruption.FAILOVER, frozenset({outage}))
    assert shown.covers(outage)
    assert not shown.covers(outage._replace(subject="db"))


def test_resources_that_could_not_be_read_before_are_not_as_before() -> None:
    before = running()._replace(resources=Unknown("cibadmin timed out"))
    assert [loss.kind for loss in losses(before, running())] == [LossKind.UNCHECKED]
