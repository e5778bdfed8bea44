"""SBD with a disk: its repair, and its own daemon, on full nodes."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests import required
from tests.disks import disks, sbd, show

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .mending import mended
from .node import Node
from .polling import until
from .repairs import POWER_KEY, SBD, SBD_DELAY, SBD_DISK

__all__ = ["lab"]
pytestmark = pytest.mark.lab
SETTINGS = f"SBD_DEVICE={SBD_DISK}\nSBD_WATCHDOG_DEV=/dev/null\nSBD_OPTS=-R\n"
"""No node has a watchdog; sbd can be told to work without one."""
LIMIT = 20.0


@pytest.fixture(scope="module")
def disk() -> Iterator[str]:
    with disks(1) as (device,):
        sbd(device, "-20", "create")
        yield device


@pytest.fixture
def cluster(lab: Lab, disk: str) -> Cluster:
    cluster = lab.shared(full=True, pacemaker=True, chrony=True)
    for node in cluster.nodes:
        if node.run("test", "-b", SBD_DISK).code:
            show((node.pid,), disk, SBD_DISK)
    return cluster


@pytest.mark.exhaustive
def test_the_power_key(cluster: Cluster) -> None:
    mended(cluster, POWER_KEY)


@pytest.mark.exhaustive
def test_sbd_is_started_with_corosync(cluster: Cluster) -> None:
    required.require(cluster.nodes[0].run("test", "-x", "/usr/sbin/sbd").err or None)
    mended(cluster, SBD)


@pytest.mark.exhaustive
def test_sbd_has_time_to_start(cluster: Cluster) -> None:
    mended(cluster, SBD_DELAY)


def found(node: Node) -> dict[str, str]:
    ran = node.hadoctor("diagnose", "--format", "json", "--select", "RUN001,RUN011,FEN018,FEN023")
    return {one["code"]: one["message"] for one in json.loads(ran.out)["findings"]}


def when(node: Node, code: str, *, there: bool) -> dict[str, str]:
    return until(lambda: found(node), lambda seen: (code in seen) is there, LIMIT)


def test_a_daemon_that_runs(cluster: Cluster, disk: str) -> None:
    one = cluster.nodes[0]
    before = one.read("/etc/default/sbd")
    one.write("/etc/default/sbd", f"{before}\n{SETTINGS}")
    again = "systemctl stop pacemaker corosync; systemctl start pacemaker"
    try:
        one.sh(f"systemctl enable sbd; {again}", timeout=60, check=True)
        assert found(one) == {"FEN033": "SBD_WATCHDOG_DEV is '/dev/null'"}
        sbd(disk, "-20", "-115", "-420", "create")
        assert "15 s" in when(one, "FEN029", there=True)["FEN029"]
        with open(disk, "r+b") as header:
            header.write(bytes(512))
        assert "no header" in when(one, "RUN066", there=True)["RUN066"]
        sbd(disk, "-20", "create")
        assert "RUN066" not in when(one, "RUN066", there=False)
    finally:
        one.write("/etc/default/sbd", before)
        one.sh(f"systemctl disable sbd; {again}", timeout=60)
