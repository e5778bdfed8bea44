"""The times that a drill measures while it waits."""

import time

from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.repair.drill import drill_wait
from hadoctor.repair.observe.status import PacemakerStatus


def test_the_cluster_has_not_settled_before_its_last_arrival(monkeypatch):
    """crm_mon is asked first, so it can still show a start that has ended when the others answer."""
    starting = ClusterState("n1", nodes=(NodeState("n1", online=True, standby=True),))
    started = starting._replace(
        resources=(ResourceState("web", "Dummy", "Started", nodes=("n2",)),)
    )
    answers = (PacemakerStatus(state, "S_IDLE") for state in (starting, started))
    monkeypatch.setattr(drill_wait, "pacemaker_status", lambda _: next(answers))
    monkeypatch.setattr(drill_wait, "_idle_state", lambda _: started)
    settled = drill_wait.wait_settled(None, "n1", None, 600, time.monotonic(), standby=True)
    assert [*settled.arrivals.values()] == [settled.seconds]
