"""Whole dialogues of `diagnose --fix`, so that each change of words shows up as a screen.

`recorded/` has them. HADOCTOR_RECORD=1 rewrites it; read the difference aloud."""

import re
from operator import attrgetter
from pathlib import Path

import pytest

from hadoctor.cli import repair as repair_command
from hadoctor.facts.node.cluster import Operation
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Prediction, Risk, not_predicted
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.work.actions import Reload, Rollout
from hadoctor.repair.work.step import Disruption, Harm
from hadoctor.scheduler import simulate
from tests.docs.pages import shows
from tests.docs.readme import RECORDED_DIALOGUES
from tests.repair.decisions.fakes import FakePlanner, run_command
from tests.repair.fake_clock import fake_clock
from tests.repair.states import runs
from tests.repair.states.model import Model
from tests.repair.states.state import CLOSED_PORT, RESTARTS, RUNS, STOPS, State
from tests.repair.tables import table

from .records import assert_recorded, record_name
from .site import Site, Stage, cleanup, end_of_standby, moves, starts, state

__all__ = ["fake_clock"]
RECORDED = Path(__file__).with_name("recorded")


def screen(monkeypatch, make_planner, operations, options, answers):
    """Without `answers`, this is the log of a script."""
    monkeypatch.setattr(repair_command, "make_planner", lambda _, scope, *__: make_planner(scope))
    monkeypatch.setattr(repair_command, "REAL_OPERATIONS", operations)
    monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    monkeypatch.setenv("COLUMNS", "80")
    typed = answers and "".join(f"{word}\n" for word in answers.split())
    done = run_command(f"diagnose --no-config --color never {options}", typed, echo=True)
    text = re.sub(r"\d{8}T\d{6}Z-all-\w+", "20270103T030000Z-all-5c1b", done.stdout + done.stderr)
    text = re.sub(r"'n1:id-.*'", f"n1:{runs.REPAIR_ID}", text)
    return f"$ hadoctor diagnose {options}\n{text}[exit code {done.returncode:d}]\n"


def on_n2(*faults, others=RUNS, n2=RESTARTS):
    return State(2, faults, False, others, n2)


COROSYNC_FAULTS = {
    "a closed port": (on_n2(CLOSED_PORT), "n2", "--fix", "y y"),
    "a closed port without ssh": (on_n2(CLOSED_PORT), "n2", "--fix", "n y y"),
    "a closed port in a script": (on_n2(CLOSED_PORT), "n2", "--fix --yes", None),
    "another key": (on_n2("new key"), "n1", "--fix", "y y y"),
    "another key in a dry run": (on_n2("new key"), "n1", "--fix --all --dry-run", "n"),
    "a port and a key": (on_n2(CLOSED_PORT, "new key"), "n2", "--fix", "y y y y"),
    "a broken file is declined": (on_n2("brace"), "n1", "--fix", "y n"),
    "all nodes are stopped": (on_n2(others=STOPS, n2=STOPS), "n1", "--fix", "y y"),
    "all nodes must stop": (State(2, ("port",), True, RUNS, RESTARTS), "n1", "--fix", "y y test"),
    "a survivor without quorum": (
        State(2, ("two_node wrong",), True, RESTARTS, STOPS),
        "n1",
        "--fix",
        "n y",
    ),
}


@table("faults, here, options, answers", COROSYNC_FAULTS)
def test_a_fault_of_corosync(monkeypatch, request, faults, here, options, answers):
    runs.connect_to(model := Model(faults), monkeypatch)

    def make_planner(scope):
        return runs.planner(model, here, scope)

    operations = runs.operations_of(model)
    assert_recorded(
        RECORDED, request, screen(monkeypatch, make_planner, operations, options, answers)
    )


