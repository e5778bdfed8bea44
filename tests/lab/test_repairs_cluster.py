"""The effect of --fix on Pacemaker's settings and recorded failures: see `mending`."""

from __future__ import annotations

import pytest

from tests.tiers import by_tier

from .cluster import Cluster
from .fixtures import cluster, lab
from .mending import Fixed, mended
from .polling import until
from .repairs import Mend
from .repairs_cluster import LEFTOVERS

__all__ = ["cluster", "lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]


@pytest.mark.parametrize("mend", by_tier(LEFTOVERS), ids=lambda m: m.name)
def test_mended(cluster: Cluster, mend: Mend) -> None:
    mended(cluster, mend)


def test_a_resource_runs_again_once_its_agent_is_executable(lab) -> None:
    with lab.cluster(nodes=1, pacemaker=True, fencing=False) as cluster:
        node = cluster["n1"]
        node.sh("chmod 644 /usr/lib/ocf/resource.d/heartbeat/Dummy", check=True)
        assert until(lambda: "blocked" in node.sh("crm_mon -1").out, bool)
        assert Fixed(node, "--yes", "--allow", "failover").states == ["kept", "kept"]
        cluster.wait_sound(30)


def test_afterwards_it_is_sound(cluster: Cluster) -> None:
    cluster.wait_sound(60)
