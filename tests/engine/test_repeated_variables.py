"""One variable for two nodes is a mistake, whatever it holds."""

import pytest

import hadoctor

CONF = """totem {
    version: 2
}
nodelist {
    node {
        ring0_addr: ADDRESS1
        name: web1
        nodeid: NUMBER1
    }
BETWEEN
    node {
        ring0_addr: ADDRESS2
        name: web2
        nodeid: NUMBER2
    }
}
"""


def duplicates(suffix, addresses=("10.0.0.1", "10.0.0.2"), nodeids=("1", "2"), between=""):
    text = CONF.replace("BETWEEN", between)
    for number, address, nodeid in zip("12", addresses, nodeids, strict=True):
        text = text.replace(f"ADDRESS{number}", address).replace(f"NUMBER{number}", nodeid)
    if suffix == "sh":
        text = f"#!/bin/bash\ncat >/etc/corosync/corosync.conf <<END\n{text}END\n"
    findings = hadoctor.check(text=text, name=f"corosync.conf.{suffix}").findings
    return [
        (item.code, item.finding.message) for item in findings if item.code in ("COR010", "COR023")
    ]


@pytest.mark.parametrize(
    ("suffix", "values"),
    [("j2", ("{{a}}", "{{ a }}")), ("erb", ("<%= @a %>", "<%= @a %>")), ("sh", ("$A", "${A}"))],
)
def test_one_variable_for_two_nodes(suffix, values):
    message = f"two nodes get this value from the same variable: {values[1]}"
    assert duplicates(suffix, addresses=values) == [("COR010", message)]
    assert duplicates(suffix, nodeids=values) == [("COR023", message)]


@pytest.mark.parametrize(
    ("suffix", "values", "between"),
    [
        ("j2", ("{{ a }}", "{{ b }}"), ""),
        ("j2", ("{{ a }}", "{{ a }}"), "{% set a = b %}"),
        ("j2", ("{{ a.pop() }}", "{{ a.pop() }}"), ""),
        ("j2", ("<VALUE>", "<VALUE>"), ""),
        ("erb", ("<%= @a %>", "<%= @a %>"), "<% @a = @b %>"),
        ("sh", ("$RANDOM", "$RANDOM"), ""),
        ("sh", ("$A", "$A"), "END\nread A\ncat >>/etc/corosync/corosync.conf <<END"),
    ],
)
def test_values_that_may_differ(suffix, values, between):
    assert duplicates(suffix, addresses=values, nodeids=values, between=between) == []
