"""Generated files and `--fix-cluster` on nodes that run corosync 2.4, as those of SLES 15 do."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.daemon.available import prefixes

from .cluster import Cluster
from .faults import CONF
from .fixtures import lab
from .from_outside import EVERYTHING_ALLOWED, on_all, repair, undo
from .lab import Lab
from .polling import until
from .test_generate import described, files

__all__ = ["lab"]
pytestmark = [
    pytest.mark.lab,
    pytest.mark.exhaustive,
    pytest.mark.skipif("2.4" not in prefixes(), reason="needs a build of corosync 2.4"),
]
OLD = "SYS004"
"""The release is no longer supported."""
UNIT = "[Service]\nType=simple\nExecStop=\n"
"""The build may not notify systemd, and its corosync-cfgtool has other options."""


@pytest.fixture
def cluster(lab: Lab) -> Iterator[Cluster]:
    """Without Pacemaker, whose libraries are those of corosync 3."""
    with lab.cluster(full=True, chrony=True, desk=True, links=2) as cluster:
        data = described(cluster, "udpu", "nftables")
        data["cluster"]["name"], data["host"]["distribution"] = "lab", "sles15"
        conf = files(data)["corosync.conf"].decode()
        for node in cluster.nodes:
            node.sh(
                f"systemctl stop corosync && cp {prefixes()['2.4']}/sbin/corosync* /usr/sbin"
                " && rm -f /var/lib/corosync/* && mkdir /etc/systemd/system/corosync.service.d",
                check=True,
                timeout=60,
            )
            node.write("/etc/systemd/system/corosync.service.d/2.conf", UNIT)
            node.write(CONF, conf)
        on_all(cluster, "systemctl daemon-reload; systemctl start corosync")
        is_whole(cluster)
        yield cluster


def is_whole(cluster: Cluster) -> None:
    def status() -> str:
        both = "corosync-quorumtool -s; corosync-cfgtool -s"
        return "".join(node.sh(both).out for node in cluster.nodes)

    def whole(said: str) -> bool:
        return (said.count("Total votes:      2"), said.count("active with no faults")) == (2, 4)

    assert whole(said := until(status, whole)), said


def test_a_mistake_is_corrected_on_all_nodes(cluster: Cluster) -> None:
    generated = cluster["n1"].read(CONF)
    assert repair(cluster, "--dry-run").problems == [OLD]
    on_all(cluster, f"sed -i s/two_node:/two_nodes:/ {CONF}", "systemctl restart corosync")
    is_whole(cluster)
    done = repair(cluster, *EVERYTHING_ALLOWED)
    assert (done.states, done.problems) == (["done"], [OLD])
    corrected = generated.replace("config_version: 1", "config_version: 2")
    assert [node.read(CONF) for node in cluster.nodes] == [corrected, corrected]
    is_whole(cluster)
    assert undo(cluster, "--stop-cluster", "lab").code == 0
    assert all("two_nodes" in node.read(CONF) for node in cluster.nodes)


def test_only_what_corosync_2_can_run_is_changed_before_an_upgrade(cluster: Cluster) -> None:
    names = f"sed -i -E '/^\\s*name:/d; s/10.10.0.([12])$/n\\1/' {CONF}"
    on_all(cluster, names, "systemctl restart corosync")
    is_whole(cluster)
    done = repair(cluster, "--target", "sles16", *EVERYTHING_ALLOWED)
    assert (done.states, done.report["upgrade"]["ready"]) == (["done"], False)
    for node in cluster.nodes:
        assert all(line in node.read(CONF) for line in ("name: n1", "transport: udpu"))
    is_whole(cluster)
