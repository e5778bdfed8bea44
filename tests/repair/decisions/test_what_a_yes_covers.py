"""A yes covers the work and the effects that were shown, and nothing more. After a change to any one field,
a terminal asks again, and --approve refuses.

The fields of steps are varied by their type. A new kind of step needs a place in `JOBS`, and a new field of
`AcceptedEffects` needs a row in `GREATER_EFFECTS`; a test fails until they have one."""

import json
from enum import Enum
from types import SimpleNamespace
from typing import get_args

import pytest

from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Prediction, Risk, not_predicted
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.on_node.install import FileOrigin, Fingerprint, InstallOrder
from hadoctor.repair.permit.accepted_work import AcceptedEffects, interrupted_by
from hadoctor.repair.permit.consent import Consent, StopConsent
from hadoctor.repair.permit.plan_consent import PlanConsent
from hadoctor.repair.permit.saved_plan import (
    Approvals,
    SavedChange,
    SavedPlan,
    plan_fields,
    read_plan,
)
from hadoctor.repair.work import actions, step
from hadoctor.repair.work.actions import CONF, Rollout
from hadoctor.repair.work.step import Disruption, Repair
from hadoctor.report.change import question
from hadoctor.report.job_change import change_of

PLAN, STAKES, NAME = "plan", "stakes", "name of the cluster"
ONE, BOTH, UNITS = ("n1",), ("n1", "n2"), ("corosync", "pacemaker")
STEPS = (
    step.WriteFile("/etc/hosts", b"old\n", b"new\n"),
    step.SetAccess(CONF, step.Access(0o666), step.Access(0o644)),
    step.MakeFolder("/var/log/corosync"),
    step.Run(("systemctl", "start", "corosync"), step.JOINS),
    step.NftRule("inet filter", "input", ("accept",), "hadoctor", step.JOINS),
)
ACTIONS = (
    actions.Require(actions.Need.MEMBERS, BOTH),
    actions.Expect(ONE, ("true",)),
    actions.Install(ONE, CONF, actions.TextEdit(b"old\n", b"new\n")),
    actions.Install(ONE, CONF, actions.PeerCopy(("n2",))),
    actions.Install(ONE, CONF, actions.NewKey("n1")),
    actions.Reload("n1"),
    actions.Start(ONE, UNITS),
    actions.SetProperty("stonith-timeout", "60"),
    actions.Execute(ONE, ("true",)),
    actions.InMaintenance((actions.Reload("n1"),)),
    actions.OnStandby("n1", (actions.Reload("n1"),)),
    actions.WhileStopped(ONE, UNITS, (actions.Reload("n1"),)),
)
ORDER = InstallOrder(
    "copy", CONF, Fingerprint(4, "ab"), Fingerprint(4, "cd"), FileOrigin("n2", CONF), 0o644
)
REPAIR = Job("repair", Repair("repair", (), STEPS), "n1")
ROLLOUT = Job("rollout", Rollout(BOTH, ACTIONS, Disruption.NONE))
TRANSFER = Job("transfer", Transfer("n1", ORDER, "", b"old\n", b"new\n"), "n1")
FULL_STOP = Job(
    "full stop", Rollout(BOTH, (actions.WhileStopped(BOTH, UNITS),), Disruption.RESTART)
)
HARMLESS = Job("harmless", Repair("harmless", (), ()), "n9")
JOBS = (REPAIR, ROLLOUT, TRANSFER, FULL_STOP)
COMMIT = step.Commit(
    "<diff/>", "key", "digest", ("a",), ("resources/a//", "resources/b//"), ("text",)
)


