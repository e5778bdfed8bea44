"""`diagnose --fix` on a terminal: when it connects, what it asks, and what an answer covers."""

from __future__ import annotations

import json
import re
from types import SimpleNamespace

import pytest

from hadoctor.cli.exit import Exit
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.command import sh
from hadoctor.engine import Cause
from hadoctor.facts.unreachable import ConnectionFailure
from hadoctor.finding import Severity
from hadoctor.repair.gate.jobs import RepairPlan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.permit.accepted_work import covers
from hadoctor.repair.permit.cautions import ManagedFile
from hadoctor.repair.permit.job_consent import JobConsent
from hadoctor.repair.permit.needs import Need, is_advice, need_for_other_nodes, other_nodes
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.cib import NO_EFFECT
from hadoctor.repair.work.actions import Execute
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import (
    NO_EVENT,
    Disruption,
    Run,
    WriteFile,
)
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.tables import table

from .fakes import (
    MOVE,
    NODES,
    OUTAGE,
    FakeCluster,
    FakePlanner,
    Fault,
    finding,
    member,
    repair,
    rollout,
    stored_run,
    transfer,
)

NODE, WITHOUT_SSH, FILES, CLUSTER = Scope.NODE, Scope.WITHOUT_SSH, Scope.FILES, Scope.CLUSTER
FAILOVER = Disruption.FAILOVER
A, B = repair("a"), repair("b")
RESTART = rollout("c", FAILOVER)
"""The restart of a node that runs nothing."""
MOVES = RESTART._replace(prediction=Prediction(("db moves",), frozenset([MOVE])))
STOPS_ALL = rollout("c", FAILOVER, stops=NODES, prediction=Prediction(losses=frozenset([OUTAGE])))
DELIBERATE = repair("b", who="root set it")
_QUESTIONS = {
    "ssh": r"with SSH",
    "name": r"type its name",
    "keep": r"Keep it\?",
    "outage": r"outage of",
    "intent": r"disturb planned work",
    "plan": r"",
}


def questions(done):
    """Returns the kind of each question. No answer is echoed here, so the next line follows its question."""
    marked = re.sub(r"\[y/N\] |its name \(web\): ", "\\g<0>\n", done.stdout)
    lines = re.sub(r"\n {4}(?=\S)", " ", marked).splitlines()
    asked = (line for line in lines if line.endswith(("[y/N] ", "(web): ")))
    return " ".join(
        next(kind for kind, text in _QUESTIONS.items() if re.search(text, line)) for line in asked
    )


def applied(cluster):
    return [order.removeprefix("apply ") for order in cluster.orders if order.startswith("apply")]


def answers(text):
    return "".join(f"{word}\n" for word in text.split())


@table(
    "jobs, typed, asked, expected, scopes",
    {
        "nothing is wrong": ([], "", "", [], [NODE]),
        "own repairs": ([A, B], "y", "plan", ["a", "b"], [NODE]),
        "they are declined": ([A, B], "n", "plan", [], [NODE]),
        "other nodes": ([A, RESTART], "y y", "ssh plan", ["a", "c"], [NODE, CLUSTER]),
        "no ssh": ([A, RESTART], "n y", "ssh plan", ["a"], [NODE, WITHOUT_SSH]),
        "no answer": ([A, RESTART], "", "ssh plan", [], [NODE, WITHOUT_SSH]),
        "ssh is no consent": ([A, RESTART], "y n", "ssh plan", [], [NODE, CLUSTER]),
        "an outage": ([A, MOVES], "y y y", "ssh plan outage", ["a", "c"], [NODE, CLUSTER]),
        "no outage": ([A, MOVES], "y y n", "ssh plan outage", ["a"], [NODE, CLUSTER]),
        "a stop of all": ([STOPS_ALL], "y y web", "ssh outage name", ["c"], [NODE, CLUSTER]),
        "yes is no name": ([STOPS_ALL], "y y y", "ssh outage name", [], [NODE, CLUSTER]),
        "a standby ends": ([A, DELIBERATE], "y y", "plan intent", ["a", "b"], [NODE]),
        "only a standby ends": ([DELIBERATE], "y", "intent", ["b"], [NODE]),
        "only an outage": ([MOVES], "y y", "ssh outage", ["c"], [NODE, CLUSTER]),
        "it stays": ([A, DELIBERATE], "y n", "plan intent", ["a"], [NODE]),
        "a risk of fencing": ([A, repair("b", Disruption.FENCE_RISK)], "y", "plan", ["a"], [NODE]),
        "a job appears": ([A, Fault(B, after="a")], "y y", "plan plan", ["a", "b"], [NODE]),
        "it is declined": ([A, Fault(B, after="a")], "y n", "plan plan", ["a"], [NODE]),
        "a repair shows a fault elsewhere": (
            [A, Fault(RESTART, after="a")],
            "y y y",
            "plan ssh plan",
            ["a", "c"],
            [NODE, CLUSTER],
        ),
        "a failure ends the run": ([Fault(A, helps=False)], "y", "plan", ["a"], [NODE]),
    },
)
def test_plain_fix(diagnose, jobs, typed, asked, expected, scopes):
    cluster = FakeCluster(jobs)
    done = diagnose(cluster, "--fix", answers(typed))
    assert (questions(done), applied(cluster), cluster.scopes) == (asked, expected, scopes)
    assert "--allow" not in done.stdout
    assert "whether the cluster works" in " ".join(done.stdout.split())


