"""Whole answers about services, for the inputs in fixtures/services."""

import json

import pytest

from hadoctor.cli import main
from hadoctor.diagnosis.standby_command import holds_for_standby
from hadoctor.diagnosis.stop import StopPlan
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.scheduler.plan.stop import Handover
from tests.differential.scheduler import simulator
from tests.distributions import FIXTURES


def test_a_database_on_loopback_next_to_redis(cli):
    done = cli(f"diagnose {FIXTURES}/services/database-on-loopback.json --format json")
    (found,) = json.loads(done.out)["findings"]
    assert (done.code, found["code"], found["severity"]) == (1, "RUN431", "warning")
    assert "'mariadb' listens only on 127.0.0.1" in found["message"]


@pytest.mark.real
@pytest.mark.parametrize(
    ("command", "code", "text"),
    [
        ("pcs node standby n3", 0, "no running resource will be interrupted"),
        ("ssh n3 crm_standby -v on", 0, "no running resource will be interrupted"),
        ("crm node standby n1", 1, "move"),
        ("pcs cluster stop n3", 1, "would lose quorum"),
    ],
)
def test_a_node_on_standby_keeps_its_vote(cli, capsys, command, code, text):
    simulator()
    with pytest.raises(SystemExit) as end:
        main(["plan", command, f"--against={FIXTURES}/services/one-of-four-offline.xml"])
    out = capsys.readouterr().out
    # The lines about the later loss of a node follow from the node that is already offline.
    answer = out.partition("the cluster will not survive the loss of n1 (as before)")[0]
    assert (end.value.code, text in answer) == (code, True), out
    assert ("quorum" in answer) is ("stop" in command), out


@pytest.mark.parametrize(
    ("risks", "holds"),
    [
        ([], True),
        ([Risk.FENCING, Risk.REBOOT], False),
        ([Risk.REBOOT, Risk.TAKEOVER], True),
        ([Risk.QUORUM, Risk.TRANSITION], False),
    ],
)
def test_which_objections_hold_for_a_standby(risks, holds):
    plan = StopPlan(("n1",), True, tuple(Objection(risk, "", "") for risk in risks))
    assert holds_for_standby(plan) is holds


def test_an_unknown_quorum_does_not_matter_for_a_standby():
    plan = StopPlan(("n1",), False, unknown=("why",))
    assert holds_for_standby(plan)
    assert not holds_for_standby(plan._replace(handover=Handover({}, {})))
