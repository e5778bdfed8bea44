"""How a file of Proxmox VE is recognized, and the advice that differs there."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Facts
from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF, Proxmox
from hadoctor.facts.subject import Subject
from hadoctor.finding import Finding
from hadoctor.model.corosync import Corosync
from hadoctor.target import Targets
from tests.collect.probe.worlds import CONF as TWO_NODES
from tests.examples import check, codes
from tests.rules.cases import load_base

TEXT = (TWO_NODES + "quorum {\n    provider: corosync_votequorum\n}\n").encode()
FILE = FileState(PROXMOX_CONF, "file", 0o640, "root", "www-data")


def findings(path: str, files: ClusterFiles) -> list[Finding]:
    subject = from_bytes(path, TEXT, Targets())
    assert isinstance(subject, Subject)
    facts = subject.facts.merged(Facts({ClusterFiles: files}))
    (rule,) = (one for one in select_rules(("QUO001",), ()).of("corosync") if one.code == "QUO001")
    found = rule.check(facts.get(Corosync), facts.get(Proxmox))
    return [one for one in found if isinstance(one, Finding)]


@pytest.mark.parametrize(
    ("path", "files", "edits"),
    [
        ("corosync.conf", ClusterFiles(), True),
        ("corosync.conf", ClusterFiles((FILE,)), False),
        (PROXMOX_CONF, ClusterFiles(), False),
        (f"backup{PROXMOX_CONF}", ClusterFiles(), False),
    ],
)
def test_two_nodes(path: str, files: ClusterFiles, edits: bool) -> None:
    (finding,) = findings(path, files)
    assert finding.fix is not None
    assert bool(finding.fix.edits) is edits
    assert finding.fix.title.endswith("two_node: 1" if edits else "pvecm qdevice setup ADDRESS")


def test_a_file_is_recognized_by_its_layout() -> None:
    (found,) = (one for one in check(load_base("proxmox").text).findings if one.code == "QUO001")
    assert found.finding.fix.edits == ()


def test_on_a_node_the_host_decides() -> None:
    facts = from_bytes("corosync.conf", load_base("proxmox").text.encode(), Targets()).facts
    assert facts.get(Proxmox).present
    assert not facts.merged(Facts({ClusterFiles: ClusterFiles()})).get(Proxmox).present


@pytest.mark.parametrize(
    "line", ["quorum_votes: 1", "secauth: on", "ip_version: ipv4-6", "debug: off"]
)
def test_a_similar_file_is_not_enough(line) -> None:
    text = load_base("proxmox").text.replace("config_version: 3", "")
    assert "COR130" in codes(check(text))
    assert "COR130" not in codes(check(text.replace(line, "")))


@pytest.mark.parametrize(
    ("old", "new", "code"),
    [
        ("config_version: 3", "# config_version: 2\n  config_version: 3", "COR130"),
        ("config_version: 3", "config_version: 0", "COR130"),
        ("homelab", "home lab", "COR131"),
        ("quorum {", "quorum{", "COR131"),
        ("quorum {", "logging {\n}\nquorum {", "COR131"),
    ],
)
def test_edits_that_only_proxmox_minds(old, new, code) -> None:
    report = check(load_base("proxmox").text.replace(old, new))
    assert code in codes(report)
    assert not any(one.finding.blocks for one in report.findings)


def test_no_missing_line_brings_advice_for_pacemaker() -> None:
    lines = load_base("proxmox").text.splitlines(keepends=True)
    for number in range(len(lines)):
        for one in check("".join(lines[:number] + lines[number + 1 :]), name=PROXMOX_CONF).findings:
            found = one.finding
            assert "pacemaker" not in f"{found.why} {found.fix and found.fix.title}".lower()


@pytest.mark.parametrize(
    ("nodes", "setting", "advice"),
    [
        (28, "", None),
        (30, "", "set token_coefficient: 125"),
        (39, "token_coefficient: 125", None),
        (39, "token: 20000", "lower token, token_coefficient or consensus"),
    ],
)
def test_large_clusters_and_the_watchdog(nodes: int, setting: str, advice: str | None) -> None:
    text = load_base("proxmox").text.replace("totem {", f"totem {{\n  {setting}")
    more = "".join(
        f"  node {{\n    name: n{n}\n    nodeid: {n}\n    quorum_votes: 1\n    ring0_addr: 10.0.0.{n}\n  }}\n"
        for n in range(100 + text.count("nodeid"), 100 + nodes)
    )
    report = check(text.replace("nodelist {\n", f"nodelist {{\n{more}"), name=PROXMOX_CONF)
    found = [one.finding.fix.title for one in report.findings if one.code == "TOT130"]
    assert found == ([advice] if advice else [])
