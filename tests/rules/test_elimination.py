"""A missing node: no cause is offered that the evidence contradicts."""

from __future__ import annotations

from functools import partial

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.absent_nodes import Absent, without_old_answers
from hadoctor.facts.node.log import LinkDowns, Log
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.traffic import CLOSED, Flow, Refusal
from rules.runtime.run004_membership_incomplete._elimination import MissingNodeFacts
from tests.generated import rounds

PEER = "10.0.0.2"
ROUTE = Route(0, "10.0.0.1", PEER, "eth0")
REFUSED = Refusal(CLOSED, PEER, PEER, 5405)
ABSENT = Unknown("not given", Missing.NOT_GIVEN)
MULTICAST = {"totem.transport": "udp", "totem.interface.0.mcastaddr": "239.1.1.1"}
COUNTS = st.sampled_from((0, 5))
TRAILS = st.builds(
    partial(PacketPath, "n2", 2, ROUTE, 5405),
    arrived=COUNTS,
    passed_firewall=st.none() | COUNTS,
    accepted=st.none() | COUNTS,
    left_host=st.none() | COUNTS,
    silent=st.booleans(),
    refusal=st.sampled_from((None, REFUSED)),
    multicast=st.booleans(),
    answered=st.booleans(),
)
PINGS = st.builds(
    lambda received, macs: Ping(
        0, PEER, 1500, received > 0, False, 20, received, answering_macs=macs
    ),
    st.sampled_from((0, 10, 20)),
    st.sampled_from((None, (), ("a",), ("a", "b"))),
)
GONE = st.builds(
    lambda state, one_way, up: Absent(
        "n2", "", "", (ROUTE._replace(neighbour_state=state),), one_way, up
    ),
    st.sampled_from(("", "REACHABLE", "STALE", "FAILED")),
    st.booleans(),
    st.booleans(),
)


def reason(gone, trail=None, ping=None, keys=None):
    trails = PacketPaths((trail,), seconds=2.0) if trail else PacketPaths()
    pings = Pings((ping,)) if ping else ABSENT
    return MissingNodeFacts(RunningMap(keys or {}), trails, pings, ABSENT, ABSENT, ABSENT).reason(
        [gone]
    )


def excluded(found):
    return " ".join(one.text for one in found.notes if one.at.source.name == "ruled out")


@settings(max_examples=rounds(200), deadline=None, derandomize=True)
@given(GONE, st.none() | TRAILS, st.none() | PINGS, st.sampled_from(({}, MULTICAST)))
def test_no_guess_contradicts_the_evidence(gone, trail, ping, keys):
    found = reason(gone, trail, ping, keys)
    seen = trail or PacketPath("n2", 2, ROUTE, 5405)
    both_ways = gone.connected or seen.answered
    accepted = both_ways or gone.one_way or seen.accepted
    runs = accepted or seen.arrived
    alive = runs or seen.refusal or (ping and (ping.answered or ping.answering_macs))
    nobody = not alive and gone.routes[0].is_next_hop_unresolved
    contradicted = {
        "is off": alive,
        "check the power": alive,
        "a wrong address": runs,
        "is not running": runs or nobody,
        "different keys": accepted or seen.silent or nobody,
        "different ports": runs or seen.silent or nobody,
        "a firewall on n2": both_ways or nobody,
        "a switch": not keys or nobody,
        "loses packets": ping and ping.received == ping.sent,
        "the address of n2": ping and ping.answering_macs == ("a",),
        "--probe": ping,
    }
    for words, impossible in contradicted.items():
        assert not (impossible and words in f"{found.why} {found.step}"), words
    # This end sees only one direction of these.
    assert "duplicate" not in excluded(found)
    assert not (runs and "multicast" in excluded(found))
    assert not (runs and "loss" in excluded(found))
    assert (found.alive is not None) == bool(alive)
    assert all(len(f"  = seen: {n.at.source.name}: {n.text}") < 120 for n in found.notes)


