"""The reason among the last lines of a program."""

import pytest

from hadoctor.facts.logs.quoting import quote_best_line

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
