"""The running corosync, corosync.conf and the number of nodes never contradict each other about quorum."""

from __future__ import annotations

from itertools import permutations
from typing import NamedTuple

from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import Corosync
from hadoctor.model.vote_counting import quorum_without
from hadoctor.scheduler.remaining_quorum import cluster_votes, quorum_after_loss, quorum_after_stop
from tests.generated import rounds
from tests.scheduler.plan.votes import cluster, conf, device, running

TIE_BREAKER = "auto_tie_breaker: 1"
OPTIONS = (
    "",
    "two_node: 1",
    "wait_for_all: 1",
    "expected_votes: 1",
    "expected_votes: 7",
    "last_man_standing: 1",
    TIE_BREAKER,
    f"{TIE_BREAKER}\nwait_for_all: 1",
    f"{TIE_BREAKER}\nauto_tie_breaker_node: highest",
    f"{TIE_BREAKER}\nauto_tie_breaker_node: 3 1",
    device("ffsplit"),
    device("ffsplit", "n1"),
    device("lms", votes=2),
)


class Case(NamedTuple):
    state: ClusterState
    file: Corosync
    corosync: QuorumState
    leaving: list[str]

    def facts(self, *known):
        return Facts({type(fact): fact for fact in known})

    def answer(self, *known):
        quorum = quorum_after_stop(self.facts(*known), self.state, self.leaving)
        return None if isinstance(quorum, Unknown) else quorum.quorate


@st.composite
def cases(draw):
    """All nodes have met, and then some have left. The numbers follow votequorum(5)."""
    size = draw(st.integers(2, 6))
    unequal = st.lists(st.integers(1, 3), min_size=size, max_size=size)
    weights = draw(st.one_of(st.just([1] * size), unequal))
    options = draw(st.sampled_from(OPTIONS))
    file = conf(weights, options)
    votes, ids = file.votes, st.integers(1, size)
    absent = draw(st.sets(ids, max_size=size // 2))
    present = sum(weight for id_, weight in enumerate(weights, 1) if id_ not in absent)
    device_votes = votes.device_votes or 0
    can_run = max(weights) == 1 or "ffsplit" not in options
    has_server = can_run and not ("host: n1" in options and 1 in absent) and draw(st.booleans())
    expected = max(votes.expected_votes, sum(weights) + device_votes)
    is_lowered = votes.last_man_standing and max(weights) == 1 and 2 * present > expected
    if is_lowered and draw(st.booleans()):
        expected = present
    needed = 1 if votes.two_node and size - len(absent) <= 2 else expected // 2 + 1
    flags = {
        "2Node": votes.two_node,
        "WaitForAll": votes.wait_for_all,
        "AutoTieBreaker": votes.tie_breaking,
    }
    corosync = running(
        weights,
        expected,
        needed,
        *(flag for flag, is_set in flags.items() if is_set),
        device_votes=device_votes,
        sees=["A,V,NMW" if has_server else "A,NV,NMW"] * size if votes.device else (),
        quorate=present + (device_votes if has_server else 0) >= needed,
    )
    voters = tuple(voter for voter in corosync.voters if voter.nodeid not in absent)
    state = cluster(size, " ".join(f"n{id_}" for id_ in absent), quorate=corosync.quorate)
    leaving = [f"n{id_}" for id_ in sorted(draw(st.sets(ids, min_size=1, max_size=3)))]
    return Case(state, file, corosync._replace(voters=voters), leaving)


@settings(max_examples=rounds(400))
@given(cases())
def test_less_knowledge_gives_the_same_answer_or_none(case):
    truth, votes = case.answer(case.corosync, case.file), case.file.votes
    assert truth is not None or (votes.two_node and votes.node_count > 3)
    assert case.answer(case.file) in (truth, None)
    # Without the file, the answer states that it assumes one vote for each node and no device.
    if not votes.device:
        assert case.answer(case.corosync) in (truth, None)
    if not votes.device and votes.node_votes == votes.node_count >= votes.expected_votes:
        needs_no_majority = votes.last_man_standing or votes.two_node or votes.tie_breaking
        allowed = (truth, None, False) if needs_no_majority else (truth, None)
        assert case.answer() in allowed


@settings(max_examples=rounds(200))
@given(cases())
def test_the_verdict_agrees_with_the_answer_about_a_stop(case):
    lost = min(case.state.online_names)
    absent = [node.name for node in case.state.nodes if not node.online]
    known = case._replace(leaving=[lost]).answer(case.file)
    if case.state.quorate and known is not None:
        assert quorum_after_loss(lost, len(case.state.nodes), case.file, absent).quorate is known


@settings(max_examples=rounds(200))
@given(cases())
def test_a_yes_holds_in_whatever_order_the_nodes_leave(case):
    before = cluster_votes(case.facts(case.corosync, case.file), case.state)
    if not quorum_without(before, case.leaving).quorate:
        return
    for order in permutations(case.leaving):
        votes = before
        for name in order:
            assert quorum_without(votes, [name]).quorate
            votes = votes._replace(members=votes.staying([name]))
