"""The line that says why an action failed, and the advice that follows from it."""

import pytest

from hadoctor.facts.logs.headline import choose_headline
from hadoctor.facts.logs.remedies import advice_for_service_error
from tests.patience import ends

MYSQL = "MySQL server failed to start (pid=7) (rc=0), please check your installation"
DEVICE = "Couldn't find device [/dev/sdx]. Expected /dev/??? to exist"
EXPIRED = "the licence has expired"


@pytest.mark.parametrize(
    ("logged", "reason", "line", "is_specific"),
    [
        ([EXPIRED], MYSQL, EXPIRED, True),
        ([MYSQL, EXPIRED], "", EXPIRED, True),
        (["Failed to start shop"], EXPIRED, EXPIRED, True),
        (["shop start failed", "retrying", EXPIRED], "", EXPIRED, True),
        (["Failed to start shop: bad key", EXPIRED], "", "Failed to start shop: bad key", True),
        (["iscsi login failed", DEVICE], "", "iscsi login failed", True),
        (["the disk is slow", DEVICE], "", DEVICE, True),
        (["blkid: no such file"], DEVICE, DEVICE, True),
        (["Failed to select from app.orders", EXPIRED], "", EXPIRED, True),
        (["Failed to select from app.orders"], MYSQL, "Failed to select from app.orders", True),
        ([], MYSQL, MYSQL, False),
    ],
)
def test_the_first_specific_error_is_chosen(logged, reason, line, is_specific):
    headline = choose_headline(logged, reason, "a", "n1")
    assert (headline.line, headline.is_specific) == (line, is_specific)


def test_the_state_of_a_unit_is_not_a_headline():
    assert choose_headline([], "failed", "a", "n1") is None


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("InnoDB: Error number 28 means 'No space left on device'", "df -h"),
        ("InnoDB: preallocating 12582912 bytes for file ./ibtmp1 failed with error 28", "df -h"),
        ("semget failed: No space left on device", ""),
        ("the peer sent error 280", ""),
        (
            "Binding [/etc/haproxy/haproxy.cfg:10] for frontend GLOBAL: cannot bind UNIX socket"
            " (No such file or directory) [/run/haproxy/admin.sock]",
            "the directory /run/haproxy exists",
        ),
        (
            "Binding [/etc/haproxy/haproxy.cfg:31] for frontend shop: cannot bind socket"
            " (Address already in use) for [0.0.0.0:80]",
            "ss -tlnp",
        ),
        ("parsing [/etc/haproxy/haproxy.cfg:10] : unknown keyword 'balanse'", "correct line 10"),
        ('open() "/etc/nginx/a.conf" failed (2: No such file or directory)', "/etc/nginx/a.conf"),
        ('could not open file "/srv/pg/a.conf": Permission denied', "namei -l /srv/pg/a.conf"),
        ("File '/srv/db/a' not found (Errcode: 13 \"Permission denied\")", "namei -l /srv/db/a"),
        ('could not read block 0 in file "base/1/2": Input/output error', "dmesg"),
        ("Metadata query for ocf:site:logs failed: Input/output error", ""),
        ("Error performing operation: Input/output error", ""),
        ("mariadbd: unknown variable 'innodb_sise=64M'", "correct or remove 'innodb_sise' in"),
        (EXPIRED, ""),
    ],
)
def test_advice_follows_the_line_and_not_the_exit_reason(line, advice):
    given = choose_headline([line], MYSQL, "a", "n1", by_service=True).advice
    assert advice in given
    assert bool(given) == bool(advice)
    assert ("line 10" in given) == ("line 10" in advice)


@pytest.mark.parametrize("piece", ["a ", "/a", "/", "error ", "a:", "line 1 of /"])
def test_hostile_lines_end(piece):
    with ends():
        choose_headline([piece * 2000], piece * 2000, "a", "n1")
        advice_for_service_error(piece * 2000, "", "n1")
