"""The effect of --fix on the files of a running cluster: see `mending`."""

from __future__ import annotations

import pytest

from tests.extent import every_nth

from .cluster import Cluster
from .codes import named
from .fixtures import cluster, lab
from .mending import left_to_humans, mended
from .repairs import CONFIGURATION, FILES, Mend

__all__ = ["cluster", "lab"]
USUAL = "token-differs key-readable dead-plugin"
"""A reload, a change of permissions, and the removal of a file."""


@pytest.mark.parametrize("mend", named(FILES, USUAL), ids=lambda m: m.name)
def test_mended(cluster: Cluster, mend: Mend) -> None:
    mended(cluster, mend)


@pytest.mark.parametrize("mend", every_nth(4, CONFIGURATION), ids=lambda m: m.name)
def test_left_to_humans(cluster: Cluster, mend: Mend) -> None:
    left_to_humans(cluster, mend)


def test_afterwards_it_is_sound(cluster: Cluster) -> None:
    cluster.wait_sound(60)
