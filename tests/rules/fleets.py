"""Several corosync.conf files in one run, and their findings."""

from __future__ import annotations

import io
import re

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.engine import Report
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.report import human
from hadoctor.target import COROSYNC_TARGETS, Targets

ACROSS = ("CLU001", "CLU003", "CLU014", "CLU015", "CLU016")
TEXT = """\
totem {{
    version: 2
    {name}
    {totem}
}}
nodelist {{
{nodes}
}}
quorum {{
    provider: corosync_votequorum
    {quorum}
}}
"""
NODE = "    node {{\n        ring0_addr: {0}\n        name: {1}\n        nodeid: {2}\n    }}"


def conf(
    name: str, *addresses: str, totem: str = "", quorum: str = "", prefix: str | None = None
) -> str:
    before = name if prefix is None else prefix
    nodes = [NODE.format(a, f"{before}{n}", n) for n, a in enumerate(addresses, 1)]
    named = f"cluster_name: {name}" if name else ""
    return TEXT.format(name=named, totem=totem, nodes="\n".join(nodes), quorum=quorum)


def report_on(*texts: str, target: str = "3.1", settings: Settings | None = None) -> Report:
    given = [
        from_bytes(f"{n}/corosync.conf", text.encode(), Targets(COROSYNC_TARGETS[target]))
        for n, text in enumerate(texts)
    ]
    report = run(given, select_rules(), Targets(COROSYNC_TARGETS[target]), settings or Settings())
    assert not report.broken
    return report


def found(report: Report, *codes: str) -> list[tuple[str, str, list[str]]]:
    """Code, place and further places of the findings about several files."""
    return [
        (r.code, r.finding.at.source.name, [n.at.source.name for n in r.finding.notes])
        for r in report.findings
        if r.code in (codes or ACROSS)
    ]


def differences(report: Report) -> list[set[str]]:
    """The option and the values in each CLU001 finding, whatever its wording."""
    pattern = r"[a-z_]+(?:\.\w+)+(?= )|(?<=')[^' ]+(?=')"
    return [
        set(re.findall(pattern, r.finding.message)) for r in report.findings if r.code == "CLU001"
    ]


NET = "device {\n model: net\n votes: 1\n net {\n host: q\n }\n }"
SHOP = conf("shop", "10.0.0.1", "10.0.0.2")
WEB = conf("web", "10.0.1.1", "10.0.1.2")


def summary(report: Report) -> str:
    stream = io.StringIO()
    human.render(report, stream)
    return next(line for line in stream.getvalue().splitlines() if "target:" in line)
