"""The effect of --fix on a running cluster of nodes with systemd: see `mending`."""

from __future__ import annotations

import time

import pytest

from tests.tiers import by_tier

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .mending import Fixed, mended
from .repairs import FULL, HOST, Mend
from .repairs_network import FULL_FIREWALL

__all__ = ["lab"]
pytestmark = pytest.mark.lab


class TestFull:
    """With systemd, a time service and Pacemaker."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Cluster:
        return lab.shared(full=True, pacemaker=True, chrony=True, ssh=True)

    @pytest.mark.parametrize("mend", by_tier(FULL + FULL_FIREWALL + HOST), ids=lambda m: m.name)
    def test_mended(self, cluster: Cluster, mend: Mend) -> None:
        mended(cluster, mend)

    @pytest.mark.exhaustive
    def test_a_start_that_failed_is_not_tried_again(self, cluster: Cluster) -> None:
        """Not until its cause is fixed: here corosync's limit of open files is too low."""
        one = cluster.nodes[0]
        folder = "/etc/systemd/system/corosync.service.d"
        one.sh(
            f"systemctl stop pacemaker corosync; mkdir {folder};"
            f" printf '[Service]\\nLimitNOFILE=12\\n' > {folder}/lab.conf; systemctl daemon-reload",
            check=True,
            timeout=60,
        )
        start = ("--fix-cluster", "--yes", "--allow", "failover", "--select", "RUN001")
        try:
            tried = Fixed(one, *start)
            assert (tried.states, tried.ran.code) == (["stuck"], 5), tried.ran
            again = Fixed(one, *start)
            assert (again.planned & {"RUN001"}, again.states) == (set(), []), again.ran
            assert "RUN001" in again.by_hand
        finally:
            time.sleep(5)  # what daemons write right after a repair does not count as a change
            one.sh(f"rm -r {folder}; systemctl daemon-reload; systemctl reset-failed corosync")
        done = Fixed(one, *start)
        assert done.states == ["kept"], done.ran

    def test_afterwards_it_is_sound(self, cluster: Cluster) -> None:
        cluster.wait_sound(60)
