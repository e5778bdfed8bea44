"""Finds where the journal is stored, and which other logs survive a reboot."""

from __future__ import annotations

import re

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.identity.host import runs_systemd
from hadoctor.collect.probe.log.daemon_events import daemon_log_paths
from hadoctor.collect.probe.world import World, running_programs
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.log_storage import LogStorage

JOURNALD = "/etc/systemd/journald.conf"


def log_storage(world: World) -> LogStorage | Unknown:
    if not runs_systemd(world):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    storage = LogStorage()
    folder = f"{JOURNALD}.d"
    names = world.names(folder)
    paths = [JOURNALD]
    if not isinstance(names, Unknown):
        paths += [f"{folder}/{name}" for name in names]
    for path in paths:
        for line in decode_lines(world.read(path, 65536)):
            setting = re.match(r"\s*Storage\s*=\s*(\w+)", line)
            if setting and path.endswith(".conf"):
                storage = storage._replace(
                    storage=setting[1].lower(), origin=path, line=line.strip()
                )
    syslog_daemons = running_programs(world, ("rsyslogd", "syslog-ng"))
    return storage._replace(
        has_folder=not isinstance(world.stat("/var/log/journal"), Unknown),
        other_logs=(
            *(() if isinstance(syslog_daemons, Unknown) else sorted(syslog_daemons)),
            *(
                path
                for path in daemon_log_paths(world)
                if not isinstance(world.stat(path), Unknown)
            ),
        ),
    )
