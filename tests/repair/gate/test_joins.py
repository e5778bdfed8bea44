"""At a join, the right CIB must win. Without ssh, only a sign of danger on this node prevents it."""

from __future__ import annotations

from types import SimpleNamespace

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.tasks.cib_backups import SCHEDULER_INPUTS
from hadoctor.finding import Reported, Severity
from hadoctor.repair.apply.precautions import losses_after_waiting, save_cibs
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import Job, repair_plan
from hadoctor.repair.observe.cib_choice import LAST_UNIT_MESSAGE, unread_nodes
from hadoctor.repair.observe.health import LossKind
from hadoctor.repair.observe.status import NodeAccess, poll
from hadoctor.repair.on_node.saved_cibs import LOST_CIB, PACEMAKER_FOLDER
from hadoctor.repair.permit.accepted_work import covers
from hadoctor.repair.permit.needs import need_for_other_nodes
from hadoctor.repair.permit.permissions import Scope, without_guesses
from hadoctor.repair.plan.cib_aside import STOP_PACEMAKER, sets_cib_aside
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.work.actions import COROSYNC
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.changes import repair, restart, restart_corosync, rollout, start
from tests.repair.decisions.fakes import FakeCluster
from tests.repair.fake_cluster import APP, POWER, QDEVICE, TWO_NODE, Cluster
from tests.repair.fake_sessions import FakeSessions
from tests.repair.tables import assert_objects, table

OPEN_FIREWALL = repair(cures="FW001")
START = repair(("systemctl", "start", "corosync"), ("systemctl", "start", "pacemaker"))
SPLIT = '<node_state id="2" uname="n2" in_ccm="false" expected="member"/>'


def cib(
    epoch, resources="app", *, admin=0, quorum=1, by="cibadmin", option="", status="", node="n1"
):
    primitives = "".join(
        f'<primitive id="{name}" class="ocf" provider="heartbeat" type="Dummy"/>'
        for name in resources.split()
    )
    author = f' update-origin="n1" update-client="{by}"' if by else ""
    pair = f'<nvpair id="o" name="{option}" value="1"/>' if option else ""
    return (
        f'<cib admin_epoch="{admin}" epoch="{epoch}" have-quorum="{quorum}"{author}><configuration>'
        f'<crm_config><cluster_property_set id="options">{pair}</cluster_property_set></crm_config>'
        f'<nodes><node id="1" uname="{node}"/></nodes><resources>{primitives}</resources>'
        f"</configuration><status>{status}</status></cib>"
    )


def with_cibs(cluster: Cluster, *histories: list[str]) -> Cluster:
    """Gives the nodes their versions of the CIB, the present one last."""
    for digit, versions in enumerate(histories, 1):
        paths = [*(f"{PACEMAKER_FOLDER}/cib-{n}.raw" for n in range(len(versions) - 1)), CIB_PATH]
        for time, (path, text) in enumerate(zip(paths, versions, strict=False), 1):
            cluster.on(str(digit), files={path: text.encode()}, written={path: time})
            cluster.on(str(digit), answers={"cibadmin --query": text})
    return cluster


def serving(*histories):
    return with_cibs(Cluster("1", down="2", quorum=TWO_NODE).running(APP), *histories)


def stopped(*histories):
    return with_cibs(Cluster("", down="12", quorum=TWO_NODE), *histories)


def split(*histories):
    return with_cibs(Cluster("1|2", quorum=TWO_NODE).running(APP), *histories)


def set_aside(prediction) -> str:
    return " ".join(name for unmet in prediction.unmet for name in unmet.cibs_to_set_aside)


