"""Which tests run on which stack. This concerns the tests that use the fixture `each_stack`, directly or
through `lab`. STACK=NAME in the environment runs all of them on that stack, and only there."""

from __future__ import annotations

import os

import pytest

from .stack import DEBIAN_13, HOST, STACKS, Stack


def stacks() -> tuple[Stack, ...]:
    """The stacks of this run."""
    name = os.environ.get("STACK")
    if not name:
        return (HOST, DEBIAN_13)
    if name not in STACKS:
        raise pytest.UsageError(f"STACK is {name!r}, but must be one of {', '.join(STACKS)}")
    return (STACKS[name],)


def is_meant_for_its_stack(item: pytest.Item) -> bool:
    """Clusters take time, so a test of the lab is repeated on Debian 13 only if it has that mark."""
    if not {"lab", "each_stack"} <= set(item.fixturenames):
        return True
    if item.callspec.params["each_stack"] == stacks()[0]:
        return True
    return item.get_closest_marker("debian13") is not None


def is_exhaustive_on_its_stack(item: pytest.Item) -> bool:
    """With `debian13(exhaustive=True)`, only LAB=all repeats a test on Debian 13."""
    mark = item.get_closest_marker("debian13")
    if mark is None or not mark.kwargs.get("exhaustive"):
        return False
    return item.callspec.params["each_stack"] != stacks()[0]
