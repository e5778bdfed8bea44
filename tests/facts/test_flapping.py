"""Links that go down while the node stays up. The numbers come from a real cluster that lost a
third of the packets on its first link."""

from __future__ import annotations

from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import LinkDowns, Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.unstable_links import flapping

LOSSY = LinkState(2, 0, True, mtu=1397, ups=16, downs=16, pings=390, pongs=252)
SOUND = LinkState(2, 1, True, mtu=1397, ups=1, downs=1, pings=390, pongs=390)
LINE = "corosync info    [KNET  ] link: host: 2 link: 0 is down"


def running(joins: int, status: str = "joined") -> RunningMap:
    return RunningMap(
        {
            "nodelist.node.1.nodeid": "2",
            "nodelist.node.1.name": "n2",
            "runtime.members.2.status": status,
            "runtime.members.2.join_count": str(joins),
        }
    )


def log(last: float) -> Log:
    return Log(now=10_000.0, link_downs=(LinkDowns(2, 0, 15, LINE, "log", last),))


def test_a_link_that_loses_packets() -> None:
    (found,) = flapping(running(1), KnetLinks((LOSSY, SOUND)), log(9_990.0))
    assert (found.name, found.times, found.seconds_ago) == ("n2", 15, 10.0)
    assert (
        found.lost_pings_text == "138 of 390 pings on it were not answered, and 0 of 390 on link 1"
    )


def test_what_ended_or_cannot_be_dated_is_not_told() -> None:
    links = KnetLinks((LOSSY, SOUND))
    for known in (log(1_000.0), Log(now=10_000.0)):
        assert not list(flapping(running(1), links, known))


def test_a_link_that_went_down_with_its_node() -> None:
    assert not list(flapping(running(16), KnetLinks((LOSSY,)), log(9_990.0)))
    assert not list(flapping(running(1, "left"), KnetLinks((LOSSY,)), log(9_990.0)))
    assert not list(flapping(running(1), KnetLinks((SOUND,)), log(9_990.0)))


def test_of_one_link_alone_it_is_not_known_what_the_node_did_not_answer() -> None:
    (found,) = flapping(running(1), KnetLinks((LOSSY,)), log(9_990.0))
    assert found.lost_pings_text == ""
