"""# RUN130 pmxcfs-down

The cluster file system of Proxmox VE is not running, does not answer, or is not shared with the cluster.

## Why

pmxcfs provides /etc/pve, which holds the configuration of the cluster and its guests. Corosync keeps its vote without
it, so `pvecm status` on the other nodes shows nothing.

* It refuses to start if the host name resolves only to a loopback address, or not at all. It also refuses if its
  database is damaged, or if files lie in the unmounted /etc/pve.
* After a failed write to its database, for example on a full disk, it stops sharing /etc/pve until its restart. The
  files still look writable. Only `corosync-cpgtool` shows that the node has left the group `pve_dcdb_v1`.
* After `pmxcfs -l`, the node has an /etc/pve of its own. When it joins again, the newer of the two databases replaces
  the other. So a change on either side can be lost.
* While it is frozen, each program that reads /etc/pve hangs. That includes the login with an SSH key.
* When a node joins or leaves, all members synchronise, and hold back writes until each has answered. One frozen pmxcfs
  then blocks the writes on all nodes. Only the log shows it: "starting data syncronisation" is not followed by
  "all data is up to date".

## When to ignore it

While you have stopped pve-cluster for maintenance.

## Bad

```facts
{"ClusterFiles": {"pmxcfs": {"down": true}}}
```

## Good

```facts
{"ClusterFiles": {"pmxcfs": {"down": false}}}
```

## Sources

* pve-cluster: pmxcfs.c, dcdb_select_leader() in dcdb.c, pve-cluster.service
* pmxcfs 8.1.3, stopped, frozen and in local mode
* pmxcfs 9.1.6, with a full disk, a damaged database, and files in the unmounted /etc/pve
* pmxcfs 9.1.17, frozen on one node while another restarts
"""

from typing import NamedTuple

from hadoctor.command import Command, in_order, instruction, one_of, prefixed, sh
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts, HostsMapping
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.logs.catalogue import match_line
from hadoctor.facts.logs.explanations import fill_steps
from hadoctor.facts.node.capacity import Storage, largest_directories
from hadoctor.facts.node.files import ClusterFiles, Pmxcfs, Synchronisation
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.proxmox_ve import DATABASE, MEMBERS, SET_DATABASE_ASIDE, restart_awaited
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.host_name import short_name
from hadoctor.phrase import listed
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import daemon, node

_WHY = "without /etc/pve, this node cannot start or manage guests"
_START = sh("systemctl reset-failed pve-cluster && systemctl start pve-cluster")
_RESTART = instruction(
    "restart pmxcfs (the guests will keep running)", sh("systemctl restart pve-cluster")
)
_LOG = sh("journalctl -u pve-cluster -n 30")
_MOVE_STRAY_FILES = sh("mv --backup=numbered -T /etc/pve /etc/pve.unmounted")
"""pmxcfs creates the directory again. The kernel refuses this rename if /etc/pve is mounted by then."""
_ABOUT = (daemon("pmxcfs"),)
_LEAST_FREE_BYTES = 1 << 20


class _Obstacle(NamedTuple):
    """Something that keeps pmxcfs from starting."""

    reason: str
    steps: str
    notes: tuple[Note, ...] = ()


@rule("RUN130", severity=Severity.ERROR, layer="corosync", when=When.NOW)
def pmxcfs_down(
    files: ClusterFiles,
    identity: Identity | Unknown,
    hosts: Hosts | Unknown,
    interfaces: Interfaces | Unknown,
    storage: Storage | Unknown,
) -> Findings:
    state = files.pmxcfs
    if state is None:
        return
    at, full_disk = evidence(sh("cat {}", MEMBERS)), _full_disk(storage)
    if state.down:
        name = "" if isinstance(identity, Unknown) else short_name(identity.hostname)
        wrong_name = _wrong_name(state, name, hosts, interfaces)
        obstacles = (wrong_name, full_disk or _damaged_database(state), _stray_files(state))
        yield _not_running(state, list(filter(None, obstacles)))
    elif state.has_left_group:
        yield Finding(
            f"pmxcfs no longer shares /etc/pve{f', because {full_disk.reason}' if full_disk else ''}",
            evidence(sh("corosync-cpgtool"), "pve_dcdb_v1 or pve_kvstore_v1 lacks this node"),
            why="after a failed write to its database, it serves old files and blocks writes"
            " until it is restarted",
            about=_ABOUT,
            fix=guided(full_disk.steps, prefixed("then ", _RESTART))
            if full_disk
            else guided(_RESTART),
        )
    elif state.is_frozen or state.is_cut_off:
        yield Finding(
            "pmxcfs is frozen: /etc/pve does not answer"
            if state.is_frozen
            else "pmxcfs keeps /etc/pve read-only, although corosync has quorum",
            at,
            why=f"{_WHY}; if it has HA guests, its watchdog will reset it within a minute",
            about=_ABOUT,
            fix=guided(_RESTART),
        )
    elif state.is_separate:
        yield Finding(
            "pmxcfs is running in local mode, so this node has its own separate /etc/pve",
            at,
            why="when it rejoins, one side's changes will be lost",
            about=_ABOUT,
            fix=guided("back up its /etc/pve before you let it rejoin"),
        )
    elif state.synchronisation and not state.synchronisation.is_finished:
        yield _writes_hang(state.synchronisation)
    if state.silent_peers:
        peers = listed(state.silent_peers)
        yield Finding(
            f"{peers} votes in corosync, but does not share /etc/pve"
            if len(state.silent_peers) == 1
            else f"{peers} vote in corosync, but do not share /etc/pve",
            at,
            why="pmxcfs is down or in local mode there, or its database has failed; the login with an"
            " SSH key may fail too",
            about=tuple(map(node, state.silent_peers)),
            fix=guided(instruction("at the console", sh("hadoctor diagnose"), node=peers)),
            data=state,
        )


