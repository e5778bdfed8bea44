"""The gate is closed by default: no work reaches a node without the preconditions of its events, and a
permission ends when a piece of its evidence is missing."""

from __future__ import annotations

import ast
from copy import deepcopy
from functools import partial
from pathlib import Path
from typing import get_args

import pytest

import hadoctor
from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.pacemaker import CRM_MON
from hadoctor.command import commands_in
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.apply.refresh import probe_again
from hadoctor.repair.apply.run import run_rollout
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.local_rollout_gate import gate_for
from hadoctor.repair.gate.preconditions import PRECONDITIONS
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.gate.simulation import Simulation
from hadoctor.repair.observe.health import Approval, LossKind, losses, read_health
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.saved_cibs import PACEMAKER_FOLDER
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.planners.clock import NO_STEP
from hadoctor.repair.work import step_events
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    Action,
    Execute,
    Reload,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.refusal import Unmet
from hadoctor.repair.work.step import (
    FINDS_TIME,
    JOINS,
    ClusterEvent,
    Disruption,
    NftRule,
    Repair,
    Run,
    Step,
)
from tests.repair.changes import execute, maintenance, patch, restart, rollout, standby, start
from tests.repair.decisions import fakes
from tests.repair.fake_cluster import APP, POWER, Cluster, Resource, _crm_mon
from tests.repair.fake_sessions import FakeSessions
from tests.repair.local_rollout.nodes import serving_alone, share
from tests.repair.tables import assert_objects, table

from .test_joins import START, cib, serving, split, stopped

EACH_EVENT = pytest.mark.parametrize("event", ClusterEvent)
OPEN_NTP = Run(("ufw", "allow", "out", "123"), FINDS_TIME)
OPEN_PORT = Run(("ufw", "allow", "5405"), JOINS)
START_PACEMAKER = START.steps[-1]


@pytest.fixture
def forbid(monkeypatch, clock):
    monkeypatch.setattr(Simulation, "_live_state", None)
    return lambda event: monkeypatch.setitem(
        PRECONDITIONS, event, lambda _: [Unmet("forbidden", ("Ask.",))]
    )


def causing(*events) -> Repair:
    return Repair(
        "a repair", (), (Run(patch() if ClusterEvent.CIB_CHANGE in events else ("true",), events),)
    )


def test_each_event_has_preconditions_and_each_step_declares_its_events():
    assert {*PRECONDITIONS} == {*ClusterEvent}
    assert "events" not in Run._field_defaults | NftRule._field_defaults
    by_value = {Run, NftRule, Execute, Start, WhileStopped}
    assert {*get_args(Step), *get_args(Action)} == by_value | step_events._BY_TYPE.keys()


def test_what_is_not_declared_is_refused():
    gate = Cluster().gate
    for prediction in (
        gate.preconditions(execute("1", "reboot")),
        gate.undo("n1", (), [("reboot", "now")]),
        gate.undo("n1", (), [("systemctl", "start", "pacemaker")]),
        gate.repair("n1", Repair("a repair", (), (object(),))),
    ):
        assert_objects(prediction.objections, "it is not known what this does")


@EACH_EVENT
def test_a_repair_or_drill_reaches_the_agent_only_with_the_gate_s_answer(
    event, forbid, monkeypatch
):
    session, work, sent = object.__new__(NodeSession), causing(event), []
    monkeypatch.setattr(session, "_result", lambda *call, limit: sent.append(call[1]))
    forbid(event)
    others = Prediction(checked_events=frozenset(ClusterEvent) - {event})
    gate = Cluster().gate
    for answer in (
        Prediction(),
        others,
        gate.repair("n1", work),
        gate.preconditions_of_steps("n1", work.steps),
    ):
        assert session.begin(work, answer).status is Status.UNCHANGED
    assert sent == []
    monkeypatch.setitem(PRECONDITIONS, event, lambda _: ())
    session.begin(work, gate.repair("n1", work))
    assert sent == [work]


