"""What a run on a terminal says about its plan, about what it has repaired, and about what is left."""

from __future__ import annotations

import pytest

from hadoctor.command import commands_in, sh
from hadoctor.diagnosis.health import Operation
from hadoctor.engine import Cause
from hadoctor.finding import Applicability, Fix, Severity, guided
from hadoctor.phrase import INTENTIONAL
from hadoctor.repair import achievements
from hadoctor.repair.achievements import repaired_causes, undo_offer
from hadoctor.repair.gate.jobs import NOT_PREDICTED_YET, RepairPlan
from hadoctor.repair.gate.prediction import Prediction, Unchecked
from hadoctor.repair.next_steps import choose_next_steps
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.job_choice import one_for_each_finding, outage_first
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.remainder import (
    Referral,
    Remainder,
    needs_all_steps,
    remainder_of,
)
from hadoctor.repair.run_end import Invocation
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.work.actions import (
    COROSYNC,
    PACEMAKER,
    Execute,
    Install,
    PeerCopy,
    WhileStopped,
)
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.refusal import Unmet
from hadoctor.repair.work.step import JOINS, NO_EVENT, Run
from hadoctor.report.change import change_lines
from hadoctor.report.diagnosis import short_causes
from hadoctor.report.job_change import change_of
from hadoctor.thing import node, resources
from tests.diagnosis.test_without_ssh import facts as facts_with_pcsd
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.states.runs import Person
from tests.repair.tables import table

from .fakes import (
    NODES,
    FakeCluster,
    FakePlanner,
    Fault,
    finding,
    repair,
    rollout,
    stored_run,
    transfer,
)

NODE, WITHOUT_SSH, CLUSTER = Scope.NODE, Scope.WITHOUT_SSH, Scope.CLUSTER
ABSENT = ("n2",)


def diagnosed(scope, *causes, infos=()):
    """A cause is a code, or a `Cause`."""
    causes = tuple(Cause(finding(cause)) if isinstance(cause, str) else cause for cause in causes)
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
    diagnosis = FakeCluster().diagnosis(scope)
    return diagnosis._replace(report=diagnosis.report._replace(causes=causes, findings=findings))


def kept(job, **fields):
    return JobResult(job, "id", Status.KEPT, **fields)


def outcome_of(*steps):
    """A step is a job, and the diagnosis before it."""
    jobs, before = zip(*steps, strict=True)
    return RepairOutcome(results=tuple(map(kept, jobs)), diagnoses_before=before)


def text_of(lines):
    return ["".join(text for _, text in line) for line in lines]


def job_lines(job, number, **how):
    return change_lines(change_of(job, number, **how))


OPENS = repair(code="FW001"), diagnosed(NODE, Cause(finding("FW001"), (finding("RUN029"),)))


@table(
    "steps, expected",
    {
        "the first step leaves a finding for the second": (
            [
                (transfer(), diagnosed(CLUSTER, Cause(finding("CLU002"), (finding("RUN029"),)))),
                (repair(code="CLU029"), diagnosed(CLUSTER, "CLU029")),
            ],
            ["CLU002 is wrong"],
        ),
        "the other nodes show a second fault": (
            [OPENS, (repair(code="CLU002"), diagnosed(CLUSTER, "CLU002"))],
            ["FW001 is wrong", "CLU002 is wrong"],
        ),
        "they only repair what the first has left": (
            [OPENS, (repair(code="RUN029"), diagnosed(CLUSTER, "RUN029"))],
            ["FW001 is wrong"],
        ),
        "a cause remains": (
            [(repair(code="FW001"), diagnosed(NODE, "RUN017", "FW001"))],
            ["FW001 is wrong"],
        ),
        "an info finding": ([(repair(code="NET006"), diagnosed(NODE, "TOT001"))], ["it is wrong"]),
    },
)
def test_what_was_wrong(steps, expected):
    final = diagnosed(CLUSTER, "RUN017").report
    assert [cause.message for cause in repaired_causes(outcome_of(*steps), final)] == expected


EDIT = rollout()._replace(work=stored_run().rollout)


@pytest.mark.parametrize("had_quorum", [True, False])
def test_the_offer_of_an_undo_knows_that_it_must_not_cost_quorum(monkeypatch, had_quorum):
    monkeypatch.setattr(achievements, "has_quorum", lambda _: had_quorum)
    offer = undo_offer(outcome_of((EDIT, diagnosed(CLUSTER))))
    assert (len(offer.reversible), offer.needs_no_quorum) == (1, not had_quorum)


