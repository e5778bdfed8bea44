"""When the planners of the time hold back."""

from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Service
from hadoctor.facts.node.time_sync import Clock, ClockOffset, ClockStep, TimeDaemon
from hadoctor.model.time_services import TIME_SERVICES
from hadoctor.phrase import INTENTIONAL
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.planners import clock as planners
from hadoctor.repair.plan.planners.clock import NO_STEP, SLEW_RISK
from hadoctor.repair.plan.planners.systemd import UnitState
from hadoctor.repair.plan.planners.time_sources import correct_sources, set_sources_online
from hadoctor.repair.work.step import FINDS_TIME, Disruption, WriteFile
from tests.collect.probe.frozen import Frozen
from tests.collect.probe.worlds import world
from tests.repair.planned import only
from tests.repair.tables import table
from tests.repair.test_clock import RUNS
from tests.repair.test_healthy_peers import (
    GOOD,
    OWN_CLOCK,
    SILENT,
    SYNCHRONISED,
    peer,
    with_addresses,
    written,
)

from .planners import UNKNOWN, command_lines, offered, plan_with, printed, reported

PATH = "/etc/chrony/chrony.conf"
CLUSTER = ClusterContext("alpha", ("beta",))


def stopped(kind="chrony", **fields):
    return TimeDaemon(kind, kind, enabled=True)._replace(**fields)


def running(kind="chrony", **fields):
    return stopped(kind, running=True, **fields)


def clock(*daemons, **fields):
    return Clock(daemons, **fields)


def skipped(setting):
    return stopped(service=Service("chrony", unmet_condition=True, unmet_setting=setting))


def rejecting(line):
    return clock(stopped(config_error=f"Invalid directive at line {line} in file {PATH}"))


def start_plan(fact, stack=RUNS):
    files = {PATH: "sever a\nnonsense"}
    return plan_with(
        planners.start_time_service, [reported("TIM005")], fact, UNKNOWN, stack, files=files
    )


def test_a_running_service_is_only_enabled():
    assert command_lines(start_plan(clock(running(enabled=False)))) == ["systemctl enable chrony"]


@table("fact, expected", {
    "it runs, but is disabled": (clock(running(enabled=False)), "repair"),
    "it runs, and may be enabled": (clock(running(enabled=None)), ""),
    "it runs without a unit": (clock(running(enabled=False, unit="")), ""),
    "it is stopped": (clock(stopped()), "repair"),
    "it has no unit": (clock(stopped(unit="")), "procedure"),
    "timesyncd": (clock(stopped("timesyncd")), "repair"),
    "timesyncd in a container": (clock(stopped("timesyncd"), container=True), ""),
    "chronyd in a container": (clock(stopped(), container=True), "repair"),
    "systemd skips it in a guest": (clock(skipped("ConditionVirtualization=!container")), ""),
    "systemd skips it for a file": (clock(skipped("ConditionPathExists=/a")), "repair"),
    "VMware Tools may replace it": (clock(stopped(enabled=None), other_setters=("vmtoolsd",)), "proposal"),
    "it is masked": (clock(masked_units=("chrony",)), "proposal procedure"),
    "another one is masked": (clock(stopped("ntp"), masked_units=("chrony",)), "repair"),
    "it rejects a line": (rejecting(2), "proposal procedure"),
    "that line is gone": (rejecting(3), "procedure"),
    "it names line 0": (rejecting(0), "procedure"),
    "it names no line": (clock(stopped(config_error="Fatal error")), "procedure"),
    "it names an unreadable file":
        (clock(stopped(config_error="Invalid directive at line 1 in file /etc/gone")), "procedure"),
    "none is installed, on an unknown system": (clock(), "procedure"),
    "none is installed in a container": (clock(container=True), ""),
})  # fmt: skip
def test_whether_a_time_service_is_started(fact, expected):
    assert offered(start_plan(fact)) == expected


