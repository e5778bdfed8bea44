"""`hadoctor.check`, as other programs call it."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import hadoctor
from hadoctor.engine import Broken
from hadoctor.finding import guided
from tests import api_shape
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


def test_mixed_releases() -> None:
    report = hadoctor.check([str(BAD)])
    assert not report.mixed
    older = hadoctor.check([str(BAD)], target="2.4")
    assert report._replace(releases=report.releases + older.releases).mixed


def test_a_fix_with_a_second_title_has_three_fields() -> None:
    fix = guided("look there", with_all_nodes="copy the file")._replace(title="look here")
    title, _edits, _applicability = fix
    assert (title, fix.with_all_nodes) == ("look here", "copy the file")


def test_the_fields_of_a_crashed_rule() -> None:
    """No input fills `report.broken`, so the recorded shapes lack it."""
    assert Broken._fields == ("code", "name", "error", "input")


SHAPES = {
    "9e0c8af": "released/python.json",
    "5dcbf26": "released/5dcbf26/python.json",
    "ad235615": "released/ad235615/python.json",
    "e9fa5d6a": "released/e9fa5d6a/python.json",
    "v0.4.0": "released/v0.4.0/python.json",
    "v0.5.0": "released/v0.5.0/python.json",
    "v0.6.0": "released/v0.6.0/python.json",
    "v0.7.0": "released/v0.7.0/python.json",
    "v0.8.0": "released/v0.8.0/python.json",
    "v0.9.0": "released/v0.9.0/python.json",
    "next": "python.json",
}
"""What `api_shape` has printed for each release, below fixtures/."""
GROWING = ("report", "report.findings[].finding")
"""The tuples that may get further fields at their end. The others are short enough to be unpacked."""
COMMON_FIELDS = 12
"""The released reports agree on the positions of this many fields."""


@pytest.fixture(scope="module")
def values() -> dict[str, list]:
    return api_shape.values_by_path()


@pytest.mark.parametrize("release", SHAPES)
def test_the_interface_keeps_its_shape(release: str, values: dict[str, list]) -> None:
    shape = json.loads((api_shape.FIXTURES / SHAPES[release]).read_text())
    # Later releases have added fields to most tuples of the first two.
    is_early = release in ("9e0c8af", "5dcbf26")

    def fits(value: object, path: str, fields: str, attributes: str) -> bool:
        old, new = fields.split(), list(getattr(value, "_fields", ()))
        names = {*new, *api_shape.attributes(value)}
        count = len(old) if is_early or path in GROWING else None
        if is_early and path == "report":
            count = COMMON_FIELDS
        return new[:count] == old[:count] and names >= {*old, *attributes.split()}

    changed = [
        old["path"]
        for old in shape["classes"]
        if not any(fits(value, **old) for value in values[old["path"]])
    ]
    assert changed == []
    for path, kinds in shape["types"].items():
        # A field may have become a property.
        parent, _, name = path.rpartition(".")
        found = values[path] or [getattr(value, name) for value in values[parent]]
        assert set(kinds.split()) <= set(map(api_shape.kind_of, found)), path
    for name, words in shape["functions"].items():
        present = api_shape.parameters(api_shape.FUNCTIONS[name])
        for index, old in enumerate(words.split()):
            assert {old, f"{old}?"} & set(present if old[0] == "*" else [present[index]])
        assert all(new.endswith("?") or new in words.split() for new in present)