def test_an_undo_that_is_always_refused_is_not_offered():
    drop = Execute(NODES, ("iptables", "-I", "INPUT", "-j", "DROP"))
    job = EDIT._replace(work=EDIT.work._replace(actions=(drop, *EDIT.work.actions)))
    assert undo_offer(outcome_of((job, diagnosed(CLUSTER)))).reversible == ()


def left(diagnosis, *, results=(), jobs=(), procedures=(), silent=()):
    plan = RepairPlan((), jobs, {"n1": Plan((), procedures)}, ABSENT)
    outcome = RepairOutcome(plan, plan, results=results, silent_nodes=silent)
    return remainder_of(outcome, diagnosis, WITHOUT_SSH, has_selection=False)


def disagreement():
    reported, fix = finding("RUN350"), Fix("use one file", (), Applicability.GUIDED)
    return Cause(reported._replace(finding=reported.finding._replace(why="ports differ", fix=fix)))


SEARCH = Procedure("look there", repair(code="RUN029").cures, "", (sh("ssh n2"),))
START = Procedure("start pacemaker", repair("b").cures, "", (sh("start"),))
COPY = EDIT.work._replace(actions=(Install(("n1",), "/key", PeerCopy(ABSENT)),))
UNSURE = Referral(ABSENT, may_need_ssh=True)


@table(
    "cause, state, referral, steps",
    {
        "this node has done its share": (
            "RUN029",
            {"results": (kept(rollout()),)},
            Referral(ABSENT, is_certain=True),
            0,
        ),
        "it had nothing to do": ("RUN029", {}, UNSURE, 0),
        "its steps only search the other node": ("RUN029", {"procedures": (SEARCH,)}, UNSURE, 0),
        "it has steps of its own": ("RUN029", {"procedures": (START,)}, None, 1),
        "they need ssh": (
            "RUN029",
            {"procedures": (START._replace(rollouts=(EDIT.work,)),)},
            UNSURE,
            0,
        ),
        "they fetch a file": (
            "RUN029",
            {"procedures": (START._replace(rollouts=(COPY,), actions=COPY.actions),)},
            None,
            1,
        ),
        "the other node is off": ("RUN029", {"procedures": (SEARCH,), "silent": ABSENT}, None, 1),
        "its plan is declined": ("RUN029", {"jobs": (repair(),)}, None, 0),
        "the other node would say the same": (
            disagreement(),
            {},
            Referral(ABSENT, manual_fix="ports differ; use one file"),
            0,
        ),
    },
)
def test_whether_the_user_is_sent_to_the_other_node(cause, state, referral, steps):
    remainder = left(diagnosed(NODE, cause), **state)
    assert (remainder.referral, len(remainder.to_follow)) == (referral, steps)


def test_a_node_with_quorum_leaves_a_disagreement_to_the_other_one(monkeypatch):
    monkeypatch.setattr("hadoctor.repair.remainder.has_quorum", lambda _: True)
    assert left(diagnosed(NODE, disagreement())).referral == UNSURE


@pytest.mark.parametrize("awaited", [(), ABSENT])
def test_a_node_that_waits_for_another_share_is_given_no_steps(awaited):
    results = (kept(rollout(), awaited=awaited),)
    remainder = left(diagnosed(NODE, "RUN029"), results=results, procedures=(START,))
    assert (remainder.to_follow, len(remainder.to_mention)) == ((), 0 if awaited else 1)


@table(
    "cause, ending",
    {
        "it may help": (
            "RUN029",
            "unless you have done so already:\n  hadoctor diagnose --fix\nif ",
        ),
        "it cannot": (disagreement(), "--fix --all\nor manually: ports differ; use one file\n"),
    },
)
def test_a_run_that_changes_nothing_gives_a_way_out(diagnose, monkeypatch, cause, ending):
    diagnosis = diagnosed(NODE, cause)
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    monkeypatch.setattr(FakePlanner, "plan", lambda *_: RepairPlan(absent_nodes=ABSENT))
    assert ending in diagnose(FakeCluster(), "--fix", "n\n").stdout