def _writes_hang(waiting: Synchronisation) -> Finding:
    return Finding(
        "writes to /etc/pve hang, because pmxcfs is waiting for another node",
        evidence(_LOG, "starting data syncronisation"),
        why="no guest can be started or changed, and the watchdog will reset each node that has HA"
        " guests",
        fix=guided(restart_awaited(waiting.awaited) if waiting.awaited else _RESTART),
        data=waiting,
    )


def _not_running(state: Pmxcfs, obstacles: list[_Obstacle]) -> Finding:
    at = (
        evidence(_LOG, state.last_error)
        if state.last_error
        else evidence("systemctl status pve-cluster")
    )
    known = next(
        (kind for kind, _ in match_line(state.last_error, "cause") if kind.next_step), None
    )
    if obstacles:
        message = (
            f"pmxcfs cannot start, because {listed(obstacle.reason for obstacle in obstacles)}"
        )
        fix = guided(*(obstacle.steps for obstacle in obstacles), "then", _START)
    elif known:
        message, fix = known.explanation, guided(fill_steps(known.next_step, {}))
    else:
        message = "pmxcfs is not running"
        fix = guided(
            in_order("read why", _LOG, "then") if state.last_error else "start pmxcfs", _START
        )
    notes = tuple(note for obstacle in obstacles for note in obstacle.notes)
    return Finding(message, at, why=_WHY, about=_ABOUT, fix=fix, notes=notes)


def _has_logged(state: Pmxcfs, name: str) -> bool:
    return any(kind.name == name for kind, _ in match_line(state.last_error, "cause"))


def _full_disk(storage: Storage | Unknown) -> _Obstacle | None:
    rooms = () if isinstance(storage, Unknown) else storage.file_systems
    containing = (room for room in rooms if DATABASE.startswith(f"{room.mount.rstrip('/')}/"))
    room = max(
        (room for room in containing if room.mount), key=lambda room: len(room.mount), default=None
    )
    if room and room.read_only:
        return _Obstacle(f"{room.mount} is read-only", f"repair the file system of {room.mount}")
    if room and (room.free < _LEAST_FREE_BYTES or (room.inodes and not room.inodes_free)):
        steps = in_order(
            f"see what fills {room.mount}",
            largest_directories(room.mount, by_inodes=room.free >= _LEAST_FREE_BYTES),
            f"free space on {room.mount}, but keep /var/lib/pve-cluster and the guests' disks",
        )
        return _Obstacle(f"{room.mount} is full", steps)
    return None


def _damaged_database(state: Pmxcfs) -> _Obstacle | None:
    """An empty database only gets the files back from a node that still has them."""
    if not _has_logged(state, "pmxcfs-database"):
        return None
    text = "move the database aside, so that pmxcfs gets a copy from the other nodes"
    ways = [instruction(text, SET_DATABASE_ASIDE)]
    if not state.has_peer_in_group:
        restore = sh("install -m 600 BACKUP {}", DATABASE)
        ways = [
            instruction(
                text, SET_DATABASE_ASIDE, condition="only if /etc/pve works on another node"
            ),
            instruction("restore the database from a backup", SET_DATABASE_ASIDE, restore),
        ]
    if state.is_database_damaged:
        return _Obstacle(f"{DATABASE} is damaged", one_of(*ways))
    keep = instruction(
        "keep the database", condition="if the disk was full, or you have restored it since"
    )
    return _Obstacle(f"it cannot open {DATABASE}", one_of(keep, *ways))


def _stray_files(state: Pmxcfs) -> _Obstacle | None:
    if not state.stray_files:
        return None
    reason = f"the unmounted /etc/pve contains {listed(state.stray_files)}"
    return _Obstacle(reason, instruction("move those files away", _MOVE_STRAY_FILES))


def _wrong_name(
    state: Pmxcfs, name: str, hosts: Hosts | Unknown, interfaces: Interfaces | Unknown
) -> _Obstacle | None:
    """The other nodes use the name's address for ssh, so it need not be the address in corosync.conf."""
    if isinstance(hosts, Unknown) or not name:
        return None
    lines = hosts.mappings(name)
    if not (
        all(line.literal.loopback for line in lines)
        if lines
        else _has_logged(state, "pmxcfs-name-unresolved")
    ):
        return None
    line = next(iter(lines), None)
    own = interfaces.addresses if isinstance(interfaces, Interfaces) else ()
    addresses = [item for item in own if not (item.literal.loopback or item.literal.link_local)]
    ways = [
        instruction(
            f"put {address.literal} there",
            _hosts_edit(name, line, str(address.literal)),
            condition=f"if {address.interface} is the management network" if addresses[1:] else "",
        )
        for address in addresses
    ]
    steps = one_of(*ways) if ways else "put the node's management address there"
    if line is None:
        return _Obstacle(f"/etc/hosts lacks {name}", steps)
    return _Obstacle(
        f"/etc/hosts maps {name} to {line.literal}", steps, (Note(line.name, "a loopback address"),)
    )


def _hosts_edit(name: str, line: HostsMapping | None, address: str) -> Command:
    """Returns the command that gives a name its address. The line of localhost must stay as it is."""
    if line is None:
        return sh("sed -i {} /etc/hosts", f"$a {address} {name}")
    number, text = line.address.line, line.address.source.text
    if "localhost" in text[line.address.start :].partition("\n")[0]:
        return sh("sed -i {} /etc/hosts", f"{number}i {address} {name}")
    return sh("sed -i {} /etc/hosts", f"{number}s/{line.address.text}/{address}/")
