"""The last line of `diagnose --fix`, for each way in which a run can end."""

from hadoctor.collect.snapshots import Snapshots
from hadoctor.command import in_order, sh
from hadoctor.condition import Condition
from hadoctor.diagnosis import advice
from hadoctor.diagnosis.next_command import step_for_a_person
from hadoctor.engine import Cause
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.cluster import Failure
from hadoctor.finding import Severity, by_repair, cure_and_cleanup, guided
from hadoctor.phrase import FIX_COMMAND, LIVE_CIB, repair_step
from hadoctor.repair import next_steps, remainder
from hadoctor.repair.gate.jobs import RepairPlan, TypedCleanup
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.next_steps import choose_next_steps
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.outcome import Reason, RepairOutcome, not_run
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.retry_offer import RetryOffer
from hadoctor.repair.remainder import remainder_of
from hadoctor.repair.run_end import Invocation
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.verify.retries import RetryResult
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.refusal import WITH_SSH, Unmet
from hadoctor.repair.work.step import EDITS_CIB, Run
from hadoctor.report.ending import Ending, ending_lines
from hadoctor.report.next_step import next_line
from hadoctor.source import Source
from hadoctor.thing import resources
from tests.repair.tables import table

from .fakes import FakeCluster, finding, repair

CLEANUP = sh("crm_resource --cleanup --resource=db")


def cause(code, fix=None, on=(), severity=Severity.ERROR, **fields):
    reported = finding(code, severity)
    return Cause(reported._replace(finding=reported.finding._replace(fix=fix, **fields), on=on))


def failure(node="n1", **fields):
    fix = cure_and_cleanup(f"on {node}, create /srv", CLEANUP)
    return cause("RUN044", fix, about=tuple(resources("db")), data=FailedOn((node,), **fields))


def diagnosed(causes):
    diagnosis = FakeCluster().diagnosis(Scope.CLUSTER)
    findings = tuple(item.finding for item in causes)
    return diagnosis._replace(report=diagnosis.report._replace(causes=causes, findings=findings))


def steps(code, *, refused=False, **fields):
    way = ("Stop the copy on n2.",) if refused else ()
    unmet = (Unmet("it is unsafe", way),) if refused else ()
    cures = repair(code=code).cures
    lines = (*way, sh("restart it"))
    return Procedure("restart", cures, "why", lines, unmet=unmet, way_forward=way, **fields)


def changed_by_hand(resource):
    refused = steps("PCM004", refused=True)
    return refused._replace(unmet=(refused.unmet[0]._replace(resources=(resource,)),))


def ended(*, jobs=(), procedures=(), declined=False, **fields):
    """Returns the outcome of a run. `postponed=(job,)` and the like say why a job did not run."""
    plan = RepairPlan((), jobs, {"n1": Plan((), procedures)})
    omitted = not_run(Reason.DECLINED, jobs if declined else ())
    for reason in Reason:
        omitted |= not_run(reason, fields.pop(reason.name.lower(), ()))
    return RepairOutcome(plan, plan, shown=jobs, not_run=omitted, **fields)


def done(**fields):
    return (JobResult(repair(), "id", Status.KEPT, **fields),)


def last_lines(outcome, causes, consent=None):
    diagnosis = diagnosed(causes)
    run = Invocation(
        consent or Consent(),
        is_asked=consent is None,
        same_command=lambda *words: sh("{}", words),
        diagnose_command=lambda *words: " ".join(("diagnose", *words)),
    )
    left = remainder_of(outcome, diagnosis, Scope.CLUSTER, has_selection=False)
    way = choose_next_steps(outcome, diagnosis, left, run)
    lines = ending_lines(Ending(steps=way.steps))
    return " ".join(" ".join("".join(text for _, text in line) for line in lines).split()), way


