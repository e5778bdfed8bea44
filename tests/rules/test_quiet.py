"""Harmless settings are info findings, which the default report hides; harmful ones are not."""

from __future__ import annotations

import pytest

from hadoctor.engine.registry import find_rule
from hadoctor.finding import Severity
from hadoctor.rule import Rule
from tests.examples import check

NODES = """\
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: a
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        name: b
        nodeid: 2
    }
}
"""


def rule(code: str) -> Rule:
    found = find_rule(code)
    assert found is not None
    return found


@pytest.mark.parametrize(
    ("code", "target", "totem", "severity"),
    [
        ("NET002", "2.4", "interface {\n bindnetaddr: 10.0.0.0\n}", Severity.INFO),
        ("COR005", "3.1", "interface {\n Bindnetaddr: 10.0.0.0\n}", Severity.INFO),
        ("COR005", "3.1", "interface {\n Mcastport: 5407\n}", Severity.WARNING),
        ("TOT018", "3.1", "downcheck: 250", Severity.INFO),
        ("TOT018", "3.1", "hold: 100", Severity.WARNING),
        ("SEC012", "2.4", "crypto_cipher: aes256\ncrypto_hash: sha1", Severity.INFO),
        ("SEC012", "2.4", "crypto_cipher: aes256\ncrypto_hash: md5", Severity.WARNING),
        ("SEC012", "3.1", "crypto_cipher: aes256\ncrypto_hash: sha1", Severity.WARNING),
    ],
)
def test_corosync(code: str, target: str, totem: str, severity: Severity) -> None:
    text = f"totem {{\nversion: 2\n{totem}\n}}\n{NODES}"
    (found,) = check(text, target=target, rules=(rule(code),)).findings
    assert found.severity is severity


@pytest.mark.parametrize(
    ("interval", "severity"), [("2s", Severity.INFO), ("200ms", Severity.WARNING)]
)
def test_short_monitor_intervals(interval: str, severity: Severity) -> None:
    text = f"primitive db pgsql op monitor interval={interval} timeout=60s"
    (found,) = check(text, name="db.crm", rules=(rule("OPS008"),)).findings
    assert found.severity is severity


@pytest.mark.parametrize(
    ("code", "end", "severity"),
    [
        ("PCM024", "commit", Severity.INFO),
        ("PCM011", "", Severity.ERROR),
    ],
)
def test_scripts_for_the_crm_shell(code: str, end: str, severity: Severity) -> None:
    """`crm configure < FILE` accepts what `crm configure load` rejects."""
    text = f"property stonith-enabled=true\nproperty no-quorum-policy=stop\n{end}\n"
    (found,) = check(text, name="web.crm", rules=(rule(code),)).findings
    assert found.severity is severity


@pytest.mark.parametrize(
    ("consensus", "severity"), [(5600, Severity.INFO), (2000, Severity.WARNING)]
)
def test_consensus(consensus: int, severity: Severity) -> None:
    """The token timeout is 5650 ms with three nodes."""
    third = "nodelist {\n node {\n ring0_addr: 10.0.0.3\n name: c\n nodeid: 3\n }"
    nodes = NODES.replace("nodelist {", third)
    text = f"totem {{\nversion: 2\ntoken: 5000\nconsensus: {consensus}\n}}\n{nodes}"
    (found,) = check(text, rules=(rule("TOT017"),)).findings
    assert found.severity is severity


@pytest.mark.parametrize(
    ("members", "severity"), [("db vip ascs", Severity.INFO), ("db ascs vip", Severity.WARNING)]
)
def test_services_before_their_address(members: str, severity: Severity) -> None:
    text = (
        "primitive db pgsql\nprimitive ascs SAPInstance\nprimitive vip IPaddr2 params ip=10.0.0.9\n"
    )
    report = check(f"{text}group all {members}\n", name="sap.crm", rules=(rule("CON164"),))
    assert [one.severity for one in report.findings] == [severity]
