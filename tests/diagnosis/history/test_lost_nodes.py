"""Recorded sessions with one fault after another, told from all their logs and from parts."""

import re
from typing import NamedTuple

import pytest

from hadoctor.diagnosis.history.run import build_history

from .test_corpus import logs, only, without_fractions


class Fault(NamedTuple):
    trigger: str
    node: str | None
    says: str
    outage: float | None = None
    """For how long the address did not answer a client."""


CONTROLLER = Fault("daemon-died", "n3", r"^pacemaker-controld on n3 was killed \(signal 9\)$")
PACEMAKERD = Fault("daemon-died", "n3", r"^pacemakerd on n3 was killed \(signal KILL\)$")
COROSYNC = Fault("daemon-died", "n3", "n3 was fenced because corosync on n3 was killed", 0.8)
LOSSY = "n1, n2 and n3 lost contact with each other over the network .* quorum was lost"
SESSIONS = {
    "lost-nodes-2.1": [
        COROSYNC,
        Fault("command", "n2", "because alice ran 'stonith_admin --reboot n2' on n1", 8.4),
        # Its corosync was paused, and no other program logged anything before the reset.
        Fault("went-silent", "n3", "its log ends without a reason", 0.8),
        Fault("cut-off", "n2", "n2 was fenced .* when alice ran 'ip link set eth0 down'", 7.4),
        Fault("went-silent", None, "n1 and n2 stopped at the same time.* quorum was lost", 13.0),
        CONTROLLER,
        PACEMAKERD,
        Fault("cut-off", None, LOSSY, 18.4),
        Fault("shut-down", "n3", "n3 was rebooted .* after alice ran 'systemctl reboot'", 0.4),
    ],
    "lost-nodes-3.0": [
        Fault("went-silent", "n3", "n3 was fenced .* its log ends without a reason", 7.6),
        Fault("shut-down", "n2", "n2 was rebooted .* after alice ran 'systemctl reboot'", 0.4),
        Fault("cut-off", "n3", "n3 was fenced .* when alice ran 'iptables -I INPUT", 1.4),
        # Only its outgoing packets were lost.
        Fault("cut-off", "n2", "n2 was fenced because it was alive but cut off", 0.7),
        CONTROLLER,
        PACEMAKERD,
        COROSYNC,
        Fault("cut-off", None, LOSSY, 18.2),
        Fault("command", "n3", "because alice ran 'stonith_admin --reboot n3' on n1", 7.3),
    ],
    "two-nodes": [
        # Its corosync was paused, too.
        Fault("went-silent", "n1", "n1 was fenced .* its log ends without a reason", 0.8),
        Fault("went-silent", "n2", "n2 was fenced .* its log ends without a reason", 6.9),
        Fault("command", "n1", "because alice ran 'stonith_admin --reboot n1' on n2", 6.8),
        # Fencing was disabled.
        Fault("cut-off", None, r"\(split brain\); 'vip' and 'app' were restarted on n1", 0.4),
    ],
    "quorum-device": [
        Fault("cut-off", None, "n1 and n2 could not reach the quorum device; no node was lost"),
        Fault("cut-off", "n2", "n2 was fenced .* did not get the vote of the quorum device"),
        Fault(
            "went-silent", "n2", "n1 lost quorum, because the quorum device was unreachable", 25.5
        ),
    ],
    "sbd": [Fault("cut-off", "n3", "n3 was fenced because it was alive but cut off", 11.3)],
    "systemd-resource": [
        Fault("cut-off", None, "link 0 between n1 and n2 went down; no node was lost"),
        Fault("failure", "n2", r"not running on n2, .* shop.service ended \(killed, 9/KILL\)"),
        Fault("command", "n2", "'shop' was stopped on n2 because alice ran .* Stopped"),
        Fault("failure", "n2", "^the start of 'shop' on n2 timed out after 6 s"),
    ],
}


@pytest.mark.sweep
@pytest.mark.parametrize("name", SESSIONS)
@pytest.mark.parametrize("stamps", [list, without_fractions])
def test_each_fault_is_told_with_its_outage(name, stamps):
    found = build_history(stamps(logs(name))).incidents
    for incident, fault in zip(found, SESSIONS[name], strict=True):
        assert re.search(fault.says, incident.cause), incident.cause
        assert (incident.trigger.value, incident.node) == fault[:2]
        outages = [one for one in incident.outages if one.resource == "vip"]
        assert len(outages) == (fault.outage is not None), incident.cause
        for one in outages:
            assert (
                one.end - one.latest_start - 2 <= fault.outage <= one.end - one.earliest_start + 2
            )


@pytest.mark.sweep
@pytest.mark.parametrize("name", SESSIONS)
@pytest.mark.parametrize("part", ["journal", "pacemaker", "corosync", "n1/", "n2/", "n3/"])
def test_no_wrong_cause_from_a_part_of_the_logs(name, part):
    starts = [one.start for one in build_history(logs(name)).incidents]
    some = [
        log for log in only(logs(name), lambda _, origin, __: part in origin) if log.covered_periods
    ]
    for incident in build_history(some).incidents:
        if incident.trigger.value in ("unknown", "went-silent"):
            assert incident.open_questions
            continue
        nearest = min(starts, key=lambda time: abs(time - incident.start))
        fault = SESSIONS[name][starts.index(nearest)]
        assert incident.trigger.value == fault.trigger, incident.cause
        # A fault of several nodes looks like its own to each of them.
        assert incident.node in (fault.node or part.rstrip("/"), None), incident.cause


def test_daemons_that_exit_without_corosync_are_not_the_cause():
    found = build_history(only(logs("lost-nodes-2.1"), lambda _, origin, __: "pacemaker" in origin))
    assert found.incidents[0].cause == "n3 was fenced because corosync on n3 exited unexpectedly"
