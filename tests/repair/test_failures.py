"""Failures recorded by the cluster."""

from __future__ import annotations

import pytest

from hadoctor.engine import Report
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState, Failure, NodeState, ResourceState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.repair.plan.healthy_peers import peers_of
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler.cib_xml import with_attribute
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import resources
from tests.collect.probe.worlds import ADDRESSES, CONF, world
from tests.scheduler.verdict import available

from .decisions.fakes import finding
from .planned import commands, only, planned
from .planning import settled

pytestmark = pytest.mark.real

WEB = '<primitive id="web" class="ocf" provider="heartbeat" type="apache"/>'
IP = '<primitive id="ip" class="ocf" provider="heartbeat" type="Dummy"/>'
NODES = '<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>'
CIB = (
    '<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"'
    ' have-quorum="1">'
    '<configuration><crm_config><cluster_property_set id="p">'
    '<nvpair id="p-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>'
    f"<nodes/><resources>{WEB}</resources>"
    "<constraints/></configuration><status/></cib>"
)
AGENT = "/usr/lib/ocf/resource.d/heartbeat/apache"


def after_failure(code: int, mode: int = 0o755, task: str = "start") -> Plan:
    """`mode`: of the agent."""
    available.require()
    cluster = ClusterState(
        "n1",
        quorate=True,
        nodes=(NodeState("n1", online=True),),
        resources=(ResourceState("web", "ocf:heartbeat:apache", "Stopped"),),
        failures=(Failure("web", task, "n1", code),),
    )
    answers = {
        "cibadmin --query": settled(CIB),
        "crmadmin --status n1": "Controller on n1: S_IDLE\n",
    }
    stats = {AGENT: ("file", mode, "root", "root", 9, 0.0)}
    return planned(
        world(commands=answers, stats=stats),
        cluster,
        Identity("n1"),
        conf=CONF.replace("alpha", "n1"),
        addresses=ADDRESSES,
    )


@pytest.mark.parametrize(
    ("code", "automatic"), [(1, True), (2, False), (4, False), (5, False), (6, False)]
)
def test_only_a_person_clears_a_hard_error(code: int, automatic: bool) -> None:
    found = after_failure(code)
    assert only(found).title == "clear the failures of 'web' on n1"
    assert only(found).is_proposed != automatic
    assert [one.title for one in found.procedures] == (
        [] if automatic else ["get 'web' running again"]
    )


def test_a_hard_error_stays_if_a_copy_may_run() -> None:
    assert after_failure(5, task="monitor").repairs == ()


def after_failures_everywhere(resources: str) -> Plan:
    """'web' may run on no node. 'ip' runs on n2, which it prefers."""
    available.require()
    names = ("n1", "n2", "n3")
    preference = '<rsc_location id="l" rsc="ip" node="n2" score="100"/>'
    text = CIB.replace(WEB, resources).replace("<nodes/>", NODES)
    cib = settled(
        text.replace("<constraints/>", f"<constraints>{preference}</constraints>")
    ).encode()
    for name in names:
        cib = with_attribute(cib, name, "fail-count-web#start_0", "INFINITY")
    with Scheduler(60.0) as scheduler:
        idle = settle(scheduler, cib)
    cluster = idle.state._replace(
        dc="n1",
        quorate=True,
        failures=tuple(Failure("web", "start", name, 1) for name in names),
    )
    answers = {
        "cibadmin --query": idle.cib.decode(),
        "crmadmin --status n1": "Controller on n1: S_IDLE\n",
    }
    return planned(
        world(commands=answers),
        cluster,
        Identity("n1"),
        conf=CONF.replace("alpha", "n1"),
        addresses=ADDRESSES,
    )


def test_a_start_that_may_fail_again_may_move_its_group() -> None:
    repair = only(after_failures_everywhere(f'<group id="g">{IP}{WEB}</group>'))
    assert (repair.disruption, repair.affected) == (Disruption.FAILOVER, ("ip",))
    assert repair.preview[0] == "start web on n2"
    assert "if it fails again: move ip from n2 to n1" in repair.preview
    assert commands(repair)[0][-1] == "--node=n2"


def test_a_resource_by_itself_disturbs_nothing_if_it_fails_again() -> None:
    repair = only(after_failures_everywhere(IP + WEB))
    assert (repair.disruption, repair.affected, len(repair.preview)) == (Disruption.RESTART, (), 1)


