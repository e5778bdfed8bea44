"""Turning two_node on without fencing is a person's decision."""

from types import SimpleNamespace

from hadoctor.finding import Severity
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.work.actions import Reload, Rollout
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import CuredSymptom, Disruption
from tests.repair.decisions.fakes import finding
from tests.repair.fake_cluster import Cluster
from tests.repair.tables import table

RELOAD = Rollout(("n1", "n2"), (Reload("n1"),), Disruption.RELOAD)


@table("cured, findings, joining, needs_person", {
    "fencing is off": ("QUO001", [finding("FEN001")], (), True),
    "quorum is ignored too": ("QUO001", [finding("FEN027")], (), True),
    "fencing is on": ("QUO001", [], (), False),
    "the settings accept it": ("QUO001", [finding("FEN001", Severity.INFO)], (), False),
    "a part of a join": ("QUO001", [finding("FEN001")], ("n2",), True),
    "another setting": ("COR005", [finding("FEN001")], (), False),
})  # fmt: skip
def test_who_may_reload(cured, findings, joining, needs_person):
    cluster = Cluster()
    diagnosis = SimpleNamespace(report=SimpleNamespace(findings=findings))
    gate = Gate(cluster.access, cluster.nodes, diagnosis=diagnosis)
    procedure = Procedure("reload", (CuredSymptom(cured, "wrong"),), "", (), rollouts=(RELOAD,))
    predicted = Prediction(joining=frozenset(joining))
    (job,) = repair_plan((), [procedure], {}, {}, gate, lambda _: predicted).jobs
    assert job.prediction.needs_person == needs_person
    assert [risk.excuses for risk in job.prediction.risks] == ["QUO005"] * needs_person
    assert ("both nodes will run the services" in job.intent) == needs_person