@pytest.mark.parametrize("options", ["--fix --all", "--fix --on n1", "--fix-cluster"])
def test_an_option_answers_the_question_about_ssh(diagnose, options):
    cluster = FakeCluster([transfer(), A, RESTART])
    done = diagnose(cluster, options, "y\n")
    assert (questions(done), applied(cluster)) == ("plan", ["copy", "a", "c"])


def test_an_allowed_outage_needs_no_question_of_its_own(diagnose):
    cluster = FakeCluster([A, MOVES])
    said = diagnose(cluster, "--fix-cluster --allow failover", "y\n").stdout
    assert (said.count("[y/N]"), applied(cluster)) == (1, ["a", "c"])


def test_a_script_is_told_of_a_denied_login(diagnose):
    cluster = FakeCluster([A], silent=("n2",))
    cluster.ssh_failure = ConnectionFailure.LOGIN
    assert diagnose(cluster, "--fix-cluster --yes").stdout.count("no SSH connection to n2: ") == 1


def test_if_ssh_reaches_nobody_this_node_does_its_share(diagnose):
    cluster = FakeCluster([A, RESTART], silent=("n2",))
    done = diagnose(cluster, "--fix", "y\ny\n")
    assert (cluster.scopes, applied(cluster)) == ([NODE, CLUSTER, WITHOUT_SSH], ["a"])
    assert "no SSH connection to n2: no answer" in done.stdout


@pytest.mark.parametrize(
    ("failure", "is_denied"),
    [
        (ConnectionFailure.UNKNOWN_HOST_KEY, True),
        (ConnectionFailure.LOGIN, True),
        (ConnectionFailure.OFF, False),
    ],
)
def test_the_ending_knows_that_ssh_was_denied(diagnose, monkeypatch, failure, is_denied):
    cluster, outcomes = FakeCluster([A, RESTART], silent=("n2",)), []
    cluster.ssh_failure = failure
    monkeypatch.setattr(
        "hadoctor.cli.repair.print_ending", lambda outcome, *_: outcomes.append(outcome)
    )
    diagnose(cluster, "--fix", "y\ny\n")
    assert [outcome.ssh_denied for outcome in outcomes] == [is_denied]


def test_an_interrupted_rollout_needs_the_other_nodes(diagnose):
    cluster = FakeCluster(runs=(stored_run(identity="old"),))
    assert questions(diagnose(cluster, "--fix", "y\ny\n")) == "ssh plan"
    assert cluster.orders == ["resume old"]


@table("typed, scope", {"with ssh": ("y\ny\n", CLUSTER), "without": ("n\ny\n", WITHOUT_SSH)})
def test_a_dry_run_asks_only_about_ssh(diagnose, typed, scope):
    cluster = FakeCluster([A, RESTART])
    done = diagnose(cluster, "--fix --dry-run", typed)
    assert (questions(done), cluster.scopes, cluster.locks) == ("ssh", [NODE, scope], [])
    assert ("2. C" in done.stdout) == (scope is CLUSTER)


@pytest.mark.parametrize("terminal", [None, "y\n" * 9], ids=["script", "terminal"])
@pytest.mark.parametrize("format_", ["human", "json"])
@table(
    "options, scope, expected",
    {
        "--fix": ("--fix --yes", NODE, ["a"]),
        "--fix --allow": ("--fix --yes --allow failover", NODE, ["a"]),
        "--all": ("--fix --all --yes --allow failover", FILES, ["copy"]),
        "--on": ("--fix --on n1 --yes", FILES, ["copy"]),
        "--fix-cluster": ("--fix-cluster --yes", CLUSTER, ["copy", "a"]),
        "with --allow": ("--fix-cluster --yes --allow failover", CLUSTER, ["copy", "a", "c"]),
        "a dry run": ("--fix --yes --dry-run", NODE, []),
    },
)
def test_with_yes_the_options_decide(diagnose, options, scope, expected, format_, terminal):
    cluster = FakeCluster([transfer(), A, repair("b", is_proposed=True), RESTART])
    done = diagnose(cluster, f"{options} --format {format_}", terminal)
    assert (cluster.scopes, applied(cluster)) == ([scope], expected)
    assert "[y/N]" not in done.stdout + done.stderr


