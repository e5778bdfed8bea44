"""The JSON report matches its schema."""

from __future__ import annotations

import io
import json
from importlib import resources
from pathlib import Path

import pytest
from jsonschema import Draft202012Validator

from hadoctor.report.json import render_json
from tests.daemon.fixtures import CORPUS
from tests.examples import check

SCHEMA = json.loads(
    resources.files("hadoctor.report").joinpath("report-v1.schema.json").read_text()
)


def test_the_schema_is_one() -> None:
    Draft202012Validator.check_schema(SCHEMA)


@pytest.mark.sweep
@pytest.mark.parametrize("path", sorted(CORPUS.glob("*.conf")), ids=lambda p: p.stem)
def test_reports_follow_the_schema(path: Path) -> None:
    stream = io.StringIO()
    render_json(check(path.read_bytes()), stream)
    Draft202012Validator(SCHEMA).validate(json.loads(stream.getvalue()))


def test_a_finding_names_what_it_concerns() -> None:
    stream = io.StringIO()
    render_json(check((CORPUS.parents[1] / "readme" / "corosync.conf").read_bytes()), stream)
    findings = {found["code"]: found for found in json.loads(stream.getvalue())["findings"]}
    assert findings["COR005"]["about"] == [{"kind": "option", "name": "quorum.two_node"}]
    assert all(found.get("about") != [] for found in findings.values())
