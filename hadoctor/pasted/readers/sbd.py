"""The SBD disks: `sbd dump` and `sbd list`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.node.sbd_disks import SbdDisk, SbdDisks, SbdSlots
from hadoctor.pasted.part import Answers, Part, Reader
from hadoctor.probe.sbd import BLANK, UNREADABLE, read_dump, read_list

_NODE = r"\s{1,40}[\w.-]{1,63}"
_SLOT = rf"\d{{1,3}}{_NODE}\s{{1,40}}(?:clear|reset|off|exit|test|crashdump)(?:{_NODE})?\s*$"
_COMMAND = r"(?:\S{0,40}/)?sbd .{0,600}\b"


def _device(part: Part) -> str:
    found = re.search(r"-d ?['\"]?(/[^\s'\";]+)", part.command)
    return found[1] if found else "DISK"


def _dump(part: Part) -> Iterator[Answers]:
    text = "\n".join(" ".join(line.split()) for line in part.text.splitlines())
    before, *rest = re.split(r"(?m)^==Dumping header on disk (\S+)", text)
    disks = {}
    for path, said in zip((_device(part), *rest[::2]), (before, *rest[1::2]), strict=True):
        disk = read_dump(path, said)
        if all(disk.times.values()):
            disks[path] = disk
    for path in re.findall(r"(?m)^==Header on disk (\S+) NOT dumped", text):
        disks[path] = SbdDisk(path, BLANK, blank=True)
    for path in re.findall(r"(?m)^== disk (\S+) unreadable", text):
        disks[path] = SbdDisk(path, UNREADABLE)
    if disks:
        yield Answers(facts={SbdDisks: SbdDisks(tuple(disks.values()))})


def _list(part: Part) -> Iterator[Answers]:
    yield from _dump(part)
    rows = (line.split() for line in part.text.splitlines() if re.match(_SLOT, line.strip()))
    if slots := read_list("\n".join("\t".join([*row, ""][:4]) for row in rows)):
        yield Answers(facts={SbdSlots: SbdSlots((SbdDisk(_device(part), slots=slots),))})


READERS = (
    Reader(
        "sbd dump",
        r"\s{0,40}(?:==Dumping header on disk |==Header on disk |== disk \S{1,300} unreadable"
        r"|Header version\s{1,40}:|Timeout \((?:watchdog|allocate|loop|msgwait)\))",
        r"\s{0,40}(?:(?:UUID|Number of slots|Sector size)\s{1,40}:|sbd failed; )",
        _dump,
        f"{_COMMAND}dump",
    ),
    Reader("sbd list", rf"\s{{0,40}}{_SLOT}", r"\s{0,40}sbd failed; ", _list, f"{_COMMAND}list"),
)