def test_a_wrong_host_list_can_be_corrected_while_its_node_is_lost() -> None:
    device = (
        '<primitive id="fence" class="stonith" type="fence_virt"><instance_attributes id="p">'
        '<nvpair id="p-list" name="pcmk_host_list" value="n1 n2.example.com"/></instance_attributes>'
        "</primitive>"
    )
    cib = CIB.replace('"false"', '"true"').replace("</resources>", f"{device}</resources>")
    cib = cib.replace(
        "<nodes/>", '<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>'
    )
    nodes = NodeState("n1", online=True), NodeState("n2", online=False, unclean=True)
    plan = planned(world(), ClusterState("n1", quorate=True, nodes=nodes), cib=cib.encode())
    (lines,) = (work.lines for work in plan.procedures if work.cures[0].code == "FEN010")
    assert any("may fence n2 at once" in line for line in lines)
    assert not any("idle" in line for line in lines)


def test_an_agent_that_is_not_executable() -> None:
    for mode, count in ((0o644, 1), (0o755, 0)):
        (one,) = after_failure(4, mode).procedures
        assert one.lines.count(f"$ chmod 755 {AGENT}") == count


@pytest.mark.parametrize("is_lost", [True, False])
def test_only_a_person_starts_a_fence_device_for_a_lost_node(is_lost: bool) -> None:
    device = (
        '<primitive id="fence" class="stonith" type="fence_virt"><meta_attributes id="m">'
        '<nvpair id="m-role" name="target-role" value="Stopped"/></meta_attributes></primitive>'
    )
    cib = CIB.replace('"false"', '"true"').replace("</resources>", f"{device}</resources>")
    nodes = NodeState("n1", online=True), NodeState("n2", online=False, unclean=is_lost)
    plan = planned(world(), ClusterState("n1", quorate=True, nodes=nodes), cib=cib.encode())
    lines = [line for work in plan.procedures if "target-role" in work.title for line in work.lines]
    assert any("target-role" in repair.title for repair in plan.repairs) != is_lost
    assert any("may fence n2 at once" in line for line in lines) == is_lost
    assert not any("idle" in line for line in lines)


def plan_in_maintenance(address: str, holder: str, **options) -> Plan:
    """Returns the plan of n1, while the cluster believes that the holder has the floating address."""
    vip = (
        '<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i">'
        f'<nvpair id="i-ip" name="ip" value="{address}"/></instance_attributes></primitive>'
    )
    maintenance = '<nvpair id="p-m" name="maintenance-mode" value="true"/></cluster_property_set>'
    cib = settled(CIB.replace(WEB, vip).replace("<nodes/>", NODES))
    cluster = ClusterState(
        "n1",
        quorate=True,
        maintenance=True,
        nodes=(NodeState("n1", online=True, id="1"), NodeState("n2", online=True, id="2")),
        resources=(ResourceState("vip", "ocf:heartbeat:IPaddr2", "Started", (holder,)),),
    )
    return planned(
        world(commands={"crmadmin --status n1": "Controller on n1: S_IDLE\n"}),
        cluster,
        Identity("n1"),
        RunningMap({"runtime.votequorum.this_node_id": "1"}),
        conf=CONF.replace("alpha", "n1"),
        addresses=ADDRESSES,
        cib=cib.replace("</cluster_property_set>", maintenance).encode(),
        **options,
    )


@pytest.mark.parametrize(("address", "is_gone"), [("10.0.0.1", False), ("10.0.0.100", True)])
def test_only_a_person_ends_maintenance_over_a_failure_that_the_cluster_does_not_know(
    address: str, is_gone: bool
) -> None:
    plan = plan_in_maintenance(address, holder="n1")
    (repair,) = (repair for repair in plan.repairs if repair.title == "end maintenance mode")
    assert repair.is_proposed is is_gone
    assert any("may then restart vip" in work.why for work in plan.procedures) == is_gone


def test_that_person_hears_of_the_restart() -> None:
    plan = plan_in_maintenance("10.0.0.100", holder="n1")
    (repair,) = (repair for repair in plan.repairs if repair.title == "end maintenance mode")
    assert repair.is_proposed
    assert "may then restart vip" in repair.later_effect


@pytest.mark.parametrize(("failed", "blocks"), [("vip", True), ("other", False)])
def test_a_failure_on_another_node_also_keeps_the_maintenance(failed: str, blocks: bool) -> None:
    missing = finding("RUN050")
    missing = missing._replace(finding=missing.finding._replace(about=resources(failed)))
    of_cluster = Report("", DEFAULT_TARGETS, (), (missing,), (), (), 0, 0, ())
    peers = peers_of("n1", {"n1": Facts({})}, lambda _: world(), of_cluster)
    plan = plan_in_maintenance("10.0.0.100", holder="n2", peers=peers)
    (repair,) = (repair for repair in plan.repairs if repair.title == "end maintenance mode")
    assert repair.is_proposed is blocks
    assert any("may then restart vip" in work.why for work in plan.procedures) == blocks
