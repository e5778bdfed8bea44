"""Reads the SBD disks. Never sends a message, allocates a slot or opens a watchdog."""

from __future__ import annotations

import re

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.running import number
from hadoctor.facts.node.sbd_disks import SbdDisk, SbdDisks, SbdSlot
from hadoctor.model.pacemaker.sbd import read
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.texts import SBD_PATHS
from hadoctor.probe.watched import expecting, optional
from hadoctor.probe.world import World
from hadoctor.source import Source

MOST = 3
"""The maximum number of disks that sbd accepts."""
LIMIT = 4.0
"""Timeout of a command in seconds; sbd itself waits 3 s for a block of a disk."""
UNREADABLE = "it cannot be opened"
BLANK = "it has no header of sbd for blocks of its size"
_FIELD = re.compile(r"(UUID|Timeout \((\w+)\)) *: *(\S+)")


def sbd_disks(world: World) -> SbdDisks | Unknown:
    path = _settings(world)
    if isinstance(path, Unknown):
        return SbdDisks()
    data = world.read(path)
    if isinstance(data, Unknown):
        return data
    devices = read(Source(path, data)).devices
    if devices and not world.root:
        return Unknown("needs root to read the SBD disks", Missing.NO_PERMISSION)
    found = []
    for device in dict.fromkeys(devices[:MOST]):
        disk = _disk(world, device)
        if isinstance(disk, Unknown):
            return disk
        found.append(disk)
    return SbdDisks(tuple(found))


def _settings(world: World) -> str | Unknown:
    found = (path for path in SBD_PATHS if not isinstance(world.stat(path), Unknown))
    return next(found, Unknown("sbd has no settings"))


def _disk(world: World, device: str) -> SbdDisk | Unknown:
    if not device.startswith("/"):
        return SbdDisk(device, "it is not an absolute path")
    there = expecting(world, Missing.OTHER).stat(device)
    if isinstance(there, Unknown):
        absent = there.kind is Missing.NO_FILE
        return SbdDisk(
            device, "it does not exist" if absent else f"it cannot be found: {there.why}"
        )
    ran = expecting(world, Missing.NO_ANSWER).run("sbd", "-d", device, "dump", limit=LIMIT)
    if isinstance(ran, Unknown):
        # Without sbd, nothing is known about the disk.
        return SbdDisk(device, ran.why) if ran.kind is Missing.NO_ANSWER else ran
    if not ran.ok:
        # sbd writes the reason to the system log only.
        if "unreadable" in ran.err:
            return SbdDisk(device, UNREADABLE)
        return SbdDisk(device, BLANK, blank=True)
    disk = read_dump(device, ran.out)
    ran = ask(optional(world), "sbd", "-d", device, "list", limit=LIMIT)
    return disk if isinstance(ran, Unknown) else disk._replace(slots=read_list(ran.out))


def read_dump(device: str, said: str) -> SbdDisk:
    found = {m[2] or "uuid": m[3] for m in map(_FIELD.match, said.splitlines()) if m}
    return SbdDisk(
        device,
        uuid=found.get("uuid", ""),
        watchdog=number(found.get("watchdog")),
        allocate=number(found.get("allocate")),
        loop=number(found.get("loop")),
        msgwait=number(found.get("msgwait")),
    )


def read_list(said: str) -> tuple[SbdSlot, ...]:
    """Lines with number, node, message and sender, separated by tabs."""
    lines = (line.split("\t") for line in said.splitlines())
    return tuple(SbdSlot(*fields[1:4]) for fields in lines if len(fields) == 4)


READS = ("sbd -d /.* (dump|list)",)
PROBES = (Probe(SbdDisks, "SBD disks", sbd_disks, in_bundle=_settings),)