PORT = cause("RUN432", guided("accept tcp/80"), on=("n1",))
PORT_ON_N2 = cause("RUN432", guided("accept tcp/80"), on=("n2",))
BY_REPAIR = cause("RUN432", by_repair("restart it", FIX_COMMAND))
NOT_STARTED = cause("RUN017", by_repair("start it", FIX_COMMAND), causes=Condition.COROSYNC_DOWN)
OPEN = repair(code="RUN432")
RETRY = repair(code="RUN044")
RETRY = RETRY._replace(
    work=RETRY.work._replace(steps=(Run(forced_cleanup("db", "n1"), EDITS_CIB),))
)
LOST = LiveLoss(LossKind.CONFIGURATION, "n1", "db has vanished", "restore")
DOWN = Outage("db", "db is down", ("bring it back",))
STANDBY = cause("RUN064", guided("end the standby"), severity=Severity.WARNING)
ADVICE = cause("QUO005", guided("set up fencing"), severity=Severity.WARNING)
MASKED = cause("RUN101", guided("unmask it"), ("n1",), about=tuple(resources("db")))._replace(
    consequences=(failure().finding,)
)
ABSENT = cause("RUN029", guided("switch it on"))
HARD_ERROR = steps("RUN044", is_cleanup=True)
FAILED_FIX = JobResult(OPEN, "id", Status.UNDONE, "it did not help")
BY_SSH = (*WITH_SSH, "Compare them.")
SSH_SECOND = ("Look first.", *BY_SSH)
NEEDS_SSH_LATER = steps("RUN432", refused=True)._replace(steps=SSH_SECOND, way_forward=SSH_SECOND)
NEEDS_SSH = steps("RUN432", refused=True)._replace(steps=BY_SSH, way_forward=BY_SSH)
IN_CIB = Source(LIVE_CIB, b"<cib/>").span(0, 1)
WRONG_NIC = cause("RES014", guided("remove nic"), about=tuple(resources("db")), at=IN_CIB)._replace(
    consequences=(failure().finding,)
)
WRONG_MASK = cause("RES005", about=tuple(resources("db")), at=IN_CIB)._replace(
    consequences=(failure().finding,)
)


def with_risk(job, **fields):
    return job._replace(prediction=Prediction(risks=(Risk("it is risky", **fields),)))


