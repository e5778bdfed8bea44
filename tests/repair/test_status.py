"""What a poll learns about the members of a node whose corosync-quorumtool fails."""

import pytest

from hadoctor.facts import Unknown
from hadoctor.repair.observe.status import _membership
from tests.collect.probe.worlds import world

MEMBERS = "runtime.members.1.status (str) = joined\nruntime.members.2.status (str) = joined\n"
PROVIDER = "quorum.provider (str) = corosync_votequorum\n"
FAILURE = (1, "", "Unable to start votequorum status tracking: CS_ERR_BAD_HANDLE")


def membership(cmap):
    commands = {"corosync-quorumtool -s -i": FAILURE, "corosync-cmapctl": cmap}
    return _membership(world(commands=commands))


def test_without_a_provider_there_are_members_but_no_quorum():
    state = membership(MEMBERS)
    assert [voter.nodeid for voter in state.voters] == [1, 2]
    assert not state.quorate


@pytest.mark.parametrize(
    "cmap",
    [MEMBERS + PROVIDER, "totem.version (u32) = 2\n", FAILURE],
    ids=["with a provider", "no members", "no answer"],
)
def test_any_other_failure_leaves_the_quorum_unknown(cmap):
    assert isinstance(membership(cmap), Unknown)
