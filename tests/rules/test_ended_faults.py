"""A fault of the network is no longer a warning once the links are up and its messages have stopped."""

import pytest

from hadoctor.facts.logs.events import Event
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Severity

from .test_runtime import found

NOW = 10_000.0
RING = {
    **{f"nodelist.node.{n - 1}.nodeid": str(n) for n in (1, 2)},
    **{f"runtime.members.{n}.status": "joined" for n in (1, 2)},
    "runtime.members.2.join_count": "1",
}


def warnings(kind, ages, connected=True):
    values = {"id": "2", "link": "1"}
    events = tuple(Event(kind, NOW - age, kind, "journalctl", values) for age in ages)
    log = Log(since=NOW - 3600, now=NOW, events=events).summarized()
    links = KnetLinks((LinkState(2, 0, True), LinkState(2, 1, connected, downs=len(ages) + 1)))
    findings = found(RunningMap(RING), links, log)
    return {reported.code for reported in findings if reported.severity > Severity.INFO}


@pytest.mark.parametrize(
    ("kind", "code"), [("token", "RUN036"), ("link", "RUN074"), ("left", "RUN416")]
)
def test_a_series_is_over_after_a_much_longer_pause(kind, code):
    assert warnings(kind, (90, 80, 70, 60)) == set()
    assert code in warnings(kind, (60, 50, 40, 30)), "it has only just stopped"
    assert code in warnings(kind, (240, 180, 120, 60)), "it has paused as long before"


def test_it_is_not_over_while_a_link_is_down():
    assert "RUN036" in warnings("token", (90, 80, 70, 60), connected=False)


def test_a_starved_daemon_is_not_cured_by_working_links():
    assert warnings("paused", (90, 80, 70, 60)) == {"RUN036"}
