"""The cluster file system of Proxmox VE, its copy of corosync.conf, and the HA manager."""

from __future__ import annotations

import re

from hadoctor.facts import Unknown
from hadoctor.facts.node.files import Pmxcfs
from hadoctor.facts.node.proxmox import CONF, LOCAL, HaManager, HaService, HaStatus, config_version
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.world import World, absent

_MANAGER = re.compile(r"(?m)^ {0,40}(master|lrm) ([\w.-]{1,64}) \(([^,)\n]{1,60})")
_SERVICE = re.compile(r"(?m)^ {0,40}service (\w{1,9}:\d{1,10}) \(([\w.-]{1,64}), (\w{1,40})\)")


def pmxcfs(world: World) -> Pmxcfs | None:
    """None on other hosts. The program tells, because /etc/pve is empty while it is down."""
    if isinstance(world.stat("/usr/bin/pmxcfs"), Unknown):
        return None
    shared, local = world.read(CONF), world.read(LOCAL)
    if isinstance(shared, Unknown):
        # Processes can be hidden from other users than root; the mounted folder cannot.
        visible = world.root or absent(world, "/etc/pve/.version")
        return Pmxcfs(down=visible and world.processes(("pmxcfs",)) == ())
    if isinstance(local, Unknown):
        return Pmxcfs(differs=absent(world, LOCAL), version=config_version(shared))
    return Pmxcfs(False, shared != local, config_version(shared), config_version(local))


def ha_status(world: World) -> HaStatus | Unknown:
    if isinstance(world.stat("/usr/bin/pmxcfs"), Unknown):
        return HaStatus()
    ran = ask(world, "ha-manager", "status")
    return ran if isinstance(ran, Unknown) else read_ha_status(ran.out)


def read_ha_status(text: str) -> HaStatus:
    return HaStatus(
        tuple(HaManager(*found) for found in _MANAGER.findall(text)),
        tuple(HaService(*found) for found in _SERVICE.findall(text)),
    )


READS = ("ha-manager status",)
PROBES = (Probe(HaStatus, "HA manager", ha_status),)
