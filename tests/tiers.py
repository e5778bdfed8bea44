"""The marks that say which command runs a test; tests/README.md has the table. Only marks choose tests."""

from __future__ import annotations

import argparse
import math
import re
import zlib
from collections import defaultdict
from collections.abc import Iterable
from typing import Any, NamedTuple, TypeVar

import pytest

Row = TypeVar("Row", bound=Any)


class Part(NamedTuple):
    """One of the parts that take turns. A checksum of the names chooses it, so a new test moves no other."""

    number: int
    total: int

    @classmethod
    def parse(cls, text: str) -> Part:
        match = re.fullmatch(r"(\d+)/(\d+)", text)
        if not match or not 1 <= int(match[1]) <= int(match[2]):
            raise argparse.ArgumentTypeError(f"'{text}' is not K/N, with K from 1 to N")
        return cls(int(match[1]), int(match[2]))

    def has(self, item: pytest.Item) -> bool:
        marks = {mark.name for mark in item.iter_markers()}
        unit = item.nodeid
        if "exhaustive" not in marks:
            if any(mark.kwargs.get("alternates") for mark in item.iter_markers("harm")):
                return self.total == 1 or zlib.crc32(unit.encode()) % 2 == self.number % 2
            if marks & {"harm", "every_part"}:
                return True
            if "lab" in marks or unit.startswith("tests/packages/"):
                # The cases of these files share clusters or builds.
                unit = unit.partition("::")[0]
        return zlib.crc32(unit.encode()) % self.total == self.number - 1


def typical(row: Row) -> Row:
    """Marks a row of a table of the lab, so that `make lab` runs it."""
    return row._replace(typical=True)


def by_tier(rows: Iterable[Any], *marks: pytest.MarkDecorator) -> list[Any]:
    """Returns the rows as cases of a test. The typical ones get `marks`, and the others `exhaustive`."""
    return [
        pytest.param(row, marks=marks if row.typical else pytest.mark.exhaustive) for row in rows
    ]


def exhaustive(*values: object) -> Any:
    """Returns a case of a test that only runs with LAB=all."""
    return pytest.param(*values, marks=pytest.mark.exhaustive)


def sampled(items: list[pytest.Item]) -> list[pytest.Item]:
    """Keeps a tenth of the cases of each sweep, rounded up, those in its `always`, and all other tests.

    A checksum of the names chooses the tenth. A fixed step could meet only one value of a parameter."""
    sweeps = defaultdict(list)
    for item in items:
        test, _, case = item.nodeid.removesuffix("]").partition("[")
        mark = item.get_closest_marker("sweep")
        if mark and case not in mark.kwargs.get("always", ()):
            sweeps[test].append(item.nodeid)
    left_out = set()
    for cases in sweeps.values():
        cases.sort(key=lambda name: zlib.crc32(name.encode()))
        left_out.update(cases[math.ceil(len(cases) / 10) :])
    return [item for item in items if item.nodeid not in left_out]


def lost_cases(items: list[pytest.Item]) -> list[str]:
    """Returns the IDs in the `always` of a sweep that name no case, so that a guard has left the sample."""
    wanted = set()
    for item in items:
        if mark := item.get_closest_marker("sweep"):
            test = item.nodeid.partition("[")[0]
            wanted.update(f"{test}[{case}]" for case in mark.kwargs.get("always", ()))
    return sorted(wanted - {item.nodeid for item in items})
