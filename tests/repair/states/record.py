"""Records the plans that a release saves on the model: `python -m tests.repair.states.record FOLDER`."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest

from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.saved_plan import SavedChange, SavedPlan, plan_fields
from hadoctor.report.saved_change import describe_job

from .model import Model
from .runs import connect_to, fix
from .state import CLOSED_PORT, RESTARTS, RUNS, STOPS, State

PLANS = {
    "wrong-key": (State(2, ("new key",), False, RUNS, RESTARTS), True),
    "wrong-port": (State(3, ("port",), False, RUNS, RESTARTS), True),
    "misspelt-key": (State(2, ("misspelt key",), True, RUNS, RUNS), True),
    "closed-port": (State(3, (CLOSED_PORT,), False, RUNS, RUNS), True),
    "all-stopped": (State(2, (), False, STOPS, STOPS), True),
    "stopped-without-ssh": (State(3, (), False, RUNS, STOPS), False),
}
"""The state of each saved plan, and whether it uses ssh."""


def saved_plan(model: Model, *, ssh: bool) -> dict:
    planned = fix(model, "n2", ssh=ssh, consent=Consent(dry_run=True, plan_file="repair.json"))
    changes = []
    for number, job in enumerate(planned.shown):
        description = describe_job(job, planned.last_plan, planned.shown[:number], ())
        changes.append(SavedChange.of(job, planned.last_plan, description))
    return plan_fields(SavedPlan(tuple(changes), ssh, ()))


def record(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (folder / "plans").mkdir()
    for name, (state, ssh) in PLANS.items():
        connect_to(model := Model(state), monkeypatch)
        text = json.dumps(saved_plan(model, ssh=ssh), indent=2)
        (folder / f"plans/{name}.json").write_text(text + "\n")


if __name__ == "__main__":
    record(Path(sys.argv[1]), pytest.MonkeyPatch())
