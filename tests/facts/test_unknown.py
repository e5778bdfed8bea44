"""Reasons for unknown facts in saved files: the kind is kept, and for old files it is derived."""

from __future__ import annotations

import ast
import json
from pathlib import Path

import pytest

from hadoctor.collect.probe.machine import Machine
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.stored_unknown import dump_unknown, load_unknown
from tests.test_architecture import nodes_of, tree_of

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize("kind", Missing)
def test_kind_survives_a_file(kind: Missing) -> None:
    unknown = Unknown("x does not exist", kind)
    assert load_unknown(json.loads(json.dumps(dump_unknown(unknown)))) == unknown


@pytest.mark.parametrize(
    ("why", "kind"),
    [
        ("/etc/corosync/authkey does not exist", Missing.NO_FILE),
        ("/etc/corosync/authkey is not a regular file", Missing.NOT_A_FILE),
        ("/etc/corosync/authkey needs root to be read", Missing.NO_PERMISSION),
        ("nft is not installed", Missing.NOT_INSTALLED),
        ("crm_mon did not answer in 10 s", Missing.NO_ANSWER),
        ("n1: the resolver did not answer", Missing.NO_ANSWER),
        ("corosync-cmapctl: Error CS_ERR_TRY_AGAIN (not asked as root)", Missing.NO_ANSWER),
        ("corosync-cmapctl: Error CS_ERR_ACCESS (not asked as root)", Missing.NO_PERMISSION),
        ("crm_mon: Connection timed out", Missing.OTHER),
        ("crm_mon: Connection refused", Missing.OTHER),
    ],
)
def test_kind_of_a_file_without_kinds(why: str, kind: Missing) -> None:
    assert load_unknown({"unknown": why}) == Unknown(why, kind)


def test_kind_of_a_newer_release() -> None:
    assert load_unknown({"unknown": "why", "kind": "in orbit"}) == Unknown("why")


@pytest.mark.parametrize(
    "data", [None, [], "unknown", {}, {"kind": "other"}, {"unknown": 1, "x": 2}]
)
def test_other_data(data: object) -> None:
    assert load_unknown(data) is None


def test_the_machine_tells_the_kind(tmp_path: Path) -> None:
    machine = Machine()
    kinds = {
        str(tmp_path / "none"): Missing.NO_FILE,
        str(tmp_path): Missing.NOT_A_FILE,
    }
    for path, kind in kinds.items():
        found = machine.read(path)
        assert isinstance(found, Unknown)
        assert found.kind is kind


def reads_reason(node: ast.AST) -> bool:
    """`x.why.endswith(…)` or `… in x.why`."""
    if isinstance(node, ast.Compare) and isinstance(node.ops[0], (ast.In, ast.NotIn)):
        parts = node.comparators
    elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        parts = [node.func.value]
    else:
        return False
    return any(isinstance(one, ast.Attribute) and one.attr == "why" for one in parts)


def test_code_asks_for_the_kind_of_a_reason() -> None:
    assert reads_reason(ast.parse("'root' in found.why", mode="eval").body)
    assert reads_reason(ast.parse("found.why.endswith('x')", mode="eval").body)
    files = [p for folder in ("hadoctor", "rules") for p in (ROOT / folder).rglob("*.py")]
    places = [
        f"{path.relative_to(ROOT)}:{node.lineno}"
        for path in files
        if "report" not in path.parts
        for node in nodes_of(tree_of(path))
        if isinstance(node, (ast.Compare, ast.Call)) and reads_reason(node)
    ]
    assert places == []
