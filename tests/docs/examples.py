"""The files that commands in the manual name, and the values of their placeholders."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

from tests.diagnosis.recorded import recorded
from tests.lab.cluster_files import corosync_conf
from tests.lab.plan import Plan

from .pages import ROOT

FILES = {
    "corosync.conf": "readme/corosync.conf",
    "old": "readme/corosync.conf",
    "cib.xml": "why/ban-and-standby.xml",
    "cluster.crm": "manual/cluster.crm",
    "old.crm": "manual/cluster.crm",
    "change.sh": "manual/change.sh",
    "setup.sh": "pcs/scripts/nfs.sh",
    "node1.json": "released/facts/n1.json",
    "node2.json": "released/facts/n2.json",
    "facts": "released/facts",
    "good": "released/facts",
    "today": "released/facts",
    "report.tar.bz2": "bundles/fenced-crmsh4.tar.xz",
    "sosreport-node1.tar.xz": "bundles/fenced-sos1.tar.xz",
    "sosreport-node2.tar.xz": "bundles/fenced-sos2.tar.xz",
    "logs": "incidents/corosync-paused",
    "ticket.txt": "pasted/lab-node-cut-off/paste.txt",
    "web.toml": "descriptions/drbd_postgresql.toml",
}
"""By the name in the manual, the path in fixtures/."""

TEXTS = {
    "old.conf": corosync_conf(Plan()),
    "new.conf": corosync_conf(Plan(token=5000)),
    "new.crm": (ROOT / "fixtures" / FILES["old.crm"]).read_text().replace(".2.10 ", ".2.11 "),
}

PASTED = ROOT / "fixtures" / FILES["ticket.txt"]
"""What the reader pastes if a command waits for it."""

VALUES = {
    "AGENT": "IPaddr2",
    "BUNDLE": "report.tar.bz2",
    "CHANGE": "change.sh",
    "CODE": "TOT001",
    "FILE": "corosync.conf",
    "FILE.toml": "web.toml",
    "FOLDER": "facts",
    "FORMAT": "json",
    "NAME": "web",
    "NODE": "n1",
    "OPTION": "totem.token",
    "PATH": "corosync.conf",
    "diagnose FILE": "ticket.txt",
    "test FOLDER": "ha-rules",
    "trust FILE": "hadoctor.toml",
}
"""A key may begin with the word before the placeholder."""


def filled(line: str) -> str:
    """A synopsis as a command, with all its optional parts."""

    def value(match: re.Match[str]) -> str:
        before = line[: match.start()].split()[-1]
        return VALUES.get(f"{before} {match[0]}", VALUES.get(match[0], match[0]))

    line = re.sub(r"(?<=[A-Z\]])(…|\.\.\.)", "", line).replace("[", "").replace("]", "")
    return re.sub(r"(?<=[ =])[A-Z]{2,}(\.toml)?\b", value, line)


def provide(line: str, folder: Path) -> None:
    """Puts the examples that a line names into the folder, unless they are there or it writes them."""
    # A search of the folder must find something.
    line = re.sub(r"check \.(?!\S)", "check corosync.conf", line)
    written = re.findall(r"(?:> ?| -o )([\w.-]+)", line)
    for word in re.findall(r"[\w./-]+", line):
        first, _, rest = word.partition("/")
        name, source = first, FILES.get(first)
        if first == "fixtures":
            source = rest.partition("/")[0]
            name = f"fixtures/{source}"
        if first == "recorded":
            _record(rest.partition("/")[0], folder / first)
        elif name in written or (folder / name).exists():
            continue
        elif name in TEXTS:
            (folder / name).write_text(TEXTS[name])
        elif source:
            copy = shutil.copytree if (ROOT / "fixtures" / source).is_dir() else shutil.copy
            copy(ROOT / "fixtures" / source, folder / name)


def _record(fault: str, folder: Path) -> None:
    """recorded/FAULT has the saved facts of fixtures/clusters/FAULT.json, a file for each node."""
    (folder / fault).mkdir(parents=True, exist_ok=True)
    for node, facts in recorded(fault).items():
        (folder / fault / f"{node}.json").write_text(json.dumps(facts))
