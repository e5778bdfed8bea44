"""Reads the pasted output of `sbd dump` and `sbd list`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.collect.probe.fencing.sbd import (
    WHY_BLANK,
    WHY_UNREADABLE,
    read_sbd_dump,
    read_sbd_slots,
)
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks, SbdSlots

_NODE = r"\s{1,40}[\w.-]{1,63}"
_SLOT = rf"\d{{1,3}}{_NODE}\s{{1,40}}(?:clear|reset|off|exit|test|crashdump)(?:{_NODE})?\s*$"
_SBD_COMMAND = r"(?:\S{0,40}/)?sbd .{0,600}\b"


def _sbd_device(part: PastedPart) -> str:
    """Returns the device in an sbd command, or a placeholder."""
    match = re.search(r"-d ?['\"]?(/[^\s'\";]+)", part.command)
    return match[1] if match else "DISK"


def _read_sbd_dump(part: PastedPart) -> Iterator[PastedNodeData]:
    text = "\n".join(" ".join(line.split()) for line in part.text.splitlines())
    # The split gives the text before the first heading, and then each device followed by its header.
    before, *sections = re.split(r"(?m)^==Dumping header on disk (\S+)", text)
    disks = {}
    for path, header in zip(
        (_sbd_device(part), *sections[::2]), (before, *sections[1::2]), strict=True
    ):
        disk = read_sbd_dump(path, header)
        if all(disk.timeouts.values()):
            disks[path] = disk
    for path in re.findall(r"(?m)^==Header on disk (\S+) NOT dumped", text):
        disks[path] = SbdDisk(path, WHY_BLANK, blank=True)
    for path in re.findall(r"(?m)^== disk (\S+) unreadable", text):
        disks[path] = SbdDisk(path, WHY_UNREADABLE)
    if disks:
        yield PastedNodeData(facts={SbdDisks: SbdDisks(tuple(disks.values()))})


def _read_sbd_list(part: PastedPart) -> Iterator[PastedNodeData]:
    yield from _read_sbd_dump(part)
    rows = (line.split() for line in part.text.splitlines() if re.match(_SLOT, line.strip()))
    # `read_sbd_slots` needs four fields with tabs between them. The last one, the sender, may be missing.
    if slots := read_sbd_slots("\n".join("\t".join([*row, ""][:4]) for row in rows)):
        yield PastedNodeData(facts={SbdSlots: SbdSlots((SbdDisk(_sbd_device(part), slots=slots),))})


SBD_READERS = (
    Reader(
        "sbd dump",
        first_line_pattern=(
            r"\s{0,40}(?:==Dumping header on disk |==Header on disk |== disk \S{1,300} unreadable"
            r"|Header version\s{1,40}:|Timeout \((?:watchdog|allocate|loop|msgwait)\))"
        ),
        later_line_pattern=r"\s{0,40}(?:(?:UUID|Number of slots|Sector size)\s{1,40}:|sbd failed; )",
        read=_read_sbd_dump,
        command_pattern=f"{_SBD_COMMAND}dump",
    ),
    Reader(
        "sbd list",
        first_line_pattern=rf"\s{{0,40}}{_SLOT}",
        later_line_pattern=r"\s{0,40}sbd failed; ",
        read=_read_sbd_list,
        command_pattern=f"{_SBD_COMMAND}list",
    ),
)
