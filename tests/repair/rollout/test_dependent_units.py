"""The units that stop with corosync are started again."""

from __future__ import annotations

import re

import pytest

from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts import Unknown
from hadoctor.repair.apply.run import resume
from hadoctor.repair.observe.dependent_units import managed_dependents, running_dependents
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.observe.run_record import RunState, encode_record, read_record
from hadoctor.repair.plan.script import script
from hadoctor.repair.verify.verification import Baseline
from tests.repair.changes import edit, maintenance, restart, restart_corosync, start
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import Node, corosync_only
from tests.repair.fake_sessions import FakeSessions
from tests.repair.rollout.test_run import NEW, go_on, record, run, undo
from tests.repair.test_rollouts import SITE

NOTIFYD = "corosync-notifyd.service"
UNITS = {
    "corosync.service": f"RequiredBy={NOTIFYD} idle.service web.service\nConsistsOf=sbd.service",
    NOTIFYD: "Requires=corosync.service\nBoundBy=traps.service",
    "traps.service": f"BindsTo={NOTIFYD}",
    "idle.service": "Requires=corosync.service",
    "sbd.service": "PartOf=corosync.service\nRefuseManualStart=yes",
    "web.service": "DropInPaths=/run/systemd/system/web.service.d/50-pacemaker.conf",
}
ACTIVE = f"{NOTIFYD} traps.service sbd.service web.service"


def with_units() -> tuple[FakeSessions, Node]:
    """Returns a cluster whose n1 has the UNITS. They are down after the next stop of corosync."""
    sessions = FakeSessions(corosync_only().on("1", also=ACTIVE))
    node, run_other = sessions.cluster.nodes["n1"], sessions.cluster.nodes["n1"].run

    def run_program(*command, limit=0):
        if command[:2] != ("systemctl", "show"):
            return run_other(*command)
        blocks = (
            f"ActiveState={'active' if node.runs(unit) else 'inactive'}\n{UNITS.get(unit, 'Id=')}\n"
            for unit in command[4:]
        )
        return CommandResult(0, "\n".join(blocks), "")

    node.run = run_program
    return stopping_them(sessions), node


def stopping_them(sessions: FakeSessions) -> FakeSessions:
    return sessions.after(
        "n1: systemctl stop corosync", lambda: sessions.cluster.on("1", daemons="")
    )


def test_systemd_says_which_units_stop():
    _, node = with_units()
    assert running_dependents(node) == (NOTIFYD, "traps.service")
    assert running_dependents(node, managed=True) == ("web.service",)


def test_a_unit_to_which_the_stop_is_propagated(monkeypatch):
    monkeypatch.setitem(UNITS, NOTIFYD, "Requires=corosync.service\nPropagatesStopTo=traps.service")
    monkeypatch.setitem(UNITS, "traps.service", f"StopPropagatedFrom={NOTIFYD}")
    sessions, node = with_units()
    run(sessions, restart_corosync("1"))
    assert node.runs("traps.service")


def test_the_unit_of_a_resource_need_not_be_active_on_the_node_that_is_asked():
    _, node = with_units()
    names = ["idle.service", "other.service"]
    assert managed_dependents(node, names, ["corosync"]) == ["idle.service"]
    assert managed_dependents(node, names, ["pacemaker"]) == []


def test_a_rollout_and_its_undo_start_them_again():
    sessions, node = with_units()
    assert run(sessions, edit("123", NEW), restart_corosync("1")).state is RunState.DONE
    assert node.daemons.split() == ["corosync", NOTIFYD, "traps.service"]
    assert sessions.made(f"n1: arm_start corosync {NOTIFYD} traps.service")
    assert undo(stopping_them(sessions)).state is RunState.UNDONE
    assert node.daemons.split() == ["corosync", NOTIFYD, "traps.service"]