@table("options, scope", {
    "--fix": ("--fix", NODE),
    "--all": ("--fix --all", FILES),
    "--fix-cluster": ("--fix-cluster", CLUSTER),
    "with --allow": ("--fix-cluster --allow failover", CLUSTER),
})  # fmt: skip
def test_without_a_terminal_or_with_json_there_is_no_dialogue(diagnose, options, scope):
    jobs = [transfer(), A, repair("b", is_proposed=True), RESTART]
    cluster = FakeCluster(jobs)
    diagnose(cluster, options)
    assert (cluster.scopes, cluster.locks) == ([scope], [])
    cluster = FakeCluster(jobs)
    done = diagnose(cluster, f"{options} --format json", "y\n" * 9)
    assert (cluster.scopes, cluster.locks) == ([scope], [])
    assert "[y/N]" not in done.stdout
    assert "add --yes" in done.stderr


def test_a_person_may_allow_what_no_option_does(diagnose):
    cluster = FakeCluster([repair(is_proposed=True)])
    diagnose(cluster, "--fix", "y\n")
    assert applied(cluster) == ["a"]


UNKNOWN = Prediction(("nothing yet",))
LINK = LiveLoss(LossKind.LINK, "1", "link 1 goes down")


@table(
    "first, later, typed, asked",
    {
        "it is harmless": (RESTART, RESTART._replace(prediction=Prediction(("fine",))), "", ""),
        "it is an outage": (RESTART, MOVES, "y", " outage"),
        "it is another loss": (
            RESTART,
            RESTART._replace(prediction=Prediction(("link",), frozenset([LINK]))),
            "y",
            " plan",
        ),
        "it has other steps": (RESTART, rollout("c", FAILOVER, stops=("n2",)), "y", " plan"),
        "all nodes stop anyway": (STOPS_ALL, STOPS_ALL, "web", " name"),
    },
)
@pytest.mark.parametrize("agrees", [True, False])
def test_a_later_prediction_is_asked_about_if_it_is_worse(
    diagnose, first, later, typed, asked, agrees
):
    def predict(cluster):
        cluster.faults[1] = Fault(later)

    cluster = FakeCluster(
        [Fault(transfer(), meanwhile=predict), first._replace(prediction=UNKNOWN)]
    )
    done = diagnose(cluster, "--fix-cluster", answers(f"y {typed if agrees else ''}"))
    assert questions(done) == f"plan{asked}"
    assert applied(cluster) == (["copy", "c"] if agrees or not asked else ["copy"])
    assert ("Change 2 has " in done.stdout) == (asked in (" outage", " plan"))


def writing(before, after):
    return A._replace(work=A.work._replace(steps=(WriteFile("/f", before, after),)))


@table(
    "accepted, job, expected",
    {
        "the same": (A, A, True),
        "less": (MOVES, RESTART, True),
        "more": (RESTART, MOVES, False),
        "another node": (A, repair(node="n2"), False),
        "more disruption": (A, repair("a", Disruption.RESTART), False),
        "an intent": (A, repair(who="root set it"), False),
        "an older intent": (repair(who="1 min ago"), repair(who="2 min ago"), True),
        "another preview": (A, A._replace(work=A.work._replace(preview=("stop db",))), False),
        "no effect any more": (A, A._replace(work=A.work._replace(preview=(NO_EFFECT,))), True),
        "the same lines": (writing(b"a\n", b"a\nb\n"), writing(b"x\na\n", b"x\na\nb\n"), True),
        "other lines": (writing(b"a\n", b"a\nb\n"), writing(b"a\n", b"a\nc\n"), False),
        "another order": (writing(b"a\nb\n", b"b\na\n"), writing(b"c\nd\n", b"d\nc\n"), False),
        "something stays down after a stop of all": (
            STOPS_ALL,
            STOPS_ALL._replace(prediction=Prediction(lasting_losses=(LINK,))),
            False,
        ),
    },
)
def test_what_an_answer_covers(accepted, job, expected):
    assert covers(accepted, job) == expected


