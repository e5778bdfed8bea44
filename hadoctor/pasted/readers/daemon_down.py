"""What the tools print when their daemon is down."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.node.daemons import Daemons, Unreachable
from hadoctor.facts.node.membership import Quorate
from hadoctor.logs.events import quotable
from hadoctor.pasted.part import Answers, Part, Reader

# The other errors of the libraries mean that corosync is busy, or that the user may not ask.
_COMPLAINTS = (
    ("corosync", "corosync-quorumtool", r"Cannot initiali[sz]e (?:CMAP|QUORUM) service"),
    ("corosync", "corosync-cmapctl", r"Failed to initialize the cmap API\. Error CS_ERR_LIBRARY"),
    ("corosync", "corosync-objctl", r"Could not initialize objdb library\. Error 2\b"),
    (
        "corosync",
        "corosync-cfgtool",
        r"Could not initialize corosync configuration API error (?:2\b|CS_ERR_LIBRARY)",
    ),
    (
        "corosync-qdevice",
        "corosync-qdevice-tool",
        r"Can't connect to QDevice socket \(is QDevice running\?\)(?!: Permission)",
    ),
    ("pve-cluster", "pvecm status", r"ipcc_send_rec\[\d\] failed: Connection refused"),
)
_BEFORE = r"\s{0,40}(?:Error: Unable to get [\w ]{1,30}: )?(?:corosync-qdevice-tool: )?"
_NO_QUORUM = r"\s{0,40}(?:TASK ERROR: )?cluster not ready - no quorum\?"


def complaints(part: Part) -> Iterator[Answers]:
    for line in part.text.splitlines():
        for unit, tool, pattern in _COMPLAINTS:
            if re.match(_BEFORE + pattern, line):
                found = Unreachable(unit, tool, quotable(line.strip()))
                yield Answers(facts={Daemons: Daemons(unreachable=(found,))})
        if said := re.match(_NO_QUORUM, line):
            yield Answers(facts={Quorate: Quorate(False, "Proxmox VE", said[0].strip())})


READERS = (
    Reader(
        "an error message of a tool",
        f"{_BEFORE}(?:{'|'.join(pattern for _, _, pattern in _COMPLAINTS)})|{_NO_QUORUM}",
        r"\s{0,40}Unable to load access control list",
        complaints,
    ),
)
