"""The votes that a partition has and needs, by votequorum(5) and corosync-qdevice(8)."""

from __future__ import annotations

import pytest

from hadoctor.model.qnetd_host import qnetd_node
from hadoctor.model.vote_counting import configured_votes, listed_member, quorum_without
from hadoctor.model.votes import tie_breaker_ids
from hadoctor.target import COROSYNC_TARGETS
from tests.scheduler.plan.votes import conf, device, read, table

TWO_NODE, TIE_BREAKER, WAIT = "two_node: 1", "auto_tie_breaker: 1", "wait_for_all: 1"
TRACKING, DOWNSCALE = "expected_votes_tracking: 1", "allow_downscale: 1"
FFSPLIT, LMS = device("ffsplit"), device("lms")


def breaker(choice):
    return f"{TIE_BREAKER}\nauto_tie_breaker_node: {choice}"


@table(
    {
        "one node": (1, 1, 1),
        "two nodes": (2, 2, 2),
        "three nodes": (3, 2, 3),
        "four nodes": (4, 3, 4),
        "five nodes": (5, 3, 5),
        "two_node": (2, 1, 2, TWO_NODE),
        "the tie breaker disables two_node": (2, 2, 2, TWO_NODE, TIE_BREAKER),
        "an invalid tie breaker does not": (2, 1, 2, TWO_NODE, breaker("first")),
        "weights": (6, 4, [3, 2, 1]),
        "no votes at all": (0, 1, [0, 0]),
        "expected_votes": (6, 4, 3, "expected_votes: 6"),
        "expected_votes without a nodelist": (5, 3, 0, "expected_votes: 5"),
        "tracking sets expected_votes aside": (3, 2, 3, "expected_votes: 6", TRACKING),
        "so does allow_downscale": (3, 2, 3, "expected_votes: 6", DOWNSCALE),
        "a device with votes is added later": (2, 2, 2, FFSPLIT),
        "a device without votes has one less than the nodes": (7, 4, 4, LMS),
        "the largest number means no votes": (7, 4, 4, device("lms", votes=2**32 - 1)),
    }
)
def test_at_the_start(row):
    votes = conf(*row[2:]).votes
    assert (votes.expected_at_startup, votes.quorum) == row[:2]


@table(
    {
        "nothing": ("", 3),
        "two_node implies wait_for_all": ("two_node two_node_in_force wait_for_all", 2, TWO_NODE),
        "unless that is off": ("two_node two_node_in_force", 2, TWO_NODE, "wait_for_all: 0"),
        "wait_for_all": ("wait_for_all", 3, WAIT),
        "last_man_standing": ("last_man_standing", 3, "last_man_standing: 1"),
        "tracking": ("tracks_expected_votes", 3, TRACKING),
        "allow_downscale implies tracking": ("allow_downscale tracks_expected_votes", 3, DOWNSCALE),
        "a tie breaker, even": ("auto_tie_breaker tie_breaking", 4, TIE_BREAKER),
        "a tie breaker, odd": ("auto_tie_breaker tie_breaker_dropped", 3, TIE_BREAKER),
        "odd votes count": ("auto_tie_breaker tie_breaker_dropped", [2, 3], TIE_BREAKER),
        "odd, wait_for_all": ("auto_tie_breaker tie_breaking wait_for_all", 3, TIE_BREAKER, WAIT),
        "lowest": ("auto_tie_breaker tie_breaking", 2, breaker("lowest")),
        "highest": ("auto_tie_breaker tie_breaking", 2, breaker("highest")),
        "an id": ("auto_tie_breaker tie_breaking", 2, breaker("2")),
        "a name is no id": ("", 2, breaker("n2")),
        "a node without auto_tie_breaker": ("", 2, "auto_tie_breaker_node: 2"),
    }
)
def test_the_options_in_force(row):
    votes = conf(*row[1:]).votes
    names = (
        "two_node two_node_in_force wait_for_all last_man_standing tracks_expected_votes allow_downscale"
        " auto_tie_breaker tie_breaking tie_breaker_dropped"
    )
    found = {name: getattr(votes, name) for name in names.split()}
    assert found == {name: name in row[0].split() for name in found}


