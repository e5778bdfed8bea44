"""When the guard on the node in standby ends a drill's standby, and when it must not."""

import sys
import xml.etree.ElementTree as ET

import pytest

from hadoctor.collect.probe.world import CommandResult
from hadoctor.collect.remote.agent_source import standalone_script
from hadoctor.facts.serialize import dump
from hadoctor.repair.on_node import crm_mon, standby_end, standby_guard, system_log, waiting
from hadoctor.repair.on_node.standby_end import PATIENCE, obstacles
from hadoctor.repair.on_node.standby_guard import (
    GUARD_MODULE,
    GuardOrder,
    StandbyGuard,
    refusal,
    watch,
)
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import DrillStandby
from tests import old_python
from tests.repair.fake_clock import Clock
from tests.repair.tables import assert_objects, assert_reason, table

QUERY, END = ("crm_attribute", "--query"), ("crm_attribute", "--delete")
STANDBY = DrillStandby("n2", ("n1", "n2", "n3"), (), QUERY)
ORDER = GuardOrder(STANDBY, "n1", 240, END)
ONLINE = 'online="true" unclean="false" expected_up="true"'
FENCED = 'online="false" unclean="false" expected_up="false"'
UNCLEAN = 'online="false" unclean="true" expected_up="true"'
MISSING = 'online="false" unclean="false" expected_up="true"'


def status(n1=FENCED, n3=ONLINE, quorum="true", fencing="true", dc="true", options="", db=""):
    return f"""<pacemaker-result><summary><current_dc present="{dc}" with_quorum="{quorum}"/>
    <cluster_options stonith-enabled="{fencing}" {options}/></summary>
    <nodes><node name="n1" {n1}/><node name="n2" {ONLINE}/><node name="n3" {n3}/>
    <node name="n4" {FENCED}/></nodes><resources><clone>{db}</clone></resources></pacemaker-result>"""


def copy(node, role="Promoted", id_="db", failed="false"):
    return f'<resource id="{id_}" role="{role}" failed="{failed}"><node name="{node}"/></resource>'


@table("state, expected", {
    "n1 is fenced": ({}, ""),
    "n1 is back": ({"n1": ONLINE}, ""),
    "its fencing is pending, or has failed": ({"n1": UNCLEAN}, "'n1'"),
    "it is offline without proof": ({"n1": MISSING}, "'n1'"),
    "a further node is not fenced": ({"n3": UNCLEAN}, "'n3'"),
    "a split without fencing": ({"n1": MISSING, "fencing": "false"}, "'n1'"),
    "without fencing, nothing shows that it is down": ({"fencing": "false"}, "'n1'"),
    "that split has ended": ({"n1": ONLINE, "fencing": "false"}, ""),
    "no quorum": ({"quorum": "false"}, "quorum"),
    "quorum is ignored": ({"quorum": "false", "options": 'no-quorum-policy="ignore"'}, ""),
    "an election": ({"dc": "false"}, "DC"),
    "somebody is at work": ({"options": 'maintenance-mode="true"'}, "maintenance"),
})  # fmt: skip
def test_no_service_may_run_twice(state, expected):
    assert_objects(obstacles(STANDBY, ET.fromstring(status(**state))), expected)


@table("state, expected", {
    "the primary has died with n1": ({}, "'db'"),
    "the replica has not stopped yet": ({"db": copy("n2", "Unpromoted")}, "'db'"),
    "n3 is only a replica": ({"db": copy("n3", "Unpromoted")}, "'db'"),
    "n3 is the primary": ({"db": copy("n3")}, ""),
    "the old name of the role": ({"db": copy("n3", "Master", "db:1")}, ""),
    "the primary has failed": ({"db": copy("n3", failed="true")}, "'db'"),
    "the primary of another service": ({"db": copy("n3", id_="cache")}, "'db'"),
    "the primary is listed on the lost node": ({"db": copy("n1")}, "'db'"),
    "n1 is the primary again": ({"n1": ONLINE, "db": copy("n1")}, ""),
})  # fmt: skip
def test_no_stale_replica_may_be_promoted(state, expected):
    standby = STANDBY._replace(primaries=("db",))
    assert_objects(obstacles(standby, ET.fromstring(status(**state))), expected)


class Node:
    """n2 as the guard sees it. Each event is a time in seconds, and the attributes that change then."""

    def __init__(self, monkeypatch, events=()):
        self.name, self.standby, self.status = "n2", "", status(ONLINE)
        self.is_alone, self.is_idle, self.answers = False, True, True
        self.ended_at, self.lines, self.clock = None, [], Clock()
        for seconds, changes in dict(events).items():
            self.clock.after(seconds, lambda changes=changes: vars(self).update(changes))
        self.silent, self.delay = (), "0"
        for module in (standby_guard, standby_end):
            monkeypatch.setattr(module, "time", self.clock)
        for module in (standby_end, crm_mon, waiting):
            monkeypatch.setattr(module, "find_program", lambda name: name)
            monkeypatch.setattr(module, "run_program", self.run)
        monkeypatch.setattr(system_log, "_send", self.lines.append)

    def run(self, command, _limit):
        if command[0] == "crm_node":
            return CommandResult(0, self.name, "")
        if not self.answers:
            return CommandResult(102, "", "")
        if "--name=transition-delay" in command:
            return CommandResult(0, self.delay, "")
        if command == ("crmadmin", "--dc_lookup"):
            return CommandResult(0, "Designated Controller is: dc", "")
        if command == ("crmadmin", "--status=dc"):
            return CommandResult(0, "S_IDLE" if self.is_idle else "S_TRANSITION_ENGINE", "")
        if command[0] == "crmadmin":
            is_silent = command[1].removeprefix("--status=") in self.silent
            return CommandResult(124, "", "") if is_silent else CommandResult(0, "S_NOT_DC", "")
        if command == END:
            self.standby, self.ended_at = "", self.clock.elapsed
        if command == QUERY:
            return CommandResult(0 if self.standby else 105, self.standby, "")
        return CommandResult(0, self.status, "")