@table("outcome, causes, ending", {
    "a wrong setting without a fix": (ended(), (WRONG_MASK,), "correct that setting of 'db' then: diagnose"),
    "a lost configuration": (ended(results=done(restorable=(LOST,))), (PORT,), "intended: restore"),
    "an outage of its own": (ended(results=done(outages=(DOWN,))), (PORT,), "a node: $ bring it back"),
    "maintenance mode is left on": (
        ended(has_left_maintenance=True, failed=True), (PORT,), "--name maintenance-mode --delete",
    ),
    "a loss without a way back": (ended(is_worse=True, failed=True), (ADVICE,), "next: $ diagnose"),
    "unless a cause shows it": (ended(is_worse=True, failed=True), (failure(),), "then run this again"),
    "the fix has just failed": (
        ended(results=(FAILED_FIX,), failed=True), (PORT,), "help), and correct that; then run this again",
    ),
    "its fix has a second step": (
        ended(results=(FAILED_FIX,), failed=True),
        (cause("RUN432", guided("restart it with", FIX_COMMAND, "or else open the port")),),
        "next, manually: or else open the port",
    ),
    "its fix is this command, which has no repair for it":
        (ended(), (BY_REPAIR,), "hadoctor plan --stop NODE"),
    "and a stopped daemon has no stop to plan":
        (ended(), (NOT_STARTED,), "journalctl -u corosync -u pacemaker -n 50"),
    "which a terminal would offer": (ended(needs_review=(OPEN,)), (BY_REPAIR,), "diagnose --fix"),
    "this command follows a correction":
        (ended(), (cause("RUN432", guided("correct it, and reload with", FIX_COMMAND)),), FIX_COMMAND),
    "another fix has":
        (ended(results=(FAILED_FIX,), failed=True), (MASKED,), "unmask it; then run this again"),
    "the way forward needs ssh": (ended(procedures=(NEEDS_SSH,)), (PORT,), "--all --fix Compare them."),
    "which has just failed":
        (ended(procedures=(NEEDS_SSH,), ssh_failed=True), (PORT,), "manually: Compare them."),
    "ssh has failed, and is not the first step":
        (ended(procedures=(NEEDS_SSH_LATER,), ssh_failed=True), (PORT,), "Look first. Compare them."),
    "an edit of the resource needs no retry": (ended(), (WRONG_NIC,), "remove nic then: diagnose"),
    "the fix is refused": (
        ended(procedures=(steps("RUN432", refused=True),)), (PORT,), "manually: Stop the copy on n2.",
    ),
    "also after a failure": (
        ended(procedures=(steps("RUN432", refused=True),), failed=True), (PORT,), "Stop the copy on n2.",
    ),
    "the refusal is about a consequence": (
        ended(procedures=(steps("RUN002", refused=True),)), (PORT,), "on n1: accept tcp/80",
    ),
    "but its steps end what somebody has done by hand": (
        ended(procedures=(changed_by_hand("db"),)), (MASKED,), "Stop the copy on n2.",
    ),
    "to another resource": (ended(procedures=(changed_by_hand("ip"),)), (MASKED,), "run this again"),
    "the cause has a fix": (ended(), (PORT,), "next, manually, on n1: accept tcp/80"),
    "on two nodes": (ended(), (PORT, PORT_ON_N2), "next, manually, on n1 and n2: accept tcp/80"),
    "after another repair": (ended(results=done()), (PORT,), "accept tcp/80"),
    "it has steps of its own": (ended(procedures=(steps("RUN432"),)), (PORT,), sh("restart it")),
    "another cause has steps": (ended(procedures=(steps("RUN002"),)), (PORT,), "accept tcp/80"),
    "it has neither": (ended(), (cause("RUN432"),), "correct line 1 of x, as RUN432 reports"),
    "its job was not tried": (ended(jobs=(OPEN,)), (PORT,), "diagnose --fix"),
    "its job is declined": (ended(jobs=(OPEN,), declined=True), (PORT,), "ready: diagnose --fix"),
    "for a risk that can be avoided": (
        ended(jobs=(with_risk(RETRY, way_out="remove the constraint"),), declined=True),
        (failure(),),
        "remove the constraint; then run this again",
    ),
    "for a node that was not examined": (
        ended(jobs=(with_risk(OPEN, needs_ssh=True),), declined=True), (PORT,), "--fix --all",
    ),
    "but ssh has just failed": (
        ended(jobs=(with_risk(OPEN, needs_ssh=True),), declined=True, ssh_failed=True),
        (PORT,),
        "ready: diagnose --fix",
    ),
    "and that node has not answered": (
        ended(jobs=(with_risk(OPEN, needs_ssh=True),), declined=True, silent_nodes=("n2",)),
        (PORT,),
        "network of n2, which did not answer SSH; then run this again",
    ),
    "a resource has failed": (ended(), (failure(),), "on n1, create /srv; then run this again"),
    "on both nodes": (
        ended(), (failure(), failure("n2")), "on n1, create /srv; on n2, create /srv; then run this again",
    ),
    "its retry has worked on the other node": (
        ended(results=(JobResult(RETRY, "id", Status.KEPT),)),
        (failure("n2"),),
        "older than the retry. Unless you have already corrected it on n2: on n2, create /srv;"
        " in either case, run this again",
    ),
    "the cause of the failure is a finding of its own": (
        ended(), (MASKED,), "next, manually, on n1: unmask it; then run this again",
    ),
    "its job has waited for the end of the outage": (
        ended(results=done(), postponed=(repair(code="RUN017"),)), (NOT_STARTED,), "next: $ diagnose --fix",
    ),
    "the same run would postpone it again": (
        ended(results=done(), postponed=(OPEN,)), (PORT,), "next: $ diagnose --fix --select RUN432",
    ),
    "its retry is declined": (ended(jobs=(RETRY,), declined=True), (failure(),), "run this again"),
    "a person gets a retry after a hard error": (ended(procedures=(HARD_ERROR,)), (failure(),), "this again"),
    "its retry would move it": (ended(withheld=(RETRY,)), (failure(),), "diagnose --fix --select RUN044"),
    "a standby is left alone": (ended(results=done(), left_alone=(repair(code="RUN064"),)), (STANDBY,), ""),
    "beside a failure": (
        ended(results=done(), left_alone=(repair(code="RUN064"),)), (STANDBY, failure()), "run this again",
    ),
    "the other node is off, and Pacemaker is stopped here": (
        ended(procedures=(steps("RUN018"),), ssh_failed=True), (ABSENT, cause("RUN018")), "$ restart it",
    ),
    "the other node may be up": (
        ended(procedures=(steps("RUN018"),)), (ABSENT, cause("RUN018")), "switch it on",
    ),
    "a missing node has not answered ssh":
        (ended(ssh_failed=True, silent_nodes=("n2",)), (ABSENT,), "power, console and network of n2"),
    "a silent node is not the cause": (ended(ssh_failed=True, silent_nodes=("n2",)), (PORT,), "tcp/80"),
    "only advice is left": (ended(results=done()), (ADVICE,), ""),
    "there was only advice": (ended(), (ADVICE,), "set up fencing"),
    "nothing is wrong": (ended(results=done()), (), ""),
})  # fmt: skip
def test_the_last_line(outcome, causes, ending):
    said, way = last_lines(outcome, causes)
    assert said.endswith(ending)
    assert bool(said) is bool(ending)
    assert way.command is None or way.command.command.startswith("hadoctor ")


