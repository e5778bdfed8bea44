"""Asks the cluster file system of Proxmox VE for its state and its copy of corosync.conf, and the HA
manager for its status."""

from __future__ import annotations

import re

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.corosync import quorum_state
from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.world import World, is_absent
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.files import Pmxcfs, PmxcfsDatabase
from hadoctor.facts.node.proxmox_ve import (
    LOCAL_CONF,
    MEMBERS,
    PMXCFS,
    PROXMOX_CONF,
    HaManager,
    HaService,
    HaStatus,
    accepts_writes,
    config_version,
)

_MANAGER = re.compile(r"(?m)^ {0,40}(master|lrm) ([\w.-]{1,64}) \(([^,)\n]{1,60})")
_FENCING = re.compile(r"(?m)(?:^ {0,40}fencing|\) -) (armed|standby|disarming|disarmed)\b")
"""The state of fencing, in its own line or at the end of the master's."""
_SERVICE = re.compile(r"(?m)^ {0,40}service (\w{1,9}:\d{1,10}) \(([\w.-]{1,64}), (\w{1,40})\)")
_OFFLINE = re.compile(r'"([\w.-]{1,64})": \{ "id": (\d{1,10}), "online": 0')
_ROW = re.compile(r"(\d{1,20})\|(\d{1,20})")
_READ_TIMEOUT = 4.0
_RECONNECT_SECONDS = 10
"""pmxcfs tries to reach a corosync that has just started only every six seconds."""
DATABASE = "/var/lib/pve-cluster/config.db"
_GUESTS = "SELECT count(*) FROM tree WHERE name GLOB '[0-9]*.conf'"
_SQL = f"SELECT version, ({_GUESTS}) FROM tree WHERE inode = 0"
DATABASE_QUERY = ("sqlite3", "-readonly", "-init", "/dev/null", DATABASE, _SQL)
JOURNAL = "journalctl --boot --unit pve-cluster --lines 50 --output cat --no-pager"


def is_installed(world: World) -> bool:
    """Returns whether a host has Proxmox VE. /etc/pve cannot tell, as it is empty while pmxcfs is down."""
    return not isinstance(world.stat(PMXCFS), Unknown)


def pmxcfs(world: World) -> Pmxcfs | None:
    """Returns the state of the cluster file system, or None on a host without Proxmox VE."""
    if not is_installed(world):
        return None
    members = _read_members(world)
    if members is None:
        return Pmxcfs(is_frozen=True)
    shared, local = world.read(PROXMOX_CONF), world.read(LOCAL_CONF)
    has_local = not is_absent(world, LOCAL_CONF)
    if isinstance(shared, Unknown):
        # /proc may hide the process from users other than root. For them, pmxcfs only counts as down if
        # /etc/pve is not mounted either, which the missing `.version` shows.
        visible = world.root or is_absent(world, "/etc/pve/.version")
        if visible and not members and world.processes(("pmxcfs",)) == ():
            return Pmxcfs(down=True, last_error=_last_error(world))
        is_alone = bool(members) and '"cluster"' not in members
        return Pmxcfs(is_separate=is_alone and has_local and shared.kind is Missing.NO_FILE)
    state = (
        Pmxcfs(differs=not has_local, version=config_version(shared))
        if isinstance(local, Unknown)
        else Pmxcfs(False, shared != local, config_version(shared), config_version(local))
    )
    state = state._replace(database=database(world))
    stat = world.stat(PROXMOX_CONF)
    # A pmxcfs that has not reached corosync since its start names no cluster either, but is read-only.
    is_writable = not isinstance(stat, Unknown) and accepts_writes(stat.mode)
    if members and '"cluster"' not in members and is_writable:
        # It may have got its quorum since the first reading.
        members = _read_members(world) or ""
        if '"cluster"' not in members:
            return state._replace(is_separate=True)
    return _with_members(state, members, world) if members else state


def database(world: World) -> PmxcfsDatabase | None:
    # The log exists while pmxcfs has the database open. Otherwise, even a reader would create it.
    if isinstance(world.stat(f"{DATABASE}-wal"), Unknown):
        return None
    result = ignoring_failures(world).run(*DATABASE_QUERY, limit=_READ_TIMEOUT)
    row = None if isinstance(result, Unknown) else _ROW.fullmatch(result.out.strip())
    return PmxcfsDatabase(int(row[1]), int(row[2])) if row else None


def _read_members(world: World) -> str | None:
    """Returns the text of `MEMBERS`, which is empty if it cannot be read; None if pmxcfs does not answer.

    Another program reads it, as a read of our own could never be given up."""
    result = ignoring_failures(world).run("cat", MEMBERS, limit=_READ_TIMEOUT)
    if isinstance(result, Unknown):
        return None if result.kind is Missing.NO_ANSWER else ""
    return result.out


def _with_members(state: Pmxcfs, members: str, world: World) -> Pmxcfs:
    """Adds where pmxcfs lags behind corosync, once it has had the time to catch up."""
    for _ in range(_RECONNECT_SECONDS):
        offline, is_quorate = _OFFLINE.findall(members), '"quorate": 1' in members
        quorum = None if is_quorate and not offline else quorum_state(ignoring_failures(world))
        if quorum is None or isinstance(quorum, Unknown):
            return state
        voters = {str(voter.nodeid) for voter in quorum.voters}
        is_cut_off = quorum.quorate and not is_quorate
        silent = () if is_cut_off else sorted(name for name, id_ in offline if id_ in voters)
        if not (is_cut_off or silent):
            return state
        world.pause(1)
        members = _read_members(world) or members
    return state._replace(is_cut_off=is_cut_off, silent_peers=tuple(silent))


def _last_error(world: World) -> str:
    """Returns the line with which the last start of pmxcfs has failed, if it has."""
    result = ignoring_failures(world).run(*JOURNAL.split())
    lines = [] if isinstance(result, Unknown) else result.out.splitlines()
    own = [line for line in lines if line.startswith("[main] ") and "exit proxmox" not in line]
    return own[-1][:300] if own and own[-1].startswith("[main] crit: ") else ""


def ha_status(world: World) -> HaStatus | Unknown:
    if not is_installed(world):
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
