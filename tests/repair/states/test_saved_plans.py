"""With the real planner and gate, saved plans repair what a terminal repairs, and apply only their work."""

import json
import random
from pathlib import Path

import pytest

from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.saved_plan import (
    SAVE_AGAIN,
    SavedChange,
    SavedPlan,
    plan_fields,
    read_plan,
)
from tests.repair.fake_clock import fake_clock

from .model import Model
from .record import PLANS, saved_plan
from .runs import connect_to, fix
from .state import STATES

__all__ = ["fake_clock"]
RELEASED = Path(__file__).parents[3] / "fixtures/released"
RELEASES = ["v0.5.0", "v0.6.0", "v0.7.0", "v0.8.0", "v0.9.0", "v0.10.0", "v0.11.0"]
NO_LONGER_MATCHING = {
    ("v0.5.0", "wrong-key"),  # It has the copy of the key and the restart as two changes.
    # They do not list the risk of the nodes that were not read.
    *((release, "stopped-without-ssh") for release in RELEASES[: RELEASES.index("v0.11.0")]),
}


@pytest.mark.sweep
@pytest.mark.parametrize("ssh", [True, False])
@pytest.mark.parametrize("state", random.Random(1).sample(STATES, 20), ids=str)
def test_plan_and_approve(state, ssh, monkeypatch):
    connect_to(model := Model(state), monkeypatch)

    def run(**options):
        return fix(model, "n2", ssh=ssh, consent=Consent(**options))

    for _ in range(4):
        planned = run(dry_run=True, plan_file="repair.json")
        assert planned.shown == run(dry_run=True).shown
        if not planned.shown:
            break
        changes = tuple(SavedChange.of(job, planned.last_plan, ()) for job in planned.shown)
        plan = read_plan(json.dumps(plan_fields(SavedPlan(changes, ssh, ()))).encode())
        outcome = run(approved=plan)
        assert (
            set() < {item.job.title for item in outcome.results} <= {item.title for item in changes}
        )
        assert (outcome.failed, model.harms) == (False, set())
        # The wrong CIB only shows after the key is copied. The gate then refuses the approved start.
        assert not outcome.missed or state.has_newer_cib
        again = run(approved=plan)
        assert again.results == ()
        assert dict(again.missed).keys() == dict(outcome.missed).keys()
    assert not planned.shown
    assert model.is_one_cluster or not ssh


@pytest.mark.parametrize("name", PLANS)
@pytest.mark.parametrize("release", RELEASES)
def test_a_plan_of_an_earlier_release_is_applied(release, name, monkeypatch):
    state, ssh = PLANS[name]
    connect_to(model := Model(state), monkeypatch)
    plan = read_plan((RELEASED / release / f"plans/{name}.json").read_bytes())
    outcome = fix(model, "n2", ssh=ssh, consent=Consent(approved=plan))
    if (release, name) in NO_LONGER_MATCHING:
        assert (outcome.results, model.is_one_cluster) == ((), False)
        assert [why.endswith(SAVE_AGAIN) for _, why in outcome.missed] == [True] * len(plan.changes)
        return
    assert not outcome.missed
    assert len(outcome.results) == len(plan.changes) > 0
    assert (outcome.failed, model.harms, model.is_one_cluster) == (False, set(), True)


def test_a_plan_that_lists_the_risk_of_a_join_without_ssh_is_applied(monkeypatch):
    state, ssh = PLANS["stopped-without-ssh"]
    connect_to(model := Model(state), monkeypatch)
    saved = saved_plan(model, ssh=ssh)
    (change,) = saved["changes"]
    assert change["effects"]["risks"] == [["configuration", "n1"], ["configuration", "n3"]]
    assert any(
        line.startswith("risk: hadoctor has not checked n1") for line in change["description"]
    )
    plan = read_plan(json.dumps(saved).encode())
    outcome = fix(model, "n2", ssh=ssh, consent=Consent(approved=plan))
    assert (outcome.missed, model.is_one_cluster) == ((), True)
