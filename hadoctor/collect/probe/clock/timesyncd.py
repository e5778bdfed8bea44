"""Reads the status of systemd-timesyncd: `timedatectl show-timesync`, and the file that exists while the
clock is synchronised, systemd-timesyncd.service(8)."""

from __future__ import annotations

import re

from hadoctor.collect.probe.systemd.show import read_show
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.time_sync import Synchronization

SYNCHRONIZED_FILE = "/run/systemd/timesync/synchronized"
SHOW_TIMESYNC = ("timedatectl", "show-timesync", "--all")
_TIMESYNCD_STRATUM = re.compile(r"\bStratum=(\d+)")


def timesyncd_state(world: World) -> Synchronization | Unknown:
    marker = world.stat(SYNCHRONIZED_FILE)
    synchronized = not isinstance(marker, Unknown)
    if isinstance(marker, Unknown) and marker.kind is not Missing.NO_FILE:
        return marker
    result = world.run(*SHOW_TIMESYNC)
    if isinstance(result, Unknown) or not result.ok:
        line = SYNCHRONIZED_FILE if synchronized else ""
        return Synchronization(f"stat {SYNCHRONIZED_FILE}", line, synchronized)
    values = next(iter(read_show(result.out)), {})
    stratum = _TIMESYNCD_STRATUM.search(values.get("NTPMessage", ""))
    names = " ".join(values.get(f"{kind}NTPServers", "") for kind in ("Runtime", "System", "Link"))
    return Synchronization(
        " ".join(SHOW_TIMESYNC),
        f"ServerName={values.get('ServerName', '')}",
        synchronized,
        values.get("ServerName", ""),
        int(stratum[1]) if stratum else None,
        servers=tuple(values.get("ServerAddress", "").split()),
        candidates=tuple(names.split() or values.get("FallbackNTPServers", "").split()),
    )