@table("consent, command", {
    "a script": (Consent(yes=True), "--fix --dry-run --output plan=repair.json"),
    "a saved plan": (Consent(dry_run=True, plan_file="plan"), "--fix --approve plan"),
})  # fmt: skip
def test_a_script_is_sent_to_a_plan(consent, command):
    said, way = last_lines(ended(jobs=(OPEN,)), (PORT,), consent)
    assert (said, way.command.command) == (f"next: $ {command}", command)


@table("warning, ending", {
    "nothing moves": ("", f"create /srv; then: {CLEANUP}"),
    "it moves": ("it moves db", "/srv; then run this cleanup, if you accept that it moves db: clear db"),
})  # fmt: skip
def test_a_cleanup_that_no_run_will_offer_is_printed_with_its_prediction(
    warning, ending, monkeypatch
):
    monkeypatch.setattr(next_steps, "retry_offer", lambda *_: RetryOffer.BY_HAND)
    outcome = ended(procedures=(HARD_ERROR,))
    typed = (TypedCleanup("db", (("clear", "db"),), warning), TypedCleanup("ip", (), "it moves ip"))
    outcome = outcome._replace(last_plan=outcome.last_plan._replace(typed_cleanups=typed))
    assert last_lines(outcome, (failure(),), Consent(yes=True))[0].endswith(ending)


def test_a_fix_that_leads_back_to_this_run_is_replaced_by_the_way_to_its_steps(monkeypatch):
    monkeypatch.setattr(remainder, "_steps_to_follow", lambda *_: ())
    stale = cause("RUN061", guided(in_order("copy it", repair_step("then restart with"))))
    _, way = last_lines(ended(procedures=(steps("RUN061"),)), (stale,))
    assert [step.commands for step in way.steps] == [("diagnose --fix --select RUN061",)]


def test_a_program_gets_a_command_where_a_person_gets_the_fix():
    _, way = last_lines(ended(), (PORT,))
    assert way.command.command == "hadoctor rule RUN432"


@table("causes, line", {
    "a fix": ((PORT, PORT_ON_N2), "next, manually, on n1 and n2: accept tcp/80"),
    "none": ((cause("RUN432"),), "next, manually: correct line 1 of x, as RUN432 reports"),
    "a failure": ((failure(),), f"next, manually: on n1, create /srv; then: {CLEANUP}"),
})  # fmt: skip
def test_a_plain_diagnosis_ends_in_the_same_way(causes, line):
    step = step_for_a_person(diagnosed(causes)._replace(has_looked_for_remedies=True))
    assert "".join(text for _, text in next_line(step)) == line


