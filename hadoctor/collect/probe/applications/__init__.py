"""Declares the probes for what the cluster runs.

* `agents` finds the installed resource agents and fence agents.
* `drbd_status` reads the state of DRBD, and `drbd_replicas` judges its secondaries by that.
* `hana` reads the replication hooks of HANA.
* `binds` finds the addresses that services bind, and `config_digests` hashes their configuration files."""

from __future__ import annotations

import re

from hadoctor.collect.probe.applications.agents import installed_agents
from hadoctor.collect.probe.applications.binds import service_binds
from hadoctor.collect.probe.applications.config_digests import service_configs
from hadoctor.collect.probe.applications.drbd_status import drbd_with_links
from hadoctor.collect.probe.applications.hana import HOOK_LINES, HOOK_SCRIPT, hana_databases
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.tasks.drbd_config import DRBD_DUMP
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.hana_hooks import HanaDatabase, HanaDatabases
from hadoctor.facts.node.installed_agents import InstalledAgents
from hadoctor.facts.node.service_files import (
    ServiceBinds,
    ServiceConfigs,
)

_GREP_ARGUMENTS = f"{re.escape(HOOK_LINES)} {HanaDatabase('[A-Z0-9]{3}').global_ini_path}"
"""A regular expression for the arguments of the grep that finds the hooks of HANA."""


PROBES = (
    Probe(InstalledAgents, "agents", installed_agents),
    Probe(Drbd, "DRBD", drbd_with_links, runs_on_bundles=True),
    Probe(HanaDatabases, "HANA's hooks", hana_databases),
    Probe(ServiceBinds, "addresses of services", service_binds),
    Probe(ServiceConfigs, "services' files", service_configs),
)


READS = (
    "/proc/drbd",
    "drbdsetup status --json",
    "drbdsetup events2 --now",
    DRBD_DUMP,
    f"grep -a -i -E {_GREP_ARGUMENTS}",
    f"ls -L {HOOK_SCRIPT} {HOOK_SCRIPT}",
    "sudo -n -ll -U [a-z0-9]{3}adm",
)
"""The commands and files that these probes may read: see `declarations`."""