@table("cluster, objection, aside", {
    "an older one": (serving([cib(9, "app mail")], [cib(8)]), "", ""),
    "none": (serving([cib(9)], []), "", ""),
    "a newer one lacks a resource": (serving([cib(9, "app mail")], [cib(10)]), "lacks mail", "n2"),
    "the same version lacks it": (serving([cib(9, "app mail")], [cib(9)]), "lacks mail", "n2"),
    "a newer one has an option": (serving([cib(9)], [cib(10, option="batch-limit")]), "batch-limit", "n2"),
    "only Pacemaker has edited it": (serving([cib(9)], [cib(12, option="dc-version", node="n2")]), "", ""),
    "an erased one": (serving([cib(9)], [cib(9), cib(1, "", admin=1)]), "lacks app", "n2"),
    "the serving one is empty": (serving([cib(11, "")], [cib(8)]), "lacks app", "n1"),
    "both are empty": (serving([cib(5, "")], [cib(8, "", option="a")]), "", ""),
    "a resource was deleted meanwhile": (serving([cib(8, "app mail"), cib(9)], [cib(8, "app mail")]), "", ""),
    "only the older one ever had it": (serving([cib(9)], [cib(8, "app mail")]), "has mail", ""),
    "a majority never had it":
        (with_cibs(Cluster("13", down="2").running(APP), [cib(9)], [cib(8, "app mail")]), "has mail", "n2"),
    "all are stopped": (stopped([cib(8)], [cib(9, "app mail")]), "", ""),
    "and the last one deleted it": (stopped([cib(8, "app mail")], [cib(8, "app mail"), cib(9)]), "", ""),
    "and the newer one never had it": (stopped([cib(8, "app mail")], [cib(7), cib(9)]), "lacks mail", "n2"),
    "and it was erased and filled": (stopped([cib(8)], [cib(8), cib(2, "test", admin=1)]), "has app", ""),
    "each side has its own": (split([cib(9, "app a")], [cib(10, "app b")]), "has a", ""),
    "the one in service is stale": (serving([cib(9)], [cib(9), cib(10, option="a")]), "later edits", ""),
    "the stale one still waits for the node":
        (with_cibs(Cluster("12").on("2", flags="pending", daemons=COROSYNC),
                   [cib(9)], [cib(9), cib(10, option="a")]), "", ""),
    "the later edit had no quorum":
        (serving([cib(9)], [cib(9), cib(10, option="a", quorum=0)]), "would replace", "n2"),
    "one side of a split was edited": (split([cib(9)], [cib(9), cib(10, option="a")]), "", ""),
    "both were": (split([cib(9), cib(10, option="b")], [cib(9), cib(11, option="a")]), "both edited", ""),
    "only a backup is left":
        (serving([cib(9)], [cib(10, ""), "<cib"]), "lacks app", "n2"),
})  # fmt: skip
def test_the_cibs_are_compared(cluster, objection, aside):
    prediction = cluster.gate.preconditions(start("12"))
    assert_objects(prediction.objections, objection)
    assert set_aside(prediction) == aside


@table("history, objection, aside", {
    "it was stopped": ([cib(8), cib(9)], "", ""),
    "it has started alone": ([cib(8), cib(9), cib(9, quorum=0), cib(10, quorum=0, by="crmd")], "", ""),
    "it is new": ([], "", ""),
    "Pacemaker has created it": ([cib(0, "", by=""), cib(5, "", by="crmd")], "", ""),
    "it was erased": ([cib(9), cib(1, "", admin=1)], "was erased", "n1"),
    "it is empty but edited": ([cib(6, ""), cib(7, "", by="crmd")], "is empty", "n1"),
    "it is empty and old": ([cib(40, "", by="crmd")], "is empty", "n1"),
    "it was edited without quorum": ([cib(8), cib(9, quorum=0), cib(10, quorum=0, by="crmd")], "cut off", ""),
    "it has joined since": ([cib(8), cib(9, quorum=0), cib(9)], "", ""),
})  # fmt: skip
def test_without_ssh_only_a_sign_of_danger_prevents_a_start(history, objection, aside):
    prediction = Gate(stopped(history).access, ["n1"]).repair("n1", START)
    assert_objects(prediction.objections, objection)
    assert set_aside(prediction) == aside
    assert all(unmet.needs_ssh for unmet in prediction.unmet)


@table("quorum, is_asked", {"with quorum": (1, False), "while cut off": (0, True)})
def test_an_edit_that_wins_in_a_stopped_cluster(quorum, is_asked):
    cluster = stopped([cib(9)], [cib(9), cib(10, option="batch-limit", quorum=quorum)])
    prediction = cluster.gate.preconditions(start("12"))
    assert (prediction.objections, "batch-limit" in prediction.risk) == ((), is_asked)
    accepted = Job("start", START, who="it was stopped")
    assert covers(accepted, accepted._replace(prediction=prediction)) is not is_asked


