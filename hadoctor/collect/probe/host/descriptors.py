"""Counts the file descriptors of the cluster's daemons."""

from __future__ import annotations

import re

from hadoctor.collect.probe.identity.daemons import running_daemons
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.capacity import FilesOfDaemon, OpenFiles

_OPEN_FILES_LIMIT = re.compile(rb"^Max open files +(\d{1,19}) ", re.M)


def open_files(world: World) -> OpenFiles | Unknown:
    running = running_daemons(world)
    if isinstance(running, Unknown):
        return running
    limits = world.reads([f"/proc/{process.pid}/limits" for process in running], 8192)
    listings = world.listings([f"/proc/{process.pid}/fd" for process in running])
    counts = []
    for process, data, names in zip(running, limits, listings, strict=True):
        if isinstance(names, Unknown) and names.kind is not Missing.NO_FILE:
            return names
        # A process may have ended meanwhile.
        limit = _OPEN_FILES_LIMIT.search(data) if isinstance(data, bytes) else None
        if limit and not isinstance(names, Unknown):
            counts.append(FilesOfDaemon(process.name, process.pid, len(names), int(limit[1])))
    return OpenFiles(tuple(counts))
