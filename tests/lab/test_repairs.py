"""The effect of --fix on the files of a running cluster: see `mending`."""

from __future__ import annotations

import pytest

from tests.tiers import by_tier

from .cluster import Cluster
from .fixtures import cluster, lab
from .mending import left_to_humans, mended
from .repairs import CONFIGURATION, FILES, Mend

__all__ = ["cluster", "lab"]
pytestmark = pytest.mark.lab


@pytest.mark.parametrize("mend", by_tier(FILES), ids=lambda m: m.name)
def test_mended(cluster: Cluster, mend: Mend) -> None:
    mended(cluster, mend)


@pytest.mark.exhaustive
@pytest.mark.parametrize("mend", CONFIGURATION, ids=lambda m: m.name)
def test_left_to_humans(cluster: Cluster, mend: Mend) -> None:
    left_to_humans(cluster, mend)


@pytest.mark.exhaustive
def test_afterwards_it_is_sound(cluster: Cluster) -> None:
    cluster.wait_sound(60)