@table("fact, stack, forbids_steps, disruption", {
    "chronyd, and the cluster is stopped": (clock(stopped()), Stack(), False, Disruption.NONE),
    "chronyd, and it runs": (clock(stopped()), RUNS, True, Disruption.NONE),
    "chronyd, and it may run": (clock(stopped()), UNKNOWN, True, Disruption.NONE),
    "chronyd after a correction": (rejecting(2), RUNS, True, Disruption.NONE),
    "a masked chronyd": (clock(masked_units=("chrony",)), RUNS, True, Disruption.NONE),
    "ntpd, and the cluster is stopped": (clock(stopped("ntp")), Stack(), False, Disruption.NONE),
    "ntpd, and it may run": (clock(stopped("ntp")), UNKNOWN, False, Disruption.RESTART),
    "a masked ntpd": (clock(masked_units=("ntpsec",)), RUNS, False, Disruption.RESTART),
})  # fmt: skip
def test_a_start_prevents_a_jump_or_warns_of_it(fact, stack, forbids_steps, disruption):
    repair = only(start_plan(fact, stack))
    assert (repair.steps[-1] == NO_STEP, repair.disruption) == (forbids_steps, disruption)
    assert (SLEW_RISK if forbids_steps else "may jump") in repair.risk


@table("fact, verbs, risk", {
    "it may be enabled": (clock(stopped(enabled=None)), "start", "diagnose again"),
    "beside VMware Tools":
        (clock(stopped(enabled=False), other_setters=("vmtoolsd",)), "enable start", "VMware"),
    "masked": (clock(masked_units=("chrony",)), "unmask enable start", INTENTIONAL),
})  # fmt: skip
def test_the_steps_and_the_risk_of_a_start(fact, verbs, risk):
    plan = start_plan(fact, Stack())
    assert command_lines(plan) == [f"systemctl {verb} chrony" for verb in verbs.split()]
    assert risk in only(plan).risk


@table("line, expected", {
    "a misspelt source": (1, "server a\nnonsense"),
    "anything else": (2, "sever a\n# hadoctor: nonsense"),
})  # fmt: skip
def test_only_the_rejected_line_changes(line, expected):
    edit = only(start_plan(rejecting(line))).steps[0]
    assert edit == WriteFile(PATH, b"sever a\nnonsense", expected.encode())


def test_a_mask_until_the_reboot_is_restored_as_such(monkeypatch):
    monkeypatch.setattr(planners, "states", lambda _, unit: {unit: UnitState("masked-runtime")})
    unmask = only(start_plan(clock(masked_units=("chrony",)))).steps[0]
    assert unmask.undo == ("systemctl", "mask", "--runtime", "chrony")


CHRONYD, COROSYNC = ProcessInfo("chronyd", 7), ProcessInfo("corosync", 8)


@table("host, expected", {
    "both run": (world(processes=[CHRONYD, COROSYNC]), (NO_STEP,)),
    "only chronyd": (world(processes=[CHRONYD]), ()),
    "only corosync": (world(processes=[COROSYNC]), ()),
    "the processes are unknown": (Frozen({}), ()),
})  # fmt: skip
def test_steps_are_forbidden_before_a_source_returns(host, expected):
    assert planners.forbidding_steps(host) == expected


NTP_FOLLOWS = SYNCHRONISED._replace(command="ntpq -n -c rv")


@table("fact, active, expected", {
    "both run": (clock(running("ntp"), running()), ["ntp"], ["disable ntp", "stop ntp"]),
    "the other may not be enabled": (clock(running(), running("ntp", enabled=None)), ["ntp"], ["stop ntp"]),
    "the better one does not run": (clock(stopped(), running("ntp")), ["ntp"], ["disable chrony"]),
    "ntpd has the time":
        (clock(running(), running("ntp"), state=NTP_FOLLOWS), ["chrony", "ntp"],
         ["disable chrony", "stop chrony"]),
    "ntpd answers, but lacks the time": (
        clock(running(), running("ntp"), state=NTP_FOLLOWS._replace(synchronized=False)),
        ["chrony", "ntp"],
        ["disable ntp", "stop ntp"],
    ),
    "systemd does not answer": (clock(running(), running("ntp")), [], []),
})  # fmt: skip
def test_which_time_service_gives_way(monkeypatch, fact, active, expected):
    states = dict.fromkeys(active, UnitState(active_state="active"))
    monkeypatch.setattr(planners, "states", lambda *_: states)
    plan = plan_with(planners.disable_other_time_services, [reported("TIM002")], fact)
    assert command_lines(plan) == [f"systemctl {words}" for words in expected]
    assert offered(plan) == ("repair" if expected else "procedure")


WRONG, NO_SOURCE = reported("TIM008", SYNCHRONISED), reported("TIM007")
STOP, STEP, RESTART = "systemctl stop corosync", "chronyc makestep", "systemctl restart ntp"