@pytest.mark.parametrize(
    ("provider", "counts"), [("corosync_votequorum", True), ("corosync_ykd", False)]
)
def test_only_votequorum_counts_votes(provider, counts):
    assert conf(2, provider=provider).votes.uses_votequorum is counts


@pytest.mark.parametrize(("target", "counted"), [("2.4", (1, 3)), ("3.0", (2, 4))])
def test_corosync_2_only_counts_nodes_with_ring0_addr(target, counted):
    text = "nodelist {\nnode {\nring0_addr: a\nquorum_votes: 3\n}\nnode {\nname: b\nring1_addr: c\n}\n}\n"
    votes = read(text, COROSYNC_TARGETS[target]).votes
    assert (votes.node_count, votes.node_votes) == counted


@table(
    {
        "two are left": (False, "expected_votes: 3", FFSPLIT),
        "one is left": (True, "expected_votes: 2", FFSPLIT),
        "fewer than none are left": (True, "expected_votes: 2", device("lms", votes=3)),
        "the largest signed number is left": (False, f"expected_votes: {2**31}", FFSPLIT),
        "one more is negative": (True, f"expected_votes: {2**31 + 1}", FFSPLIT),
        "no expected_votes": (False, FFSPLIT),
        "the device's votes are calculated": (False, "expected_votes: 1", LMS),
        "votes without a device": (False, "expected_votes: 2", "device {\nvotes: 1\n}"),
    }
)
def test_the_votes_that_a_device_leaves_to_the_nodes(row):
    assert conf(2, *row[1:]).votes.too_few_node_votes is row[0]


@pytest.mark.parametrize(
    ("text", "ids"),
    [
        ("3 1", [3, 1]),
        ("3,1", [3]),
        ("3 0 1", [3]),
        ("n3", []),
        ("-1", [2**32 - 1]),
        (f"{2**32} 1", []),
        (f"1 {2**32} 2", [1, 0, 2]),
        (f"{2**64}", [2**32 - 1]),
        (f"1 -{2**64}", [1, 0]),
    ],
)
def test_the_ids_are_read_as_by_strtol(text, ids):
    assert tie_breaker_ids(text) == ids


def count(file, staying, *, started_with=None, has_device_vote=False):
    """Counts the votes of the nodes with the IDs in `staying`, after all others have left."""
    members = [listed_member(node, has_device_vote) for node in file.nodes]
    cluster = configured_votes(file, started_with)._replace(members=tuple(members))
    leaving = [member.name for member in members if int(member.name[1:]) not in staying]
    return quorum_without(cluster, leaving)


@table(
    {
        "nobody": ((0, 3, 2), 0, False, 3),
        "two of three": ((2, 3, 2), 2, False, 3),
        "two of four": ((2, 4, 3), 2, False, 4),
        "more than expected": ((5, 2, 3), 5, False, 5, "expected_votes: 2"),
        "two_node, alone": ((1, 2, 1), 1, False, 2, TWO_NODE),
        "two_node, two members": ((2, 4, 1), 2, False, 4, TWO_NODE),
        "two_node, three members": ((3, 4, 3), 3, False, 4, TWO_NODE),
        "two_node, a tie breaker": ((2, 2, 2), 2, False, 2, TWO_NODE, TIE_BREAKER),
        "ffsplit votes": ((2, 3, 2), 1, True, 2, FFSPLIT),
        "ffsplit does not vote": ((1, 3, 2), 1, False, 2, FFSPLIT),
        "lms votes": ((4, 7, 4), 1, True, 4, LMS),
        "lms does not vote": ((3, 7, 4), 3, False, 4, LMS),
        "a device with no vote": ((1, 2, 2), 1, True, 2, device("lms", votes=0)),
        "there is no device": ((1, 2, 2), 1, True, 2),
        "votes without a model": ((1, 2, 2), 1, True, 2, "device {\nvotes: 1\n}"),
        "expected_votes includes the device": ((2, 3, 2), 1, True, 2, FFSPLIT, "expected_votes: 3"),
    }
)
def test_a_partition_has_expects_and_needs(row):
    counted, size, has_device_vote, *settings = row
    quorum = count(conf(*settings), range(1, size + 1), has_device_vote=has_device_vote)
    assert (quorum.votes, quorum.expected, quorum.needed) == counted


