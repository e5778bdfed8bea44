"""Declares the probes for the units of the cluster and of its services.

* `show` reads the properties of units.
* `cluster_units` finds the state of the cluster's own services, and `unit_failures` why one is not up.
  `retests` finds whether the reason in its log still holds.
* `resource_units` finds which units of clustered services start at boot, run, or are restarted by systemd."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.systemd.cluster_units import services
from hadoctor.collect.probe.systemd.resource_units import (
    LIST_ACTIVE_UNITS,
    LIST_UNIT_FILES,
    restarts,
    unit_files,
)
from hadoctor.collect.probe.systemd.unit_failures import LIST_JOBS, STATUS
from hadoctor.facts.node.resource_units import Restarts, UnitFiles
from hadoctor.facts.node.services import Services

PROBES = (
    Probe(Services, "services", services, runs_on_bundles=True),
    Probe(UnitFiles, "units at boot", unit_files, runs_on_bundles=True),
    Probe(Restarts, "restarts by systemd", restarts, runs_on_bundles=True),
)


READS = (
    "systemctl show --no-pager --property=.*",
    LIST_JOBS,
    rf"{' '.join(STATUS)} \S+",
    r"/systemd/system/(?:corosync|pacemaker|sbd)[^/]*\.d/.*",
    f"{' '.join(LIST_UNIT_FILES)} -- .*",
    f"{' '.join(LIST_ACTIVE_UNITS)} -- .*",
)
"""The commands and files that these probes may read: see `declarations`."""
