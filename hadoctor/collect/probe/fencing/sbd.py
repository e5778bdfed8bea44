"""Reads the SBD disks. It never sends a message, allocates a slot or opens a watchdog."""

from __future__ import annotations

import re

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.configuration import SBD_PATHS
from hadoctor.collect.probe.failed_queries import best_effort, tolerating
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks, SbdSlot
from hadoctor.model.pacemaker.sbd_config import read_sbd_config
from hadoctor.source import Source

SBD_DISKS_MAX = 3
"""The maximum number of disks that sbd accepts."""
SBD_TIMEOUT = 4.0
"""Timeout of a command in seconds; sbd itself waits 3 s for a block of a disk."""
WHY_UNREADABLE = "it cannot be opened"
WHY_BLANK = "it has no header of sbd for blocks of its size"
_DUMP_FIELD = re.compile(r"(UUID|Timeout \((\w+)\)) *: *(\S+)")


def sbd_disks(world: World) -> SbdDisks | Unknown:
    path = sbd_config_path(world)
    if isinstance(path, Unknown):
        return SbdDisks()
    data = world.read(path)
    if isinstance(data, Unknown):
        return data
    devices = read_sbd_config(Source(path, data)).devices
    if devices and not world.root:
        return Unknown("needs root to read the SBD disks", Missing.NO_PERMISSION)
    disks = []
    for device in dict.fromkeys(devices[:SBD_DISKS_MAX]):
        disk = _read_disk(world, device)
        if isinstance(disk, Unknown):
            return disk
        disks.append(disk)
    return SbdDisks(tuple(disks))


def sbd_config_path(world: World) -> str | Unknown:
    existing = (path for path in SBD_PATHS if not isinstance(world.stat(path), Unknown))
    return next(existing, Unknown("sbd has no settings"))


def _read_disk(world: World, device: str) -> SbdDisk | Unknown:
    if not device.startswith("/"):
        return SbdDisk(device, "it is not an absolute path")
    device_stat = tolerating(world, Missing.OTHER).stat(device)
    if isinstance(device_stat, Unknown):
        absent = device_stat.kind is Missing.NO_FILE
        return SbdDisk(
            device, "it does not exist" if absent else f"it cannot be found: {device_stat.why}"
        )
    result = tolerating(world, Missing.NO_ANSWER).run(
        "sbd", "-d", device, "dump", limit=SBD_TIMEOUT
    )
    if isinstance(result, Unknown):
        # If sbd hangs, the disk is faulty. If sbd cannot be run at all, nothing is known about the disk.
        return SbdDisk(device, result.why) if result.kind is Missing.NO_ANSWER else result
    if not result.ok:
        # sbd writes the reason to the system log only.
        if "unreadable" in result.err:
            return SbdDisk(device, WHY_UNREADABLE)
        return SbdDisk(device, WHY_BLANK, blank=True)
    disk = read_sbd_dump(device, result.out)
    result = run_checked(best_effort(world), "sbd", "-d", device, "list", limit=SBD_TIMEOUT)
    return disk if isinstance(result, Unknown) else disk._replace(slots=read_sbd_slots(result.out))


def read_sbd_dump(device: str, output: str) -> SbdDisk:
    fields = {
        match[2] or "uuid": match[3]
        for match in map(_DUMP_FIELD.match, output.splitlines())
        if match
    }
    return SbdDisk(
        device,
        uuid=fields.get("uuid", ""),
        watchdog=parse_unsigned(fields.get("watchdog")),
        allocate=parse_unsigned(fields.get("allocate")),
        loop=parse_unsigned(fields.get("loop")),
        msgwait=parse_unsigned(fields.get("msgwait")),
    )


def read_sbd_slots(output: str) -> tuple[SbdSlot, ...]:
    """Reads the output of `sbd list`: lines with number, node, message and sender, separated by tabs."""
    lines = (line.split("\t") for line in output.splitlines())
    return tuple(SbdSlot(*fields[1:4]) for fields in lines if len(fields) == 4)
