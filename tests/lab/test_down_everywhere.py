"""Corosync rejects its file on all nodes. The printed commands start the cluster again: also those
after a condition, which begin without `$` because somebody has to read it first."""

from __future__ import annotations

import pytest

from .by_hand import follow
from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .test_procedures import together

__all__ = ["lab"]
pytestmark = pytest.mark.lab
CONDITIONAL = "       (set -e"


@pytest.fixture
def cluster(lab: Lab) -> Cluster:
    return lab.shared(full=True, ssh=True)


def stopped(cluster: Cluster, change: str) -> None:
    together(cluster.nodes, "systemctl stop corosync")
    together(cluster.nodes, f"{change}; systemctl start corosync")
    assert all(node.sh("pidof corosync").code for node in cluster.nodes)


def conditional(cluster: Cluster) -> list[str]:
    said = cluster.nodes[0].hadoctor("diagnose", "--fix", "--dry-run").out
    return [line.strip() for line in said.splitlines() if line.startswith(CONDITIONAL)]


@pytest.mark.exhaustive
@pytest.mark.parametrize("edit", ["0,/^}/{/^}/d}", "s/nodeid: 2/nodeid: 1/"], ids=["brace", "id"])
def test_a_probable_correction(cluster: Cluster, edit: str) -> None:
    """Without the brace, the names of the nodes are not readable."""
    stopped(cluster, f"sed -i '{edit}' {CONF}")
    prepare, install = conditional(cluster)
    for command in (prepare, install):
        cluster.nodes[0].run("bash", "-c", command, timeout=90, check=True)
    cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_a_correction_by_hand(cluster: Cluster) -> None:
    stopped(cluster, f"sed -i 's/transport: knet/transport: pigeon/' {CONF}")
    (command,) = conditional(cluster)
    one = cluster.nodes[0]
    assert one.run("bash", "-c", command, timeout=90).code, "the file is still wrong"
    one.sh(f"sed -i 's/pigeon/knet/' {CONF}", check=True)
    done = one.run("bash", "-c", command, timeout=90)
    assert done.code == 0, done
    cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_a_key_that_no_node_has(cluster: Cluster) -> None:
    """Without it, no node accepts the corrected file."""
    stopped(cluster, f"rm {KEY}; sed -i 's/transport: knet/transport: udpu/' {CONF}")
    assert follow(cluster, cluster.nodes[0])
    cluster.wait_sound(60)
