"""A question names a harm where something speaks for it, and then covers no other change."""

from types import SimpleNamespace

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.defect import STOP_INTENTS
from hadoctor.facts import Facts
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.prediction import Prediction, Unchecked
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.plan_consent import PlanConsent
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.cib import CibPrediction, _despite_error
from hadoctor.repair.work.step import Disruption, Harm
from hadoctor.report.change import question
from hadoctor.report.job_change import change_of
from hadoctor.thing import Thing, ThingKind, resources
from tests.repair.changes import repair
from tests.repair.decisions import fakes
from tests.repair.fake_cluster import APP, DATABASE, TWO_NODE, Cluster, Resource
from tests.repair.tables import table

START = repair(("systemctl", "start", "corosync"), ("systemctl", "start", "pacemaker"))
OPEN_FIREWALL = repair(cures="FW001")
IN_ORDER = Facts({Changes: Changes(origins=(Origin(STOP_INTENTS["corosync"].key, 900.0),))})
MOUNT = Resource("data", "1", "ocf:heartbeat:Filesystem", parameters={"directory": "/srv"})


def question_about(job):
    return question([change_of(job, 1, with_node=False)])


@table("resource, work", {
    "a replica starts": (DATABASE, START),
    "a node with a file system starts": (MOUNT, START),
    "a firewall is opened": (DATABASE, OPEN_FIREWALL),
})  # fmt: skip
def test_a_join_without_ssh_may_lose_writes_even_after_an_orderly_stop(resource, work):
    cluster = Cluster("1", down="2", quorum=TWO_NODE).running(resource._replace(on="1"))
    cluster.on("2", files={CIB_PATH: cluster.nodes["n1"].run("cibadmin", "--query").out.encode()})
    gate = Gate(cluster.access, ["n2"])
    plans = {"n2": Plan((work,), ())}
    (job,) = repair_plan((), (), plans, {"n2": IN_ORDER}, gate, gate.rollout).jobs
    assert "lose writes" in question_about(job)
    assert "may lose writes" in job.prediction.risk
    assert job.prediction.needs_person
    assert fakes.ALLOW_ALL.refusal(job)


N2 = Thing(ThingKind.NODE, "n2")


@table("data, about, starts_on, names_fencing", {
    "it has failed on that node": (FailedOn(("n2",)), (), {"n2"}, True),
    "on another node": (FailedOn(("n1",)), (), {"n2"}, False),
    "on one of the nodes": (FailedOn(("n2",)), (), {"n1", "n2"}, True),
    "that node only reports it": (FailedOn(("n1",)), (N2,), {"n2"}, False),
    "another error names that node": (None, (N2,), {"n2"}, True),
    "it names another node": (None, (N2,), {"n1"}, False),
})  # fmt: skip
def test_a_start_despite_an_error(data, about, starts_on, names_fencing):
    error = fakes.finding("RUN044")
    about = (*resources("app"), *about)
    error = error._replace(finding=error.finding._replace(data=data, about=about))
    predicted = CibPrediction((), Disruption.NONE, start_nodes=frozenset(starts_on))
    work = _despite_error(repair(("true",)), error, predicted)
    gate = Cluster("12").running(APP).gate
    (job,) = repair_plan((), (), {"n1": Plan((work,), ())}, {}, gate, gate.rollout).jobs
    assert ("fenced" in question_about(job)) is names_fencing
    assert "fenced" in job.prediction.risk
    assert job.is_proposed


@table("harm, covered", {
    "a possible second mount": (Harm.SECOND_MOUNT, ["a"]),
    "a gap without a stake": (None, ["a", "b"]),
})  # fmt: skip
def test_what_the_yes_to_a_plain_job_covers(harm, covered):
    gap = Prediction(unchecked=(Unchecked("n2 was not searched", harm=harm),))
    jobs = [fakes.repair("a"), fakes.repair("b", prediction=gap)]
    consent = PlanConsent(Consent(), None, SimpleNamespace(confirm_changes=lambda _: True))
    consent.ask(jobs)
    assert [job.title for job in jobs if consent.is_decided(job)] == covered
