"""A new error and a broken failover have no effect now, and need a person."""

import pytest

from hadoctor.finding import Severity
from hadoctor.repair.gate import later_harm
from hadoctor.repair.gate.later_harm import failover_risks, new_finding_risks
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.verdict import Verdict
from hadoctor.scheduler.verdict.survive import Configuration
from tests.model.versions.building import SCHEMA
from tests.repair.decisions.fakes import finding
from tests.repair.from_files.site import EDIT, MAINTENANCE, STANDBY, text_with
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

BAN = "location never app -inf: n2"


def risks_of(old, new):
    sides = (
        Configuration("", model(text_with(*edits)), None, None, (SCHEMA,)) for edits in (old, new)
    )
    return list(failover_risks(*sides, None))


@pytest.mark.parametrize("severity", Severity)
def test_a_new_warning_is_shown_and_a_new_error_needs_a_person(severity):
    risks = [
        (risk.subjects, risk.needs_person)
        for risk in new_finding_risks([finding("PCM005", severity)], "cluster.crm")
    ]
    expected = {Severity.ERROR: [(("PCM005",), True)], Severity.WARNING: [(("PCM005",), False)]}
    assert risks == expected.get(severity, [])


@pytest.mark.real
@table(
    "old, new, is_broken",
    {
        "a preference": ([], ["location home app 50: n1"], False),
        "a ban from the other node": ([], [BAN], True),
        "it was broken before": ([BAN], [BAN, EDIT], False),
        "an edit during a standby": ([STANDBY], [STANDBY, EDIT], False),
        "a standby does not hide it": ([STANDBY], [STANDBY, BAN], True),
        "nor does maintenance": ([MAINTENANCE], [MAINTENANCE, BAN], True),
    },
)
def test_a_broken_failover(old, new, is_broken):
    risks = [(risk.harm, risk.subjects, risk.needs_person) for risk in risks_of(old, new)]
    assert risks == [(Harm.OUTAGE, ("n1",), True)] * is_broken


@table("old, is_risk", {"the old one was checked": ([], True), "neither was": ([EDIT], False)})
def test_a_failover_that_can_no_longer_be_checked(monkeypatch, old, is_risk):
    def simulate(configuration, **_):
        is_edited = "45s" in configuration.pacemaker.source.text
        return Verdict("", unchecked="crm_simulate has failed" * is_edited)

    monkeypatch.setattr(later_harm, "simulate_losses", simulate)
    assert [risk.needs_person for risk in risks_of(old, [EDIT, BAN])] == [True] * is_risk
