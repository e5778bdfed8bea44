"""No repair adds a node to the cluster that no fence device can fence."""

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.actions import COROSYNC, PACEMAKER
from hadoctor.repair.work.step import Harm
from tests.repair.changes import repair, start
from tests.repair.fake_cluster import POWER, Cluster
from tests.repair.tables import table

FENCING = {"stonith-enabled": "true"}
PAIR = {"pcmk_host_list": "n1 n2"}


def with_n3(device, *, is_new=True, **properties):
    cluster = Cluster("12", down="3").running(POWER._replace(parameters=device))
    cluster.having(properties=FENCING | properties)
    if is_new:
        pair = Cluster("12").running(*cluster.resources).having(properties=cluster.properties)
        cib = pair.nodes["n1"].run("cibadmin", "--query").out
        cluster.on("12", answers={"cibadmin --query": cib})
    return cluster


def start_of_n3(device, **options):
    return with_n3(device, **options).gate.preconditions(start("3", (COROSYNC, PACEMAKER)))


@table("device, options, is_refused", {
    "the device lists only the old nodes": (PAIR, {}, True),
    "it maps only the old nodes": ({"pcmk_host_map": "n1:1;n2:2"}, {}, True),
    "it lists the new node": ({"pcmk_host_list": "n1 n2 N3"}, {}, False),
    "it is asked which nodes it can fence": ({}, {}, False),
    "fencing is off": (PAIR, {"stonith-enabled": "false"}, False),
    "a watchdog fences every node": (PAIR, {"stonith-watchdog-timeout": "10"}, False),
    "the node has been a member before": (PAIR, {"is_new": False}, False),
})  # fmt: skip
def test_the_start_of_a_node(device, options, is_refused):
    prediction = start_of_n3(device, **options)
    assert bool(prediction.objections) is is_refused
    assert (
        any("add n3 to the pcmk_host_list" in line for line in prediction.way_forward) is is_refused
    )


def test_in_maintenance_mode_the_prompt_says_so_instead():
    prediction = start_of_n3(PAIR, **{"maintenance-mode": "true"})
    (risk,) = prediction.risks
    assert (prediction.objections, risk.harm, risk.subjects) == ((), Harm.OUTAGE, ("n3",))
    assert "no fence device can fence n3" in risk.text


def test_a_stopped_cluster_can_start_to_get_its_device():
    pair = Cluster("12").running(POWER._replace(parameters=PAIR))
    stored = pair.nodes["n1"].run("cibadmin", "--query").out.partition("<status>")[0]
    cluster = Cluster("123", daemons="").on(
        "12", files={CIB_PATH: f"{stored}<status/></cib>".encode()}
    )
    prediction = cluster.gate.preconditions(start("123", (COROSYNC, PACEMAKER)))
    assert prediction.objections == ()
    assert "as soon as the cluster is running" in prediction.risk
    assert prediction.needs_person
    # A node that was not read may be running the cluster.
    assert (
        Gate(cluster.access, ["n1", "n3"])
        .preconditions(start("3", (COROSYNC, PACEMAKER)))
        .objections
    )


@table("device, count", {"it has no device": (PAIR, 0), "it has one": (POWER.parameters, 2)})
def test_a_refused_node_does_not_join_at_its_next_boot(device, count):
    now = repair(("systemctl", "start", COROSYNC), ("systemctl", "start", PACEMAKER))
    at_boot = repair(("systemctl", "enable", PACEMAKER), cures="CLU020")._replace(title="at boot")
    gate = with_n3(device).gate
    plan = repair_plan((), (), {"n3": Plan((at_boot, now), ())}, {}, gate, gate.rollout)
    assert len(plan.jobs) == count


def test_a_new_node_without_ssh_says_that_its_device_was_not_checked():
    gate = Gate(with_n3(PAIR).access, ["n3"])
    prediction = gate.preconditions(start("3", (COROSYNC, PACEMAKER)))
    assert any("a fence device for n3" in gap.text for gap in prediction.unchecked)
