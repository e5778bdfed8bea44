"""A cleanup and a restart let Pacemaker decide anew, so they get the checks of a join."""

import pytest

from hadoctor.collect.probe.world import Mounts
from hadoctor.command import plain_lines
from hadoctor.repair.gate.cib_effects import Cleanup, cib_effect, unsimulated_commands
from hadoctor.repair.gate.erased_history import after_restart, stops_before_probe
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import RepairPlan, repair_plan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.gate.second_copies import copies_after_edit, mounts_before_join
from hadoctor.repair.observe.health import resource_health
from hadoctor.repair.permit.needs import Need, need_to_look
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.standby import online_command, standby_command
from hadoctor.repair.work.step import EDITS_CIB, NO_EVENT, Harm, Repair, Run
from hadoctor.scheduler.graph import GraphAction
from hadoctor.scheduler.history import failed_instances
from tests.repair.changes import maintenance, patch, restart, tasks
from tests.repair.decisions import fakes
from tests.repair.fake_cluster import APP, DATABASE, Cluster, Node, Resource
from tests.repair.tables import assert_objects, table

from .test_join_effects import PREFERS_N2, PRIMARY_ON_N2, WEB, apart, moved

REFRESH = ("crm_resource", "--refresh")


def cleanup(resource, node="n2"):
    return Repair("a cleanup", (), (Run(forced_cleanup(resource, node), EDITS_CIB), wait_step()))


def failed(cluster, resource, node="n2"):
    return cluster.having(failures=((resource, "start", node),))


@table("step, is_known", {
    "a patch": (Run(patch(), EDITS_CIB, patch()), True),
    "a standby": (Run(standby_command("n1"), EDITS_CIB, online_command("n1")), True),
    "a cleanup": (Run(forced_cleanup("app", "n1"), EDITS_CIB), True),
    "a wait": (wait_step(), True),
    "the fencer's history": (Run(("stonith_admin", "--cleanup", "--history=n1"), NO_EVENT), True),
    "another program": (Run(("chmod", "400", "key"), NO_EVENT), True),
    "a refresh": (Run(REFRESH, EDITS_CIB), False),
    "a refresh that declares nothing": (Run(REFRESH, NO_EVENT), False),
    "a cleanup that declares nothing": (Run(forced_cleanup("app", "n1"), NO_EVENT), False),
    "a cleanup with a further option": (Run((*forced_cleanup("app", "n1"), "-V"), EDITS_CIB), False),
    "a cleanup of all nodes": (Run((*forced_cleanup("app", "n1")[:-1], "-V"), EDITS_CIB), False),
    "an attribute without a change": (Run((*online_command("n1")[:-1], "--query"), EDITS_CIB), False),
    "an unknown undo": (Run(patch(), EDITS_CIB, REFRESH), False),
    "a script that edits the CIB": (Run(("sh", "edit"), EDITS_CIB), False),
    "a fencing": (Run(("stonith_admin", "--reboot", "n1"), NO_EVENT), False),
    "pcs": (Run(("pcs", "resource", "cleanup"), NO_EVENT), False),
})  # fmt: skip
def test_a_command_that_the_simulation_would_ignore_is_refused(step, is_known):
    assert (not unsimulated_commands([step])) is is_known
    if not is_known:
        prediction = Cluster().gate.repair("n1", Repair("a repair", (), (step,)))
        assert_objects(prediction.objections, "it is not known what this does")


def test_the_cleanup_of_the_planner_is_understood():
    assert cib_effect(forced_cleanup("db", "n2")) == Cleanup("db", "n2")


@pytest.mark.real
@table("constraints", {"it prefers n2": PRIMARY_ON_N2, "it stays a replica": ""})
def test_a_cleanup_that_promotes_a_stopped_replica_needs_a_person(constraints):
    cluster = failed(Cluster("12").running(DATABASE._replace(on="1")), "db")
    cluster.having(constraints=constraints).on("2", attributes={"master-db": "1"})
    prediction = cluster.gate.repair("n1", cleanup("db"))
    assert prediction.objections == ()
    assert [risk.harm for risk in prediction.risks] == [Harm.WRITES] * bool(constraints)
    assert prediction.needs_person is bool(constraints)


@pytest.mark.real
@table("constraints", {"it prefers n2": PRIMARY_ON_N2, "it stays a replica": ""})
def test_so_does_the_end_of_a_transient_standby(constraints):
    cluster = Cluster("12").running(DATABASE._replace(on="1")).having(constraints=constraints)
    cluster.on("2", attributes={"master-db": "1", "standby": "on"})
    repair = Repair("end the standby", (), (Run(online_command("n2"), EDITS_CIB),))
    assert cluster.gate.repair("n1", repair).needs_person is bool(constraints)


