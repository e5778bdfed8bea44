"""Reads the pasted errors with which the tools of corosync and Proxmox VE show a stopped daemon or a lost
quorum."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.node.daemon_status import Daemons, Unreachable
from hadoctor.facts.node.votequorum import Quorate

# Rows of the systemd unit that is down, the tool, and its message. Other errors of corosync's libraries are
# not listed: they mean that corosync is busy, or that the user may not ask.
_DAEMON_DOWN_ERRORS = (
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
_ANY_DAEMON_DOWN = "|".join(pattern for _, _, pattern in _DAEMON_DOWN_ERRORS)
_ERROR_PREFIX = r"\s{0,40}(?:Error: Unable to get [\w ]{1,30}: )?(?:corosync-qdevice-tool: )?"
_NO_QUORUM = r"\s{0,40}(?:TASK ERROR: )?cluster not ready - no quorum\?"


def read_tool_errors(part: PastedPart) -> Iterator[PastedNodeData]:
    """Yields facts for the error messages that show a stopped daemon or a lost quorum."""
    for line in part.text.splitlines():
        for unit, tool, pattern in _DAEMON_DOWN_ERRORS:
            if re.match(_ERROR_PREFIX + pattern, line):
                daemon = Unreachable(unit, tool, shorten_and_mask(line.strip()))
                yield PastedNodeData(facts={Daemons: Daemons(unreachable=(daemon,))})
        if match := re.match(_NO_QUORUM, line):
            yield PastedNodeData(facts={Quorate: Quorate(False, "Proxmox VE", match[0].strip())})


COROSYNC_ERROR_READERS = (
    Reader(
        "an error message of a tool",
        first_line_pattern=f"{_ERROR_PREFIX}(?:{_ANY_DAEMON_DOWN})|{_NO_QUORUM}",
        later_line_pattern=r"\s{0,40}Unable to load access control list",
        read=read_tool_errors,
    ),
)
