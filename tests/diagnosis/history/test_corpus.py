"""Real incidents, told from all their logs and from parts of them."""

import gzip
import json
import random
import re
from datetime import datetime
from functools import cache
from pathlib import Path

import pytest

from hadoctor.diagnosis.history.run import build_history
from tests.diagnosis.history.log_folder import read_log_folder
from tests.generated import rounds

INCIDENTS = Path(__file__).parents[3] / "fixtures" / "incidents"
SAYS = {
    "address-removed": ["'vip' was found not running on node1"],
    "admin-move": ["from node1 to node2 because alice ran `crm resource move shop node2` on node3"],
    "clock-skew": ["node1 was fenced .*cut off"],
    "corosync-paused": ["node3 was fenced .*stalled for 9.9 s"],
    "corosync-restart": ["corosync on node1 was restarted.*moved from node1 to node3"],
    "failed-stop": ["monitor of 'db' on node3 timed out.*stop of 'db'.*node3 was fenced"],
    "fence-device-failing": ["node3 was fenced .*power switch does not respond"],
    "fence-race": ["node1 was fenced .*race"],
    "firewall-reload": ["node2 was fenced .*probably .*alice .*nftables"],
    "migration-threshold": ["'db' was found not running on node3 .3 times.*threshold.*to node1"],
    "monitor-timeout": ["monitor of 'db' on node2 timed out.*threshold.*to node3"],
    "network-cut": ["node2 was fenced .*cut off"],
    "parameter-change": ["restarted on node2 because alice ran `pcs resource update vip nic=eth0`"],
    "power-loss": ["node1 was fenced .*its log (ends without a|shows no) reason"],
    "two-incidents": ["node3 was fenced", "'db' was found not running on node2"],
}
UNSEEN = "fence-race"
"""Its clients could not reach the node that went on running the database."""
RELEASES = {
    "1.1": [
        (r"Actions: (\w+) +(\S+) +\( *(.*?) *\).*", r"\1 \2\t(Started \3)"),
        (r"(Result of .*?: )ok", r"\g<1>0 (ok)"),
        (r"(Result of .*?: )not running", r"\g<1>7 (not running)"),
        (
            r"Timed Out after (\d+)s \(.*?\)(.* key=\S+)?",
            r"Timed Out | call=1 key=x_y_10000 timeout=\g<1>000ms",
        ),
        (
            r"Unexpected .* recorded for (\w+) of (\S+ on \S+).*",
            r"Processing failed op \1 for \2: unknown error (1)",
        ),
        (
            r"(\S+) cannot run on (\S+) due to reaching.*",
            r"Forcing \1 away from \2 after 3 failures (max=3)",
        ),
        (
            r"Transition \d+ action (\d+) \((\S+_0) on (\S+)\) confirmed.*",
            r"Action \2 (\1) confirmed on \3 (rc=0)",
        ),
        (r".*(Requesting local execution|Transition \d+ action|notice: Setting).*\n", ""),
        (r"Transition \d+ aborted", "Transition aborted"),
        ("fenced: db failed there", "fenced: of resource failure(s)"),
        (r"Cluster node (\S+) will be fenced:", r"Node \1 will be fenced because"),
        (r"Operation '(\w+)' targeting (\S+) by", r"Operation \1 of \2 by"),
        ("pacemaker-controld", "crmd"),
        ("pacemaker-schedulerd", "pengine"),
        ("pacemaker-fenced", "stonith-ng"),
        ("pacemaker-based", "cib"),
        (
            r"(?m)^(\w+ \d+ [\d:]+)\.\d+ (\S+) (\S+?) *\[(\d+)\] \((\w+)\) \t(\w+):",
            r"\1 [\4] \2 \3: \6: \5:",
        ),
    ],
    "3.0": [
        (r"Initiating \w+ operation (\S+)(?: locally)? on (\S+)", r"Asking \2 to execute \1 on \2"),
        (r"(Result of .*?: |confirmed: )ok", r"\1OK"),
        (r"not running", "Not running"),
        (r"expected 'ok' but got 'error'", "expected 'OK' but got 'Error occurred'"),
        (r"result \(error:", "result (Error occurred:"),
        (r"(Setting \S+\]):", r"\1 in instance_attributes:"),
    ],
}


@cache
def logs(name):
    return read_log_folder(INCIDENTS / name)


def truths(name):
    return json.loads((INCIDENTS / name / "truth.json").read_text())


def seconds(text):
    return datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def only(every, wanted):
    """`wanted` is given the node, the origin and the time."""
    return [
        log._replace(
            events=tuple(e for e in log.events if wanted(log.node, e.origin, e.time)),
            covered_periods=tuple(
                c for c in log.covered_periods if wanted(log.node, c.origin, c.first)
            ),
        )
        for log in every
    ]