FOLLOWS_PRIMARY = (
    '<rsc_colocation id="with" rsc="app" with-rsc="db-clone" with-rsc-role="Master" score="INFINITY"/>'
    '<rsc_order id="after" first="db-clone" first-action="promote" then="app" then-action="start"/>'
)


@pytest.mark.real
@table("node, stopped", {"the primary": ("n1", {"app"}), "the replica": ("n2", set())})
def test_the_cleanup_of_a_running_instance_names_what_stops_before_its_probe(node, stopped):
    cluster = Cluster("12").running(DATABASE, APP).having(constraints=FOLLOWS_PRIMARY)
    prediction = failed(cluster, "db", node).gate.repair("n1", cleanup("db", node))
    assert {loss.subject for loss in prediction.outages} == stopped


def action(id_, key, *inputs, tag="rsc_op", node="n1"):
    resource, operation, _ = key.split("_")
    return GraphAction(id_, tag, operation, key, node, {"id": resource}, {}, list(inputs))


PROBE = action("1", "db_monitor_0")


@table("others, expected", {
    "a stop at once": ([action("2", "ip_stop_0")], ["stop ip on n1"]),
    "a demotion at once": ([action("2", "ip_demote_0")], ["demote ip on n1"]),
    "a start": ([action("2", "ip_start_0")], []),
    "it waits for the probe": ([action("2", "ip_stop_0", "1")], []),
    "through another action":
        ([action("3", "ip_stop_0", "2"), action("2", "all_stop_0", "1", tag="pseudo_event")], []),
    "for another probe": ([action("2", "db_monitor_0", node="n2"), action("3", "ip_stop_0", "2")],
                          ["stop ip on n1"]),
    "it only keeps others in order": ([action("2", "group_stop_0", tag="pseudo_event")], []),
})  # fmt: skip
def test_which_stops_do_not_wait_for_the_probe(others, expected):
    assert [*map(str, stops_before_probe([PROBE, *others], Cleanup("db", "n1")))] == expected


@table("interval, code, is_failure", {
    "a probe has found it running": (0, 0, False),
    "a probe has found it promoted": (0, 8, False),
    "a probe has failed": (0, 1, True),
    "the monitor of the primary has found a replica": (2000, 0, True),
    "the monitor of a replica has found a primary": (2000, 8, True),
})  # fmt: skip
def test_which_entries_are_failures(interval, code, is_failure):
    cib = (
        '<cib><status><node_state uname="n1"><lrm><lrm_resources><lrm_resource id="db">'
        f'<lrm_rsc_op id="db_last_failure_0" operation="monitor" interval="{interval}" rc-code="{code}"/>'
        "</lrm_resource></lrm_resources></lrm></node_state></status></cib>"
    )
    assert failed_instances(cib.encode()) == ({("db", "n1")} if is_failure else set())


@table("nodes, left", {"its node restarts": (["n2"], set()), "another": (["n1"], {("web", "n2")})})
def test_a_restart_erases_the_failures_of_its_nodes(nodes, left):
    cluster = failed(Cluster("12").running(WEB._replace(on="1")), "web")
    state = resource_health(cluster.access, cluster.status)
    assert failed_instances(after_restart(state, nodes).cib) == left


@pytest.mark.real
@table("constraints, expected", {"it prefers n2": (PREFERS_N2, {"web"}), "it stays": ("", set())})
def test_a_restart_names_the_move_that_a_failure_has_prevented(constraints, expected):
    cluster = Cluster().running(WEB._replace(on="1")).having(constraints=constraints)
    prediction = failed(cluster, "web").gate.tasks(tasks(maintenance(restart("2"))))
    assert (moved(prediction), prediction.objections) == (expected, ())


@pytest.mark.real
@table(
    "also, objection", {"it runs": ("nginx", "n2 is running web outside"), "it does not": ("", "")}
)
def test_a_cleanup_starts_no_second_copy(also, objection):
    cluster = Cluster("12").running(WEB).on("2", also=also)
    cluster.having(failures=(("web", "start", "n1"), ("web", "start", "n2")))
    for node in ("n1", "n2"):
        assert_objects(cluster.gate.repair("n1", cleanup("web", node)).objections, objection)