RETRY = cleanup("n1", starts("n1"), is_retry=True)
TAKEOVER = starts("n2").plus(moves("n1", "n2", ["nginx-ip"]))
STANDBY = end_of_standby(TAKEOVER)
DOWN = state(failed=["n1"], standby=True)
DOWN_AGAIN = state(failed=["n1"], standby=True, minute=1)
ON_N2 = state(on="n2", failed=["n1"], minute=1)
CURED = state(on="n1", standby=True)
HANGS = CURED._replace(
    resources=tuple(
        item._replace(role="Starting") if item.id == "nginx" else item for item in CURED.resources
    ),
    pending_operations=(Operation("nginx", "start", "n1", 40, awaited='"curl http://vault/"'),),
    in_transition=True,
)
TRIAL_AND_STANDBY = (Stage(DOWN, (RETRY, STANDBY)), Stage(DOWN_AGAIN, (STANDBY,)), Stage(ON_N2))
WRITES = Risk(
    "n2 may hold newer data of nginx than n1, which a start on n1 would lose",
    needs_person=True,
    harm=Harm.WRITES,
)
STOPPED_ADDRESS = LiveLoss(LossKind.OUTAGE, "nginx-ip", "nginx-ip has stopped")


def sites(*stages):
    return lambda: Site(*stages)


def one_job(job):
    return sites(Stage(DOWN, (job,)), Stage(CURED))


def with_side_effect():
    site = Site(Stage(DOWN, (STANDBY,)), Stage(ON_N2))
    site.faults[0] = site.faults[0]._replace(losses=(STOPPED_ADDRESS,))
    return site


FAILS_AGAIN = sites(Stage(DOWN, (RETRY,)), Stage(DOWN_AGAIN))
FAILED_RESOURCES = {
    "a retry is the whole cure": (
        sites(Stage(DOWN, (RETRY, STANDBY)), Stage(CURED, (STANDBY,))), "--fix", "y y",
    ),
    "a retry fails": (FAILS_AGAIN, "--fix", "y y"),
    "a retry hangs": (sites(Stage(DOWN, (RETRY,)), Stage(HANGS)), "--fix", "y y"),
    "a retry fails in a script": (FAILS_AGAIN, "--fix --yes", None),
    "a retry and a standby": (sites(*TRIAL_AND_STANDBY), "--fix --all", "y y"),
    "the retry is declined": (sites(Stage(DOWN, (RETRY, STANDBY)), Stage(ON_N2)), "--fix --all", "n y"),
    "an untried node": (
        sites(Stage(ON_N2, (cleanup("n1", Prediction()),)), Stage(state(on="n2"))), "--fix --all", "y",
    ),
    "writes are at stake": (one_job(cleanup("n1", starts("n1").with_risks([WRITES]))), "--fix --all", "n"),
    "an unknown effect": (
        one_job(end_of_standby(not_predicted("the scheduler has not answered"))), "--fix", "n n",
    ),
    "an effect that was not accepted": (with_side_effect, "--fix", "y y"),
}  # fmt: skip


@table("make_site, options, answers", FAILED_RESOURCES)
def test_a_failed_resource(monkeypatch, request, make_site, options, answers):
    site = make_site()
    shown = screen(
        monkeypatch, lambda scope: FakePlanner(site, scope), site.operations, options, answers
    )
    assert_recorded(RECORDED, request, shown)


def test_no_login_is_offered_once_a_retry_has_ended_the_outage(monkeypatch):
    later = Job("raise the token", Rollout(("n1", "n2"), (Reload("n1"),), Disruption.RELOAD))
    site = Site(Stage(state(failed=["n1"]), (RETRY,)), Stage(state(on="n1"), (later,)))
    shown = screen(
        monkeypatch, lambda scope: FakePlanner(site, scope), site.operations, "--fix", "y n"
    )
    assert "nginx is running again" in shown
    assert "Connect to" not in shown


def test_each_record_has_its_dialogue():
    names = {record_name(name) for name in (*COROSYNC_FAULTS, *FAILED_RESOURCES)}
    assert {path.stem for path in RECORDED.glob("*.txt")} == names


@pytest.mark.parametrize("dialogue", RECORDED_DIALOGUES, ids=attrgetter("command"))
def test_the_manual_shows_a_recorded_dialogue(dialogue):
    shown = f"$ {dialogue.command}\n{dialogue.output}"
    assert any(shows(shown, path.read_text()) for path in RECORDED.rglob("*.txt"))