ACTIONS = {
    "reload": (Reload("n1"), "corosync-cfgtool -R"),
    "start": (start("1"), "systemctl start"),
    "restart": (restart("1"), "systemctl stop"),
    "standby": (standby("1"), "--update on"),
    "maintenance": (maintenance(), "maintenance-mode --delete"),
    "property": (SetProperty("dc-deadtime", "5"), "dc-deadtime"),
    "link": (execute("1", "ip link set dev eth0 up"), "ip link"),
    "votes": (execute("1", "corosync-quorumtool -e 3"), "quorumtool"),
}


@table("action, command, event", {
    f"{name}, {event.value}": (action, command, event)
    for name, (action, command) in ACTIONS.items()
    for event in step_events.step_events(action)
})  # fmt: skip
def test_an_action_is_neither_planned_nor_printed_nor_run_against_a_precondition(
    action, command, event, forbid
):
    def is_run() -> bool:
        sessions = FakeSessions(Cluster())
        run_rollout(
            "a run", rollout(action), sessions, Approval(Disruption.FAILOVER), [].append, lambda: ""
        )
        return sessions.made(command)

    assert is_run()
    forbid(event)
    assert not is_run()
    for prediction in (
        Cluster().gate.rollout(rollout(action)),
        Cluster().gate.predict_printed(rollout(action)),
        gate_for(serving_alone().access, share(action)).rollout(share(action)),
    ):
        assert "forbidden. Ask." in prediction.refusals


@table("event, judge", {
    "an undo of the CIB": (ClusterEvent.CIB_CHANGE, lambda gate: gate.undo("n1", (), [patch()])),
    "an undo that starts ntpd":
        (ClusterEvent.TIME_SOURCE, lambda gate: gate.undo("n1", (), [("systemctl", "start", "ntpd")])),
    **{
        f"{name} by hand, {event.value}":
            (event, partial(Gate.procedure, node="n1",
                            procedure=Procedure("", (), "", (), actions=(action,))))
        for name, (action, _) in ACTIONS.items()
        for event in step_events.step_events(action)
    },
})  # fmt: skip
def test_an_undo_and_instructions_have_the_same_preconditions(event, judge, forbid):
    assert_objects(judge(Cluster().gate).objections, "")
    forbid(event)
    assert_objects(judge(Cluster().gate).objections, "forbidden")


def test_no_other_module_sends_work_to_the_agent():
    senders = {
        path.name
        for folder in ("repair", "cli")
        for path in (Path(hadoctor.__file__).parent / folder).rglob("*.py")
        for call in ast.walk(ast.parse(path.read_bytes()))
        if isinstance(call, ast.Call) and isinstance(call.func, ast.Attribute)
        if call.func.attr in ("begin", "execute", "undo", "ask", "ask_all")
        if "session" in ast.unparse(call.func.value)
    }
    # The last two change nothing: one waits for the cluster, and the other reads the CIBs of a change.
    modules = "drill job_run precautions refresh run steps undo commits undo_commit"
    assert senders == {f"{name}.py" for name in modules.split()}


def in_maintenance(*resources, **settings) -> Cluster:
    return Cluster(**settings).running(*resources).having(properties={"maintenance-mode": "true"})


def hanging(nodes, program):
    return nodes, {"hangs": program}


def unreadable(nodes, path):
    return nodes, {"unreadable": (path,)}


def lost(nodes):
    return nodes, {"reachable": False}


