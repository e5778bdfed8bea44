"""How much a run tries: `make test` one of each kind, and `make lab`, with LAB=all, every repetition."""

from __future__ import annotations

import os
from collections.abc import Callable, Hashable, Iterable
from typing import TypeVar

import pytest

One = TypeVar("One")

EVERYTHING = os.environ.get("LAB") == "all"
EXPLORE = int(os.environ.get("HADOCTOR_EXAMPLES", "0"))
"""How many generated inputs to try in a search for new failures; 0 in an ordinary run."""

only_with_all = pytest.mark.skipif(not EVERYTHING, reason="only with LAB=all")


def rounds(usual: int, *, with_all: int) -> int:
    """How often to repeat something with generated input."""
    return with_all if EVERYTHING else usual


def further(*cases: One) -> tuple[One, ...]:
    """Cases that only run with LAB=all."""
    return cases if EVERYTHING else ()


def every_nth(step: int, cases: Iterable[One]) -> list[One]:
    """A fixed sample of cases that are alike; all of them with LAB=all."""
    return list(cases)[:: 1 if EVERYTHING else step]


def one_of_each(cases: Iterable[One], kind: Callable[[One], Hashable]) -> list[One]:
    """The first case of each kind; all of them with LAB=all."""
    if EVERYTHING:
        return list(cases)
    first: dict[Hashable, One] = {}
    for one in cases:
        first.setdefault(kind(one), one)
    return list(first.values())
