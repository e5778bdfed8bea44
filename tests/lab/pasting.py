"""What an administrator would paste during a fault never gives a wrong cause.

Findings that only report a symptom are always allowed. One that names a cause must also be found by
`diagnose` on the node, or be listed here for its fault. The check takes two seconds for each fault, so it
needs the option --check-pastes, which `make lab LAB=all` gives.
"""

from __future__ import annotations

import time
from collections.abc import Collection
from pathlib import Path
from tempfile import TemporaryDirectory

from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.defect import UnexplainedLines
from hadoctor.diagnosis.graph import causal_role
from hadoctor.finding import Reported

from .codes import group
from .node import Node

STATUS = "pcs status --full"
TOOLS = ("corosync-quorumtool -s", "corosync-cfgtool -s")
FILES = ("/var/log/corosync/corosync.log", "/var/log/pacemaker/pacemaker.log")
BEST_LEAD = "RUN301"
CUT_OFF = ("this node lost link", "waits until it has seen all nodes")
"""What is true of a node without its peers, whatever the reason."""
NO_INTERFACE = ("finds no interface for the address",)
REJECTED = ("corosync rejects its configuration",)
STRANGER = ("is not the address of a node",)
UNPARSED = ("cannot parse corosync.conf",)
NO_RING = ("its packets do not get through",)
RIGHT = {
    "address-with-prefix": NO_INTERFACE,
    "no-such-address": NO_INTERFACE,
    "agent-missing": ("Not installed", "not installed"),
    "agent-from-windows": ("Failed to retrieve meta-data", "unable to execute file"),
    "agent-without-library": ("Failed to retrieve meta-data",),
    "program-missing": ("is not installed",),
    # Only n1 masks the unit. On n2 it is really missing.
    "unit-masked": ("on n2): expected 'ok' but got 'not installed'",),
    "shared-memory-full": ("/dev/shm is full",),
    "junk-line": UNPARSED,
    "unclosed": UNPARSED,
    "corosync-given-up": REJECTED,
    "file-corrected-since": REJECTED,
    "unknown-user": REJECTED,
    "file-moved": ("cannot read corosync.conf",),
    "file-is-a-folder": ("Is a directory",),
    "invalid-property": ("cluster-delay",),
    "node-that-only-the-cib-has": ("fence ghost",),
    "killed-by-a-node": ("told corosync to exit",),
    "loopback": ("is running on the loopback address",),
    "broadcast": STRANGER,
    "stale-hosts": STRANGER,
    "typo-in-the-nodelist": STRANGER,
    "throttled": ("corosync was stalled",),
    "no-fence-device": ("no fence device",),
    "test_the_clock_is_off": ("Could not step system clock",),
    "library-missing": ("corosync.service: Failed with result",),
    "requirement-failed": ("Failed to start san.service",),
    "order-waits-for-promotion": ("c_promote_0",),
    "closed-to-a-node": ("Simulated failure",),
    "has-failed": ("Simulated failure",),
    "could-not-start": ("cannot touch '/lab-x/state'",),
    "device-is-down": ("has no quorum device",),
    "udp-4-all-dropped": NO_RING,
    "udpu-4-all-dropped": NO_RING,
    "udpu-6-all-dropped": NO_RING,
    "knet-6-all-dropped": NO_RING,
}
"""Words of the true causes that `diagnose` on the node reports under another code."""


class Paste:
    """For one test. It leaves out earlier log lines, as the tests share their clusters."""

    def __init__(self, fault: str, since: float, *, is_checked: bool) -> None:
        self._fault, self._since, self._is_checked = fault, int(since), is_checked

    def text(self, node: Node) -> str:
        tools = (STATUS, *TOOLS) if node.plan.pacemaker else TOOLS
        said = {one: node.sh(f"timeout 8 {one} 2>&1", timeout=15).out for one in tools}
        journal = node.sh(f"journalctl -q -n 200 --since @{self._since}", timeout=15).out
        since = time.strftime("%H:%M:%S", time.gmtime(self._since))
        if journal.strip():
            said["journalctl -n 200"] = journal
        for path in () if journal.strip() else FILES:
            recent = f"awk '$3 >= \"{since}\"' {path} | tail -n 200"
            said[f"tail -n 200 {path}"] = node.sh(recent).out
        return "".join(f"root@{node.name}:~# {command}\n{out}" for command, out in said.items())

    def check(self, node: Node, confirmed: Collection[str]) -> None:
        """`confirmed`: the codes that `diagnose` reports on the node."""
        if self._is_checked:
            text = self.text(node)
            named = wrong(self._fault, text, confirmed)
            assert not named, f"{text}\n{named}"


current = Paste("", 0, is_checked=False)
"""That of the running test."""


def wrong(fault: str, text: str, confirmed: Collection[str]) -> list[str]:
    named = (one for one in causes(text) if one.code == BEST_LEAD or causal_role(one).causes)
    messages = (_claim(one) for one in named if group(one.code) not in confirmed)
    true = (*CUT_OFF, *RIGHT.get(fault, ()))
    return [one for one in messages if not any(words in one for words in true)]


def _claim(reported: Reported) -> str:
    data = reported.finding.data
    return data.gravest if isinstance(data, UnexplainedLines) else reported.finding.message


def causes(text: str) -> list[Reported]:
    with TemporaryDirectory() as folder:
        (path := Path(folder, "pasted.txt")).write_text(text)
        report = Collector(Options(paths=(), no_config=True), None, [str(path)]).poll().report
    assert not report.broken
    return [one.finding for one in report.causes]