@table("cluster, step, evidence", {
    "a reload": (Cluster(), Reload("n1"), [
        *(unreadable(node, path) for node in "123" for path in (CONF, AUTHKEY)),
        *(hanging(node, "corosync-quorumtool") for node in "123"),
        *map(lost, "123"),
        hanging("1", "corosync-cmapctl"),
    ]),
    "a join": (serving([cib(9)], [cib(8)]), start("2"), [
        unreadable("2", CIB_PATH),
        ("1", {"hangs": "cibadmin", "unreadable": (CIB_PATH,)}),
        *map(lost, "12"),
    ]),
    "a join without ssh": (stopped([cib(9)]).on("2", reachable=False), START_PACEMAKER, [
        unreadable("1", CIB_PATH), unreadable("1", PACEMAKER_FOLDER), lost("1"),
        unreadable("1", CONF), hanging("1", "journalctl"),
    ]),
    "a join beside a stopped Pacemaker":
        (split([cib(8)], [cib(11, "")]).on("2", daemons=COROSYNC), OPEN_PORT, [hanging("2", "systemctl")]),
    "a gain of quorum":
        (Cluster("1|2", down="3").running(POWER._replace(on="")), OPEN_PORT, [
            hanging("1", "crm_mon"), hanging("2", "crm_mon"), lost("1"),
        ]),
    "too few votes for quorum":
        (Cluster("1|2", down="345").running(POWER._replace(on="")).on("3", flags="unclean"), OPEN_PORT, [
            hanging("1", "corosync-quorumtool"),
        ]),
    "the end of maintenance":
        (in_maintenance(APP._replace(on=""), partitions="12", down="3"), maintenance(), [
            hanging("12", "crm_mon"), hanging("12", "cibadmin"), lost("3"),
        ]),
    "a stop": (Cluster().running(APP), restart("1"), [hanging("123", "crm_mon"), lost("1")]),
    "a change of the CIB": (Cluster(), standby("1"), [hanging("123", "crm_mon"), lost("123")]),
    "a time source": (Cluster().on("1", also="chronyd"), OPEN_NTP, [lost("1")]),
})  # fmt: skip
def test_a_permission_needs_each_piece_of_its_evidence(cluster, step, evidence):
    def answer(gate: Gate) -> Prediction:
        if isinstance(step, Run):
            return gate.preconditions_of_steps("n1", (NO_STEP, step))
        return gate.preconditions(step)

    assert answer(cluster.gate).permits(frozenset(step_events.step_events(step)))
    for nodes, gap in evidence:
        refusal = answer(deepcopy(cluster).on(nodes, **gap).gate)
        assert refusal.unmet, (nodes, gap)
        assert all(any(map(commands_in, item.way_forward)) for item in refusal.unmet)


def running_twice(**flags) -> Cluster:
    cluster = in_maintenance(APP._replace(flags=flags))
    place = '<node name="n1"></node></resource>'
    status = _crm_mon(cluster.nodes["n1"]).replace(place, f'<node name="n2"></node>{place}')
    return cluster.on("123", answers={" ".join(CRM_MON): status})


NGINX = Resource("web", "", "ocf:heartbeat:nginx")


@table("cluster, objection", {
    "one copy": (in_maintenance(APP), ""),
    "two copies": (running_twice(), "app runs on n1 and n2 at once"),
    "a stopped node runs nothing": (in_maintenance(NGINX, partitions="12", down="3"), ""),
    "it runs the service":
        (in_maintenance(NGINX, partitions="12", down="3").on("3", also="nginx"), "web is running on n3"),
    "it is off, and nothing starts":
        (in_maintenance(APP, partitions="12", down="3").on("3", reachable=False), ""),
})  # fmt: skip
def test_the_end_of_maintenance(cluster, objection):
    assert_objects(cluster.gate.preconditions(maintenance()).objections, objection)


def test_a_second_copy_is_a_loss_unless_it_ran_before():
    once, twice = (
        read_health(item.access, item.status) for item in (in_maintenance(APP), running_twice())
    )
    assert LossKind.SECOND_COPY in {loss.kind for loss in losses(once, twice)}
    assert not list(losses(twice, twice))
    unmanaged = running_twice(managed="false")
    assert not list(losses(once, read_health(unmanaged.access, unmanaged.status)))


UNMANAGED = APP._replace(flags={"managed": "false"})
UNMANAGED_DB = Resource("db", "12", promoted="1", flags=UNMANAGED.flags)
UNMANAGED_WEB = NGINX._replace(on="1", flags=UNMANAGED.flags)


