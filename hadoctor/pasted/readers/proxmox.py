"""The HA manager of Proxmox VE: `ha-manager status`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.node.membership import Quorate
from hadoctor.facts.node.proxmox import HaStatus
from hadoctor.pasted.part import Answers, Part, Reader
from hadoctor.pasted.readers.daemon_down import complaints
from hadoctor.probe.pmxcfs import read_ha_status


def _status(part: Part) -> Iterator[Answers]:
    yield from complaints(part)
    if any(status := read_ha_status(part.text)):
        yield Answers(facts={HaStatus: status})
    if alone := re.search(r"quorum No quorum on node '([\w.-]{1,64})'", part.text):
        yield Answers(alone[1], facts={Quorate: Quorate(False, "ha-manager status", alone[0])})


READERS = (
    Reader(
        "ha-manager status",
        r"\s{0,40}(?:quorum (?:OK\s*$|No quorum on node)|service (?:vm|ct):\d{1,10} \("
        r"|(?:lrm|master) [\w.-]{1,64} \((?:active|idle|old timestamp|wait_for|lost_|maintenance|unable))",
        r"\s{0,40}(?:lrm |master |fencing )",
        _status,
        r"ha-manager status",
    ),
)
