"""Who may accept an unknown effect or a possible fencing, and how a run ends that leaves an outage."""

import json
from types import SimpleNamespace

from hadoctor.repair.gate.prediction import Join, Prediction, Risk, not_predicted
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.refusal import Unmet
from hadoctor.repair.work.step import Run
from hadoctor.report.job_change import change_of
from tests.repair.tables import table

from .fakes import FakeCluster, repair
from .test_commands import undo
from .test_undo import EACH_CHANGE, KEPT_OLD, OLD

__all__ = ["undo"]
UNKNOWN = repair(prediction=not_predicted("no scheduler"))
FENCING = Prediction().with_risks([Risk("n3 may be fenced", is_failover=True, needs_person=True)])
MAY_FENCE = repair(prediction=FENCING)
OUTAGE = Outage("db", "db is down", ("bring db back",))


@table("job, options, typed, is_applied", {
    "unknown, --yes": (UNKNOWN, "--yes --allow restart", None, False),
    "unknown, a failover is allowed": (UNKNOWN, "--yes --allow failover", None, True),
    "unknown, a no": (UNKNOWN, "", "n\n", False),
    "unknown, a yes": (UNKNOWN, "", "y\n", True),
    "fencing, all options": (MAY_FENCE, "--yes --allow failover --select SEC003", None, False),
    "fencing, a no": (MAY_FENCE, "--allow failover", "n\n", False),
    "fencing, a yes": (MAY_FENCE, "", "y\n", True),
})  # fmt: skip
def test_who_may_accept_it(diagnose, job, options, typed, is_applied):
    cluster = FakeCluster([job])
    done = diagnose(cluster, f"--fix-cluster {options}", typed)
    assert bool(cluster.orders) is is_applied
    assert (job.intent or "no scheduler") in " ".join(done.stdout.split())


@table(
    "command, is_said",
    {"a cleanup": (forced_cleanup("db", "n1"), True), "other": (("true",), False)},
)
def test_a_cleanup_says_that_it_corrects_nothing(command, is_said):
    job = UNKNOWN._replace(work=UNKNOWN.work._replace(steps=(Run(command, ()),)))
    assert ("only helps if" in " ".join(change_of(job, 1, with_node=False).notes)) is is_said


@table("job", {"unknown": UNKNOWN, "fencing": MAY_FENCE})
def test_an_approved_plan_accepts_what_it_shows(diagnose, job, tmp_path):
    path = tmp_path / "plan"
    cluster = FakeCluster([job])
    diagnose(cluster, f"--fix --all --dry-run --output plan={path}")
    (change,) = json.loads(path.read_bytes())["changes"]
    assert (job.intent or "no scheduler") in " ".join(change["description"])
    diagnose(cluster, f"--fix --all --approve {path}")
    assert cluster.orders == ["apply a", "keep a"]


@table("option, part, key", {
    "this node": ("--fix", "plan", "repairs"),
    "the cluster": ("--fix-cluster", "cluster_repair", "steps"),
})  # fmt: skip
def test_the_json_says_what_was_not_predicted(diagnose, option, part, key):
    done = diagnose(FakeCluster([UNKNOWN]), f"{option} --dry-run --format json")
    (change,) = json.loads(done.stdout)[part][key]
    assert change["not_predicted"] == ["no scheduler"]


def leave_an_outage(monkeypatch):
    baseline = SimpleNamespace(losses=lambda _: [], outages=(OUTAGE,), save_cibs=lambda _: None)
    monkeypatch.setattr(FakeCluster, "_baseline", lambda *_: baseline)


def test_a_repair_ends_with_the_outage_and_its_way_back(diagnose, monkeypatch, tmp_path):
    leave_an_outage(monkeypatch)
    done = diagnose(
        FakeCluster([repair()]), f"--fix --yes --output json-summary={tmp_path}/summary"
    )
    *_, outage, _label, _undo, _, command = done.stdout.splitlines()
    assert (outage, command) == ("OUTAGE: db is down", "  $ bring db back")
    assert "cluster works" not in done.stdout
    summary = json.loads((tmp_path / "summary").read_bytes())
    assert (summary["works"], summary["outages"][0]["way_back"]) == (False, ["bring db back"])