def report_with(*codes, severity=Severity.WARNING):
    causes = tuple(Cause(finding(code, severity)) for code in codes)
    return FakeCluster().diagnosis(NODE).report._replace(causes=causes)


@table(
    "codes, jobs, expected",
    {
        "corosync is down": (["RUN017"], [], Need.CAUSE),
        "this node repairs that": (["RUN017"], [repair(code="RUN017")], None),
        "advice remains": (["RUN017", "QUO005"], [repair(code="RUN017")], None),
        "there is no time source": (["TIM007"], [], Need.CAUSE),
    },
)
def test_whether_the_cause_may_lie_elsewhere(codes, jobs, expected):
    assert need_for_other_nodes(RepairPlan((), tuple(jobs)), report_with(*codes)) is expected


def test_the_other_nodes_are_those_of_the_file():
    assert set(other_nodes(member("n1").facts)) >= {"n2"}


def cib_change(code):
    job = repair(code=code)
    return job._replace(
        work=job.work._replace(steps=(Run(("cibadmin", "--patch", code), NO_EVENT),))
    )


@table(
    "job, severity, expected",
    {
        "a setting of the cluster": (cib_change("QUO005"), Severity.WARNING, True),
        "an error in it": (cib_change("QUO005"), Severity.ERROR, False),
        "an outage": (cib_change("RUN017"), Severity.WARNING, False),
        "a repair of the host": (repair(code="QUO005"), Severity.WARNING, False),
    },
)
def test_what_is_only_advice(job, severity, expected):
    assert is_advice(job, report_with(job.cures[0].code, severity=severity)) == expected


@pytest.mark.parametrize("is_down", [True, False])
def test_advice_is_not_part_of_a_plan_that_repairs_an_outage(diagnose, monkeypatch, is_down):
    def with_causes(cluster, scope, plain=FakeCluster.diagnosis):
        diagnosis = plain(cluster, scope)
        causes = tuple(
            Cause(finding(job.cures[0].code, Severity.WARNING)) for job in cluster.open_jobs()
        )
        return diagnosis._replace(report=diagnosis.report._replace(causes=causes))

    monkeypatch.setattr(FakeCluster, "diagnosis", with_causes)
    outage = [repair("b", code="RUN017")] if is_down else []
    cluster = FakeCluster([cib_change("QUO005"), *outage])
    done = diagnose(cluster, "--fix", "n\ny\n" if is_down else "y\n")
    expected = ("ssh plan", ["b"]) if is_down else ("plan", ["a"])
    assert (questions(done), applied(cluster)) == expected
    assert ("1 recommendation can wait:\n  hadoctor diagnose\n" in done.stdout) == is_down


@table(
    "jobs, typed, hint",
    {
        "this node": ([A, B], "y", "undo:\n  hadoctor undo id-b id-a\n"),
        "all nodes": (
            [transfer(), A, RESTART],
            "y y",
            "undo (except change 3):\n  hadoctor undo --all n1:id-a n2:id-copy\n",
        ),
    },
)
def test_one_command_undoes_the_run(diagnose, jobs, typed, hint):
    done = diagnose(FakeCluster(jobs), "--fix", answers(typed))
    assert hint in done.stdout
    assert done.stdout.count("hadoctor undo") == 1


@table(
    "options, typed, has_shell",
    {
        "ssh is declined": ("--fix", "n\n", False),
        "the plan is declined": ("--fix", "y\nn\n", False),
        "a script": ("--fix --yes", None, False),
        "it is selected": ("--fix --select RUN002", "n\n", True),
        "it is selected, and its job is declined": ("--fix --select RUN002", "y\nn\n", False),
        "it is selected in a script": ("--fix --yes --select RUN002", None, True),
        "a dry run in a script": ("--fix --dry-run", None, True),
    },
)
def test_no_shell_is_printed_for_what_hadoctor_can_do(diagnose, options, typed, has_shell):
    assert ("$ ssh n2" in diagnose(FakeCluster([RESTART]), options, typed).stdout) == has_shell


@pytest.mark.parametrize(
    "error", [RefusedError("timeout"), ConnectionLostError(ConnectionFailure.LOST, "timeout")]
)
def test_json_is_printed_if_a_call_fails_after_a_rollout(diagnose, monkeypatch, error):
    cluster, plan = FakeCluster([RESTART]), FakePlanner.plan

    def plan_until_applied(planner, access):
        if cluster.applied:
            raise error
        return plan(planner, access)

    monkeypatch.setattr(FakePlanner, "plan", plan_until_applied)
    done = diagnose(cluster, "--fix-cluster --yes --allow failover --format json")
    (result,) = json.loads(done.stdout)["cluster_repair"]["results"]
    assert (result["state"], done.returncode) == ("done", Exit.INPUT)


