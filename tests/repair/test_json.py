"""The plan as JSON, in the format that existing programs read."""

from __future__ import annotations

import json

import pytest

from hadoctor.report.repairs import plan_object

from .planning import planned


@pytest.mark.real
def test_a_plan_is_json() -> None:
    plan = json.loads(json.dumps(plan_object(planned())))
    assert plan["protocols"]
    for one in (*plan["repairs"], *plan["protocols"]):
        for symptom in one["cures"]:
            assert symptom.keys() == {"code", "message"}
