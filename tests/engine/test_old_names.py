"""Each kind of line in the table of old names works, and each line of the real table is right."""

import sys
from collections import Counter
from importlib import import_module, invalidate_caches
from inspect import signature, unwrap
from pkgutil import iter_modules

import pytest

import hadoctor
from hadoctor.engine.old_names import (
    has_member,
    install,
    install_old_names,
    parse_renames,
    read_renames,
)
from tests.names_in_rules import members


def mistake(rename):
    """Returns what is wrong with a line of the table; empty if nothing is."""
    old, new, parameters = rename
    if not new.name:
        return "" if not old.name and import_module(new.module) else "the sides differ in kind"
    if new.name not in vars(import_module(new.module)):
        return "the right side is not a present name"
    if bool(old.member) != bool(new.member):
        return "the sides differ in kind"
    submodules = iter_modules(getattr(import_module(old.module), "__path__", ()))
    if old.name in [submodule.name for submodule in submodules]:
        return "the old name is in use for a submodule"
    value = new.load()
    # Another line may have wrapped the function, to accept the old names of its parameters.
    if unwrap(old.load()) is not unwrap(value):
        return "the left side stands for something else"
    if new.member:
        is_attribute = new.member in members(value) and new.member not in vars(value)
        if not (has_member(value, new.member) or is_attribute):
            return "the right side is not a present member"
        if old.member != new.member and has_member(value, old.member):
            return "the old member is in use for something else"
    if parameters:
        present = signature(getattr(value, new.member) if new.member else value).parameters
        if not set(parameters.values()) <= set(present) or set(parameters) & set(present):
            return "the parameters differ"
    return ""


def test_every_line_of_the_table_resolves():
    install_old_names()
    mistakes = []
    for rename in read_renames():
        try:
            why = mistake(rename)
        except (ImportError, AttributeError) as error:
            why = str(error)
        if why:
            mistakes.append(f"{rename.old} {rename.new}: {why}")
    assert not mistakes, "\n".join(mistakes)


def test_an_old_name_has_one_meaning():
    meanings = {(row.old, row.new) for row in read_renames()}
    assert [old for old, count in Counter(old for old, _ in meanings).items() if count > 1] == []


SHAPES = """
from enum import Enum
from functools import cached_property
from typing import NamedTuple

class Point(NamedTuple):
    across: int
    down: int = 0

class Colour(Enum):
    RED = 1

class Box:
    def __init__(self, width=1):
        self.width = width
    @cached_property
    def area(self):
        return self.width ** 2
    def scaled(self, factor):
        return self.width * factor
    @classmethod
    def of(cls, width):
        return cls(width)

class FlatBox(Box):
    def scaled(self, factor):
        return 0

def double(number):
    return 2 * number
"""
FILES = {
    "__init__.py": "def merged(): return 'function'",
    "shapes.py": SHAPES,
    "kept.py": "from hadoctor.sample.shapes import double\nSTAYED = 'kept'",
    "other.py": "MOVED = 'other'",
    "grown/__init__.py": "",
    "grown/part.py": "PART = 'part'",
}


@pytest.fixture
def rename(tmp_path, monkeypatch):
    """Returns a function that installs lines of a table for the package `hadoctor.sample`, written as `~`."""
    for name, text in FILES.items():
        (tmp_path / "sample" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "sample" / name).write_text(text)
    monkeypatch.setattr(hadoctor, "__path__", [*hadoctor.__path__, str(tmp_path)])
    invalidate_caches()
    yield lambda *lines: install(parse_renames("\n".join(lines).replace("~", "sample.")))
    for name in [name for name in sys.modules if name.startswith("hadoctor.sample")]:
        del sys.modules[name]
    del hadoctor.sample


def test_a_name_that_has_moved(rename):
    rename("~kept:GONE ~other:MOVED")
    from hadoctor.sample.kept import GONE

    assert GONE == "other"
    names = {}
    exec("from hadoctor.sample.kept import *", names)
    assert (names["GONE"], names["STAYED"]) == ("other", "kept")
    with pytest.raises(ImportError):
        from hadoctor.sample.kept import MOVED  # noqa: F401


