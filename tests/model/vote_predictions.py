"""Predicts quorum after a start or a loss of nodes, and compares that with what corosync says."""

from pathlib import Path

from hadoctor.collect.probe.corosync import read_map
from hadoctor.facts import Facts
from hadoctor.model.vote_counting import configured_votes, listed_member, quorum_without
from hadoctor.scheduler.remaining_quorum import cluster_votes
from tests.scheduler.plan.votes import cluster as pacemaker_state

RECORDINGS = Path(__file__).parents[2] / "fixtures/votes"


def after_start(conf, members, states_before, *, has_server):
    had_quorum = any(state.quorate for state in states_before)
    listed = [listed_member(node, has_server) for node in conf.nodes if node.label in members]
    votes = configured_votes(conf).with_members(listed)
    return quorum_without(votes._replace(quorate=had_quorum or None))


def after_loss(conf, members, lost, state_before, cmap):
    """Returns the prediction from the running corosync. That from corosync.conf alone must agree."""
    names = {node.label for node in conf.nodes}
    state = pacemaker_state(len(names), " ".join(names - members), quorate=state_before.quorate)
    running = (conf, state_before, read_map(cmap))
    by_corosync, by_file = (
        quorum_without(cluster_votes(Facts({type(fact): fact for fact in known}), state), lost)
        for known in (running, [conf])
    )
    votes = conf.votes
    depends_on_the_past = votes.last_man_standing or 0 < votes.expected_votes < votes.node_votes
    if by_file.quorate is not None or not (votes.device or depends_on_the_past):
        assert by_file.quorate is by_corosync.quorate
    return by_corosync


def assert_agrees(conf, predicted, states):
    for state in states:
        assert state.quorate is predicted.quorate, (predicted, state)
        assert not state.quorate or state.total == predicted.votes, (predicted, state)
        if not conf.votes.last_man_standing:
            assert state.quorum == predicted.needed, (predicted, state)
