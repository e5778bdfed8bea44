"""Pytest fixtures: a test module that wants them imports them by name.

from tests.lab.fixtures import lab

def test_it(lab: Lab) -> None:
    with lab.cluster(nodes=2, links=2) as cluster: ...
    cluster = lab.shared(pacemaker=True)
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.stacks.stack import Stack

from . import available, preloaded
from .cluster import Cluster
from .lab import Lab


@pytest.fixture(scope="module")
def lab(each_stack: Stack) -> Iterator[Lab]:
    """The lab; if it is not available, the test is skipped, or fails in CI. Its clusters end with
    the module: idle ones slow down all others, and logs from one test would affect the next."""
    available.require()
    if preloaded.serves(each_stack):
        preloaded.server()  # It loads while the first cluster starts.
    made = Lab(each_stack)
    try:
        yield made
    finally:
        made.close()


@pytest.fixture
def cluster(lab: Lab) -> Cluster:
    """Two nodes with two links and Pacemaker, the same for all tests of a module."""
    return lab.shared(links=2, pacemaker=True)
