"""A missing node whose name may resolve to a wrong address."""

from __future__ import annotations

from hadoctor.facts.node.absent_nodes import absent_nodes
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap


def said(listed: str, written: str) -> str:
    running = RunningMap(
        {
            "nodelist.node.0.name": "a",
            "nodelist.node.0.nodeid": "1",
            "nodelist.node.1.name": "b",
            "nodelist.node.1.nodeid": "2",
            "nodelist.node.1.ring0_addr": listed,
            "runtime.members.1.status": "joined",
        }
    )
    route = Route(
        0, "10.0.0.1", "10.0.0.9", "eth0", neighbour_state="FAILED", nodelist_text=written
    )
    (gone,) = absent_nodes(running, None, Routes((route,)))
    return gone.details[-1][1]


def test_the_name_is_shown_with_its_address() -> None:
    assert said("b", "b") == "nobody answers for 10.0.0.9, this host's address for 'b', on eth0"
    assert said("10.0.0.9", "") == "nobody answers for 10.0.0.9 on eth0"
