"""No command line of a script applies more than it did in an earlier release."""

import json
from pathlib import Path

import pytest

from tests.repair.fake_clock import fake_clock

from .model import Model
from .runs import connect_to
from .scripts import permitted_changes
from .state import CLOSED_PORT, STATES

__all__ = ["fake_clock"]
RELEASED = Path(__file__).parents[3] / "fixtures/released"
RECORDS = [
    json.loads((RELEASED / path).read_bytes())
    for path in (
        "permitted-changes.json",
        "v0.5.0/permitted-changes.json",
        "v0.6.0/permitted-changes.json",
        "v0.7.0/permitted-changes.json",
        "v0.8.0/permitted-changes.json",
        "v0.9.0/permitted-changes.json",
    )
]


@pytest.mark.sweep(always=["2 nodes, no key on all, n1 stops, n2 stops"])
@pytest.mark.parametrize("state", STATES, ids=str)
def test_each_change_was_permitted_before(state, monkeypatch):
    connect_to(model := Model(state), monkeypatch)
    present = permitted_changes(model)
    # The model had no firewall when 0.4 was recorded.
    for record in RECORDS[1:] if CLOSED_PORT in state.faults else RECORDS:
        released = record[str(state)]
        for options, changes in present.items():
            for change, level in changes.items():
                assert level >= released[options][change]
        assert present.get("--all --fix") == released.get("--all --fix")