def test_an_undo_does_not_start_a_unit_that_somebody_has_stopped_since():
    sessions, node = with_units()
    run(sessions, edit("123", NEW), restart_corosync("1"))
    node.daemons = f"corosync {NOTIFYD}"
    assert undo(stopping_them(sessions)).state is RunState.UNDONE
    assert node.daemons.split() == ["corosync", NOTIFYD]


@pytest.mark.parametrize("action", [restart("1"), start("1")])
def test_a_second_run_starts_the_units_that_still_waited_after_the_first(action, monkeypatch):
    command = f"/bin/sh /run/hadoctor-start-again.sh 3 pacemaker {NOTIFYD}"
    waiting = f"ExecStart={{ path=/bin/sh ; argv[]={command} ; ignore_errors=no }}"
    monkeypatch.setitem(UNITS, "hadoctor-start-again.service", waiting)
    sessions, node = with_units()
    node.daemons = "corosync hadoctor-start-again.service"
    node.answers["systemctl is-active hadoctor-start-again"] = "active"
    run(sessions, action)
    assert node.runs(NOTIFYD)


def interrupted() -> tuple[FakeSessions, Node]:
    sessions, node = with_units()
    sessions.after("n1: systemctl stop corosync", lambda: setattr(node, "reachable", False))
    run(sessions, restart_corosync("1"))
    node.reachable = True
    return sessions, node


def test_a_resumed_run_starts_them_again():
    sessions, node = interrupted()
    assert go_on(sessions).state is RunState.DONE
    assert node.runs(NOTIFYD)


def test_a_forged_record_starts_no_other_unit():
    sessions, node = interrupted()
    forged = record(sessions)._replace(dependents={"n1": ("reboot.target", NOTIFYD)})
    resume(forged, sessions, Approval(), [].append)
    assert node.daemons.split() == ["corosync", NOTIFYD]


def test_a_record_without_the_units_still_opens():
    sessions, _ = interrupted()
    stored = record(sessions)._replace(dependents={})
    older = encode_record(stored).replace(b"dependents", b"unknownkey")
    assert read_record(stored.identity, older) == stored


def test_a_unit_that_stays_down_is_a_loss():
    sessions, _ = with_units()
    baseline = Baseline(sessions.access, [].append)
    run(sessions.failing("systemctl start traps"), restart_corosync("1"))
    assert [loss.text for loss in baseline.losses(Approval())] == [
        "traps.service is not running on n1"
    ]


@pytest.mark.parametrize("is_silent_before", [True, False])
def test_a_silent_systemd_is_not_an_all_clear(is_silent_before):
    sessions, node = with_units()
    answering = node.run

    def silent(*command, limit=0):
        return Unknown("systemctl timed out") if command[0] == "systemctl" else answering(*command)

    node.run = silent if is_silent_before else answering
    baseline = Baseline(sessions.access, [].append)
    node.run = answering if is_silent_before else silent
    assert [loss.text for loss in baseline.losses(Approval())] == [
        "the units that stop with the cluster on n1 were not checked: systemctl timed out"
    ]


def test_a_unit_that_the_run_could_not_see_is_a_loss():
    sessions, node = with_units()
    baseline, answering = Baseline(sessions.access, [].append), node.run
    node.run = lambda *command, limit=0: (
        Unknown("systemctl timed out") if command[0] == "systemctl" else answering(*command)
    )
    assert run(sessions, restart_corosync("1")).state is RunState.DONE
    node.run = answering
    assert f"{NOTIFYD} is not running on n1" in [loss.text for loss in baseline.losses(Approval())]


def test_a_printed_procedure_starts_them_again():
    restarts = maintenance(restart("1"), restart("2"))
    text = "\n".join(script(SITE._replace(dependent_units=(NOTIFYD,)), restarts).steps)
    order = re.findall(f"systemctl (stop|start pacemaker|start {NOTIFYD})", text)
    assert order == ["stop", "start pacemaker", f"start {NOTIFYD}"] * 2
    assert NOTIFYD not in "\n".join(script(SITE, restarts).steps)
