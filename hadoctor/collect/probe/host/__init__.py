"""Declares the probes for the host.

* `cpu` finds whether corosync gets enough CPU time.
* `kernel` reads kernel settings, and the restrictions on the daemons.
* `descriptors` counts the daemons' open files.
* `package_upgrades` finds automatic upgrades."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.host.cpu import cpu_time
from hadoctor.collect.probe.host.descriptors import open_files
from hadoctor.collect.probe.host.kernel import (
    GLOBAL_SYSCTLS,
    INTERFACE_SYSCTLS,
    NET_SYSCTLS,
    confinement,
    sysctls,
)
from hadoctor.collect.probe.host.package_upgrades import APT_COMMAND, PACKAGE_LOGS, upgrades
from hadoctor.facts.node.automatic_upgrades import Upgrades
from hadoctor.facts.node.capacity import OpenFiles
from hadoctor.facts.node.cpu_time import CpuTime
from hadoctor.facts.node.kernel_settings import Confinement, Sysctls

PROBES = (
    Probe(CpuTime, "processor time", cpu_time, pauses=True),
    Probe(Sysctls, "kernel settings", sysctls, runs_on_bundles=True),
    Probe(Confinement, "confinement", confinement),
    Probe(OpenFiles, "open files", open_files),
    Probe(Upgrades, "automatic upgrades", upgrades),
)


READS = (
    f"{NET_SYSCTLS}/(?:{'|'.join(GLOBAL_SYSCTLS)}|ipv4/conf/[^/]+/(?:{'|'.join(INTERFACE_SYSCTLS)}))",
    " ".join(APT_COMMAND),
    *PACKAGE_LOGS,
)
"""The commands and files that these probes may read: see `declarations`."""