@table(
    "address, objection", {"its own": ("10.0.0.2", ""), "loopback": ("127.0.1.1", "would not join")}
)
def test_no_node_joins_a_corosync_on_loopback(address, objection):
    cluster = Cluster("1|2", daemons=COROSYNC)
    keys = cluster.nodes["n2"].run("corosync-cmapctl").out + (
        f"\nnodelist.local_node_pos (u32) = 1\nruntime.members.2.ip (str) = r(0) ip({address})"
        "\nruntime.members.2.status (str) = joined"
    )
    gate = cluster.on("2", answers={"corosync-cmapctl": keys}).gate
    assert_objects(gate.rollout(rollout(restart_corosync("1"), nodes="12")).objections, objection)


@table("stop, objection", {"after the stop": (1.5, "cut off"), "before it": (2.5, "")})
def test_an_edit_of_the_file(stop, objection):
    journal = {" ".join(LAST_UNIT_MESSAGE): f"{stop} n1 systemd[1]: Stopped pacemaker.service"}
    cluster = stopped([cib(8), cib(9)]).on("1", answers=journal)
    assert_objects(Gate(cluster.access, ["n1"]).repair("n1", START).objections, objection)


@table("inputs, objection", {
    "edited after the split": ([cib(8), cib(8, status=SPLIT), cib(9, status=SPLIT)], "cut off"),
    "edited before it": ([cib(8), cib(9, status=SPLIT), cib(9, status=SPLIT)], ""),
    "the split is over": ([cib(8, status=SPLIT), cib(9, status=SPLIT), cib(9)], ""),
    "the peer was shut down": ([cib(n, status=SPLIT.replace("member", "down")) for n in (8, 9)], ""),
})  # fmt: skip
@table("state, work", {"it runs": (split, OPEN_FIREWALL), "it was stopped": (stopped, START)})
def test_one_side_of_a_split_brain(state, work, inputs, objection):
    files = {f"{SCHEDULER_INPUTS}/pe-warn-{n}": text.encode() for n, text in enumerate(inputs)}
    cluster = state([cib(8), cib(9)]).on("1", files=files)
    assert_objects(Gate(cluster.access, ["n1"]).repair("n1", work).objections, objection)


def test_the_empty_cib_of_the_package_s_cluster_does_not_survive_a_restart_without_ssh():
    gate = Gate(split([cib(5, "", by="crmd", node="node1")]).access, ["n1"])
    assert set_aside(gate.preconditions(restart("1"))) == "n1"


@table("answers, objection", {
    "it waits": ({"systemctl is-active hadoctor-start-again": "active"}, "lacks app"),
    "it stays down": ({}, ""),
})  # fmt: skip
def test_a_pacemaker_that_starts_by_itself_takes_part(answers, objection):
    cluster = split([cib(8)], [cib(11, "")]).on("2", daemons=COROSYNC, answers=answers)
    assert_objects(cluster.gate.repair("n1", OPEN_FIREWALL).objections, objection)


def test_a_start_of_pacemaker_must_wait_for_all_nodes():
    plain = START._replace(steps=tuple(step._replace(awaited_members=2) for step in START.steps))
    gate = Gate(Cluster("2", down="13", daemons=COROSYNC).access, ["n1"])
    assert_objects(gate.repair("n1", plain).objections, "would not wait for all nodes")
    assert_objects(gate.repair("n1", START).objections, "")