def test_the_likeliest_cause_comes_first():
    gone, trail = (
        Absent("n2", "", "", (ROUTE,), False),
        PacketPath("n2", 2, ROUTE, 5405, left_host=5),
    )
    silent = trail._replace(silent=True)
    up = Ping(0, PEER, 1500, answered=True, sent=20, received=20)
    assert reason(gone, silent._replace(refusal=REFUSED)).why.startswith(
        "the evidence suggests that corosync is not"
    )
    assert reason(gone, silent).why.startswith("the cause is not known; possibilities: n2 is off")
    assert reason(gone, silent).step.endswith("hadoctor diagnose --probe")
    assert reason(gone, silent, up).why.startswith("the evidence suggests that a firewall on n2")
    signs, *_, ruled_out = (n.text for n in reason(gone, silent, up).notes)
    assert signs.startswith("its host answers pings")
    assert ruled_out.startswith("power or cable")


def peer(number, neighbour="REACHABLE", *, connected=False, mac="", **trail):
    route = Route(0, "10.0.0.1", f"10.0.0.{number}", "eth0", neighbour_state=neighbour, mac=mac)
    gone = Absent(f"n{number}", "", "", (route,), False, connected)
    return gone, PacketPath(gone.name, number, route, 5405, **trail)


def of_three(*peers, members=(1,)):
    keys = {"nodelist.local_node_pos": "0"}
    for n in (1, 2, 3):
        keys |= {f"nodelist.node.{n - 1}.nodeid": str(n), f"nodelist.node.{n - 1}.name": f"n{n}"}
    keys |= {f"runtime.members.{n}.status": "joined" for n in members}
    trails = PacketPaths(tuple(trail for _, trail in peers), seconds=2.0)
    missing = [gone for gone, trail in peers if trail.nodeid not in members]
    return MissingNodeFacts(RunningMap(keys), trails, ABSENT, ABSENT, ABSENT, ABSENT).reason(
        missing
    )


@pytest.mark.parametrize(
    ("peers", "members", "guess"),
    [
        ((peer(2, "FAILED"), peer(3, "FAILED")), (1,), "either n2 and n3 are off, or"),
        ((peer(2, silent=True), peer(3, "FAILED")), (1,), "either n2 and n3 are off, or"),
        ((peer(2), peer(3, "FAILED")), (1, 2), "n3 is off"),
        ((peer(2, silent=True), peer(3, silent=True)), (1,), "the network filters UDP to this"),
        ((peer(2, answered=True), peer(3, answered=True)), (1,), "this node's connection is cong"),
        ((peer(2), peer(3, answered=True)), (1, 2), "the path to n3 is congested"),
        (
            (peer(2, connected=True), peer(3, "FAILED")),
            (1,),
            "only the path between this node and n3",
        ),
        ((peer(2), peer(3, connected=True)), (1, 2), "packets are lost between n3 and n2"),
        ((peer(2, mac="a"), peer(3, mac="a")), (1, 2), "n3 and n2 have the same MAC"),
        ((peer(2, mac="a"), peer(3, mac="a")), (1,), "n2 and n3 have the same MAC"),
        (
            (peer(2, refusal=REFUSED), peer(3, refusal=REFUSED)),
            (1,),
            "corosync is not running on n2 and n3",
        ),
    ],
)
def test_the_other_nodes_are_judged_together(peers, members, guess):
    assert of_three(*peers, members=members).guess.startswith(guess)


def test_no_guess_without_evidence():
    azure = "12:34:56:78:9a:bc"
    assert not of_three(peer(2), peer(3)).guess
    assert not of_three(peer(2, mac=azure), peer(3, mac=azure), members=(1, 2)).guess


def test_without_evidence_the_possibilities_come_with_the_command_that_decides():
    found = of_three(peer(2, "STALE"), peer(3), members=(1, 3))
    assert found.by_exclusion
    assert found.why.startswith("the cause is not known; possibilities: ")
    assert found.step.startswith("to find out, on n2: hadoctor diagnose")