ON, OFF, ALONE = {"standby": "on"}, {"standby": ""}, {"is_alone": True}
LOST, DOWN = {"status": status(UNCLEAN)}, {"status": status()}
BACK = {"status": status(ONLINE)}


@table("events, ended_at, lifetime", {
    "a normal drill": ({5: ON, 20: OFF}, None, 20),
    "the standby never begins": ({10: ALONE}, None, 10),
    "hadoctor is killed, and its timer acts": ({5: ON, 10: ALONE, 15: OFF}, None, 15),
    "its timer is killed too": ({5: ON, 10: ALONE}, 240, 240),
    "n1 dies": ({5: ON, 10: LOST, 20: ALONE, 30: DOWN}, 30, 30),
    "Pacemaker notices that late": ({5: ON, 10: ALONE, 60: LOST, 70: DOWN}, 70, 70),
    "n1 is back before the connection ends": ({5: ON, 10: LOST, 15: BACK, 20: ALONE}, 20, 20),
    "hadoctor still decides": ({5: ON, 10: DOWN, 500: OFF}, None, 500),
    "the cluster is busy": ({5: ON, 10: DOWN | ALONE | {"is_idle": False}, 40: {"is_idle": True}}, 40, 40),
    "Pacemaker is silent for a while":
        ({5: ON, 10: ALONE | {"answers": False}, 40: DOWN | {"answers": True}}, 40, 40),
    "somebody sets a later standby": ({5: ON, 10: LOST | ALONE, 20: OFF, 25: ON | DOWN}, None, 20),
    "somebody sets it to off": ({5: ON, 10: LOST | ALONE, 20: {"standby": "off"}}, None, 20),
    "n1 is never fenced": ({5: ON, 10: LOST | ALONE}, None, 10 + PATIENCE),
})  # fmt: skip
def test_the_life_of_the_guard(monkeypatch, events, ended_at, lifetime):
    node = Node(monkeypatch, events)
    watch(ORDER, lambda: node.is_alone)
    assert (node.ended_at, node.clock.elapsed) == (ended_at, lifetime)


@table("events, results", {
    "a normal drill": ({5: ON, 20: OFF}, []),
    "it ends the standby": ({5: ON, 10: LOST | ALONE, 60: DOWN}, ["waiting", "rolled back"]),
    "it gives up": ({5: ON, 10: LOST | ALONE}, ["waiting", "not rolled back"]),
})  # fmt: skip
def test_it_logs_each_decision_once(monkeypatch, events, results):
    node = Node(monkeypatch, events)
    watch(ORDER, lambda: node.is_alone)
    assert [line.split('"')[3] for line in node.lines] == results


@table("changes, expected", {
    "all is well": ({}, ""),
    "another node": ({"name": "n3"}, "'n2'"),
    "somebody's standby": (ON, "standby"),
    "no answer": ({"answers": False}, "answer"),
})  # fmt: skip
def test_where_it_starts(monkeypatch, changes, expected):
    node = Node(monkeypatch)
    vars(node).update(changes)
    assert_reason(refusal(ORDER), expected)


PROGRAM = """#!/bin/sh
cd {folder}
case "${{0##*/}} $*" in
    crm_node*) echo n2 ;;
    crm_mon*) /bin/cat status ;;
    crmadmin*) echo S_IDLE ;;
    *transition-delay*) echo 0 ;;
    *--query*) test -e on && echo on || exit 105 ;;
    *--delete*) /bin/rm on ;;
esac
"""


@pytest.mark.real
@pytest.mark.parametrize("is_old", [False, True], ids=["this Python", "Python 3.6"])
@pytest.mark.parametrize("is_kept", [False, True], ids=["hadoctor is gone", "it is disarmed"])
def test_the_real_process(tmp_path, monkeypatch, is_old, is_kept):
    for name in ("crm_node", "crm_mon", "crmadmin", "crm_attribute"):
        (tmp_path / name).write_text(PROGRAM.format(folder=tmp_path))
        (tmp_path / name).chmod(0o755)
    (tmp_path / "status").write_text(status())
    monkeypatch.setattr(standby_guard, "_SYSTEMD", str(tmp_path / "none"))
    if is_old:
        monkeypatch.setattr(sys, "executable", old_python.needed())
    script = standalone_script(GUARD_MODULE)
    start = b"\\nsys.modules['hadoctor.repair.on_node.standby_guard'].main"
    fakes = (
        f"\\nsys.modules['hadoctor.collect.probe.programs'].PROGRAM_FOLDERS = ('{tmp_path}',)"
        f"\\nsys.modules['hadoctor.repair.on_node.system_log'].LOG_SOCKET = '{tmp_path}/log'"
    )
    start, fakes = (text.replace(b"'", b"\\'") for text in (start, fakes.encode()))
    assert start in script
    script = script.replace(start, fakes + start)

    guard = StandbyGuard()
    with pytest.raises(RefusedError, match="n3"):
        guard.arm_guard(script, dump(ORDER._replace(standby=STANDBY._replace(node="n3"))))
    guard.arm_guard(script, dump(ORDER))
    process = guard._process
    (tmp_path / "on").touch()
    if is_kept:
        guard.disarm_guard()
    else:
        process.communicate(timeout=30)
    assert process.poll() is not None
    assert (tmp_path / "on").exists() is is_kept
