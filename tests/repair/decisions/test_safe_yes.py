"""--yes accepts nothing that is worse than an outage, and says which command would work."""

import json

import pytest

from hadoctor.repair.gate.prediction import Join, Prediction, Risk, Unchecked
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.work.step import Disruption, Harm
from tests.repair.tables import table

from .fakes import FakeCluster, repair, rollout, transfer

EVERYTHING = "--yes --allow failover --select SEC003"
UNREAD = Prediction(joins=(Join(True, ("n2",)),))
SAVE_PLAN = "--fix --dry-run --output plan=repair.json"


def is_applied(diagnose, prediction, options=EVERYTHING):
    cluster = FakeCluster([repair(prediction=prediction)])
    diagnose(cluster, f"--fix-cluster {options}")
    return bool(cluster.orders)


@pytest.mark.parametrize("harm", Harm, ids=lambda harm: harm.name)
def test_no_option_accepts_more_than_an_outage(diagnose, harm):
    is_mild = harm.name in ("OTHER", "PLANNED_WORK", "RESTART", "OUTAGE")
    assert is_applied(diagnose, Prediction(risks=(Risk("it may", harm=harm),))) is is_mild
    assert is_applied(diagnose, Prediction(unchecked=(Unchecked("", harm=harm),))) is is_mild


@table("prediction, expected", {
    "all nodes were read": (Prediction(joins=(Join(True),)), True),
    "a node was not read": (UNREAD, False),
    "not even if no service is known": (Prediction(joins=(Join(False, ("n2",)),)), False),
    "one of two joins has an unread node": (Prediction(joins=(Join(True), *UNREAD.joins)), False),
    "a running service cannot be searched for": (Prediction(joins=(Join(True, (), ("app",)),)), True),
    "a stopped one cannot": (Prediction(joins=(Join(True, (), ("app",), ("app",)),)), False),
    "a node will be fenced": (Prediction(losses=frozenset({LiveLoss(LossKind.FENCED, "n2", "")})), False),
    "a mild risk beside a severe one":
        (Prediction(risks=(Risk("a", harm=Harm.OUTAGE), Risk("b", harm=Harm.WRITES))), False),
    "a mere note": (Prediction(unchecked=(Unchecked("a note"),)), True),
})  # fmt: skip
def test_what_a_script_may_accept(diagnose, prediction, expected):
    assert is_applied(diagnose, prediction) is expected


def next_command(diagnose, cluster, options):
    summary = json.loads(diagnose(cluster, f"{options} --format json-summary").stdout)
    assert cluster.orders == []
    assert [item["title"] for item in summary["left_out"]] == ["a"]
    return summary["next"]["command"].partition("--no-config ")[2]


@table("job, options, silent, expected", {
    "a join without ssh": (repair(prediction=UNREAD), "--fix --yes", (), "--fix-cluster --yes"),
    "with the same --allow": (
        repair("a", Disruption.RESTART, prediction=UNREAD), "--fix --yes --allow restart", (),
        "--fix-cluster --yes --allow restart",
    ),
    "but never with a higher one":
        (repair("a", Disruption.RESTART, prediction=UNREAD), "--fix --yes", (), SAVE_PLAN),
    "only an unread node makes it a failover": (
        repair(prediction=UNREAD.with_risks([Risk("", is_failover=True)])), "--fix --yes", (),
        "--fix-cluster --yes",
    ),
    "a dry run stays one":
        (repair(prediction=UNREAD), "--fix --yes --dry-run", (), "--fix-cluster --dry-run"),
    "a change of all nodes":
        (rollout(), "--fix --yes --allow reload", (), "--fix-cluster --yes --allow reload"),
    "ssh would not help":
        (repair(prediction=Prediction(risks=(Risk("", harm=Harm.WRITES),))), "--fix --yes", (), SAVE_PLAN),
    "it would not make a guess certain":
        (repair(prediction=UNREAD, is_proposed=True), "--fix --yes", (), SAVE_PLAN),
    "a node has not answered": (repair(prediction=UNREAD), "--fix-cluster --yes", ("n2",), SAVE_PLAN),
})  # fmt: skip
def test_the_command_that_would_work(diagnose, job, options, silent, expected):
    command = next_command(diagnose, FakeCluster([job], silent=silent), options)
    assert command == expected


def test_ssh_is_not_suggested_after_a_node_has_not_answered(diagnose):
    cluster = FakeCluster([repair(prediction=UNREAD)], silent=("n2",))
    said = diagnose(cluster, "--fix-cluster --yes").stdout
    assert "not applied: needs a terminal without --yes, or an approved plan" in said
    assert "SSH to all nodes" not in said


@table("options", {"--all --fix": "--all --fix", "--fix-cluster": "--fix-cluster"})
def test_a_script_gets_no_guessed_file(diagnose, options):
    cluster = FakeCluster([transfer()._replace(is_proposed=True)])
    said = diagnose(cluster, f"{options} --yes --allow failover").stdout
    assert cluster.orders == []
    assert (
        "skipped, because it needs a terminal without --yes, or an approved plan: copy corosync.conf"
        in said
    )


def with_risk(text, harm, *subjects):
    return repair(prediction=Prediction(risks=(Risk(text, harm=harm, subjects=subjects),)))


@table("now, expected", {
    "the same risk": (with_risk("n2 or n3 may be fenced", Harm.FENCING, "n2", "n3"), True),
    "in other words": (with_risk("this may fence them", Harm.FENCING, "n2", "n3"), True),
    "for fewer nodes": (with_risk("n2 may be fenced", Harm.FENCING, "n2"), True),
    "it has gone": (repair(), True),
    "for another node": (with_risk("n2 or n3 may be fenced", Harm.FENCING, "n2", "n4"), False),
    "another harm": (with_risk("n2 or n3 may be fenced", Harm.WRITES, "n2", "n3"), False),
    "an unread node": (repair(prediction=UNREAD), False),
})  # fmt: skip
def test_a_saved_plan_accepts_the_risks_that_it_lists(diagnose, tmp_path, now, expected):
    saved = with_risk("n2 or n3 may be fenced", Harm.FENCING, "n2", "n3")
    diagnose(FakeCluster([saved]), f"--fix --all --dry-run --output plan={tmp_path}/plan")
    cluster = FakeCluster([now])
    done = diagnose(cluster, f"--fix --all --approve {tmp_path}/plan")
    assert (bool(cluster.orders), done.returncode) == ((True, 0) if expected else (False, 5))
    assert ("save the plan again" in done.stdout) is not expected