@pytest.mark.parametrize(
    ("seconds", "counts"), [(10, False), (44, False), (60, True), (None, False)]
)
def test_an_arp_entry_counts_only_if_it_is_newer_than_the_loss(seconds, counts):
    keys = {"nodelist.node.1.nodeid": "2", "nodelist.node.1.ring0_addr": PEER}
    log = (
        ABSENT
        if seconds is None
        else Log(now=4000, link_downs=(LinkDowns(2, 0, 1, "", "", 4000 - seconds),))
    )
    routes = without_old_answers(
        Routes((ROUTE._replace(neighbour_state="REACHABLE"),)), RunningMap(keys), log
    )
    silent = PacketPath("n2", 2, ROUTE, 5405, left_host=5, silent=True)
    found = reason(Absent("n2", "", "", routes.routes, False), silent)
    assert found.guess.startswith("ARP replies arrive from n2") == counts


def test_a_host_that_only_answers_arp_is_not_said_to_have_a_firewall():
    found = reason(
        *peer(2, left_host=5, silent=True),
        Ping(0, PEER, 1500, False, False, 20, 0, answering_macs=("a",)),
    )
    assert "firewall" not in found.guess
    assert "a firewall on n2" in found.why
    assert "n2 has a wrong ARP entry or route" in found.why
    assert "on n2: hadoctor diagnose" in found.step


def test_clean_pings_do_not_rule_out_a_loss_of_udp():
    gone = Absent("n2", "", "", (ROUTE,), False, False)
    trail = PacketPath(
        "n2", 2, ROUTE, 5405, arrived=5, passed_firewall=5, accepted=5, answered=True
    )
    found = reason(gone, trail, Ping(0, PEER, 1500, True, False, 20, 20))
    assert found.why.startswith("the evidence suggests that a filter or rate limit")
    assert "a stopped corosync" in excluded(found)
    assert "loss" not in excluded(found)
    assert "elsewhere" not in excluded(found)


def test_multicast_through_a_router():
    trail = PacketPath("n2", 2, ROUTE._replace(gateway="10.0.0.254"), 5405)
    found = reason(Absent("n2", "", "", (), False, False), trail, keys=MULTICAST)
    assert found.why.startswith("the evidence suggests that the router 10.0.0.254 does not forward")


def test_the_multicast_of_a_neighbour_says_nothing_about_the_router():
    gone, trail = peer(3)
    routed = trail._replace(route=trail.route._replace(gateway="10.0.0.254"))
    trails = PacketPaths((peer(2, arrived=5, multicast=True)[1], routed), seconds=2.0)
    found = MissingNodeFacts(RunningMap(MULTICAST), trails, ABSENT, ABSENT, ABSENT, ABSENT).reason(
        [gone]
    )
    assert found.guess.startswith("the router 10.0.0.254 does not forward")


def test_packets_that_arrive_point_to_the_keys_only_if_knet_rejects_them():
    gone, trail = peer(2, arrived=5, passed_firewall=5)
    assert reason(gone, trail._replace(accepted=0)).guess.startswith("the nodes have different")
    found = reason(gone, trail._replace(multicast=True), keys=MULTICAST)
    assert not found.guess
    assert (
        "filter the multicast address"
        in found.why.partition("possibilities: ")[2].partition(";")[0]
    )


def test_a_router_that_sends_to_corosync_is_not_taken_for_the_node():
    gone, trail = peer(2, silent=True)
    routed = trail._replace(route=trail.route._replace(gateway="10.0.0.254"))
    trails = PacketPaths((routed,), (Flow("10.0.0.254", 5405, "10.0.0.1", 5405, 4),), 2.0)
    found = MissingNodeFacts(RunningMap({}), trails, ABSENT, ABSENT, ABSENT, ABSENT).reason([gone])
    assert found.guess.endswith("from n2 (NAT)")
    assert "has the address" not in found.why


def test_a_closed_port_leaves_another_nodelist_possible():
    assert "the nodelist on n2 differs" in reason(*peer(2, silent=True, refusal=REFUSED)).why