def file_system(device="/dev/sdb", **fields):
    parameters = {"directory": "/srv", "device": device}
    return Resource("data", "", "ocf:heartbeat:Filesystem", parameters=parameters)._replace(
        **fields
    )


@pytest.fixture
def mount_on_n2(monkeypatch):
    def mount(device, kind="xfs"):
        mounts = Mounts({"/mnt": kind}, {"/mnt": device})
        monkeypatch.setattr(
            Node, "measure", lambda node, _: mounts if node.nodeid == 2 else Mounts({})
        )

    return mount


@table("resource, mounted, kind, is_refused", {
    "the same name": (file_system(), "/dev/sdb", "xfs", True),
    "the resource names a link": (file_system("/dev/link"), "/dev/sdb", "xfs", True),
    "the mount names a link": (file_system(), "/dev/link", "xfs", True),
    "a label": (file_system("-L data"), "/dev/sdb", "xfs", True),
    "another disk": (file_system(), "/dev/sdc", "xfs", False),
    "a cluster file system": (file_system(), "/dev/sdb", "gfs2", False),
    "a clone": (file_system(clone=True), "/dev/sdb", "xfs", False),
})  # fmt: skip
def test_a_disk_that_is_mounted_elsewhere_gets_no_second_mount(
    resource, mounted, kind, is_refused, mount_on_n2
):
    mount_on_n2(mounted, kind)
    links = {"/dev/link": "/dev/sdb", "/dev/disk/by-label/data": "/dev/sdb"}
    together = Cluster("12").running(resource).on("2", links=links)
    concerns = list(copies_after_edit(together.access, together.status, {("data", "n1")}))
    assert [plain_lines(item.way_forward)[-1] for item in concerns] == [
        "  umount /mnt"
    ] * is_refused
    join = apart(resource).on("2", links=links).gate.preconditions(restart("12"))
    assert any("second time" in why for why in join.objections) is is_refused


def test_a_mount_beside_the_running_resource_does_not_keep_its_node_out(mount_on_n2):
    mount_on_n2("/dev/sdb")
    cluster = Cluster("1", down="2").running(file_system(on="1"))
    pacemaker = resource_health(cluster.access, cluster.status).pacemaker
    assert list(mounts_before_join(cluster.access, cluster.status, pacemaker)) == []


@table("resource, asked, harm", {
    "a file system": (file_system(), "n1", Harm.SECOND_MOUNT),
    "a volume": (Resource("data", "", "ocf:heartbeat:LVM-activate"), "n1", Harm.SECOND_MOUNT),
    "all nodes were read": (file_system(), "n1 n2", None),
    "it only moves": (file_system(on="2"), "n1", None),
    "a clone": (file_system(clone=True), "n1", None),
    "no storage": (APP._replace(id="data", on=""), "n1", Harm.SECOND_INSTANCE),
    "a promotable clone": (APP._replace(id="data", on="", promoted=""), "n1", Harm.SECOND_INSTANCE),
    "its primary is running": (APP._replace(id="data", on="2", promoted="2"), "n1", None),
})  # fmt: skip
def test_what_must_run_only_once_does_not_start_beside_an_unread_node_without_a_person(
    resource, asked, harm, mount_on_n2
):
    is_named = harm is not None
    mount_on_n2("/dev/sdc")
    cluster = Cluster("12").running(resource)
    status = Gate(cluster.access, asked.split()).status
    gaps = tuple(copies_after_edit(cluster.access, status, {("data", "n1")}))
    assert [gap.harm for gap in gaps] == [harm] * is_named
    job = fakes.repair(prediction=Prediction(unchecked=gaps))
    diagnosis = fakes.FakeCluster().diagnosis(Scope.NODE)
    assert need_to_look(RepairPlan(jobs=(job,)), diagnosis) is (Need.START if is_named else None)
    assert bool(fakes.ALLOW_ALL.refusal(job)) is is_named


def test_a_retry_stays_one_although_the_gate_adds_its_prediction():
    cluster = Cluster("12")
    trial = Repair("retry", (), (Run(forced_cleanup("app", "n1"), EDITS_CIB),))
    predicted = Prediction(("app moves",), checked_events=frozenset(EDITS_CIB))
    gate = Gate(cluster.access, ["n1", "n2"])
    gate.repair = lambda *_, **__: predicted
    plans = {"n1": Plan((trial,), (), retries=(trial,))}
    (job,) = repair_plan((), (), plans, {}, gate, gate.rollout).jobs
    assert (job.preview, job.is_retry) == (("app moves",), True)