@EACH_CHANGE
def test_an_undo_ends_with_the_way_back(undo, change, monkeypatch):
    leave_an_outage(monkeypatch)
    done = undo(FakeCluster(**change), "--all --yes")
    assert done.stdout.splitlines()[-1] == "  $ bring db back"


@table("joins, is_warned", {
    "a join": ((Join(True, ("n2",)),), True),
    "all nodes were read": ((Join(True),), False),
    "one without services": ((Join(),), False),
    "no join": ((), False),
})  # fmt: skip
def test_a_person_is_offered_ssh_before_a_join_and_told_what_it_can_do(
    diagnose, joins, is_warned, tmp_path
):
    job = repair(prediction=Prediction(joins=joins))
    said = " ".join(diagnose(FakeCluster([job]), "--fix", "n\nn\n").stdout.split())
    assert ("SSH?" in said) is bool(joins)
    assert ("risk:" in said) is is_warned
    assert ("hadoctor has not checked n2" in said) is is_warned
    assert ("This may replace the cluster's configuration. A?" in said) is is_warned
    diagnose(FakeCluster([job]), f"--fix --dry-run --output plan={tmp_path}/plan")
    assert ("hadoctor has not checked n2" in (tmp_path / "plan").read_text()) is is_warned


def test_a_join_on_proxmox_names_its_own_risk(diagnose):
    job = repair(prediction=Prediction(joins=(Join(True, ("n2",), is_proxmox=True),)))
    said = " ".join(diagnose(FakeCluster([job]), "--fix", "n\nn\n").stdout.split())
    assert "its /etc/pve may replace the cluster's" in said
    assert "the CIB" not in said


@table("join, gap", {
    "a service": (Join(True, (), ("app",)), "could not check whether a second instance of app"),
    "nothing": (Join(True), ""),
})  # fmt: skip
def test_a_script_joins_and_ends_with_what_was_not_searched(diagnose, join, gap):
    cluster = FakeCluster([repair(prediction=Prediction(joins=(join,)))])
    said = " ".join(diagnose(cluster, "--fix --yes").stdout.split())
    assert cluster.orders == ["apply a", "keep a"]
    ending = said.partition("whether the cluster works")[2]
    assert ("a second instance" in ending, gap in ending) == (bool(gap), True)


@table("kind, options, typed, is_undone", {
    "an outage": (LossKind.OUTAGE, "--yes", None, False),
    "a move": (LossKind.MOVE, "--yes", None, False),
    "with its ID": (LossKind.OUTAGE, f"--yes {OLD}", None, True),
    "with an answer": (LossKind.OUTAGE, "", "y\n", True),
    "the standby of an idle node": (LossKind.PAUSE, "--yes", None, True),
})  # fmt: skip
def test_who_may_accept_the_outage_of_an_undo(undo, kind, options, typed, is_undone):
    prediction = Prediction(losses=frozenset([LiveLoss(kind, "db", "db stops")]))
    cluster = FakeCluster(journals={"n1": [KEPT_OLD]}, prediction=prediction)
    undo(cluster, options, typed)
    assert bool(cluster.orders) is is_undone


@table("options, typed", {"a script": ("--yes", None), "a person": ("", "n\n")})
def test_a_risk_is_said_once(diagnose, options, typed):
    job = MAY_FENCE._replace(work=MAY_FENCE.work._replace(risk=FENCING.risk))
    said = " ".join(diagnose(FakeCluster([job]), f"--fix-cluster {options}", typed).stdout.split())
    assert said.count(FENCING.risk) == 1
    assert "skipped" not in said


def test_a_no_to_a_doubt_gets_the_way_to_settle_it(diagnose):
    doubt = Unmet("n2 was not read", ("Look there.",), risk="this may replace its resources")
    prediction = Prediction().with_doubts((doubt,))
    cluster = FakeCluster([repair(prediction=prediction)])
    said = " ".join(diagnose(cluster, "--fix-cluster", "n\n").stdout.split())
    assert said.index("may replace its resources") < said.index("[y/N]") < said.index("Look there.")
    assert cluster.orders == []