@table("typed, is_sent", {"ssh finds it off": ("y\n", False), "ssh is declined": ("n\n", True)})
def test_nobody_is_sent_to_a_node_that_is_off(diagnose, monkeypatch, typed, is_sent):
    report, plain = diagnosed(NODE, "RUN029").report, FakeCluster.diagnosis
    monkeypatch.setattr(
        FakeCluster, "diagnosis", lambda *both: plain(*both)._replace(report=report)
    )
    monkeypatch.setattr(FakePlanner, "plan", lambda *_: RepairPlan(absent_nodes=ABSENT))
    said = diagnose(FakeCluster(silent=ABSENT), "--fix", typed).stdout
    assert ("next, on n2" in said) == is_sent


@table("unmet, is_named", {"no refusal": ((), True), "a refusal": ((Unmet("unsafe", ()),), False)})
def test_pcs_is_no_way_round_the_gate(diagnose, monkeypatch, unmet, is_named):
    diagnosis = diagnosed(NODE, "RUN029")
    plan = RepairPlan((), (), {"n1": Plan((), (START._replace(steps=(), unmet=unmet),))}, ABSENT)
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    monkeypatch.setattr(FakePlanner, "plan", lambda *_: plan)
    monkeypatch.setattr(type(diagnosis), "facts", facts_with_pcsd({}))
    said = diagnose(FakeCluster(), "--fix", "n\n").stdout
    assert "next, on n2" in said
    assert ("\nonly then:\n  pcs cluster start --all\n" in said) == is_named


def test_the_question_about_ssh_follows_the_finding_that_needs_it(diagnose, monkeypatch):
    diagnosis = diagnosed(NODE, "TOT001", infos=[finding("NET006", Severity.INFO)])
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    assert "NET006 is wrong\nThe repair needs" in diagnose(FakeCluster(), "--fix", "n\n").stdout


def test_a_refused_change_without_steps_is_not_called_the_next_one(diagnose, monkeypatch):
    refused = START._replace(why="it is unsafe", steps=())
    plan = RepairPlan((), (), {"n1": Plan((), (refused,))}, ABSENT)
    monkeypatch.setattr(FakePlanner, "plan", lambda *_: plan)
    said = diagnose(FakeCluster(), "--fix", "n\n").stdout
    assert said.index("\nnot done: start pacemaker: it is unsafe\n") < said.index("\nnext, on n2")


@table(
    "code, label",
    {"a setting": ("QUO005", "still found"), "old logs": ("RUN037", "reported about the past")},
)
def test_the_end_of_a_log_names_the_cause_and_the_warning_that_remains(
    diagnose, monkeypatch, code, label
):
    warning = Cause(finding(code, Severity.WARNING))
    before, after = diagnosed(NODE, "SEC003", warning), diagnosed(NODE, warning)
    monkeypatch.setattr(
        FakeCluster, "diagnosis", lambda cluster, _: after if cluster.applied else before
    )
    *log, _state, _label, undo = diagnose(
        FakeCluster([repair()]), "--fix --yes"
    ).stdout.splitlines()
    assert undo == "  hadoctor undo id-a"
    assert log[-4:] == [
        "done: a",
        "was wrong: SEC003 is wrong",
        f"{label}: {code} {code} is wrong",
        f"exit code 1: {code} is still found",
    ]


@table("helps", {"after a repair": True, "after a failure": False})
def test_a_problem_without_a_repair_gets_its_advice(diagnose, monkeypatch, helps):
    blocked = finding("RUN432")
    left = Cause(blocked._replace(finding=blocked.finding._replace(fix=guided("accept tcp/80"))))
    before, after = diagnosed(CLUSTER, left, "SEC003"), diagnosed(CLUSTER, left)
    monkeypatch.setattr(
        FakeCluster, "diagnosis", lambda cluster, _: after if cluster.applied and helps else before
    )
    said = diagnose(FakeCluster([Fault(repair(), helps=helps)]), "--all --fix", "y\n").stdout
    assert said.count("RUN432 is wrong") == 1
    assert said.endswith("\nnext, manually: accept tcp/80\n")


@table("code, is_named", {"a comparison": ("CLU001", True), "another rule": ("TOT001", False)})
def test_the_introduction_names_the_file_that_differs(code, is_named):
    (cause,) = short_causes(diagnosed(CLUSTER, code))
    assert ("x:1" in "".join(text for _, text in cause.line)) == is_named