class Terminal:
    """Says yes, and notes the kind of each question. One about stakes covers no other job."""

    def __init__(self):
        self.asked = []

    def confirm_changes(self, jobs):
        # The varied steps are no real ones, and cannot be shown.
        shown = (job._replace(work=without_steps(job.work)) for job in jobs)
        changes = [change_of(job, 1, with_node=True) for job in shown]
        job, change = jobs[0], changes[0]
        fenced = {loss.subject for loss in job.prediction.losses if loss.kind is LossKind.FENCED}
        is_outage = interrupted_by(job) - fenced or job.prediction.unknown_effects
        assert ("outage" in question(changes)) is bool(is_outage)
        assert ("fenced" in question(changes)) is bool(fenced)
        assert all(risk.text in change.risks for risk in job.prediction.risks)
        self.asked.append(PLAN if jobs[1:] else STAKES)
        return True

    def ask_cluster_name(self, name):
        self.asked.append(NAME)
        return name


def without_steps(work):
    return work._replace(actions=()) if isinstance(work, Rollout) else work


def further_questions(accepted, job):
    terminal = Terminal()
    consent = PlanConsent(Consent(), StopConsent({"n1": {}}, None), terminal)
    consent.ask([accepted])
    terminal.asked.clear()
    if not consent.is_decided(job):
        consent.ask([job, HARMLESS])
    assert consent.refusal(job) == ""
    return terminal.asked


def is_approved(accepted, job):
    change = SavedChange.of(accepted, SimpleNamespace(proposals=()), ())
    plan = read_plan(json.dumps(plan_fields(SavedPlan((change,), True, ()))).encode())
    diagnosis = SimpleNamespace(
        report=SimpleNamespace(findings=()), snapshots=SimpleNamespace(members=())
    )
    return not Approvals(plan).refusal(job, diagnosis)


def assert_asks_again(accepted, job, questions):
    assert further_questions(accepted, accepted) == []
    assert is_approved(accepted, accepted)
    assert further_questions(accepted, job) == questions
    assert not is_approved(accepted, job)


def variations(value, path):
    """Yields copies of a value that differ in one place, each with the path of that place."""
    if hasattr(value, "_fields"):
        for field, part in value._asdict().items():
            for place, varied in variations(part, f"{path}.{field}"):
                yield place, value._replace(**{field: varied})
    elif isinstance(value, tuple):
        yield f"{path} longer", (*value, value[-1] if value else "more")
        if value != value[::-1]:
            yield f"{path} reversed", value[::-1]
        for index, part in enumerate(value):
            for place, varied in variations(part, f"{path}.{index}"):
                yield place, (*value[:index], varied, *value[index + 1 :])
    else:
        yield path, another(value)


def another(value):
    match value:
        case Enum():
            return [
                member for member in type(value) if member not in (value, Disruption.FENCE_RISK)
            ][-1]
        case bool():
            return not value
        case int() | float():
            return value + 1
        case str():
            return value + "x"
        case bytes():
            return value + b"more\n"
    raise TypeError(f"{value!r} has no variation; give this field a value in JOBS")


def with_work(job, **fields):
    return job._replace(work=job.work._replace(**fields))


def other_work():
    for job in JOBS:
        yield pytest.param(job, job._replace(node="n2"), id=f"{job.title} elsewhere")
        if isinstance(job.work, Repair):
            for place, steps in variations(job.work.steps, job.title):
                yield pytest.param(job, with_work(job, steps=steps), id=place)
        else:
            for place, work in variations(job.work, job.title):
                yield pytest.param(job, job._replace(work=work), id=place)


def test_each_kind_of_step_is_varied():
    assert {*map(type, STEPS)} | {step.Commit} == {*get_args(step.Step)}
    assert {*map(type, ACTIONS)} == {*get_args(actions.Action)}


@pytest.mark.parametrize(
    ("place", "varied"), [pytest.param(*case, id=case[0]) for case in variations(COMMIT, "commit")]
)
def test_a_yes_to_a_commit_covers_its_parts(place, varied):
    """Its other fields differ between two plans for one change. `test_file_planning` shows that the planner
    refuses other values."""
    accepted, job = (Job("a", Repair("a", (), (commit,)), "n1") for commit in (COMMIT, varied))
    if place.startswith(("commit.parts", "commit.undoes")):
        assert_asks_again(accepted, job, [PLAN])
    else:
        assert (further_questions(accepted, job), is_approved(accepted, job)) == ([], True)


