"""Several clusters in one run that share a name or an address."""

from __future__ import annotations

import pytest

from hadoctor.finding import Severity
from hadoctor.model.address_claims import derived_mcastaddr, multicast_groups
from hadoctor.model.address_clashes import is_globally_unique
from hadoctor.model.corosync import Corosync
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import COROSYNC_TARGETS
from tests.daemon.fixtures import CORPUS
from tests.rules.fleets import NET, conf, found, report_on
from tests.test_corpus import VERDICTS, recorded

UDP = "transport: udp\n interface {{\n linknumber: 0\n mcastaddr: {}\n mcastport: {}\n }}"


@pytest.mark.parametrize("port", [5404, 5405, 5406])
def test_multicast_address_in_two_clusters(port: int) -> None:
    one = conf("shop", "10.0.0.1", totem=UDP.format("239.1.1.1", 5405))
    two = conf("web", "10.0.1.1", totem=UDP.format("239.1.1.1", port))
    assert found(report_on(one, two)) == [("CLU015", "1/corosync.conf", ["0/corosync.conf"])]


@pytest.mark.parametrize(("address", "port"), [("239.1.1.1", 5407), ("239.1.1.2", 5405)])
def test_multicast_apart(address: str, port: int) -> None:
    one = conf("shop", "10.0.0.1", totem=UDP.format("239.1.1.1", 5405))
    two = conf("web", "10.0.1.1", totem=UDP.format(address, port))
    assert not found(report_on(one, two))
    assert not found(report_on(one, two.replace("transport: udp", "transport: knet")))


def test_multicast_address_derived_from_the_name() -> None:
    # `ab` and `b`-something: ord('a') * 2 + ord('b') == ord('b') * 2 + ord('`').
    one, two = (
        conf(name, f"10.0.{n}.1", totem="transport: udp") for n, name in enumerate(("ab", "b`"))
    )
    report = report_on(one, two)
    assert found(report) == [("CLU015", "1/corosync.conf", ["0/corosync.conf"])]
    assert "derived from the name" in next(
        r.finding.message for r in report.findings if r.code == "CLU015"
    )


def test_derived_addresses_are_those_of_the_daemon() -> None:
    looked = 0
    for target, name in VERDICTS.items():
        for row in recorded(name):
            theirs = {
                (value, row["cmap"][path.replace("mcastaddr", "mcastport")])
                for path, value in (row.get("cmap") or {}).items()
                if path.startswith("totem.interface.") and path.endswith(".mcastaddr")
            }
            data = (CORPUS / row["file"]).read_bytes()
            file = Corosync(
                parse(Source(row["file"], data), COROSYNC_TARGETS[target]), COROSYNC_TARGETS[target]
            )
            if row["started"] and file.transport == "udp":
                looked += 1
                assert {(str(g.address), g.port) for g in multicast_groups(file)} == theirs, row[
                    "file"
                ]
    assert looked > 50
    assert str(derived_mcastaddr("x", 0, 4)) == "239.192.0.120"
    assert str(derived_mcastaddr("x", 0, 6)) == "ff15::78"
    assert derived_mcastaddr("\xe4", 0, 4) is None


@pytest.mark.parametrize(
    ("totem", "quorum", "severity"),
    [
        ("", "", Severity.INFO),
        ("", NET, Severity.WARNING),
        ("transport: udp\n interface {\n mcastport: %d\n }", "", Severity.WARNING),
    ],
)
def test_one_name_for_two_clusters(totem: str, quorum: str, severity: Severity) -> None:
    texts = [
        conf(
            "ha",
            f"10.0.{n}.1",
            prefix=f"node{n}x",
            totem=totem % (5405 + 10 * n) if totem else "",
            quorum=quorum,
        )
        for n in (0, 1)
    ]
    report = report_on(*texts)
    assert found(report) == [("CLU016", "1/corosync.conf", ["0/corosync.conf"])]
    assert [r.severity for r in report.findings if r.code == "CLU016"] == [severity]


def test_the_same_name_and_derived_address_is_said_once() -> None:
    texts = [conf("ha", f"10.0.{n}.1", prefix=f"n{n}x", totem="transport: udp") for n in (0, 1)]
    assert [code for code, _, _ in found(report_on(*texts))] == ["CLU015"]


@pytest.mark.parametrize(
    ("address", "other", "severity"),
    [
        ("10.0.0.1", "", Severity.WARNING),
        ("192.0.2.1", "", Severity.WARNING),
        ("fd00::1", "", Severity.WARNING),
        ("8.8.8.8", "", Severity.ERROR),
        ("8.8.8.8", "interface {\n linknumber: 0\n mcastport: 5500\n }", Severity.WARNING),
        ("127.0.0.1", "", None),
        ("node1", "", None),
    ],
)
def test_address_in_two_clusters(address: str, other: str, severity: Severity | None) -> None:
    report = report_on(conf("shop", address), conf("web", address, totem=other))
    assert [r.severity for r in report.findings if r.code == "CLU014"] == (
        [severity] if severity else []
    )
    if severity:
        assert found(report) == [("CLU014", "1/corosync.conf", ["0/corosync.conf"])]


def test_the_same_hosts_in_two_clusters() -> None:
    texts = [conf(name, "10.0.0.1", "10.0.0.2", prefix="node") for name in ("shop", "web")]
    report = report_on(*texts)
    assert [r.severity for r in report.findings if r.code == "CLU014"] == [Severity.ERROR]


def test_what_is_private() -> None:
    from hadoctor.model.address import IpLiteral
    from hadoctor.model.address import parse as read

    for text, is_unique in (("172.32.0.1", True), ("172.31.0.1", False), ("2001:db9::1", True)):
        parsed = read(text)
        assert isinstance(parsed, IpLiteral)
        assert is_globally_unique(parsed) is is_unique