@table(
    {
        "half": (True, {1, 2}, 4, TIE_BREAKER),
        "the other half": (False, {3, 4}, 4, TIE_BREAKER),
        "one more": (True, {2, 3, 4}, 4, TIE_BREAKER),
        "one less": (False, {1}, 4, TIE_BREAKER),
        "it is off": (False, {1, 2}, 4),
        "lowest": (True, {1, 3}, 4, breaker("lowest")),
        "highest": (True, {2, 4}, 4, breaker("highest")),
        "not the highest": (False, {1, 3}, 4, breaker("highest")),
        "the first of a list": (True, {3, 4}, 4, breaker("3 2")),
        "the second of a list": (False, {1, 2}, 4, breaker("3 2")),
        "the first that is a node": (True, {2, 3}, 4, breaker("9 2")),
        "none is a node": (False, {1, 2}, 4, breaker("9 8")),
        "odd votes drop it": (False, {1, 2}, 5, TIE_BREAKER),
        "odd votes with wait_for_all": (False, {1, 2}, 5, TIE_BREAKER, WAIT),
    }
)
def test_the_tie_breaker(row):
    quorate, staying, *settings = row
    assert count(conf(*settings), staying).quorate is quorate


def test_a_tie_without_node_ids():
    quorum = count(conf(2, TIE_BREAKER, without="nodeid"), {1})
    assert quorum.quorate is None
    assert "unknown which node breaks it" in quorum.why_unknown


@table(
    {
        "a node is added": ((4, 3, False), [3], [4]),
        "a node is removed": ((3, 2, True), [4], [3]),
        "tracking keeps the higher number": ((4, 3, False), [4, TRACKING], [3, TRACKING]),
        "tracking follows a higher number": ((5, 3, False), [4, TRACKING], [5, TRACKING]),
        "expected_votes applies despite tracking": (
            (7, 4, False),
            [3, TRACKING],
            [3, TRACKING, "expected_votes: 7"],
        ),
        "a new tie breaker has no effect": ((4, 3, False), [4], [4, breaker("highest")]),
        "a removed tie breaker stays": ((4, 3, True), [4, breaker("highest")], [4]),
        "its choice stays": ((4, 3, True), [4, breaker("highest")], [4, breaker("lowest")]),
        "highest follows the nodes": (
            (4, 3, True),
            [2, breaker("highest")],
            [4, breaker("highest")],
        ),
        "a removed node breaks no tie": ((4, 3, False), [6, breaker("6 1")], [4, breaker("6 1")]),
        "two_node is turned on": ((2, 1, True), [2], [2, TWO_NODE]),
        "the old tie breaker prevents that": ((2, 2, True), [2, TIE_BREAKER], [2, TWO_NODE]),
    }
)
def test_the_last_two_nodes_after_a_reload(row):
    counted, started, reloaded = row
    last = reloaded[0]
    quorum = count(conf(*reloaded), {last - 1, last}, started_with=conf(*started))
    assert (quorum.expected, quorum.needed, quorum.quorate) == counted


@pytest.mark.parametrize(
    ("host", "nodeid"),
    [("n2", 2), ("N2", 2), ("192.0.2.1", 1), ("192.0.2.3", None), ("arbiter", None)],
)
def test_a_node_that_serves_the_quorum_device(host, nodeid):
    found = qnetd_node(conf(2, device("ffsplit", host)))
    assert (found and found[0].nodeid) == nodeid


def test_the_servers_address_may_be_written_differently():
    nodes = "nodelist {\nnode {\nring0_addr: 2001:db8::1\n}\n}\n"
    corosync = read(f"{nodes}quorum {{\n{device('ffsplit', '2001:db8:0::1')}\n}}\n")
    assert qnetd_node(corosync)[1].text == "2001:db8::1"


def test_only_the_model_net_has_a_server():
    assert qnetd_node(conf(2, device("ffsplit", "n1").replace("model: net", "model: x"))) is None
