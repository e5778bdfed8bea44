"""Each shape of a rollout is carried out and undone, with real fencing."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests import required
from tests.disks import disks, sbd, show

from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .repairs import SBD_DISK
from .rollouts import rolled_out
from .test_sbd import SETTINGS

__all__ = ["lab"]
pytestmark = pytest.mark.lab
PLAN = {"full": True, "pacemaker": True, "desk": True}
STATE = f"sha256sum {CONF} {KEY}; ls -A /etc/corosync; cibadmin --query --scope crm_config"


@pytest.fixture
def cluster(lab: Lab) -> Cluster:
    return lab.shared(**PLAN)


@contextmanager
def unchanged(cluster: Cluster) -> Iterator[None]:
    """A node that was fenced has another first process."""
    before = [(node.pid, node.sh(STATE).out) for node in cluster.nodes]
    yield
    cluster.wait_sound(90)
    assert [(node.pid, node.sh(STATE).out) for node in cluster.nodes] == before


def there_and_back(cluster: Cluster, kind: str) -> str:
    with unchanged(cluster):
        before = cluster.nodes[0].sh(STATE).out
        said = rolled_out(cluster, kind).out
        assert said.endswith("\ndone: \n")
        (after,) = {node.sh(STATE).out for node in cluster.nodes}
        assert after != before
        assert rolled_out(cluster, "undo").out.endswith("\nundone: \n")
    return said


def test_a_reload(cluster: Cluster) -> None:
    assert "no resource moves or stops" in there_and_back(cluster, "reload")


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("kind", "announced"),
    [
        ("key", "no resource moves"),
        ("rolling", "services keep running"),
        ("standby", "web moves to"),
        ("frozen", "services keep running"),
        ("outage", "OUTAGE of vip and app"),
    ],
)
def test_other_shapes(cluster: Cluster, kind: str, announced: str) -> None:
    assert announced in there_and_back(cluster, kind)


@pytest.mark.parametrize("words", [("rolling", "it did not help"), ("broken",)])
def test_a_surprise(cluster: Cluster, words: tuple[str, ...]) -> None:
    with unchanged(cluster):
        assert "\nundone: " in rolled_out(cluster, *words).out


def test_with_sbd(lab: Lab) -> None:
    with disks(1) as (disk,), lab.cluster(**PLAN) as cluster:  # type: ignore[arg-type]  # options of a plan
        required.require(cluster.nodes[0].run("test", "-x", "/usr/sbin/sbd").err or None)
        sbd(disk, "-20", "create")
        for node in cluster.nodes:
            show((node.pid,), disk, SBD_DISK)
            node.write("/etc/default/sbd", f"{node.read('/etc/default/sbd')}\n{SETTINGS}")
            node.sh("systemctl enable sbd", check=True)
        assert rolled_out(cluster, "outage").out.endswith("\ndone: \n")
        daemons = [node.run("pidof", "sbd").code for node in cluster.nodes]
        assert daemons == [0, 0]
        with unchanged(cluster):
            assert "SBD might reset" in rolled_out(cluster, "rolling").out
        there_and_back(cluster, "standby")
