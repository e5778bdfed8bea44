"""What corosync logs about its own pauses beats a guess about the network."""

import pytest

from hadoctor.engine.registry import rule_of
from hadoctor.facts import Unknown
from hadoctor.facts.node.log import Log, Symptom

NOW = 10000.0


def log_with_pause(seconds_ago, *other_kinds):
    time = NOW - seconds_ago
    others = (Symptom(kind, 50, kind, "journalctl", NOW - 60, NOW) for kind in other_kinds)
    pause = Symptom("not-scheduled", 1, "not scheduled", "journalctl", time, time)
    return Log(now=NOW, symptoms=(pause, *others))


def test_one_pause_is_reported():
    (finding,) = rule_of("RUN036").check(log_with_pause(5), Unknown("not asked"))
    assert "starved of CPU time" in finding.message


@pytest.mark.parametrize(("seconds_ago", "reason"), [(2, "not scheduled"), (500, "cables")])
def test_only_a_pause_at_that_time_explains_a_broken_ring(seconds_ago, reason):
    log = log_with_pause(seconds_ago, "node-lost", "retransmits", "link-flaps")
    (finding,) = rule_of("RUN015").check(log)
    assert reason in finding.why
