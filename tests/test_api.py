"""`hadoctor.check`, as other programs call it."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import hadoctor
from tests.collect.inputs.test_language import FACTS
from tests.daemon.fixtures import CORPUS
from tests.examples import codes

BAD = CORPUS / "bad-quoted-number.conf"


def test_a_text_is_checked_as_its_file() -> None:
    of_file = hadoctor.check([str(BAD)])
    assert "COR006" in codes(of_file)
    for text in (BAD.read_text(), BAD.read_bytes()):
        of_text = hadoctor.check(text=text, name="n1/corosync.conf")
        assert codes(of_text) == codes(of_file)
        assert {r.finding.at.source.name for r in of_text.findings} == {"n1/corosync.conf"}


def test_text_and_files_together(tmp_path: Path) -> None:
    report = hadoctor.check([str(BAD)], text="group g a b\n")
    assert [i.kind for i in report.inputs] == ["corosync.conf", "crm"]


def test_every_kind_of_text() -> None:
    assert hadoctor.check(text=json.dumps(FACTS)).inputs[0].kind == "node"
    (refused,) = hadoctor.check(text='{"a": 1}').unreadable
    assert "JSON" in refused.error


def test_settings_and_releases() -> None:
    text = BAD.read_text()
    assert "COR006" not in codes(hadoctor.check(text=text, settings={"ignore": ["COR"]}))
    found = hadoctor.check(
        text=text, settings={"select": ["COR006"], "severity": {"COR006": "info"}}
    )
    assert {r.severity.word for r in found.findings} == {"info"}
    old = {"target": {"corosync": "2.4"}}
    assert hadoctor.check(text=text, settings=old).targets.corosync.name == "2.4"
    assert hadoctor.check(text=text, settings=old, target="3.0").targets.corosync.name == "3.0"


@pytest.mark.parametrize("settings", [{"ignor": []}, {"select": ["XYZ"]}, {"target": {"a": "1"}}])
def test_settings_that_make_no_sense(settings: dict[str, object]) -> None:
    with pytest.raises(ValueError, match=r"ignor|XYZ|target"):
        hadoctor.check(text="", settings=settings)


def test_an_unknown_release() -> None:
    with pytest.raises(KeyError):
        hadoctor.check([str(BAD)], target="9")


def test_the_results_have_the_fields_that_the_manual_uses() -> None:
    report = hadoctor.check(text="totem {\n    tokn: 5000\n}\n", name="n1/corosync.conf")
    reported = next(reported for reported in report.findings if "tokn" in reported.finding.message)
    assert (reported.code, reported.finding.at.line) == ("COR005", 2)
    assert reported.finding.fix.edits[0].text == "token"
