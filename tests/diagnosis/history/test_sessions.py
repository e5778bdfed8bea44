"""Recorded sessions in which one thing was done after another, a few seconds apart."""

import re

import pytest

from hadoctor.diagnosis.history.run import build_history

from .test_corpus import logs, without_fractions

SESSIONS = {
    "many-changes": [
        # Not incidents: the set-up, the end of the standby, a cleanup, new constraints, a ticket.
        ("command", "n2", "'pg' was promoted on n1 instead of n2.* someone put n2 in standby"),
        ("command", "n1", "'www' was restarted on n1 because someone changed passwd on 'www'"),
        ("command", "n1", "'www' was restarted on n1 because someone changed passwd on 'www'"),
        (
            "failure",
            "n1",
            "not running on n1\\. Then the start of 'www' on n1 failed.*disk is full",
        ),
        (
            "failure",
            "n1",
            "'pg' was found not running on n1; 'pg' was promoted on n2 instead of n1",
        ),
        ("command", "n1", "were stopped on n2 because someone set target-role=Stopped on 'shop'"),
        ("policy", "n2", "'vm' migrated live .* pingd of n2 changed from 1000 to 0"),
        ("policy", None, "'vm' was stopped on n1 because the ticket 'site' was revoked"),
        (
            "command",
            "n2",
            "from n1 to n2 because someone added the constraint 'cli-ban-shop-on-n1'",
        ),
        ("policy", None, "from n2 to n1, probably because a time-based rule"),
        ("failure", "n1", "n1 was fenced because the stop of 'fs' on n1 failed.*'cli-prefer-shop'"),
    ],
    "failbacks": [
        ("command", "n1", "from n2 to n1.* added the constraint 'location-shop-n1-5000'"),
        ("failure", "n1", "'www' reached its migration-threshold.*from n1 to n2 and back"),
        # It was killed in maintenance mode.
        ("failure", "n1", "'www' was found not running on n1"),
        ("command", "n1", "someone set target-role=stopped on 'www'"),
        ("command", "n1", "from n1 to n2 because someone added the constraint 'cli-prefer-web'"),
        ("command", "n1", "from n2 to n1 because someone added the constraint 'cli-prefer-web'"),
        ("failure", None, "'vm' was found running on 2 nodes"),
        ("shut-down", "n1", "from n1 to n2 and back"),
        ("went-silent", "n2", "n2 was fenced"),
        ("shut-down", None, "stopped on n1 and n2"),
    ],
}


@pytest.mark.sweep
@pytest.mark.parametrize("name", SESSIONS)
@pytest.mark.parametrize("stamps", [list, without_fractions])
def test_each_step_is_told(name, stamps):
    found = build_history(stamps(logs(name))).incidents
    for incident, (trigger, node, says) in zip(found, SESSIONS[name], strict=True):
        assert re.search(says, incident.cause), incident.cause
        assert (incident.trigger.value, incident.node) == (trigger, node)


@pytest.mark.parametrize("name", SESSIONS)
def test_no_wrong_cause_without_the_lines_that_the_journal_lacks(name):
    noticed = [
        log._replace(events=tuple(one for one in log.events if "\tinfo:" not in one.line))
        for log in logs(name)
    ]
    for incident, (trigger, node, _) in zip(
        build_history(noticed).incidents, SESSIONS[name], strict=True
    ):
        assert incident.trigger.value in (trigger, "unknown"), incident.cause
        assert incident.node in (node, None), incident.cause


def test_without_the_dc_a_return_is_not_taken_for_a_restart():
    found = build_history(logs("many-changes")[:1]).incidents
    assert [one.cause.split()[0] for one in found if "restarted" in one.cause] == [
        "'www'",
        "'www'",
        "'pg'",
    ]
    assert any("ticket" in one.cause for one in found)


def test_changed_passwords_are_masked():
    assert "passwd" in repr(logs("many-changes"))
    assert "hunter" not in repr(logs("many-changes"))
