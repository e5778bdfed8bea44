"""Corosync rejects its file on all nodes. The printed commands start the cluster again: also those
after a condition, which begin without `$` because somebody has to read it first."""

from __future__ import annotations

from itertools import dropwhile

import pytest

from .by_hand import follow, follow_lines
from .cluster import Cluster
from .faults import CONF, KEY
from .fixtures import lab
from .lab import Lab
from .procedures.printed import printed
from .procedures.reader import Reader
from .test_procedures import together

__all__ = ["lab"]
pytestmark = pytest.mark.lab


@pytest.fixture
def cluster(lab: Lab) -> Cluster:
    return lab.shared(full=True, ssh=True)


def stopped(cluster: Cluster, change: str) -> None:
    together(cluster.nodes, "systemctl stop corosync")
    together(cluster.nodes, f"{change}; systemctl start corosync")
    assert all(node.sh("pidof corosync").code for node in cluster.nodes)


def conditional(cluster: Cluster) -> list[str]:
    """Returns the steps for the case that corosync runs on no node."""
    (procedure,) = printed(cluster.nodes[0]).values()
    return list(dropwhile(lambda line: not line.startswith("Only then"), procedure.lines))


def works(cluster: Cluster, lines: list[str]) -> bool:
    done = list(follow_lines(Reader(cluster, cluster.nodes[0], ["systemctl start"]), lines))
    print(*done, sep="\n")
    return bool(done) and all(typed.is_as_expected for typed in done)


@pytest.mark.exhaustive
@pytest.mark.parametrize("edit", ["0,/^}/{/^}/d}", "s/nodeid: 2/nodeid: 1/"], ids=["brace", "id"])
def test_a_probable_correction(cluster: Cluster, edit: str) -> None:
    """Without the brace, the names of the nodes are not readable."""
    stopped(cluster, f"sed -i '{edit}' {CONF}")
    assert works(cluster, conditional(cluster))
    cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_a_correction_by_hand(cluster: Cluster) -> None:
    stopped(cluster, f"sed -i 's/transport: knet/transport: pigeon/' {CONF}")
    steps = conditional(cluster)
    one = cluster.nodes[0]
    assert not works(cluster, steps), "the file is still wrong"
    one.sh(f"sed -i 's/pigeon/knet/' {CONF}", check=True)
    assert works(cluster, steps)
    cluster.wait_sound(60)


@pytest.mark.exhaustive
def test_a_key_that_no_node_has(cluster: Cluster) -> None:
    """Without it, no node accepts the corrected file."""
    stopped(cluster, f"rm {KEY}; sed -i 's/transport: knet/transport: udpu/' {CONF}")
    assert follow(cluster, cluster.nodes[0])
    cluster.wait_sound(60)
