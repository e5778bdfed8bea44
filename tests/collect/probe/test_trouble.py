"""What makes a node follow its packets also makes it look for changes."""

import pytest

from hadoctor.collect.probe.trouble import is_ring_troubled, shows_trouble
from hadoctor.facts.node.links import KnetLinks, LinkState, Ring
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState

KEYS = {
    "nodelist.node.0.nodeid": "2",
    "runtime.members.2.status": "joined",
    "runtime.config.totem.token": "3000",
}
HEALTHY = {
    Stack: Stack(has_corosync_conf=True, pacemaker_used=False),
    QuorumState: QuorumState(quorate=True),
    RunningMap: RunningMap(KEYS),
    KnetLinks: KnetLinks((LinkState(2, 0, connected=True),)),
    Ring: Ring(token_age=200),
}


def test_a_healthy_ring():
    assert not is_ring_troubled(HEALTHY)
    assert not shows_trouble(HEALTHY)


@pytest.mark.parametrize(
    "fact",
    [
        RunningMap(KEYS | {"runtime.members.2.status": "left"}),
        KnetLinks((LinkState(2, 0, connected=False),)),
        Ring(token_age=1600),
        Ring(gather_in_a_row=1),
    ],
)
def test_trouble_in_the_ring(fact):
    facts = HEALTHY | {type(fact): fact}
    assert is_ring_troubled(facts)
    assert shows_trouble(facts)