def on_node(name, code, message, about):
    reported = finding(code)
    described = reported.finding._replace(message=message, about=(*about, node(name)))
    return Cause(reported._replace(finding=described, on=(name,)))


@table(
    "code, about, is_named",
    {"a resource": ("RUN444", resources("shop"), True), "a link": ("FW001", (), False)},
)
def test_a_resource_has_a_cause_on_each_node(diagnose, monkeypatch, code, about, is_named):
    causes = (on_node(name, code, f"it fails on {name}", about) for name in NODES)
    diagnosis = diagnosed(CLUSTER, *causes)
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    said = diagnose(FakeCluster([Fault(repair())]), "--all --fix", "n\n").stdout
    assert said.count("it fails on n1") == 1
    assert said.count("  likewise: it fails on n2\n") == is_named


def test_a_refusal_has_a_way_forward_for_a_workstation():
    assert "add --on NODE" in commands_in(Prediction().way_forward[0])[0]


def test_without_a_repair_the_ending_still_has_a_next_command(diagnose, monkeypatch):
    diagnosis = diagnosed(NODE, "QUO005")
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    assert (
        "\nnext, manually: correct line 1 of x, as QUO005"
        in diagnose(FakeCluster(), "--fix", "n\n").stdout
    )


@table("to_repair, code", {"nothing": ((), "TOT001"), "an info finding": (("NET006",), "NET006")})
def test_the_introduction_names_what_is_repaired(to_repair, code):
    diagnosis = diagnosed(NODE, "TOT001", infos=[finding("NET006", Severity.INFO)])
    assert [cause.reported.code for cause in short_causes(diagnosis, to_repair)] == [code]


@table(
    "title, rows",
    {
        "it repeats the step": ("restart corosync and pacemaker on n2", 2),
        "it does not": ("restart the cluster on n2", 3),
    },
)
def test_a_plan_says_nothing_twice(title, rows):
    job = rollout(prediction=Prediction((NOT_PREDICTED_YET,)))
    work = job.work._replace(actions=(WhileStopped(("n2",), (COROSYNC, PACEMAKER)),))
    assert len(text_of(job_lines(job._replace(title=title, work=work), 1, with_node=True))) == rows


@table("intent, label", {"who": ("root set it", "risk"), "nobody": ("", "note")})
def test_a_repair_is_shown_without_its_waiting_and_with_its_node_once(intent, label):
    job = repair("clear it on n1", code="RUN044", who=intent)
    work = job.work._replace(steps=(*job.work.steps, wait_step()))
    job = job._replace(work=work, note=INTENTIONAL)
    title, _, last = text_of(job_lines(job, 1, with_node=True))
    assert (title, last.split()[0]) == ("1. Clear it on n1", f"{label}:")


@table(
    "preview, is_alone", {"it moves something": (("db moves",), True), "it does not": ((), False)}
)
def test_a_prediction_says_that_it_ignores_an_earlier_change(preview, is_alone):
    first = rollout(prediction=Prediction(preview))
    second = rollout(prediction=Prediction(("db stops",), affected=frozenset(["db"])))
    said = text_of(job_lines(second, 2, with_node=True, earlier=[first]))
    assert ("does not include the changes above" in said[-2]) == is_alone


@pytest.mark.parametrize("fails", [True, False])
def test_a_failed_fencing_ends_with_its_way_out(diagnose, monkeypatch, fails):
    unclean = finding("RUN031")
    unclean = unclean._replace(finding=unclean.finding._replace(about=(node("n2"),)))
    diagnosis = diagnosed(NODE, Cause(finding("FEN008" if fails else "RUN029"), (unclean,)))
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    monkeypatch.setattr(FakePlanner, "plan", lambda *_: RepairPlan(absent_nodes=ABSENT))
    said = diagnose(FakeCluster(), "--fix", "n\n").stdout
    assert said.endswith("only then:\n  stonith_admin --confirm n2\n") == fails
    assert ("next, on n2" in said) != fails


def test_the_copy_of_a_key_shows_only_its_way():
    job = transfer()
    key = job._replace(work=job.work._replace(old=None, new=None))
    title, way = text_of(job_lines(key, 1, with_node=True))
    assert title == "1. Copy the authkey from n1 to n2"
    assert "over hadoctor's own connections" in way
    assert len(text_of(job_lines(job, 1, with_node=True))) == 3


