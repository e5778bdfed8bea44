"""The reason among the last lines of a program."""

import pytest

from hadoctor.facts.logs.events import agent_timeout_lines, quote_best_line
from hadoctor.facts.logs.records import Record

SCHEDULING = (
    "corosync:   [MAIN  ] Could not set SCHED_RR at priority 99: Operation not permitted (1)"
)


@pytest.mark.parametrize(
    ("lines", "said"),
    [
        (
            ("corosync:   [KNET  ] Unable to load nss lib", "Can't start"),
            '"Unable to load nss lib"',
        ),
        (("raise error(msg)", "OSError: in use"), '"OSError: in use"'),
        (("pacemakerd: notice: 1 failure", "pacemaker-controld:  crit: fenced"), '"fenced"'),
        (("fence_x[5] stderr: [ 2026-01-02 09:41:35,457 ERROR: no plug ]",), '"no plug"'),
        ((SCHEDULING, "loading", "expired"), '"expired"'),
        ((SCHEDULING,), ""),
        (("error " * 100,), '"' + "error " * 26 + '…"'),
    ],
)
def test_the_most_telling_line_is_quoted(lines, said):
    assert quote_best_line(lines) == said


def test_an_agent_that_timed_out_is_found_by_its_process():
    lines = (
        "pgsql(db)[5]: ERROR: the probe before it",
        *["pgsql(db)[7]: WARNING: no password supplied"] * 2,
        "pacemaker-execd [72] (async_action_complete) info: db_start_0[7] timed out after 12000ms",
        "pgsql(db)[9]: ERROR: the stop that follows",
    )
    records = [Record(1, line) for line in lines]
    assert agent_timeout_lines(records, "db", "start") == ("no password supplied",)
    assert agent_timeout_lines(records, "db", "stop") == ()
