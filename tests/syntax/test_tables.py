"""Saved tables only make a parser load faster: whatever their state, it parses its own grammar."""

from __future__ import annotations

import os
import sys

import lark
import pytest

from hadoctor.syntax.tables import load_parser, save_tables


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    monkeypatch.setattr(sys, "pycache_prefix", None)
    (tmp_path / "toy.lark").write_text('start: A\nA: "a"\n')
    return tmp_path


def load(folder, text="a"):
    """Parses the text, and returns whether the parser was built or loaded."""
    parser = load_parser(str(folder), "toy")
    assert parser.parse(text).children == [text]
    return "loaded" if parser.source_path == "<deserialized>" else "built"


def test_first_run_saves_the_tables(folder):
    assert [load(folder), load(folder)] == ["built", "loaded"]


def test_tables_of_a_package_are_used_and_nothing_is_written(folder):
    save_tables(str(folder), str(folder))
    assert load(folder) == "loaded"
    assert sorted(os.listdir(folder)) == ["toy.lark", "toy.tables"]


def test_tables_of_another_grammar_are_ignored(folder):
    save_tables(str(folder), str(folder))
    (folder / "toy.lark").write_text('start: B\nB: "b"\n')
    assert [load(folder, "b"), load(folder, "b")] == ["built", "loaded"]


def test_tables_of_another_lark_are_ignored(folder, monkeypatch):
    load(folder)
    monkeypatch.setattr(lark, "__version__", "0.1")
    assert [load(folder), load(folder)] == ["built", "loaded"]


@pytest.mark.parametrize(
    "damage",
    [lambda data: b"", lambda data: data[:-20], lambda data: data.replace(b"start", b"stard")],
    ids=["empty", "cut", "changed"],
)
def test_damaged_tables_are_replaced(folder, damage):
    load(folder)
    saved = folder / "__pycache__/toy.tables"
    saved.write_bytes(damage(saved.read_bytes()))
    assert [load(folder), load(folder)] == ["built", "loaded"]


def test_tables_that_cannot_be_saved_are_built_each_time(folder):
    (folder / "__pycache__").write_text("not a folder")
    assert [load(folder), load(folder)] == ["built", "built"]


@pytest.mark.parametrize(
    ("setting", "value"), [("dont_write_bytecode", True), ("pycache_prefix", "elsewhere")]
)
def test_nothing_is_saved_where_python_saves_no_bytecode(folder, monkeypatch, setting, value):
    monkeypatch.setattr(sys, setting, value)
    load(folder)
    assert os.listdir(folder) == ["toy.lark"]


def test_only_the_owner_can_change_the_tables(folder):
    umask = os.umask(0)
    try:
        load(folder)
    finally:
        os.umask(umask)
    for path in (folder / "__pycache__", folder / "__pycache__/toy.tables"):
        assert path.stat().st_mode & 0o022 == 0
