"""Reads the status of systemd-timesyncd: `timedatectl show-timesync`, and the file that it touches at each
accepted answer, systemd-timesyncd.service(8)."""

from __future__ import annotations

import re

from hadoctor.collect.probe.systemd.cluster_units import read_time_span
from hadoctor.collect.probe.systemd.show import read_show
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.time_sync import Synchronization

SYNCHRONIZED_FILE = "/run/systemd/timesync/synchronized"
SHOW_TIMESYNC = ("timedatectl", "show-timesync", "--all")
_TIMESYNCD_STRATUM = re.compile(r"\bStratum=(\d+)")
_DEFAULT_LONGEST_POLL = 2048.0
"""The default of PollIntervalMaxSec."""
_MISSED_POLLS_MAX = 4
"""A few polls may fail on a healthy node: packets get lost, and timesyncd discards outliers."""


def timesyncd_state(world: World) -> Synchronization | Unknown:
    marker = world.stat(SYNCHRONIZED_FILE)
    if isinstance(marker, Unknown) and marker.kind is not Missing.NO_FILE:
        return marker
    age = None if isinstance(marker, Unknown) else world.now() - marker.modified
    result = world.run(*SHOW_TIMESYNC)
    output = "" if isinstance(result, Unknown) or not result.ok else result.out
    values = next(iter(read_show(output)), {})
    longest_poll = read_time_span(values.get("PollIntervalMaxUSec", "")) or _DEFAULT_LONGEST_POLL
    # A date in the future means that the clock was set back, and that no server has answered since.
    synchronized = age is not None and abs(age) <= _MISSED_POLLS_MAX * longest_poll
    if not values:
        line = "" if age is None else SYNCHRONIZED_FILE
        return Synchronization(f"stat {SYNCHRONIZED_FILE}", line, synchronized, answer_age=age)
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
        answer_age=age,
    )
