"""Asks the cluster file system of Proxmox VE for its copy of corosync.conf, and the HA manager for its
status."""

from __future__ import annotations

import re

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.world import World, is_absent
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import Pmxcfs
from hadoctor.facts.node.proxmox_ve import (
    LOCAL_CONF,
    PROXMOX_CONF,
    HaManager,
    HaService,
    HaStatus,
    config_version,
)

_MANAGER = re.compile(r"(?m)^ {0,40}(master|lrm) ([\w.-]{1,64}) \(([^,)\n]{1,60})")
_FENCING = re.compile(r"(?m)(?:^ {0,40}fencing|\) -) (armed|standby|disarming|disarmed)\b")
"""The state of fencing, in its own line or at the end of the master's."""
_SERVICE = re.compile(r"(?m)^ {0,40}service (\w{1,9}:\d{1,10}) \(([\w.-]{1,64}), (\w{1,40})\)")


def pmxcfs(world: World) -> Pmxcfs | None:
    """Returns the state of the cluster file system, or None on a host without Proxmox VE.

    The installed program identifies such a host, because /etc/pve is empty while pmxcfs is down."""
    if isinstance(world.stat("/usr/bin/pmxcfs"), Unknown):
        return None
    shared, local = world.read(PROXMOX_CONF), world.read(LOCAL_CONF)
    if isinstance(shared, Unknown):
        # /proc may hide the process from users other than root. For them, pmxcfs only counts as down if
        # /etc/pve is not mounted either, which the missing `.version` shows.
        visible = world.root or is_absent(world, "/etc/pve/.version")
        return Pmxcfs(down=visible and world.processes(("pmxcfs",)) == ())
    if isinstance(local, Unknown):
        return Pmxcfs(differs=is_absent(world, LOCAL_CONF), version=config_version(shared))
    return Pmxcfs(False, shared != local, config_version(shared), config_version(local))


def ha_status(world: World) -> HaStatus | Unknown:
    if isinstance(world.stat("/usr/bin/pmxcfs"), Unknown):
        return HaStatus()
    result = run_checked(world, "ha-manager", "status")
    return result if isinstance(result, Unknown) else read_ha_status(result.out)


def read_ha_status(text: str) -> HaStatus:
    fencing = _FENCING.search(text)
    return HaStatus(
        tuple(HaManager(*groups) for groups in _MANAGER.findall(text)),
        tuple(HaService(*groups) for groups in _SERVICE.findall(text)),
        fencing[1] if fencing else "",
    )