def web_has_failed_on_n3(**fields) -> Cluster:
    cluster = in_maintenance(UNMANAGED_WEB._replace(**fields))
    return cluster.having(failures=(("web", "start", "n3"),))


def places(text: str) -> list[str]:
    return [f" --force --resource={word[:-1]} --node=n{word[-1]}" for word in text.split()]


@table("cluster, affected, options", {
    "the cluster": (in_maintenance(APP), (), [""]),
    "a resource was edited": (in_maintenance(APP, NGINX), ["app"], places("app2 app3 web1 web2 web3")),
    "one was deleted":
        (in_maintenance(APP._replace(flags={"orphaned": "true"}), NGINX), (), places("web1 web2 web3")),
    "a failed replica keeps its failure":
        (in_maintenance(UNMANAGED_DB).having(failures=(("db", "start", "n3"),)), (), places("db1 db2")),
    "so does a service on a node without a copy": (web_has_failed_on_n3(), (), places("web2 web1")),
    "but not on a node with one": (web_has_failed_on_n3().on("3", also="nginx"), (), [""]),
    "nor if its agent alone could tell": (web_has_failed_on_n3(agent=APP.agent), (), [""]),
    "nor where it runs": (web_has_failed_on_n3(on="3").on("3", also="nginx"), (), [""]),
    "somebody has ended maintenance mode meanwhile": (Cluster().running(UNMANAGED, NGINX), (), []),
})  # fmt: skip
def test_what_a_resumed_rollout_probes_again(cluster, affected, options, clock):
    sessions = FakeSessions(cluster)
    probe_again(sessions, affected, [].append)
    refreshes = [line for line in sessions.log if "--refresh" in line]
    assert refreshes == [f"n1: crm_resource --refresh{words}" for words in options]
    assert not sessions.made("maintenance-mode")


def test_a_script_ends_maintenance_without_any_other_command(clock):
    job = fakes.repair()
    job = job._replace(work=job.work._replace(steps=causing(ClusterEvent.END_OF_MAINTENANCE).steps))
    cluster = fakes.FakeCluster([job])
    fakes.run_loop(cluster, Scope.NODE)
    assert cluster.orders == ["apply a", "keep a"]


@table("job, saved_after", {"a join": (fakes.rollout(), [0]), "no join": (fakes.repair(), [])})
def test_the_cibs_are_saved_before_a_join(job, saved_after, clock):
    cluster = fakes.FakeCluster([job])
    fakes.run_loop(cluster, Scope.CLUSTER)
    assert cluster.saved_after == saved_after


def test_a_loss_after_a_wait_fails_the_next_run():
    outcome = fakes.run_loop(fakes.FakeCluster(earlier_losses=("app vanished",)), Scope.NODE)
    assert (outcome.failed, outcome.is_worse) == (True, True)


START_CHRONY = Run(("systemctl", "start", "chrony"), FINDS_TIME)


@table("node, steps, may_jump", {
    "steps are forbidden": ({"also": "chronyd"}, (NO_STEP, OPEN_NTP), False),
    "they are not": ({"also": "chronyd"}, (OPEN_NTP,), True),
    "ntpd cannot forbid them": ({"also": "ntpd"}, (NO_STEP, OPEN_NTP), True),
    "no time service runs": ({}, (OPEN_NTP,), False),
    "no corosync runs": ({"daemons": "ntpd"}, (OPEN_NTP,), False),
    "chronyd starts": ({}, (START_CHRONY, NO_STEP), False),
    "it steps at its start":
        ({"files": {"/etc/chrony.conf": b"initstepslew 1 a"}}, (START_CHRONY, NO_STEP), True),
    "ntpd starts": ({}, (Run(("systemctl", "start", "ntpd"), FINDS_TIME),), True),
})  # fmt: skip
def test_a_jump_of_the_clock_needs_a_question(node, steps, may_jump):
    prediction = Cluster().on("1", **node).gate.repair("n1", Repair("a repair", (), steps))
    assert (prediction.objections, bool(prediction.risk)) == ((), may_jump)
