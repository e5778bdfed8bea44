"""Asks the cluster file system of Proxmox VE for its state and its copy of corosync.conf, and the HA
manager for its status."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.configuration import parse_corosync_conf
from hadoctor.collect.probe.corosync import quorum_state
from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.files.pmxcfs_log import synchronisation
from hadoctor.collect.probe.files.proxmox_daemons import proxmox_daemons
from hadoctor.collect.probe.world import World, is_absent
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.files import Pmxcfs, PmxcfsDatabase
from hadoctor.facts.node.proxmox_ve import (
    DATABASE,
    LOCAL_CONF,
    MEMBERS,
    NODES,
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
_NODE = re.compile(r'"(\w[\w.-]{0,63})": \{ "id": (\d{1,10}), "online": ([01])')
_OWN_NAME = re.compile(r'"nodename": "(\w[\w.-]{0,63})"')
_ADDRESS = re.compile(r'"(\w[\w.-]{0,63})": \{ [^{}\n]{1,60}"ip": "([\da-f.:]{1,45})"')
_GROUP = re.compile(r"(?m)^pve_(dcdb|kvstore)_v1\b.*((?:\n\t.*)*)")
"""The rows of the groups for the database and for the status, in the output of corosync-cpgtool. Each has a
process ID and a node ID."""
_GUEST_FILE = re.compile(r"\d{1,10}\.conf")
_DAMAGE = re.compile(r"(?m)^\[database\] crit: .*(?:DB load failed|not a database|is malformed)")
_DISK_ERROR = re.compile(r"disk is full|disk I/O error")
_MOST_STRAY_FILES = 20
_ROW = re.compile(r"(\d{1,20})\|(\d{1,20})")
_READ_TIMEOUT = 4.0
_RECONNECT_SECONDS = 10
"""pmxcfs tries to reach a corosync that has just started only every six seconds."""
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
            return _while_down(world)
        is_alone = bool(members) and '"cluster"' not in members
        if not (is_alone and shared.kind is Missing.NO_FILE):
            return Pmxcfs()
        if has_local:
            return Pmxcfs(is_separate=True)
        return Pmxcfs(own_guests=_guests_outside((), ignoring_failures(world)))
    state = (
        Pmxcfs(differs=not has_local, version=config_version(shared))
        if isinstance(local, Unknown)
        else Pmxcfs(False, shared != local, config_version(shared), config_version(local))
    )
    is_broken = state.differs and isinstance(parse_corosync_conf(shared), Unknown)
    state = state._replace(database=database(world), is_shared_conf_broken=is_broken)
    stat = world.stat(PROXMOX_CONF)
    # A pmxcfs that has not reached corosync since its start names no cluster either, but is read-only.
    is_writable = not isinstance(stat, Unknown) and accepts_writes(stat.mode)
    if members and '"cluster"' not in members and is_writable:
        # It may have got its quorum since the first reading.
        members = _read_members(world) or ""
        if '"cluster"' not in members:
            return state._replace(is_separate=True)
    if not members:
        return state
    state = _with_members(state, members, world)
    is_shared = is_writable and state.has_left_group is False
    return _with_evidence(state, ignoring_failures(world)) if is_shared else state


def _with_evidence(state: Pmxcfs, world: World) -> Pmxcfs:
    """Adds whether an /etc/pve that looks writable accepts writes, and whether guests can be managed."""
    members, quorum = _read_members(world) or "", quorum_state(world)
    nodes = {int(nodeid): name for name, nodeid, _ in _NODE.findall(members)}
    if not nodes or isinstance(quorum, Unknown):
        return state
    voters = {voter.nodeid for voter in quorum.voters} - {quorum.nodeid}
    peers = {nodeid: name for nodeid, name in nodes.items() if nodeid in voters}
    used = next(iter(_OWN_NAME.findall(members)), "")
    in_nodelist = nodes.get(quorum.nodeid or 0, used)
    return state._replace(
        orphaned_guests=_guests_outside({*nodes.values(), used}, world),
        wrong_name=(used, in_nodelist) if used and used != in_nodelist else None,
        synchronisation=synchronisation(world, peers),
        daemons=proxmox_daemons(world),
    )


def _while_down(world: World) -> Pmxcfs:
    names = ignoring_failures(world).names("/etc/pve")
    result = ignoring_failures(world).run(*JOURNAL.split())
    journal = "" if isinstance(result, Unknown) else result.out
    return Pmxcfs(
        down=True,
        last_error=_last_error(journal.splitlines()),
        is_database_damaged=_shows_damage(journal),
        has_peer_in_group=bool(_database_group(world)),
        stray_files=() if isinstance(names, Unknown) else names[:_MOST_STRAY_FILES],
    )


def database(world: World) -> PmxcfsDatabase | None:
    # The log exists while pmxcfs has the database open. Otherwise, even a reader would create it.
    if isinstance(world.stat(f"{DATABASE}-wal"), Unknown):
        return None
    result = ignoring_failures(world).run(*DATABASE_QUERY, limit=_READ_TIMEOUT)
    row = None if isinstance(result, Unknown) else _ROW.fullmatch(result.out.strip())
    return PmxcfsDatabase(int(row[1]), int(row[2])) if row else None


def management_addresses(world: World) -> dict[str, str]:
    """Returns the address of each node's host name. pmxcfs remembers it for a node that has left."""
    return dict(_ADDRESS.findall(_read_members(world) or "")) if is_installed(world) else {}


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
        state = _compared_with_corosync(state, members, ignoring_failures(world))
        if not (state.is_cut_off or state.has_left_group or state.silent_peers):
            break
        world.pause(1)
        members = _read_members(world) or members
    offline = (name for name, _, online in _NODE.findall(members) if online == "0")
    return state._replace(offline_guests=_guests_of(offline, ignoring_failures(world)))


