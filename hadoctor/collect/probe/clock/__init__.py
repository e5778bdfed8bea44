"""Declares the probe for the time services of this node, and for whether its clock is synchronised.

* `time_services` finds the daemons, and puts the fact together.
* `chrony`, `ntpd` and `timesyncd` read the status of each daemon.
* `files` reads their files, and `configuration` finds the mistakes in them.
* `steps` finds the settings and jobs that can make the clock jump."""

from __future__ import annotations

from hadoctor.collect.probe.clock.chrony import ACTIVITY, ALL_SOURCES, NTP_DATA, TRACKING
from hadoctor.collect.probe.clock.ntpd import NTPQ_VARIABLES
from hadoctor.collect.probe.clock.time_services import clock
from hadoctor.collect.probe.clock.timesyncd import SHOW_TIMESYNC
from hadoctor.collect.probe.declarations import BundledCommand, Probe
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.facts.node.time_sync import Clock
from hadoctor.model.time_services import TIME_SERVICES

PROBES = (
    Probe(
        Clock,
        "clock",
        clock,
        runs_on_bundles=lambda world: show_units(world, ("ntpd.service",), ()),
    ),
)


READS = (
    BundledCommand(
        " ".join(TRACKING), "Leap status", ("chronyc_(-n_)?tracking",), is_plain_text=True
    ),
    BundledCommand(
        "chronyc -n -c sources",
        "Stratum",
        ("chronyc_-n_sources(_-v)?", "chronyc_sources(_-v)?"),
        is_plain_text=True,
    ),
    ALL_SOURCES,
    NTP_DATA,
    ACTIVITY,
    "chronyd -p",
    " ".join(NTPQ_VARIABLES),
    "ntpq -n -p",
    " ".join(SHOW_TIMESYNC),
    *(path for service in TIME_SERVICES.values() for path in service.files),
    *(f"{folder}/.*" for service in TIME_SERVICES.values() for folder, _ in service.drop_ins),
)
"""The commands and files that these probes may read: see `declarations`."""