def test_a_managed_file_is_named_before_the_question(diagnose):
    cautions = tuple(ManagedFile(node, "/etc/hosts", "Puppet") for node in NODES)
    said = diagnose(FakeCluster([A], cautions=cautions), "--fix", "n\n").stdout
    said = " ".join(said.split())
    assert said.index("/etc/hosts on n1 and n2 says that Puppet manages it") < said.index("[y/N]")
    assert said.count("Puppet") == 1


def test_a_rollout_whose_effects_cannot_be_read_still_has_a_result(diagnose, monkeypatch):
    def losses(_accepted):
        raise RefusedError("n2 cannot be reached")

    monkeypatch.setattr(
        FakeCluster,
        "_baseline",
        lambda *_: SimpleNamespace(losses=losses, outages=(), save_cibs=lambda _: None),
    )
    done = diagnose(FakeCluster([RESTART]), "--fix-cluster --yes --allow failover --format json")
    (result,) = json.loads(done.stdout)["cluster_repair"]["results"]
    assert "n2 cannot be reached" in result["worse"][0]
    assert done.returncode == Exit.CHANGE_FAILED


def test_a_setting_that_has_caused_the_outage_is_still_repaired_after_it(diagnose, monkeypatch):
    def with_causes(cluster, scope, plain=FakeCluster.diagnosis):
        diagnosis = plain(cluster, scope)
        effects = () if cluster.applied else (finding("RUN017"),)
        cause = Cause(finding("QUO005", Severity.WARNING), effects)
        return diagnosis._replace(report=diagnosis.report._replace(causes=(cause,)))

    monkeypatch.setattr(FakeCluster, "diagnosis", with_causes)
    cluster = FakeCluster([repair("b", code="RUN017"), Fault(cib_change("QUO005"), after="b")])
    diagnose(cluster, "--fix-cluster", "y\ny\n")
    assert applied(cluster) == ["b", "a"]


def test_the_undo_names_a_repair_from_before_the_connection_without_its_node(diagnose):
    cluster = FakeCluster([A, Fault(repair("b", node="n2"), after="a"), Fault(RESTART, after="a")])
    assert "hadoctor undo --all n2:id-b id-a\n" in diagnose(cluster, "--fix", "y\n" * 3).stdout


@table("options, asked", {"plain": ("--fix", "ssh"), "selected": ("--fix --select RUN017", "")})
def test_steps_that_only_a_person_can_take_are_shown(diagnose, monkeypatch, options, asked):
    steps = Procedure("look", repair(code="RUN017").cures, "it needs eyes", (sh("look here"),))
    diagnosis = FakeCluster().diagnosis(NODE)._replace(report=report_with("RUN017"))
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    monkeypatch.setattr(FakePlanner, "plan_here", lambda *_: Plan((), (steps,)))
    done = diagnose(FakeCluster(), options, "n\n")
    assert questions(done) == asked
    assert "$ look here" in done.stdout


def test_a_command_of_a_rollout_has_a_line_of_its_own(diagnose):
    steps = (Execute(NODES, ("ip", "a")), *RESTART.work.actions)
    job = RESTART._replace(work=RESTART.work._replace(actions=steps))
    said = diagnose(FakeCluster([job]), "--fix-cluster", "n\n").stdout
    assert "   run on all nodes: ip a\n   restart corosync on n1\n" in said


def test_accepted_jobs_are_finished_before_the_next_question(diagnose):
    cluster = FakeCluster([A, B, Fault(repair("c"), after="a")])
    said = diagnose(cluster, "--fix", "y\ny\n").stdout
    assert said.index("change 2: done") < said.index("3. C")


@table("jobs_afterwards, expected", {
    "nothing changes": ([A, B], ["a", "b"]),
    "the gate now objects to one": ([B], ["b"]),
})  # fmt: skip
def test_the_plan_is_made_again_after_a_slow_yes(diagnose, monkeypatch, jobs_afterwards, expected):
    cluster, ask = FakeCluster([A, B]), JobConsent.ask

    def ask_slowly(consent, jobs):
        cluster.faults = [*map(Fault, jobs_afterwards)]
        return ask(consent, jobs)

    monkeypatch.setattr(JobConsent, "ask", ask_slowly)
    diagnose(cluster, "--fix", answers("y"))
    assert applied(cluster) == expected
