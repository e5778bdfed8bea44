"""`plan` fails for a change that breaks the failover or introduces an error."""

from pathlib import Path

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.diagnosis.running_verdicts import with_lasting_faults
from hadoctor.diagnosis.survival import Survival
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.plan import Failure, Forecast
from hadoctor.scheduler.plan.pacemaker import LoadMode, PacemakerPrediction, PredictionNote
from hadoctor.scheduler.plan.pacemaker.failover import with_failover
from hadoctor.scheduler.stopped import DownResource
from hadoctor.scheduler.verdict import Loss, Verdict
from hadoctor.scheduler.verdict.survive import Configuration
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

from .planning import CLUSTER, plan  # noqa: F401 a fixture

DRBD = Path(__file__).parents[3] / "fixtures/drbd"
PAIR = "node 1: n1\nnode 2: n2\nprimitive a Dummy\nprimitive b Dummy\n"
STANDBY = PAIR.replace("n2", "n2 attributes standby=on")
BAN_A, BAN_B = "location not-a a -inf: n2\n", "location not-b b -inf: n2\n"
MAINTENANCE = "property maintenance-mode=true\n"


def model(text):
    subject = pacemaker_subject(Source("cluster.crm", text.encode()), "crm", DEFAULT_TARGETS)
    return subject.facts.get(Pacemaker)


def loss_of_n1(*down):
    return Verdict("", losses=(Loss("n1", down=tuple(DownResource(name, "why") for name in down)),))


def simulate(configuration):
    """A resource stays down if it is banned from n2, or n2 is on standby. Nothing runs in maintenance."""
    pacemaker = configuration.pacemaker
    if pacemaker.property("maintenance-mode"):
        return Verdict("")
    if pacemaker.nodes[1].attributes.get("standby"):
        return loss_of_n1(*pacemaker.resources)
    return loss_of_n1(*(location.element.get("rsc") for location in pacemaker.locations))


@pytest.mark.parametrize(
    ("old", "new", "is_broken"),
    [
        (PAIR, PAIR + BAN_A, True),
        (PAIR + BAN_A, PAIR + BAN_A, False),
        (PAIR + BAN_A, PAIR + BAN_A + BAN_B, True),
        (PAIR + BAN_A, PAIR, False),
        (PAIR, STANDBY, False),
        (STANDBY + BAN_A, PAIR + BAN_A, False),
        (PAIR, PAIR + MAINTENANCE, False),
        (PAIR, STANDBY + BAN_A, True),
        (PAIR + MAINTENANCE, PAIR + MAINTENANCE + BAN_A, True),
    ],
)
def test_what_counts_as_a_broken_failover(old, new, is_broken):
    before, after = (Configuration("", model(text), None, None, ()) for text in (old, new))
    prediction = with_failover(
        PacemakerPrediction(LoadMode.REPLACE), before, after, simulate, lambda verdict, *_: verdict
    )
    assert prediction.broken_failovers == ("n1",) * is_broken


def test_an_incomplete_plan_has_no_reason_for_exit_code_1():
    part = PacemakerPrediction(LoadMode.REPLACE)
    forecast = Forecast("new", "old", {"pacemaker": part}, broken_failovers=("n1",))
    assert forecast.failures == (Failure.BROKEN_FAILOVER,)
    incomplete = part._replace(unknown=(PredictionNote("why"),))
    assert forecast._replace(parts={"pacemaker": incomplete}).failures == ()


@pytest.mark.parametrize(
    ("current", "planned", "survives"),
    [
        (loss_of_n1(), PAIR, False),
        (loss_of_n1("a"), PAIR, True),
        (loss_of_n1(), "primitive b Dummy\n", True),
    ],
    ids=["a fault of the nodes", "a fault that the plan corrects", "a removed resource"],
)
def test_which_faults_of_the_running_cluster_last(current, planned, survives):
    answers = {"n1": Survival(down=(DownResource("a", "not connected"),))}
    verdict = with_lasting_faults(loss_of_n1(), lambda: current, model(planned), answers)
    assert verdict.losses[0].survived is survives


@pytest.mark.real
@pytest.mark.parametrize(
    ("change", "failures"),
    [
        ("pcs constraint location app avoids n1", ["broken-failover"]),
        ("pcs stonith update fence pcmk_host_list=n2", ["broken-failover", "new-error"]),
        ("pcs node standby n2", []),
        ("pcs node maintenance n2", []),
        ("pcs property set maintenance-mode=true", []),
    ],
)
def test_the_exit_code_and_its_reasons(plan, change, failures):  # noqa: F811
    home = "n2" if "avoids" in change else "n1"
    done = plan(f"{change}\n", CLUSTER.replace("50: n2", f"50: {home}"), losses=True)
    assert [reason for reason in done.document["failures"] if reason != "disruption"] == failures
    assert done.code == bool(failures)


@pytest.mark.real
@pytest.mark.parametrize(("case", "survives"), [("port-blocked", False), ("sound", True)])
def test_a_disconnected_replica_cannot_take_over(case, survives, capsys):
    from hadoctor.cli import main

    with pytest.raises(SystemExit) as end:
        main(["plan", "pcs property set batch-limit=10", "--against", str(DRBD / case)])
    out = capsys.readouterr().out
    assert end.value.code == 0
    assert ("will survive the loss of any one node" in out) is survives
    assert ("will not survive the loss of n1 (as before)" in out) is not survives
