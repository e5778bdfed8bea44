"""Declares the probes for fencing. None of them fences a node.

* `fencer` asks Pacemaker's fencer for its devices and history.
* `plugs` plans the calls of --probe-fencing, and `status_input` builds a fence agent's input for them.
* `sbd` reads the SBD disks, and `watchdog` the watchdogs.
* `power_button` finds what the host does when a fence device presses that button."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.fencing.fencer import XML_OPTION, fence_devices, fence_history
from hadoctor.collect.probe.fencing.power_button import LOGIND_CONF, POWER_KEY_QUERY, power_key
from hadoctor.collect.probe.fencing.sbd import sbd_config_path, sbd_disks
from hadoctor.collect.probe.fencing.watchdog import softdog, watchdogs
from hadoctor.facts.node.fencing import FenceDevices, FenceHistory
from hadoctor.facts.node.power_button import PowerKey
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.watchdog import Softdog, Watchdogs

HISTORY_PROBE = Probe(FenceHistory, "history of fencing", fence_history)
PROBES = (
    Probe(FenceDevices, "fence devices", fence_devices),
    HISTORY_PROBE,
    Probe(SbdDisks, "SBD disks", sbd_disks, runs_on_bundles=sbd_config_path),
    Probe(Watchdogs, "watchdogs", watchdogs),
    Probe(Softdog, "softdog", softdog),
    Probe(
        PowerKey,
        "power key",
        power_key,
        runs_on_bundles=lambda world: world.stat(f"/etc/{LOGIND_CONF}"),
    ),
)


READS = (
    "crm_node -l",
    rf"stonith_admin (--list-registered|-l .+|--history \* --verbose) {XML_OPTION}",
    "sbd -d /.* (dump|list)",
    " ".join(POWER_KEY_QUERY),
    f"/{LOGIND_CONF}.*",
)
"""The commands and files that these probes may read: see `declarations`."""
