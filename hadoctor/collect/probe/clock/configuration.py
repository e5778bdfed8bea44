"""Finds the lines in the files of a time daemon that keep it from synchronising the clock."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.clock.files import files_in_use
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt, read_journal
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.node.time_sync import RejectedLine, Synchronization, TimeDaemon
from hadoctor.model.time_services import (
    TIME_SERVICES,
    TimeService,
    find_obstacles,
    ignoring_lines,
    sources_in,
)

_JOURNAL_LINES_MAX = 2000


def with_mistakes(world: World, daemon: TimeDaemon, state: Synchronization) -> TimeDaemon:
    """Returns a daemon that has selected no source with the lines that may be the reason."""
    service = TIME_SERVICES[daemon.kind]
    if not daemon.running or not service.files:
        return daemon
    files = files_in_use(world, service)
    obstacles = (
        find_obstacles(service, files, state.reachable, state.silent_sources)
        if state.reachable
        else ignoring_lines(service, files)
    )
    return daemon._replace(
        obstacles=tuple(obstacles),
        uses_nts=any("nts" in source.options for source in sources_in(service, files)),
        rejected_lines=tuple(dict.fromkeys(_rejected_lines(world, service, daemon.label))),
    )


def _rejected_lines(world: World, service: TimeService, name: str) -> Iterator[RejectedLine]:
    """Yields what the running daemon has logged about its files, unless they have changed since."""
    unit = f"{name}.service"
    shown = show_units(world, [unit], ["InvocationID"])
    run = "" if isinstance(shown, Unknown) else shown.get(unit, {}).get("InvocationID", "")
    if not run.isalnum():
        return
    matches = [f"_SYSTEMD_INVOCATION_ID={run}"]
    log = world.on_node(read_journal, 0, 0, matches, _JOURNAL_LINES_MAX, {"/etc/": 0})
    if not isinstance(log, LogExcerpt):
        return
    for record in log.records:
        if place := re.search(service.rejection, record.line):
            file = world.stat(place["path"])
            if not isinstance(file, Unknown) and file.modified <= record.time:
                yield RejectedLine(
                    place["path"],
                    int(place["line"]),
                    shorten_and_mask(record.line[place.start() :]),
                )
