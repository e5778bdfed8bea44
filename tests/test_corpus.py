"""For every file of the corpus and every release, our verdict and map are equal to those recorded
from the real daemon."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest

from hadoctor.generate.conversion.corosync import cmap
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import COROSYNC_TARGETS
from tests.daemon.fixtures import CORPUS
from tests.differential.agreement import loads, needs_the_node, starts
from tests.examples import check, codes

VERDICTS = {
    "2.4": "verdicts-2.4.jsonl",
    "3.0": "verdicts-3.0.jsonl",
    "3.1": "verdicts.jsonl",
    "next": "verdicts-next.jsonl",
}
# Keys that the daemon adds to its map, or replaces there when it starts.
ADDED = re.compile(
    r"nodelist\.local_node_pos|config\..*|resources\.watchdog_timeout"
    r"|totem\.interface\.\d+\.(bindnetaddr|mcastaddr|mcastport)|nodelist\.node\.\d+\.nodeid"
)
# The default of the daemon's own monitor replaces it; the recording left it out.
DROPPED = re.compile(r"resources\.system\.\w+\.poll_period")
# 3.1 means 3.1.7; releases from 3.1.8 or 3.1.10 on read these files differently.
CHANGED_SINCE = {
    "ver-nbsp-latin1.conf": "0xA0 is a blank",
    "ver-empty-key.conf": "an empty key is refused",
    "ver-ip-dscp-ef.conf": "ip_dscp has a type",
    "odd-ip-dscp-317.conf": "ip_dscp has a type",
    "ver-pong-count-512.conf": "a bad pong count is fatal",
    "odd-sctp.conf": "sctp without support in the kernel is fatal",
    "odd-node-subsection.conf": "a section in a node keeps the node",
    "odd-rrp-mode-garbage.conf": "rrp timers are unknown keys",
    "bad-logger-subsys-nested.conf": "a section in logger_subsys is an ordinary one",
}


# The recorded `-t` applies to another node than the first: with all addresses local, the daemon
# considered itself the node whose IPv6 address came last. On the first node, it rejects the file.
OTHER_NODE = {("3.0", "bad-nodeid-missing-knet.conf")}


def recorded(name: str) -> Iterator[dict[str, Any]]:
    with (CORPUS / name).open(encoding="utf-8") as lines:
        for line in lines:
            yield json.loads(line)


CASES = [
    pytest.param(target, row, id=f"{target}-{row['file']}")
    for target, name in VERDICTS.items()
    for row in recorded(name)
]


@pytest.mark.sweep
@pytest.mark.parametrize(("target", "row"), CASES)
def test_verdict(target: str, row: dict[str, Any]) -> None:
    report = as_loaded(row["file"], target)
    assert not report.broken
    assert not report.unreadable
    if (target, row["file"]) in OTHER_NODE:
        assert not loads(report)
        return
    agree(report, row)


@pytest.mark.sweep
@pytest.mark.parametrize("row", list(recorded("verdicts-3.1.10.jsonl")), ids=lambda r: r["file"])
def test_verdict_of_a_later_patch_release(row: dict[str, Any]) -> None:
    if row["file"] in CHANGED_SINCE:
        pytest.skip(CHANGED_SINCE[row["file"]])
    agree(as_loaded(row["file"]), row)


def as_loaded(file, target=None):
    """Anywhere else, a text with control tags is a template that the daemon never reads."""
    data = (CORPUS / file).read_bytes()
    name = "/etc/corosync/corosync.conf" if b"{%" in data else "corosync.conf"
    return check(data, name=name, target=target)


def agree(report: Any, row: dict[str, Any]) -> None:
    said = tuple(m["text"] for m in row["messages"] + row.get("run_messages", []))
    ours, theirs = (loads(report), starts(report)), (row["accepted"], row["started"])
    if ours != theirs:
        assert needs_the_node(report, said), (codes(report), said)


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("target", "row"),
    [
        pytest.param(target, row, id=f"{target}-{row['file']}")
        for target, name in VERDICTS.items()
        for row in recorded(name)
        if row["started"]
    ],
)
def test_map(target: str, row: dict[str, Any]) -> None:
    document = parse(
        Source(row["file"], (CORPUS / row["file"]).read_bytes()), COROSYNC_TARGETS[target]
    )
    ours = json.loads(cmap(document, COROSYNC_TARGETS[target]))
    theirs = row["cmap"]
    for path in ours.keys() | theirs.keys():
        if ADDED.fullmatch(path) or (path not in theirs and DROPPED.fullmatch(path)):
            continue
        assert ours.get(path) == theirs.get(path), path
