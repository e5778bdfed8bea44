"""Whether the cluster is idle."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.pacemaker import dc_state, reasons_not_ready
from hadoctor.facts.node.cluster import ClusterState, NodeState

from .worlds import world

CLUSTER = ClusterState("n1", nodes=(NodeState("n1", online=True), NodeState("n2", online=True)))


@pytest.mark.parametrize(
    ("out", "err", "state"),
    [
        ("Controller on n1 in state S_IDLE: ok\n", "", "S_IDLE"),
        # Pacemaker 1.1
        ("", "Status of crmd@n1: S_TRANSITION_ENGINE (ok)\n", "S_TRANSITION_ENGINE"),
        ("", "crmadmin: Connection timed out\n", ""),
    ],
)
def test_state_of_the_controller(out: str, err: str, state: str) -> None:
    asked = world({}, {"crmadmin --status n1": (0, out, err)})
    assert dc_state(asked, CLUSTER) == state
    assert dc_state(asked, CLUSTER._replace(dc="")) == ""


def test_an_idle_cluster() -> None:
    assert not list(reasons_not_ready(CLUSTER, "S_IDLE"))
    assert not list(reasons_not_ready(CLUSTER, ""))


def test_reasons_to_wait() -> None:
    pending = CLUSTER._replace(
        quorate=False, nodes=(*CLUSTER.nodes, NodeState("n3", online=True, pending=True))
    )
    assert list(reasons_not_ready(pending, "S_ELECTION")) == [
        "the cluster is not quorate",
        "node 'n3' is pending",
        "the cluster is busy (S_ELECTION)",
    ]
    assert list(reasons_not_ready(pending._replace(dc=""), "")) == [
        "there is no designated controller"
    ]
