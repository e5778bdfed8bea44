"""A quorum device without its server may still vote. RUN030 says what votequorum shows."""

import pytest

from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState, Voter
from hadoctor.finding import Severity

from .test_runtime import found

DEVICE = QdeviceState("Net", "Connect failed", "10.0.0.9:5403")
RUNNING = RunningMap({"runtime.members.1.status": "joined", "quorum.device.votes": "1"})
VOTES = (Voter(1, 1, "A,V,NMW"), Voter(0, 1))
NO_VOTE = (Voter(1, 1, "A,NV,NMW"), Voter(0, 0))
CASES = {
    "quorum only by that vote": (QuorumState(True, total=2, quorum=2, voters=VOTES), True),
    "no quorum in spite of it": (QuorumState(False, total=2, quorum=3, voters=VOTES), True),
    "the vote is missing": (QuorumState(False, total=1, quorum=2, voters=NO_VOTE), False),
}


@pytest.mark.parametrize(("quorum", "has_vote"), CASES.values(), ids=CASES)
def test_a_vote_that_counts_is_not_denied(quorum, has_vote):
    reported = found(quorum._replace(nodeid=1), DEVICE, RUNNING)
    (lost,) = (entry for entry in reported if entry.code == "RUN030")
    assert ("gives no vote" not in lost.finding.message) is has_vote
    assert ("restart" not in lost.finding.fix.title) is has_vote
    assert (lost.severity is Severity.WARNING) is has_vote
    assert (Condition.NO_QUORUM not in causal_role(lost).effects) is has_vote