def test_an_old_name_replaces_no_present_one(rename):
    rename("~kept:STAYED ~other:MOVED", "~merged ~kept", "~shapes:Box.area ~shapes:Box.width")
    from hadoctor.sample import kept, shapes
    from hadoctor.sample.merged import STAYED

    assert (kept.STAYED, STAYED, shapes.Box(3).area) == ("kept", "kept", 9)
    assert hadoctor.sample.merged() == "function"


@pytest.mark.parametrize(
    "lines",
    [
        ["~first ~kept", "~kept:GONE ~other:MOVED"],
        ["~first ~second", "~second ~kept", "~second:GONE ~other:MOVED"],
        ["~first ~kept", "~second ~kept", "~second:GONE ~other:MOVED"],
    ],
    ids=["successor", "chain", "shortened chain"],
)
def test_a_line_for_a_successor_serves_its_predecessors(rename, lines):
    rename(*lines)
    from hadoctor.sample.first import GONE, STAYED

    assert (GONE, STAYED) == ("other", "kept")


def test_a_module_that_became_a_package(rename):
    rename("~first ~grown", "~grown ~kept", "~grown:OLD ~grown.part:PART")
    for module in ("first", "grown"):
        found = import_module(f"hadoctor.sample.{module}")
        assert (found.OLD, found.STAYED) == ("part", "kept")


def test_an_old_module_whose_name_is_in_use_again(rename):
    rename("~other ~kept", "~kept:GONE ~other:MOVED")
    from hadoctor.sample.other import GONE, MOVED, STAYED

    assert (GONE, MOVED, STAYED) == ("other", "other", "kept")


def test_removed_packages(rename):
    rename("~renamed ~grown", "~unlisted.deep.inner ~kept", "~other.inner ~kept")
    import hadoctor.sample.unlisted.deep.inner
    from hadoctor.sample.other.inner import STAYED
    from hadoctor.sample.renamed import part
    from hadoctor.sample.renamed.part import PART

    assert PART == part.PART == "part"
    assert STAYED == hadoctor.sample.unlisted.deep.inner.STAYED == "kept"


def test_members_need_no_import_of_the_old_module(rename):
    rename(
        "~first:Crate ~shapes:Box",
        "~first:Crate.side ~shapes:Box.width",
        "~first:Crate.size ~shapes:Box.area",
        "~first:Crate.times ~shapes:Box.scaled by=factor",
        "~first:Crate.make ~shapes:Box.of side=width",
    )
    from hadoctor.sample.shapes import Box, FlatBox

    box = Box(side=3)
    assert (box.side, box.size, box.times(by=2), FlatBox().times(2)) == (3, 9, 6, 0)
    assert type(FlatBox.make(side=2)) is FlatBox


def test_fields_of_a_tuple(rename):
    rename("~shapes:Point.x ~shapes:Point.across", "~shapes:Point.index ~shapes:Point.down")
    from hadoctor.sample.shapes import Point

    point = Point(x=1, index=2)
    assert (point.x, point.index) == point == Point(1, down=2)
    assert point._replace(x=5) == point._replace(across=5) == (5, 2)


def test_members_of_an_enumeration(rename):
    rename("~shapes:Colour.CRIMSON ~shapes:Colour.RED")
    from hadoctor.sample.shapes import Colour

    assert Colour.CRIMSON is Colour["CRIMSON"] is Colour.RED
    assert list(Colour) == [Colour.RED]


def test_a_parameter_that_was_renamed_twice(rename):
    rename("~first:twice ~shapes:double n=value", "~kept:double ~shapes:double value=number")
    from hadoctor.sample.first import twice
    from hadoctor.sample.kept import double

    assert twice(n=2) == double(value=2) == double(number=2) == 4
