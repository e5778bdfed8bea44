"""Incidents on the terminal and in JSON."""

import json
import re
from importlib import resources

import jsonschema
import pytest

from hadoctor.facts.logs.incidents import Outage
from hadoctor.report.history.series import describe_pattern
from hadoctor.report.history.words import format_downtime
from tests.report.accounts import DAY, NIGHT, PAUSE, account, fencing, told

SCHEMA = json.loads(
    resources.files("hadoctor.report").joinpath("history-v1.schema.json").read_text()
)
NIGHTLY = [fencing(NIGHT + day * DAY + day * 20, pause=5.5 + day) for day in range(7)]


def test_one_incident():
    assert told("human", account(fencing())).splitlines()[3:-1] == [
        "",
        "Dec 24 02:00:00: node3 was fenced because corosync on node3 stalled for 9.9 s",
        "",
        "  02:00:00  node3  corosync stopped running",
        "  02:00:04  node1  the token timed out",
        "  02:00:08  node2  decided to fence node3",
        "  02:00:08  node2  requested the fencing",
        "  02:00:15  node1  rebooted node3",
        "  02:00:24  node2  started 'db'",
        "  02:01:35  node3  rejoined",
        "",
        "outage:   'db' and 'ip' for 9 to 24 s (node3 → node2)",
        "evidence: node3/journal.log:100",
        f"            {PAUSE}",
        "unknown:  why corosync did not run",
        "next:     check the hypervisor of node3",
        "",
    ]


def test_no_incident_names_the_nodes_the_period_and_the_gaps():
    assert told("human", account(nodes=2, gaps=["node3: not read"])).splitlines() == [
        "no incident in the logs of node1 and node2 from 2026-12-24 01:59:00 to 2027-01-02 02:00:00",
        "times are in UTC, according to node2's clock",
        "node3: not read",
    ]


def test_times_are_in_the_zone_of_the_logs():
    found = account(fencing())
    found = found._replace(history=found.history._replace(zone=-5 * 3600))
    text = told("human", found)
    assert "times are in UTC-05:00" in text
    assert "node1's clock was 47 s behind" in text
    assert "Dec 23 21:00:00: node3" in text
    start = json.loads(told("json", found))["incidents"][0]["start"]
    assert start == "2026-12-23T21:00:00.000-05:00"


def test_repeats_are_counted_and_the_latest_is_in_full():
    found = account(*NIGHTLY, fencing(NIGHT + 8 * DAY, "node1"))
    text = told("human", found)
    assert "for 11.5 s (7 times, always near 02:00; first on Dec 24 02:00:00)" in text
    assert text.count("outage:") == 1
    assert "incident 8 of 8:\nJan 01 02:00:00: node1" in text
    assert "incident 2 of 8:\nDec 25 02:00:20" in told("human", found._replace(chosen_number=2))
    assert told("human", found, verbose=True).count("outage:") == 8


def test_a_long_chain_keeps_its_ends_and_its_cause():
    one = fencing()
    steps = [one.steps[1]._replace(text=f"step {n}", shows_cause=n == 30) for n in range(50)]
    text = told("human", account(one._replace(steps=tuple(steps))))
    assert [n for n in range(50) if f"step {n}\n" in text] == [*range(12), 30, *range(46, 50)]
    assert "-v shows 18 more steps" in text


@pytest.mark.parametrize(
    ("after", "expected"),
    [
        ([0, DAY], ""),
        ([-200, DAY + 300, 5 * DAY], "always near 02:00"),
        ([-7500, DAY - 7200, 2 * DAY - 6900], "always near 00:00"),
        ([3 * DAY, 10 * DAY, 17 * DAY], "every Sunday near 02:00"),
        ([3 * DAY, 10 * DAY + 9000, 31 * DAY], "always on a Sunday"),
        ([1020, 4625, 15420], "always near minute 17 of the hour"),
        ([0, 590, 1210, 1800], "about every 10 minutes"),
        ([0, 20, 300], ""),
        ([0, 0, 0], ""),
        ([0, DAY + 20000, 5 * DAY + 7777], ""),
    ],
)
def test_patterns(after, expected):
    assert describe_pattern([NIGHT + one for one in after], 0) == expected


@pytest.mark.parametrize(
    ("latest", "end", "expected"),
    [
        (0, 0.3, "less than 1 s"),
        (0.5, 5.2, "5 s"),
        (14.5, 23.6, "9 to 24 s"),
        (10, 10.2, "up to 11 s"),
        (10, 200, "3 min 10 s to 3 min 20 s"),
        (10, 7530, "2 h 5 min"),
        (0, None, "not started again in these logs"),
    ],
)
def test_the_length_of_an_outage(latest, end, expected):
    assert format_downtime(Outage("db", 0, latest, end)) == expected


def test_several_outages_of_a_resource_are_added_up():
    outages = (Outage("db", 0, 10, 12), Outage("db", 20, 30, 31), Outage("db", NIGHT, NIGHT, None))
    text = told("human", account(fencing()._replace(outages=outages)))
    assert "'db' 2 times, for 3 to 23 s in total and since 02:00:00, not started again" in text


def test_logs_cannot_control_the_terminal():
    text = told("human", account(fencing(node="\x1b[2J", resource="\x1b]0;")), verbose=True)
    assert "\x1b" not in text
    assert "\\x1b[2J" in text


def test_json():
    endless = fencing()._replace(node=None, outages=(Outage("db", NIGHT, NIGHT, None),))
    empty, found = (
        json.loads(told("json", one)) for one in (account(), account(endless, *NIGHTLY))
    )
    for one in (empty, found):
        jsonschema.validate(one, SCHEMA)
    assert set(found) == set(SCHEMA["properties"])
    assert found["repeated"] == [{"incidents": [*range(1, 8)], "pattern": "always near 02:00"}]
    outages = (one["outages"][0] for one in found["incidents"][:2])
    assert [(one["min_seconds"], one["max_seconds"]) for one in outages] == [(None, None), (9, 24)]


def test_the_page_lists_an_incident_once_and_marks_outages():
    outage = fencing(node="node1")._replace(fenced=(), cause="the first cause")
    harmless = fencing(NIGHT + DAY)._replace(fenced=(), outages=(), cause="the second cause")
    page = told("html", account(outage, harmless))
    assert re.sub("<svg.*?</svg>", "", page, flags=re.DOTALL).count("the first cause") == 1
    assert "with an outage or fencing" in page
    assert "with an outage or fencing" not in told("html", account(harmless, harmless))
