"""Only one time service, and no clock jumps."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.clock import time_services
from hadoctor.collect.probe.clock.time_services import UNITS
from hadoctor.collect.probe.clock.time_services import clock as probe_clock
from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.services import Service
from hadoctor.facts.node.time_sync import Clock, ClockStep, Synchronization, TimeDaemon
from hadoctor.repair.plan.planners.systemd import disable, enable, start, stop
from hadoctor.repair.work.step import (
    FINDS_TIME,
    NO_EVENT,
    Disruption,
    Run,
    WriteFile,
)
from tests.collect.probe.frozen import Frozen
from tests.collect.probe.test_clock import LOST, SYSTEMD
from tests.collect.probe.worlds import world

from .planned import commands, only, planned

NOTHING = world()
RUNS = Stack((Process("corosync", 7), Process("pacemakerd", 8)), pacemaker_used=False)
ALL = tuple(unit for units in UNITS.values() for unit in units)


def units(*names: str, **states: str) -> Frozen:
    """A world whose systemd has these units, as NAME="ActiveState Result"."""
    shown = [
        f"LoadState={'masked' if states.get(n) == 'masked' else 'loaded' if n in states else 'not-found'}\n"
        f"ActiveState={(states.get(n, '') + ' ').split(' ')[0]}\n"
        f"Result={(states.get(n, '') + ' ').split(' ')[1]}\n"
        for n in names
    ]
    wanted = "LoadState,UnitFileState,ActiveState,Result,Id"
    words = " ".join(f"{n}.service" for n in names)
    command = f"systemctl show --no-pager --property={wanted} {words}"
    return world(
        {"/lib/systemd/system/chrony.service": "[Service]"},
        {command: "\n".join(shown)},
        stats=SYSTEMD,
    )


def test_the_enabled_one_is_started() -> None:
    daemons = (
        TimeDaemon("chrony", "chrony", False, False),
        TimeDaemon("timesyncd", "systemd-timesyncd", False, True),
    )
    for stack, cost in ((RUNS, Disruption.RESTART), (Stack(), Disruption.NONE)):
        repair = only(planned(NOTHING, Clock(daemons), stack))
        assert repair.steps == (start("systemd-timesyncd", FINDS_TIME),)
        assert repair.disruption is cost


def test_a_cluster_that_runs_gets_no_step() -> None:
    clock = Clock((TimeDaemon("chrony", "chrony", False, True),))
    repair = only(planned(NOTHING, clock, RUNS))
    assert repair.disruption is Disruption.NONE
    assert commands(repair)[1] == ("chronyc", "makestep", "1", "0")
    assert len(only(planned(NOTHING, clock, Stack())).steps) == 1


@pytest.mark.parametrize(
    ("agent", "enabled", "needs_approval"),
    [("qemu-ga", False, False), ("vmtoolsd", True, False), ("vmtoolsd", False, True)],
)
def test_beside_a_guest_agent(agent: str, enabled: bool, needs_approval: bool) -> None:
    clock = Clock((TimeDaemon("chrony", "chrony", False, enabled),), other_setters=(agent,))
    repair = only(planned(NOTHING, clock, Stack()))
    assert repair.steps[-1] == start("chrony", FINDS_TIME)
    assert repair.is_proposed is needs_approval


def test_one_that_was_given_up() -> None:
    clock = Clock((TimeDaemon("chrony", "chrony", False, False),))
    repair = only(planned(units("chrony", chrony="failed start-limit-hit"), clock, Stack()))
    assert repair.steps == (
        enable("chrony"),
        Run(("systemctl", "reset-failed", "chrony"), NO_EVENT),
        start("chrony", FINDS_TIME),
    )


@pytest.mark.real
def test_one_that_refuses_its_file_is_not_started() -> None:
    why = "Invalid directive at line 6 in file /etc/chrony/chrony.conf"
    refusing = TimeDaemon("chrony", "chrony", False, True, failed=True, config_error=why)
    found = planned(NOTHING, Clock((refusing,)))
    assert found.repairs == ()
    assert why in found.procedures[0].why


@pytest.mark.real
def test_a_masked_one_needs_a_terminal() -> None:
    found = planned(NOTHING, Clock(masked_units=("chrony",), container=True), RUNS)
    assert only(found).is_proposed
    assert [command[1] for command in commands(only(found))] == [
        "unmask",
        "enable",
        "start",
        "makestep",
    ]
    assert "  systemctl unmask chrony" in found.procedures[0].lines


@pytest.mark.parametrize("unit", ["ntpsec", "systemd-timesyncd"])
@pytest.mark.real
def test_a_masked_one_that_may_step_the_clock(unit: str) -> None:
    repair = only(planned(NOTHING, Clock(masked_units=(unit,)), RUNS))
    assert (repair.steps[-1], repair.is_proposed) == (start(unit, FINDS_TIME), True)


@pytest.mark.parametrize(("mask", "expected"), [("chrony", ("chrony",)), ("ntpsec", ())])
def test_a_mask_counts_only_with_its_package(mask: str, expected: tuple[str, ...]) -> None:
    names = " ".join(f"{name}.service" for name in ALL)
    show = f"systemctl show --no-pager --property=LoadState,UnitFileState,ActiveState,Conflicts {names}"
    shown = "\n".join(f"LoadState={'masked' if name == mask else 'not-found'}\n" for name in ALL)
    where = world({"/lib/systemd/system/chrony.service": "[Service]"}, {show: shown}, stats=SYSTEMD)
    assert probe_clock(where).masked_units == expected


@pytest.mark.real
def test_the_line_that_chronyd_rejects_is_commented_out() -> None:
    path = "/etc/chrony/chrony.conf"
    why = f"Invalid directive at line 2 in file {path}"
    refusing = TimeDaemon("chrony", "chrony", False, True, failed=True, config_error=why)
    repair = only(planned(world({path: "pool a\nnonsense\n"}), Clock((refusing,)), Stack()))
    edit = WriteFile(path, b"pool a\nnonsense\n", b"pool a\n# hadoctor: nonsense\n")
    assert (repair.steps, repair.is_proposed) == ((edit, start("chrony", FINDS_TIME)), True)


@pytest.mark.parametrize(
    ("setting", "repairs"), [("ConditionCapability=CAP_SYS_TIME", 0), ("ConditionPathExists=/a", 1)]
)
def test_one_that_systemd_skips(setting: str, repairs: int) -> None:
    unit = Service("chrony", unmet_condition=True, unmet_setting=setting)
    clock = Clock((TimeDaemon("chrony", "chrony", False, True, service=unit),))
    assert len(planned(NOTHING, clock, Stack()).repairs) == repairs


@pytest.mark.parametrize(
    ("system", "command"), [("debian", "apt-get"), ("rocky", "dnf"), ("sles", "zypper")]
)
def test_none_is_installed(system: str, command: str) -> None:
    found = planned(NOTHING, Clock(), Identity("a", os_id=system))
    assert found.repairs == ()
    assert found.procedures[0].lines[0].startswith(f"$ {command} ")


BOTH = (
    TimeDaemon("chrony", "chrony", True, True),
    TimeDaemon("ntp", "ntpd", True, True),
)


@pytest.mark.parametrize(
    ("asked", "kept", "ended"),
    [("chronyc -n tracking", "chrony", "ntpd"), ("ntpq -n -c rv", "ntpd", "chrony")],
)
def test_the_one_that_is_right_is_kept(asked: str, kept: str, ended: str) -> None:
    where = units(ended, **{ended: "active success"})
    repair = only(planned(where, Clock(BOTH, state=Synchronization(asked))))
    assert repair.steps == (disable(ended), stop(ended))
    assert repair.title == f"disable {ended}, so that only {kept} sets the clock"


def test_an_alias_is_ended_by_its_own_name() -> None:
    """`systemctl disable ntp` removes the alias, and `systemctl enable ntp` then fails."""
    show = "systemctl show --no-pager --property=LoadState,UnitFileState,ActiveState,Result,Id ntp.service"
    told = "LoadState=loaded\nActiveState=active\nId=ntpsec.service\n"
    both = (BOTH[0], TimeDaemon("ntp", "ntp", True, True))
    clock = Clock(both, state=Synchronization("chronyc -n tracking"))
    repair = only(planned(world({}, {show: told}, stats=SYSTEMD), clock))
    assert repair.steps == (disable("ntpsec"), stop("ntpsec"))
    assert "disable ntpsec" in repair.title


def test_one_that_systemd_has_not_started() -> None:
    found = planned(units("ntpd", ntpd="inactive success"), Clock(BOTH))
    assert found.repairs == ()
    assert any("-C ntpd" in line for line in found.procedures[0].lines)


TEXT = "pool a iburst\nmakestep 0.5 -1 # any time\n"


def steps(kind: str = "makestep", *, virtual: bool = False) -> Clock:
    step = ClockStep("/etc/chrony/chrony.conf", 2, "makestep 0.5 -1 # any time", kind)
    state = Synchronization("chronyc -n -c tracking")
    return Clock((BOTH[0],), state=state, steps=(step,), virtual=virtual)


def test_no_jumps() -> None:
    repair = only(planned(world({"/etc/chrony/chrony.conf": TEXT}), steps()))
    assert repair.disruption is Disruption.RELOAD
    assert repair.steps == (
        WriteFile("/etc/chrony/chrony.conf", TEXT.encode(), TEXT.replace("-1", "3").encode()),
        Run(("chronyc", "makestep", "0.5", "0"), NO_EVENT, ("chronyc", "makestep", "0.5", "-1")),
    )


@pytest.mark.real
def test_a_machine_that_sleeps_may_jump() -> None:
    where = world({"/etc/chrony/chrony.conf": TEXT})
    assert planned(where, steps(virtual=True)).repairs == ()
    assert planned(where, steps("job")).repairs == ()


def test_no_step_while_the_cluster_runs() -> None:
    state = Synchronization("chronyc -n -c tracking", source="192.0.2.1", offset=9.0)
    clock = Clock((BOTH[0],), state=state)
    found = planned(NOTHING, clock, RUNS)
    assert found.repairs == ()
    command = "\n".join(found.procedures[0].lines)
    assert "$ chronyc makestep" not in command
    stopped = command.index("systemctl stop corosync")
    assert stopped < command.index("chronyc makestep") < command.index("systemctl start corosync")


def test_a_source_that_answers_needs_no_other() -> None:
    behind = Synchronization("chronyc -n -c tracking", synchronized=True, offset=90.0)
    found = planned(NOTHING, Clock((BOTH[0],), state=behind), RUNS)
    (procedure,) = [one for one in found.procedures if "correct the clock" in one.title]
    text = "\n".join(procedure.lines)
    assert "add server" not in text
    assert text.index("systemctl stop corosync") < text.index("chronyc makestep")


@pytest.mark.real
@pytest.mark.parametrize("state", ["active", "inactive", "failed"])
def test_only_the_unit_that_runs_the_daemon_is_enabled_or_restarted(monkeypatch, state) -> None:
    unit = {"LoadState": "loaded", "UnitFileState": "disabled", "ActiveState": state}
    monkeypatch.setattr(time_services, "show_units", lambda *_: {"chronyd.service": unit})
    where = world(
        {"/etc/chrony.conf": "server a noselect\n"},
        {
            "chronyc -n -c tracking": LOST,
            "chronyc -n -c sources": "^,?,192.0.2.1,2,6,377,1,0,0,0\n",
        },
        processes=[ProcessInfo("chronyd", 7)],
    )
    plan = planned(where, probe_clock(where))
    verbs = {command[1] for repair in plan.repairs for command in commands(repair)}
    if state == "active":
        assert {"enable", "restart"} <= verbs
    else:
        assert not verbs
        assert "systemctl" not in " ".join(plan.procedures[0].lines)


@pytest.mark.real
def test_a_makestep_that_is_included_from_elsewhere_is_only_reported() -> None:
    files = {"/etc/chrony.conf": "include /etc/site/time\n", "/etc/site/time": TEXT}
    where = world(files, processes=[ProcessInfo("chronyd", 7)])
    plan = planned(where, probe_clock(where))
    assert plan.repairs == ()
    assert "/etc/site/time" in plan.procedures[0].lines[0]
