"""Dense and huge input is refused by a count, or answered briefly."""

import difflib
import gzip
import random

import pytest

import hadoctor
from bench.resources import dump
from hadoctor.engine.diff import masked_diff
from hadoctor.syntax.size_budget import MAX_PARTS
from tests.collect.inputs.test_forms import TEXTS, said


@pytest.mark.parametrize(
    ("name", "start", "piece", "times", "word"),
    [
        ("a", b"", b"x\n", 1_000_001, "lines"),
        ("corosync.conf", b"", b"x\n", 120_001, "lines in a corosync.conf"),
        ("a.crm", b"", b"#\n", 150_001, "statements"),
        ("a.crm", b"group g", b" a \\\n", 120_000, "one statement"),
        ("a.crm", b"", b"x\n", 10_001, "not crm statements"),
        ("a.xml", b"<cib", b' a="b"', 100_001, "one element"),
        ("a.json", b'{"format": "hadoctor-facts-1"', b",", 1_000_001, "JSON values"),
        ("a.gz", b"", gzip.compress(bytes(1 << 20)), 65, "64 MiB"),
    ],
    ids=range(8),
)
def test_refused(name, start, piece, times, word):
    (refused,) = hadoctor.check(text=start + piece * times, name=name).unreadable
    assert word in refused.error


@pytest.mark.parametrize("kind", ["crm", "cib"])
def test_parts_are_counted(kind, monkeypatch):
    monkeypatch.setattr("hadoctor.syntax.size_budget.MAX_PARTS", 20)
    assert "20 parts" in hadoctor.check(text=TEXTS[kind]).inputs[0].error


def test_the_history_of_operations_does_not_count(monkeypatch):
    monkeypatch.setattr("hadoctor.syntax.size_budget.MAX_PARTS", 100)
    history = '<lrm_resource id="a"><lrm_rsc_op id="b"/></lrm_resource>' * 100
    text = TEXTS["cib"].replace("</cib>", f"<status>{history}</status></cib>")
    assert said(text) == said(TEXTS["cib"])


def test_long_values_are_shortened():
    found = said(f"primitive vip IPaddr2 params ip={'a' * 9000}\n")
    assert 100 < max(len(message) for *_, message in found) < 1100


@pytest.mark.parametrize("lines", [0, 1, 9, 700])
def test_diffs_are_those_of_difflib(lines):
    dice = random.Random(lines)
    before = [str(n) for n in range(lines)]
    after = [new for old in before for new in dice.choice([[old]] * 9 + [[], [old, old + "+"]])] + [
        "end"
    ]
    assert (
        masked_diff(
            *(b"".join(f"{n}\n".encode() for n in side) for side in (before, after)), "a", "b"
        )[2:]
        == list(difflib.unified_diff(before, after, lineterm=""))[2:]
    )


def test_the_limit_has_room_for_20_000_resources(monkeypatch):
    monkeypatch.setattr("hadoctor.syntax.size_budget.MAX_PARTS", MAX_PARTS // 100)
    assert said(dump(200))


def test_a_search_fails_for_a_script_that_is_too_large(tmp_path):
    (tmp_path / "setup.sh").write_text("pcs resource create a Dummy" + "\n" * 1_100_000)
    (failure,) = hadoctor.check(str(tmp_path)).unreadable
    assert failure.error.startswith("too large: 1,100,000 lines")