@table("daemon, findings, stack, expected", {
    "the cluster is stopped": (running(), [WRONG], Stack(), [STEP]),
    "it runs": (running(), [WRONG], RUNS, [STOP, STEP]),
    "it may run": (running(), [WRONG], UNKNOWN, [STOP, STEP]),
    "the source is lost too": (running(), [WRONG, NO_SOURCE], Stack(), []),
    "no time service runs": (stopped(), [WRONG], Stack(), []),
    "chronyd outside its unit": (running(runs_outside_unit=True), [WRONG], Stack(), [STEP]),
    "ntpd": (running("ntp"), [WRONG], RUNS, [STOP, RESTART]),
    "ntpd outside its unit": (running("ntp", runs_outside_unit=True), [WRONG], RUNS, []),
    "ntpd without a source": (running("ntp"), [NO_SOURCE], RUNS, [RESTART]),
    "the same outside its unit": (running("ntp", runs_outside_unit=True), [NO_SOURCE], RUNS, []),
})  # fmt: skip
def test_only_a_person_sets_the_clock(daemon, findings, stack, expected):
    plan = plan_with(planners.correct_clock, findings, clock(daemon), stack, CLUSTER)
    assert plan.repairs == ()
    assert [command for command in (STOP, STEP, RESTART) if command in printed(plan)] == expected


MAKESTEP = "makestep 1 -1"


def makestep_plan(path=PATH, text=MAKESTEP, kinds=("makestep",), origin="", daemons=()):
    steps = tuple(ClockStep(path, line, MAKESTEP, kind) for line, kind in enumerate(kinds, 1))
    findings, files = [reported("TIM004", origin=origin or path)], {path: text} if text else {}
    return plan_with(planners.prevent_jumps, findings, Clock(daemons, steps=steps), files=files)


@table("arguments, expected", {
    "the main file": ({}, "repair"),
    "a drop-in": ({"path": "/etc/chrony/conf.d/a.conf"}, "repair"),
    "another file in that folder": ({"path": "/etc/chrony/conf.d/a"}, "procedure"),
    "a file from elsewhere": ({"path": "/etc/site/a.conf"}, "procedure"),
    "another kind of step too": ({"kinds": ("makestep", "panic")}, "procedure"),
    "only another file is reported": ({"origin": "/etc/crontab"}, ""),
    "the file is unreadable": ({"text": None}, ""),
    "one of the lines has changed": ({"text": f"{MAKESTEP}\nmakestep 1 5", "kinds": ["makestep"] * 2}, ""),
    "one of the lines is gone": ({"kinds": ["makestep"] * 2}, ""),
})  # fmt: skip
def test_whether_makestep_is_limited(arguments, expected):
    assert offered(makestep_plan(**arguments)) == expected


def test_the_limit_only_claims_the_findings_of_its_file():
    findings = [reported("TIM004", origin=path) for path in (PATH, "/etc/crontab")]
    fact = clock(steps=(ClockStep(PATH, 1, MAKESTEP, "makestep"),))
    plan = plan_with(planners.prevent_jumps, findings, fact, files={PATH: MAKESTEP})
    assert len(only(plan).cures) == 1


@table("daemons, expected", {
    "chronyd runs": ((running(),), ["chronyc makestep 1 0"]),
    "only ntpd runs": ((stopped(), running("ntp")), []),
})  # fmt: skip
def test_only_a_running_chronyd_is_told_the_limit(daemons, expected):
    plan = makestep_plan(daemons=daemons)
    assert command_lines(plan) == expected
    assert INTENTIONAL in only(plan).risk


@table("state, expected", {
    "offline": (SILENT._replace(offline=True), "proposal"),
    "online": (SILENT, ""),
    "unknown": (None, ""),
})  # fmt: skip
def test_sources_are_set_online_without_a_jump(state, expected):
    plan = plan_with(set_sources_online, [NO_SOURCE], clock(running(), state=state))
    assert offered(plan) == expected
    for repair in plan.repairs:
        first, online, *_ = repair.steps
        assert (first, repair.risk) == (NO_STEP, SLEW_RISK)
        assert online[:3] == (("chronyc", "online"), FINDS_TIME, ("chronyc", "offline"))


def following(**fields):
    return clock(running(), state=SYNCHRONISED._replace(**fields))


LOST, FOLLOWS, EXACT = clock(running(), state=SILENT), following(), ClockOffset(0.0, 0.0)