@pytest.mark.parametrize(("accepted", "job"), [*other_work()])
def test_other_work_needs_every_answer_again(accepted, job):
    grave = {
        "who": "a standby",
        "prediction": Prediction(losses=frozenset({LiveLoss(LossKind.MOVE, "web", "")})),
    }
    name = [NAME] if job.stops_cluster else []
    assert_asks_again(accepted, job, [PLAN, *name])
    # A move makes both jobs a failover, which would hide a greater disruption.
    if accepted.disruption is job.disruption:
        assert_asks_again(accepted._replace(**grave), job._replace(**grave), [STAKES, *name])


def predicting(job, **fields):
    return job._replace(prediction=job.prediction._replace(**fields))


def losing(job, kind, subject):
    losses = (*job.prediction.lasting_losses, LiveLoss(kind, subject, ""))
    return predicting(job, losses=frozenset(losses), lasting_losses=losses)


def risking(job, risk):
    return predicting(job, risks=(Risk(risk, subjects=(risk,)),))


def greater_disruptions():
    for job in (REPAIR, ROLLOUT):
        for level in (Disruption.RELOAD, Disruption.RESTART, Disruption.FAILOVER):
            accepted = with_work(job, disruption=Disruption(level - 1))
            yield accepted, with_work(job, disruption=level), [PLAN]


def further_losses():
    felt_by_clients = ("OUTAGE", "PRIMARY", "MOVE", "INTERRUPTION", "FENCED")
    for job in (REPAIR, ROLLOUT):
        for kind in LossKind:
            accepted = losing(job, kind, "web")
            question = STAKES if kind.name in felt_by_clients else PLAN
            yield accepted, losing(accepted, kind, "db"), [question]
        moving = losing(job, LossKind.MOVE, "web")
        yield moving, losing(moving, LossKind.OUTAGE, "web"), [PLAN]
    yield FULL_STOP, losing(FULL_STOP, LossKind.OUTAGE, "web"), [PLAN]


def further_affected_resources():
    for job in (REPAIR, ROLLOUT):
        accepted = predicting(job, affected=frozenset({"web"}))
        yield accepted, predicting(job, affected=frozenset({"web", "db"})), [PLAN]


def further_predicted_actions():
    """Only a repair is compared by its lines. A rollout is compared by its losses."""
    accepted = with_work(REPAIR, preview=("start web",))
    yield accepted, with_work(REPAIR, preview=("start web", "start db")), [PLAN]


def new_intents():
    for job in JOBS:
        for accepted in (job, risking(job, "one risk")):
            yield accepted, accepted._replace(who="a standby"), [STAKES]


def new_risks():
    for job in JOBS:
        for accepted in (job, job._replace(who="a standby"), risking(job, "one risk")):
            yield accepted, risking(job, "another risk"), [STAKES]


def new_unknown_effects():
    for job in (REPAIR, ROLLOUT):
        unknown = job._replace(prediction=not_predicted("no scheduler"))
        for accepted in (job, job._replace(prediction=not_predicted("no CIB"))):
            yield accepted, unknown, [STAKES]


GREATER_EFFECTS = {
    "disruption": greater_disruptions,
    "losses": further_losses,
    "affected": further_affected_resources,
    "prediction": further_predicted_actions,
    "intent": new_intents,
    "risk": new_risks,
    "risks": new_risks,
    "not_predicted": new_unknown_effects,
}
"""Each function yields an accepted job, one with a greater effect, and the questions about that."""


@pytest.mark.parametrize("field", AcceptedEffects._fields)
def test_a_greater_effect_needs_its_answer_again(field):
    assert field in GREATER_EFFECTS, "this field has no variation"
    for accepted, job, questions in GREATER_EFFECTS[field]():
        assert getattr(AcceptedEffects.of(accepted), field) != getattr(
            AcceptedEffects.of(job), field
        )
        assert_asks_again(accepted, job, questions)
