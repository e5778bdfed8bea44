"""The real pcs as fixtures: one process for each stack and test session."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.required import require
from tests.stacks.stack import DEBIAN_13, HOST, Stack

from .oracle import Pcs, why_not


def _opened(stack: Stack) -> Iterator[Pcs]:
    require(why_not(stack))
    with Pcs(stack) as opened:
        yield opened


@pytest.fixture(scope="session")
def host_pcs() -> Iterator[Pcs]:
    yield from _opened(HOST)


@pytest.fixture(scope="session")
def debian13_pcs() -> Iterator[Pcs]:
    yield from _opened(DEBIAN_13)


@pytest.fixture(params=["host", "debian13"])
def pcs(request: pytest.FixtureRequest) -> Pcs:
    """Each of the two in turn."""
    opened: Pcs = request.getfixturevalue(f"{request.param}_pcs")
    return opened