def _compared_with_corosync(state: Pmxcfs, members: str, world: World) -> Pmxcfs:
    state = state._replace(is_cut_off=False, has_left_group=None, silent_peers=())
    quorum = quorum_state(world)
    if isinstance(quorum, Unknown):
        return state
    if quorum.quorate and '"quorate": 1' not in members:
        return state._replace(is_cut_off=True)
    # `members` follows another group, which pmxcfs does not leave when its database fails.
    group, voters = _database_group(world), {voter.nodeid for voter in quorum.voters}
    outside = set() if group is None else voters - group
    silent = (
        name
        for name, nodeid, online in _NODE.findall(members)
        if int(nodeid) in voters - {quorum.nodeid} and (online == "0" or int(nodeid) in outside)
    )
    return state._replace(
        has_left_group=None if group is None else quorum.nodeid in outside,
        silent_peers=tuple(sorted(silent)),
    )


def _database_group(world: World) -> set[int] | None:
    """Returns the IDs of the nodes whose pmxcfs shares the database, and has not left the group for the
    status either; None if corosync does not answer."""
    result = run_checked(ignoring_failures(world), "corosync-cpgtool", required_text="Group Name")
    if isinstance(result, Unknown):
        return None
    groups = {
        name: {int(nodeid) for nodeid in re.findall(r"\n\t\t *\d{1,10}\t *(\d{1,10})", rows)}
        for name, rows in _GROUP.findall(result.out)
    }
    return set.intersection(*groups.values()) if "dcdb" in groups else set()


def _guests_outside(known: Collection[str], world: World) -> tuple[str, ...] | None:
    """Returns the guests of all nodes but these."""
    nodes = world.names(NODES)
    if isinstance(nodes, Unknown):
        return None
    return _guests_of((node for node in nodes if node not in known), world)


def _guests_of(nodes: Iterable[str], world: World) -> tuple[str, ...] | None:
    guests: list[str] = []
    for directory in (f"{node}/{kind}" for node in nodes for kind in ("qemu-server", "lxc")):
        names = world.names(f"{NODES}/{directory}")
        if not isinstance(names, Unknown):
            guests += (f"{directory}/{name}" for name in names if _GUEST_FILE.fullmatch(name))
        elif names.kind is not Missing.NO_FILE:
            return None
    return tuple(guests)


def _shows_damage(journal: str) -> bool:
    """Returns whether the last start has failed because of the database's content.

    SQLite's errors about a full or failing disk can precede the same lines."""
    last_start = journal.rpartition("\nStarting ")[2]
    return bool(_DAMAGE.search(last_start)) and not _DISK_ERROR.search(last_start)


def _last_error(lines: Sequence[str]) -> str:
    """Returns the line with which the last start of pmxcfs has failed, if it has."""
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