@table("cluster, objection", {
    "all join": (Cluster("1|2|3"), ""),
    "a sound node is stopped": (Cluster("1|2", down="3"), "would fence n3"),
    "it joins without its Pacemaker": (Cluster("1|2|3").on("3", daemons=COROSYNC), "would fence n3"),
    "it is dead": (Cluster("1|2", down="3").on("3", reachable=False), ""),
    "no majority forms": (Cluster("1|2", down="345"), ""),
    "two nodes have most votes": (Cluster("1|2", down="345", votes="33111"), "would fence n3"),
    "two of three have too few": (Cluster("1|2", down="3", votes="113"), ""),
    "Pacemaker has another name": (Cluster("1|2", down="3").on("3", uname="db"), "would fence n3"),
    "fencing is off": (Cluster("1|2", down="3").having(properties={"stonith-enabled": "false"}), ""),
})  # fmt: skip
def test_a_gain_of_quorum_fences_no_sound_node(cluster, objection):
    cluster.running(POWER._replace(on="")).on("3", flags="unclean")
    assert_objects(cluster.gate.repair("n2", OPEN_FIREWALL).objections, objection)


def test_a_node_behind_its_own_firewall_would_be_fenced():
    cluster = Cluster("1|2|3").running(POWER._replace(on="")).on("3", flags="unclean")
    closed = Reported("FW001", "", Severity.ERROR, None, on=("n2", "n3"))
    diagnosis = SimpleNamespace(report=SimpleNamespace(findings=[closed]))
    gate = Gate(cluster.access, cluster.nodes, diagnosis=diagnosis)
    prediction = gate.preconditions_of_steps("n2", OPEN_FIREWALL.steps)
    assert_objects(prediction.objections, "would fence n3")


@table("cluster, work, members", {
    "a lone node": (Cluster("1|23"), OPEN_FIREWALL, 1),
    "a second link": (Cluster(), OPEN_FIREWALL, 3),
    "corosync is down": (Cluster("23", down="1"), OPEN_FIREWALL, 0),
    "another repair": (Cluster("1|23"), repair(), 0),
})  # fmt: skip
def test_the_plan_tells_a_node_when_a_rollback_would_cut_it_off(cluster, work, members):
    gate = Gate(cluster.access, ["n1"])
    (job,) = repair_plan((), (), {"n1": Plan((work,), ())}, {}, gate, gate.rollout).jobs
    assert job.work.members_before == members


@table("cluster, is_grave", {
    "Pacemaker does not answer": (Cluster("1|2|3").on("1", hangs="crm_mon"), True),
    "two peers are unknown": (Cluster("1|2|3").on("23", flags="unclean"), True),
    "one was shut down, and may be back": (Cluster("1|2", down="3").on("2", flags="unclean"), True),
    "both were shut down": (Cluster("1", down="23"), False),
    "the only peer must join for quorum": (Cluster("1|2").on("2", flags="unclean"), False),
    "a quorum device can replace it":
        (Cluster("1|2", quorum=QDEVICE).on("1", device="A,NV,NMW").on("2", flags="unclean"), True),
    "this side has quorum": (Cluster("123|4|5").on("45", flags="unclean"), False),
})  # fmt: skip
def test_without_ssh_a_firewall_opens_with_a_note_on_what_was_not_read(cluster, is_grave):
    gate = Gate(cluster.running(POWER._replace(on="")).access, ["n1"])
    plan = repair_plan((), (), {"n1": Plan((OPEN_FIREWALL,), ())}, {}, gate, gate.rollout)
    (job,) = plan.jobs
    assert "(CIB) may replace the one in use" in job.work.risk
    assert ("it will be fenced when the others get quorum" in job.intent) is is_grave
    assert job.prediction.needs_person is is_grave
    report = FakeCluster().diagnosis(Scope.NODE).report
    assert (need_for_other_nodes(plan, report) is not None) is is_grave


def test_only_a_person_can_set_a_cib_aside_and_the_join_waits_for_that():
    gate = split([cib(8)], [cib(11, "")]).gate
    plan = repair_plan((), (), {"n1": Plan((OPEN_FIREWALL,), ())}, {}, gate, gate.rollout)
    (job,) = plan.jobs
    assert sets_cib_aside(job.work)
    assert (job.node, job.work.steps[0], job.is_prerequisite) == ("n2", STOP_PACEMAKER, True)
    assert "lacks app" in job.intent
    assert without_guesses(plan).jobs == ()
    (refused,) = plan.by_hand["n1"].procedures
    assert not any(line.startswith("$") for line in refused.lines)


