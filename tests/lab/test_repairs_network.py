"""The effect of --fix on firewalls and host names, with every transport: see `mending`."""

from __future__ import annotations

import pytest

from tests.tiers import by_tier

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .mending import mended
from .repairs import Mend
from .repairs_network import FIREWALL, HOSTS, TRANSPORTS

__all__ = ["lab"]
pytestmark = pytest.mark.lab


@pytest.fixture
def cluster(lab: Lab) -> Cluster:
    """Without Pacemaker: a disconnected node would sometimes be fenced, which is a different fault."""
    return lab.shared(links=2)


@pytest.mark.parametrize("mend", by_tier(FIREWALL + HOSTS), ids=lambda m: m.name)
def test_mended(cluster: Cluster, mend: Mend) -> None:
    mended(cluster, mend)


@pytest.mark.exhaustive
def test_afterwards_it_is_sound(cluster: Cluster) -> None:
    cluster.wait_sound(60)


@pytest.mark.exhaustive
@pytest.mark.parametrize("mend", TRANSPORTS, ids=lambda m: m.name)
@pytest.mark.parametrize(("transport", "ip"), [("udpu", 6), ("udp", 4), ("udpu", 4), ("knet", 6)])
def test_transports(lab: Lab, transport: str, ip: int, mend: Mend) -> None:
    nodes = lab.shared(nodes=3, transport=transport, ip=ip)
    mended(nodes, mend)
    nodes.wait_sound(60)
