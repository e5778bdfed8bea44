"""Predictions for a running cluster, with the scheduler of each stack."""

import re

import pytest

from hadoctor.scheduler.verdict import survive
from tests.report.html.pages import FIXTURES, html, views
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401


@pytest.mark.real
@pytest.mark.parametrize(("node", "large"), [("n1", 100), ("n2", 100), ("n2", 0)])
def test_predictions_begin_where_resources_run_now(node, large, monkeypatch, tmp_path):
    monkeypatch.setattr(survive, "LARGE_CLUSTER_PRIMITIVES", large)
    text = (FIXTURES / "released" / "facts" / "n1.json").read_text()
    (tmp_path / "n.json").write_text(re.sub(r'("nodes":\s*\[\s*)"n\d"', rf'\1"{node}"', text))
    found = views(html("check", tmp_path / "n.json"))
    assert found["now"]["vip"] == found["online"]["vip"] == {node: "runs"}