@table("causes, ending", {
    "a fault of the cluster": ((PORT,), "on n2, unless you have done so already: hadoctor diagnose --fix"),
    "a resource's fix is known here": ((failure(),), "create /srv; then run this again"),
})  # fmt: skip
def test_a_run_without_ssh_goes_on_on_the_other_nodes(causes, ending, monkeypatch):
    monkeypatch.setattr(remainder, "_referral", lambda *_: remainder.Referral(("n2",)))
    assert last_lines(ended(), causes)[0].endswith(ending)


def test_the_way_around_a_declined_risk_comes_before_the_other_nodes(monkeypatch):
    monkeypatch.setattr(remainder, "_referral", lambda *_: remainder.Referral(("n2",)))
    outcome = ended(jobs=(with_risk(OPEN, way_out="open DRBD's port"),), declined=True)
    assert last_lines(outcome, (PORT,))[0].endswith("open DRBD's port; then run this again")


def test_a_script_ends_with_the_way_around_a_risk():
    job = with_risk(OPEN, way_out="keep the primary")
    said, way = last_lines(ended(jobs=(job,), not_allowed=(job,)), (PORT,), Consent(yes=True))
    assert said.startswith("only if you accept that risk: --fix --dry-run")
    assert said.endswith("keep the primary; then run this again")
    assert way.command.command.endswith("plan=repair.json")


@table("idle, ending", {
    "a member has no Pacemaker": (("n2",), "next, on n2: $ hadoctor diagnose --fix"),
    "all have joined": ((), "remove the ban"),
})  # fmt: skip
def test_a_stopped_resource_waits_for_the_other_pacemakers(idle, ending, monkeypatch):
    monkeypatch.setattr(next_steps, "peers_without_pacemaker", lambda _: idle)
    monkeypatch.setattr(Snapshots, "is_local_only", True)
    stopped = cause("RUN048", guided("remove the ban"), about=tuple(resources("db")))
    assert last_lines(ended(results=done()), (stopped,))[0].endswith(ending)


def test_a_no_ends_with_each_way_out():
    risks = (Risk("a", way_out="remove the constraint"), Risk("b", way_out="open the port"))
    outcome = ended(jobs=(OPEN._replace(prediction=Prediction(risks=risks)),), declined=True)
    ending = "remove the constraint; open the port; then run this again"
    assert last_lines(outcome, (PORT,))[0].endswith(ending)


def test_an_old_error_is_called_old_also_if_no_retry_is_offered():
    outcome = ended(results=(JobResult(RETRY, "id", Status.KEPT),), procedures=(HARD_ERROR,))
    said, _ = last_lines(outcome, (failure("n2"),), Consent(yes=True, dry_run=True))
    assert "older than the retry. Unless you have already corrected it on n2" in said


@table("code, ending", {
    "a device is disabled":
        ("FEN008", "even if it is only cut off and is still serving clients: start the device"),
    "a device has failed": ("RUN044", "only then: stonith_admin --confirm n2"),
})  # fmt: skip
def test_a_wait_for_fencing_has_a_safe_and_a_dangerous_way_out(code, ending, monkeypatch):
    for module in (advice, remainder, next_steps):
        monkeypatch.setattr(module, "nodes_to_confirm", lambda _: ["n2"])
    outcome = ended(procedures=(steps(code, edit_commands=("start the device",)),))
    said, way = last_lines(outcome, (cause(code, guided("correct it")),))
    assert said.endswith(ending)
    assert "stonith_admin --confirm n2" in said
    assert "last writes of a primary" in said
    assert code == "FEN008" or said.index("correct it") < said.index("--confirm")
    assert "$" not in said
    assert "--confirm" not in way.command.command


def test_retries_that_have_stopped_at_the_same_error_end_with_its_correction():
    error = Failure(resource="db", task="start", node="n2", code=1, reason="no certificate")
    result = JobResult(RETRY, "id", Status.KEPT, "why", retry=RetryResult("db", (error,), True))
    outcome = ended(same_error=(RETRY,), results=(result,), failed=True)
    text, way = last_lines(outcome, (failure(),))
    assert error.reason in text
    commands = [(step.commands, step.has_condition) for step in way.steps if step.commands]
    assert commands == [((f"diagnose --fix --select {RETRY.selection}",), True)]
    assert "create /srv" in way.steps[-1].advice