def without_fractions(every):
    """As in traditional syslog."""
    return [
        log._replace(events=tuple(one._replace(time=one.time // 1) for one in log.events))
        for log in every
    ]


def fits(outage, measured):
    length = seconds(measured[1]) - seconds(measured[0])
    return outage.end - outage.latest_start - 2 <= length <= outage.end - outage.earliest_start + 2


def assert_right(name, found):
    assert len(found) == len(truths(name))
    for incident, truth, says in zip(found, truths(name), SAYS[name], strict=True):
        assert (incident.trigger.value, incident.node) == (truth["trigger"], truth["node"])
        assert re.search(says, incident.cause), incident.cause
        assert any(step.shows_cause and step.lines for step in incident.steps)
        outages = [one for one in incident.outages if one.resource == "db"]
        measured = [] if name == UNSEEN else truth["outages"]
        assert all(fits(*pair) for pair in zip(outages, measured, strict=True))


def assert_not_wrong(name, found):
    true = truths(name)
    assert len(found) <= len(true)
    for incident in found:
        if incident.trigger.value == "unknown":
            assert incident.open_questions or incident.logs_wanted_from
            continue
        alike = [one for one in true if one["trigger"] == incident.trigger.value]
        # The end of a log can be lost, which the report of a silent node says.
        assert alike or (incident.trigger.value == "went-silent" and incident.open_questions), (
            incident.cause
        )
        assert not alike or incident.node in (None, alike[0]["node"]), incident.cause
    sure = [one for one in found if one.trigger.value in ("unknown", *(t["trigger"] for t in true))]
    assert_outages_fit(name, sure)


def assert_outages_fit(name, found):
    measured = [one for truth in truths(name) for one in truth["outages"]]
    for outage in (one for incident in found for one in incident.outages if one.resource == "db"):
        assert outage.end is None or any(fits(outage, one) for one in measured), outage


@pytest.mark.sweep
@pytest.mark.parametrize("name", SAYS)
def test_all_logs(name):
    assert_right(name, build_history(logs(name)).incidents)
    assert_right(name, build_history(without_fractions(logs(name))).incidents)


@pytest.mark.parametrize("log", ["journal", "pacemaker", "corosync"])
@pytest.mark.parametrize("name", SAYS)
def test_one_kind_of_log(name, log):
    found = build_history(only(logs(name), lambda _, origin, __: log in origin)).incidents
    assert_not_wrong(name, found)
    if log != "corosync":
        assert len(found) == len(truths(name))
    if log == "journal":
        assert_right(name, found)


@pytest.mark.parametrize("name", SAYS)
def test_one_node(name):
    for log in logs(name):
        assert_not_wrong(name, build_history([log]).incidents)


@pytest.mark.parametrize("name", SAYS)
def test_without_the_last_seconds_before_a_reset(name):
    boots = {log.node: e.time for log in logs(name) for e in log.events if e.kind == "boot"}
    cut = only(logs(name), lambda node, _, time: not 0.01 < boots.get(node, 0) - time < 15)
    found = build_history(cut).incidents
    assert len(found) == len(truths(name))
    assert_not_wrong(name, found)
    assert_outages_fit(name, found)


@pytest.mark.sweep
@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize("name", ["admin-move", "failed-stop", "migration-threshold", "power-loss"])
def test_wordings_of_other_releases(name, release, tmp_path):
    for path in (INCIDENTS / name).glob("*/*"):
        text = (
            gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
        ).decode()
        for old, new in RELEASES[release]:
            text = re.sub(old, new, text)
        (tmp_path / path.parent.name).mkdir(exist_ok=True)
        (tmp_path / path.parent.name / path.name.removesuffix(".gz")).write_text(text)
    assert_right(name, build_history(read_log_folder(tmp_path)).incidents)


@pytest.mark.parametrize("name", SAYS)
def test_lines_that_are_missing_or_out_of_order(name):
    for seed in range(rounds(2)):
        chance = random.Random(seed)
        damaged = []
        for log in logs(name):
            kept = [one for one in log.events if chance.random() > seed / 8]
            moved = [one._replace(time=one.time + chance.uniform(-seed, seed)) for one in kept]
            damaged.append(log._replace(events=tuple(sorted(moved, key=lambda one: one.time))))
        for incident in build_history(damaged).incidents:
            assert incident.cause
            assert incident.start <= incident.end
            assert all(
                one.earliest_start <= one.latest_start <= (one.end or one.latest_start)
                for one in incident.outages
            )