def sources_plan(
    own=LOST,
    text="",
    theirs=FOLLOWS,
    their_text=GOOD,
    interfaces=UNKNOWN,
    code="TIM007",
    offsets=(None, UNKNOWN),
):
    """`offsets` are the measurements of this node's clock, and of the peer's."""
    other = peer(theirs, offsets[1], files={PATH: their_text})
    peers = HealthyPeers((other,), own_clock=offsets[0])
    files = {} if text is None else {TIME_SERVICES[own.daemons[0].kind].files[0]: text}
    return plan_with(
        correct_sources, [reported(code)], own, interfaces, CLUSTER, peers, files=files
    )


@table("arguments, expected", {
    "the interfaces are unknown": ({}, "proposal"),
    "two daemons run": ({"own": clock(running(), running("ntp"), state=SILENT)}, ""),
    "the daemon does not answer": ({"own": clock(running())}, ""),
    "it has no unit": ({"own": clock(running(unit=""), state=SILENT)}, ""),
    "it runs outside its unit": ({"own": clock(running(runs_outside_unit=True), state=SILENT)}, ""),
    "it has no file": ({"text": None}, ""),
    "it only has a further silent source": ({"text": f"{GOOD}server b"}, ""),
    "a further source answers":
        ({"text": f"{GOOD}server b", "own": LOST._replace(state=SILENT._replace(reachable=1))}, "proposal"),
    "it has not read the same source":
        ({"text": GOOD, "own": LOST._replace(state=SILENT._replace(sources=0))}, "proposal"),
    "it cannot resolve its source":
        ({"text": GOOD, "own": LOST._replace(state=SILENT._replace(sources=0, unresolved_names=("a",)))}, ""),
    "it may step at its start, and was not measured": ({"text": "initstepslew 1 a"}, ""),
    "the peer's clock is unknown": ({"theirs": UNKNOWN}, ""),
    "the peer's daemon does not answer": ({"theirs": clock(running())}, ""),
    "the peer is not synchronised": ({"theirs": following(synchronized=False)}, ""),
    "the peer is almost right": ({"theirs": following(offset=0.5)}, "proposal"),
    "the peer is ahead": ({"theirs": following(offset=0.6)}, ""),
    "the peer is behind": ({"theirs": following(offset=-0.6)}, ""),
    "the peer's source has gone silent": ({"theirs": following(reachable=0)}, ""),
    "two daemons run on the peer": ({"theirs": clock(running(), running("ntp"), state=SYNCHRONISED)}, ""),
    "the peer follows this node": ({"interfaces": with_addresses("10.9.0.1")}, ""),
    "the peer's server follows this node":
        ({"theirs": clock(running(), state=OWN_CLOCK._replace(source="alpha")),
          "their_text": "local\nallow"}, ""),
})  # fmt: skip
def test_whether_the_sources_of_a_peer_are_taken(arguments, expected):
    assert offered(sources_plan(**arguments)) == expected


@table("offsets, expected", {
    "the clocks agree": ((ClockOffset(0.25, 0.25), EXACT), "proposal"),
    "this one is behind": ((ClockOffset(-0.6, 0.0), EXACT), ""),
    "the measurements are too rough": ((ClockOffset(0.0, 0.3),) * 2, ""),
    "they are from two runs": ((EXACT._replace(reference="other"), EXACT), ""),
    "this node was not measured": ((None, EXACT), ""),
    "the peer was not measured": ((EXACT, UNKNOWN), ""),
})  # fmt: skip
def test_a_clock_that_may_be_wrong_keeps_its_sources(offsets, expected):
    assert offered(sources_plan(code="TIM008", offsets=offsets)) == expected


@table("kind, source, is_copied", {
    "a plain one": ("ntp", "gamma", True),
    "this node": ("chrony", "alpha", False),
    "unusual characters": ("chrony", "gamma$x", False),
    "NTS for the same daemon": ("chrony", "gamma nts", True),
    "NTS for another": ("ntp", "gamma nts", False),
    "a key": ("ntp", "gamma key 1", False),
    "a port": ("ntp", "gamma port 1123", False),
    "noselect": ("ntp", "gamma noselect", False),
})  # fmt: skip
def test_which_further_source_is_copied(kind, source, is_copied):
    repair = only(
        sources_plan(clock(running(kind), state=SILENT), their_text=f"{GOOD}server {source}")
    )
    assert written(repair)[0].count("server ") == (2 if is_copied else 1)
    assert repair.risk == (SLEW_RISK if kind == "chrony" else "")


def test_the_servers_that_timesyncd_tries_are_taken_without_its_file():
    theirs = clock(running("timesyncd"), state=SYNCHRONISED._replace(candidates=("10.9.0.1",)))
    assert written(only(sources_plan(theirs=theirs)))[0].endswith(GOOD)
