"""The marks that say which command runs a test; tests/README.md has the table. Only marks choose tests."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, TypeVar

import pytest

Row = TypeVar("Row", bound=Any)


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
