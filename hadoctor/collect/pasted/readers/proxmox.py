"""Reads the pasted output of `ha-manager status` of Proxmox VE."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.collect.pasted.readers.corosync_errors import read_tool_errors
from hadoctor.collect.probe.files.proxmox import read_ha_status
from hadoctor.facts.node.proxmox_ve import HaStatus
from hadoctor.facts.node.votequorum import Quorate


def _read_ha_manager(part: PastedPart) -> Iterator[PastedNodeData]:
    yield from read_tool_errors(part)
    if any(status := read_ha_status(part.text)):
        yield PastedNodeData(facts={HaStatus: status})
    if match := re.search(r"quorum No quorum on node '([\w.-]{1,64})'", part.text):
        yield PastedNodeData(
            match[1], facts={Quorate: Quorate(False, "ha-manager status", match[0])}
        )


PROXMOX_READERS = (
    Reader(
        "ha-manager status",
        first_line_pattern=(
            r"\s{0,40}(?:quorum (?:OK\s*$|No quorum on node)|service (?:vm|ct):\d{1,10} \("
            r"|fencing (?:armed|standby|disarming|disarmed)(?: \(CRM|, resource mode)"
            r"|(?:lrm|master) [\w.-]{1,64} \((?:active|idle|old timestamp|wait_for|lost_|maintenance"
            r"|disarm|unable))"
        ),
        later_line_pattern=r"\s{0,40}(?:lrm |master |fencing )",
        read=_read_ha_manager,
        command_pattern=r"ha-manager status",
    ),
)