@table("consent, scope, expected", {
    "--fix --yes": (Consent(yes=True), Scope.NODE, False),
    "its dry run": (Consent(yes=True, dry_run=True), Scope.NODE, True),
    "--fix-cluster --yes": (Consent(yes=True), Scope.CLUSTER, True),
    "a terminal": (Consent(), Scope.CLUSTER, False),
})  # fmt: skip
def test_who_gets_all_manual_steps(consent, scope, expected):
    assert needs_all_steps(consent, Person(), scope, is_verbose=False) is expected


def with_work(job, **fields):
    return job._replace(work=job.work._replace(**fields))


def test_the_last_lines_of_a_log_have_the_fate_of_each_change(diagnose):
    temporary = with_work(repair("a"), is_temporary=True)
    cluster = FakeCluster([temporary, Fault(repair("b"), helps=False), repair("c")])
    said = diagnose(cluster, "--fix-cluster --yes").stdout
    ending = said.rpartition("\n\n")[2].splitlines()
    # A command is one line with its label.
    assert len([line for line in ending if not line.endswith(":")]) < 12
    for start in (
        "done: a (on n1)",
        "change 1 will only last until the next reboot",
        "failed: b (on n1)",
        "skipped: c (on n1)",
        "  hadoctor undo ",
        "  $ hadoctor ",
        "exit code 5: ",
    ):
        assert any(line.startswith(start) for line in ending), ending


@table("options, typed, said", {
    "a person": ("--fix", "y\n", "\nchange 2 was no longer needed\n"),
    "a script": ("--fix --yes", None, "\ndone: a\nno longer needed: b\n"),
})  # fmt: skip
def test_a_change_that_another_has_made_needless_is_named(diagnose, options, typed, said):
    first = Fault(repair("a"), meanwhile=lambda cluster: cluster.faults.pop())
    assert said in diagnose(FakeCluster([first, repair("b")]), options, typed).stdout


def test_one_finding_gets_one_job_on_each_node():
    first, rival = (repair(title, code="NET009") for title in "ab")
    elsewhere = repair("a", code="NET009", node="n2")
    assert one_for_each_finding([first, rival, elsewhere]) == (first, elsewhere)
    assert one_for_each_finding([first, rival], approved=[rival]) == (rival,)


def test_a_start_comes_after_what_it_may_need_and_before_what_only_acts_at_boot():
    def running(title, command, events, **fields):
        return with_work(repair(title, **fields), steps=(Run(tuple(command.split()), events),))

    at_boot = running("a", "systemctl enable corosync", NO_EVENT)
    clock = running("b", "systemctl start chrony", NO_EVENT)
    start = running("c", "systemctl start corosync", JOINS, prediction=Prediction(joining={"n1"}))
    report = diagnosed(NODE).report
    assert outage_first([at_boot, clock, start], report) == (clock, start, at_boot)
    elsewhere = clock._replace(node="n2")
    assert outage_first([elsewhere, start], report) == (start, elsewhere)


@table(
    "ssh_denied, options",
    {"root may not log in": (True, " --on admin@n1"), "not tried": (False, "")},
)
def test_the_next_step_under_sudo(ssh_denied, options):
    diagnosis = diagnosed(NODE, "RUN029")._replace(sudo_user="admin")
    run = Invocation(Consent(), True, str, lambda *_: "")
    way = choose_next_steps(
        RepairOutcome(ssh_denied=ssh_denied), diagnosis, Remainder(Referral(ABSENT)), run
    )
    assert way.command.command == f"hadoctor diagnose --fix{options}"


def test_a_rollout_shows_what_was_not_checked():
    job = rollout(prediction=Prediction(unchecked=(Unchecked("n2 was not searched"),)))
    assert text_of(job_lines(job, 1, with_node=True))[-1].endswith("note: n2 was not searched")


def test_the_advice_comes_before_a_cleanup_and_after_one_that_has_failed(diagnose, monkeypatch):
    failed = finding("RUN006")
    cause = Cause(failed._replace(finding=failed.finding._replace(fix=guided("copy the data"))))
    diagnosis = diagnosed(CLUSTER, cause)
    monkeypatch.setattr(FakeCluster, "diagnosis", lambda *_: diagnosis)
    job = repair(code="RUN006")._replace(cures=symptoms_of((cause.finding,)))
    job = job._replace(work=job.work._replace(steps=(Run(forced_cleanup("db", "n1"), ()),)))
    said = diagnose(FakeCluster([Fault(job, helps=False)]), "--all --fix", "y\n").stdout
    before, _, after = said.partition("[y/N]")
    assert "copy the data" in before
    assert "copy the data" in after
    assert "next:" not in after