@table("after, kinds", {
    "all are there": (cib(9, "app mail more"), []),
    "one has vanished": (cib(10), [LossKind.CONFIGURATION]),
    "the CIB is unreadable": ("<cib", [LossKind.UNCHECKED]),
})  # fmt: skip
def test_the_resources_are_counted_after_a_join(after, kinds):
    cluster = serving([cib(9, "app mail")], [cib(8)])
    sessions = FakeSessions(cluster)
    saved = save_cibs(sessions, cluster.status)
    assert sorted(sessions.log) == ["n1: save_cib", "n2: save_cib"]
    with_cibs(cluster, [after]).on("1", files={LOST_CIB: cib(9, "app mail").encode()})
    losses = list(saved.losses(cluster.access, cluster.status))
    assert [loss.kind for loss in losses] == kinds
    assert all("/saved.xml" in loss.text for loss in losses)
    assert len(list(losses_after_waiting(cluster.access))) == len(kinds)


def planned_alone(cluster):
    gate = Gate(cluster.access, ["n1"])
    plans = {"n1": Plan((OPEN_FIREWALL,), ())}
    return repair_plan((), (), plans, {}, gate, gate.rollout)


def test_a_person_may_keep_resources_that_were_made_while_cut_off():
    cluster = with_cibs(Cluster("1|2"), [cib(4, "", quorum=0, by="crmd"), cib(5, quorum=0)])
    assert without_guesses(planned_alone(cluster)).jobs == ()
    (job,) = planned_alone(cluster).jobs
    (doubt,) = job.prediction.doubts
    assert ("n1" in doubt.risk, "app" in doubt.risk) == (True, True)
    assert job.prediction.needs_person
    assert job.prediction.approval(job.disruption).doubts == {doubt.risk}
    fresh = Gate(cluster.access, ["n1"]).repair("n1", OPEN_FIREWALL)
    assert not fresh.without_answered([doubt.risk]).objections
    assert fresh.without_answered(["another risk"]).objections
    assert fresh.with_objections(["two primaries"]).with_doubts_as_risks().doubts == ()


def test_a_loss_that_was_seen_stays_a_refusal():
    prediction = split([cib(8)], [cib(11, "")]).gate.repair("n1", OPEN_FIREWALL)
    assert prediction.with_doubts_as_risks().objections


@table("client, option, is_edited, is_for_scripts", {
    "an old Pacemaker": ("crmd", "dc-version", False, True),
    "a current one": ("hacluster", "dc-version", False, False),
    "a web interface": ("hacluster", "stonith-enabled", True, False),
})  # fmt: skip
def test_pacemaker_is_not_taken_for_a_person(client, option, is_edited, is_for_scripts):
    versions = [cib(1, "", quorum=0, by=""), cib(4, "", quorum=0, by=client, option=option)]
    cluster = with_cibs(Cluster("1|2"), versions)
    (job,) = planned_alone(cluster).jobs
    assert sets_cib_aside(job.work) is is_edited
    assert ("edited" in job.intent) is is_edited
    assert is_edited or not any("edited" in risk.sentence for risk in job.prediction.risks)
    assert bool(without_guesses(planned_alone(cluster)).jobs) is is_for_scripts


@table("client, is_risk", {
    "an old Pacemaker": ("crmd", False),
    "a current one": ("hacluster", True),
})  # fmt: skip
def test_a_script_takes_a_write_as_hacluster_for_an_edit_that_may_win(client, is_risk):
    older = cib(8, option="batch-limit")
    gate = stopped([older, cib(9), cib(10, quorum=0, by=client, option="dc-version")], [older]).gate
    assert ("was edited while it was cut off" in gate.preconditions(start("12")).risk) is is_risk


@table("asked, unread", {"at the first node": ("n1", "n2"), "at the second": ("n2", "n1")})
def test_the_unread_node_is_named_where_hosts_have_other_names(asked, unread):
    cluster = Cluster(asked[1], down=unread[1])
    access = NodeAccess(lambda _: cluster.nodes[asked], {"host": None}, {"host": DEFAULT_TARGETS})
    assert unread_nodes(access, poll(access, ["host"]), "host") == [unread]
