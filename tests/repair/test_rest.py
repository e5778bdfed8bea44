"""After a repair, hadoctor waits as long as the cluster still reacts to it."""

from __future__ import annotations

import pytest

from hadoctor.facts import Facts
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.repair.observe.status import is_reacting
from hadoctor.repair.work.step import Repair
from tests.collect.probe.frozen import Frozen

NODES = {"nodelist.node.0.nodeid": "1", "nodelist.node.1.nodeid": "2"}
OPENED = Repair("open it", (), (), may_disconnect=True)


@pytest.mark.parametrize(
    ("status", "connected", "may_disconnect", "waits"),
    [
        ("joined", True, True, False),
        ("joined", False, True, True),
        ("left", True, True, True),
        ("left", False, False, False),
    ],
)
def test_nodes_that_are_apart(
    status: str, connected: bool, may_disconnect: bool, waits: bool
) -> None:
    members = {"runtime.members.1.status": "joined", "runtime.members.2.status": status}
    # Earlier outages of the link are no reason to wait.
    link = LinkState(2, 0, connected, ups=9, downs=9)
    facts = Facts({RunningMap: RunningMap(NODES | members), KnetLinks: KnetLinks((link,))})
    assert is_reacting(OPENED._replace(may_disconnect=may_disconnect), facts, Frozen({})) is waits