@table("code, severity, reason", {
    "a warning": ("QUO005", Severity.WARNING, "recommendations remain"),
    "advice that is an error": ("FEN027", Severity.ERROR, "another problem remains"),
    "a fault": ("SEC003", Severity.ERROR, "another problem remains"),
    "a node that cannot take over": ("RUN433", Severity.WARNING, "another problem remains"),
})  # fmt: skip
def test_the_log_of_a_repair_that_has_worked_says_so(diagnose, monkeypatch, code, severity, reason):
    left = Cause(finding(code, severity))
    before, after = diagnosed(NODE, "SEC003", left), diagnosed(NODE, left)
    monkeypatch.setattr(
        FakeCluster, "diagnosis", lambda cluster, _: after if cluster.applied else before
    )
    monkeypatch.setattr("hadoctor.repair.remainder.judge_operation", lambda *_: Operation.WORKS)
    done = diagnose(FakeCluster([repair()]), "--fix --yes")
    assert f"exit code 1: {reason}, but the repair has worked" in done.stdout
    assert "exit code" not in diagnose(FakeCluster([repair()]), "--fix", "y\n").stdout


@table("typed, silent", {"ssh is declined": ("n\n", ()), "ssh fails": ("y\n", ("n2",))})
def test_without_a_repair_the_cause_is_not_repeated(diagnose, monkeypatch, typed, silent):
    missing = finding("RUN029")
    cause = Cause(missing._replace(finding=missing.finding._replace(fix=guided("plug it in"))))
    report, plain = diagnosed(NODE, cause).report, FakeCluster.diagnosis
    monkeypatch.setattr(
        FakeCluster, "diagnosis", lambda *words: plain(*words)._replace(report=report)
    )
    monkeypatch.setattr(
        "hadoctor.repair.remainder._referral", lambda *_: Referral(ABSENT, may_need_ssh=True)
    )
    said = diagnose(FakeCluster(silent=silent), "--fix", typed).stdout
    assert (said.count("RUN029 is wrong"), said.count("plug it in")) == (1, 1)
    assert ("if that does not help, with SSH" in said) == (not silent)


@table("options, typed", {"a person": ("--fix", "y\n"), "a script": ("--fix --yes", None)})
def test_the_reason_for_a_failure_is_said_once(diagnose, options, typed):
    said = diagnose(FakeCluster([Fault(repair(), helps=False)]), options, typed).stdout
    assert said.count("rolled back: still found") == 1
    assert ("rolled back; the reason is above" in said) == (typed is None)


@table("code, options, is_left", {
    "a kernel setting": ("RES028", "--fix", True),
    "all nodes were seen": ("RES028", "--all --fix", False),
    "a fault of this node": ("SEC003", "--fix", False),
})  # fmt: skip
def test_half_a_repair_names_the_other_half(diagnose, code, options, is_left):
    cluster = FakeCluster([repair(code=code)])
    said = diagnose(cluster, f"{options} --select {code}", "y\n").stdout
    assert cluster.applied
    assert (
        f"each of the other nodes:\n  hadoctor diagnose --fix --select {code}" in said
    ) == is_left


@table("options, typed, has_steps", {
    "a person": ("--fix", "n\n", False),
    "a script": ("--fix", None, False),
    "its dry run": ("--fix --dry-run", None, True),
})  # fmt: skip
def test_a_refusal_ends_with_its_way_forward(diagnose, monkeypatch, options, typed, has_steps):
    way = ("Stop the copy.",)
    refused = START._replace(
        why="it is unsafe",
        steps=(*way, sh("start")),
        unmet=(Unmet("unsafe", way),),
        way_forward=way,
    )
    monkeypatch.setattr(
        FakePlanner, "plan", lambda *_: RepairPlan((), (), {"n1": Plan((), (refused,))})
    )
    said = diagnose(FakeCluster(), options, typed).stdout
    assert ("$ start" in said) is has_steps
    assert said.endswith("refused: start pacemaker: it is unsafe\nnext, manually: Stop the copy.\n")
