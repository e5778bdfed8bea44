"""Tables of tests with named rows."""

from __future__ import annotations

import pytest


def table(columns: str, rows: dict[str, object]):
    """Runs a test for each row. A row's key says its situation."""
    return pytest.mark.parametrize(columns, rows.values(), ids=list(rows))


def assert_objects(objections, expected: str) -> None:
    """Checks that an objection contains `expected`, or that there is none if that is empty."""
    objections = list(objections)
    if expected:
        assert any(expected in why for why in objections), f"{expected!r} is not in {objections}"
    else:
        assert not objections, f"unexpected objections: {objections}"


def assert_reason(why: str, expected: str) -> None:
    """Checks a single reason in the same way."""
    assert_objects([] if why == "" else [why], expected)
