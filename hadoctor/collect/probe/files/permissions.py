"""Finds the owners and permissions of the cluster's files, folders and keys."""

from __future__ import annotations

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.configuration import pacemaker_variable, read_corosync_conf
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.files.proxmox import pmxcfs
from hadoctor.collect.probe.files.repaired_key import is_from_repair
from hadoctor.collect.probe.identity.daemons import running_daemons
from hadoctor.collect.probe.tasks.digests import KeySummary, key_summary
from hadoctor.collect.probe.world import FileStat, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.files import AUTHKEY, REMOTE_KEY, Authkey, ClusterFiles, FileState
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF
from hadoctor.model.distributions import LOG_FOLDERS, settings_files

CLUSTER_FOLDERS = (
    "/etc/corosync",
    "/etc/corosync/service.d",
    "/etc/corosync/uidgid.d",
    "/etc/pacemaker",
    "/var/lib/corosync",
    "/var/lib/pacemaker",
    "/var/lib/pacemaker/blackbox",
    "/var/lib/pacemaker/cib",
    "/var/lib/pacemaker/cores",
    "/var/lib/pacemaker/pengine",
    *LOG_FOLDERS,
    "/var/log/pacemaker",
)
CLUSTER_FILES = (
    PROXMOX_CONF,
    "/etc/corosync/corosync.conf",
    *settings_files("corosync", "pacemaker", "sbd"),
    "/var/lib/pacemaker/cib/cib.xml",
    "/var/lib/pacemaker/cib/cib.xml.sig",
)
COROSYNC_STATE_FOLDER = "/var/lib/corosync"
AGENT_STATE_FOLDER = "/run/resource-agents"
"""The folder in which agents keep their state."""
LISTED_FOLDERS = ("/etc/corosync/service.d", "/etc/corosync/uidgid.d", "/etc/booth")
"""Folders in which every file is checked."""
SHARED_MEMORY = "/dev/shm"
FILES_MAX = 100
PACKAGE_FOLDERS = {
    "/var/lib/pacemaker": tuple(
        f"/var/lib/pacemaker/{name}" for name in ("blackbox", "cib", "cores", "pengine")
    ),
    "/etc/corosync": (COROSYNC_STATE_FOLDER,),
    "/usr/lib/tmpfiles.d/resource-agents.conf": (AGENT_STATE_FOLDER,),
}
"""The folders that each package creates. The key is a path that exists if the package is installed."""


def cluster_files(world: World) -> ClusterFiles:
    states: list[FileState] = []
    shared = pmxcfs(best_effort(world))
    paths = [*CLUSTER_FOLDERS, *CLUSTER_FILES, *log_folders(world)]
    if shared and shared.is_frozen:
        paths.remove(PROXMOX_CONF)
    absent_paths = []
    for folder, names in zip(
        LISTED_FOLDERS, best_effort(world).listings(LISTED_FOLDERS), strict=True
    ):
        if not isinstance(names, Unknown):
            paths += [f"{folder}/{name}" for name in names[:FILES_MAX]]
    paths = list(dict.fromkeys(paths))
    asked = list(
        {
            *paths,
            SHARED_MEMORY,
            *PACKAGE_FOLDERS,
            *(path for folders in PACKAGE_FOLDERS.values() for path in folders),
        }
    )
    stats = dict(zip(asked, best_effort(world).stats(asked), strict=True))
    lacking = {
        path
        for path, stat in stats.items()
        if isinstance(stat, Unknown) and stat.kind is Missing.NO_FILE
    }
    for path in paths:
        stat = stats[path]
        if not isinstance(stat, Unknown):
            states.append(_file_state(path, stat))
        elif path in lacking:
            absent_paths.append(path)
    key_path = remote_key_path(world)
    remote_key = _summarize_key(best_effort(world), key_path)
    if not isinstance(remote_key, Unknown):
        states.append(remote_key[0])
    elif remote_key.kind is Missing.NO_FILE:
        absent_paths.append(key_path)
    missing = [
        path
        for package, folders in PACKAGE_FOLDERS.items()
        if not isinstance(stats[package], Unknown)
        for path in folders
        if path in lacking and not (path == COROSYNC_STATE_FOLDER and _has_custom_state_dir(world))
    ]
    shared_memory = stats[SHARED_MEMORY]
    return ClusterFiles(
        files=tuple(states),
        missing=tuple(missing),
        absent=tuple(absent_paths),
        accounts=_existing_accounts(world),
        remote_key=key_path,
        shared_memory=None
        if isinstance(shared_memory, Unknown)
        else _file_state(SHARED_MEMORY, shared_memory),
        pmxcfs=shared,
        has_unused_authkey=_has_unused_authkey(best_effort(world)),
    )


def _has_unused_authkey(world: World) -> bool:
    conf = read_corosync_conf(world)
    if isinstance(conf, Unknown) or conf.text("totem.keyfile") in (None, AUTHKEY):
        return False
    stat = world.stat(world.real(AUTHKEY))
    return not isinstance(stat, Unknown) and stat.kind == "file"


def _has_custom_state_dir(world: World) -> bool:
    conf = read_corosync_conf(world)
    return not isinstance(conf, Unknown) and conf.entry("system.state_dir") is not None


def remote_key_path(world: World) -> str:
    """Returns the path of Pacemaker Remote's key."""
    return pacemaker_variable(world, "PCMK_authkey_location") or REMOTE_KEY


def log_folders(world: World) -> list[str]:
    """Returns the folders of corosync's log files."""
    from hadoctor.model.log_settings import logfiles

    conf = read_corosync_conf(best_effort(world))
    if isinstance(conf, Unknown):
        return []
    paths = [entry.text for entry in logfiles(conf) if entry.text.startswith("/")]
    return [folder for path in paths[:FILES_MAX] if (folder := path.rpartition("/")[0])]


def _existing_accounts(world: World) -> tuple[str, ...]:
    accounts = []
    for path, name, kind in (
        ("/etc/passwd", "hacluster", "user"),
        ("/etc/group", "haclient", "group"),
    ):
        if any(line.startswith(f"{name}:") for line in decode_lines(world.read(path))):
            accounts.append(f"{kind} {name}")
    return tuple(accounts)


def authkey(world: World) -> Authkey | Unknown:
    conf = read_corosync_conf(world)
    entry = None if isinstance(conf, Unknown) else conf.entry("totem.keyfile")
    # corosync follows links, so the permissions of the target count.
    path = world.real(entry.text if entry and entry.text.startswith("/") else AUTHKEY)
    summary = _summarize_key(world, path)
    if isinstance(summary, Unknown):
        return summary
    state, key = summary
    folder = path.rpartition("/")[0] or "/"
    folder_stat = world.stat(folder)
    stat = world.stat(path)
    written, changed = times_since_start(world, path)
    # /etc/.git shows that /etc is under version control, as with etckeeper.
    return Authkey(
        file=state,
        folder=None if isinstance(folder_stat, Unknown) else _file_state(folder, folder_stat),
        distinct_bytes=key.distinct_bytes,
        is_printable=key.printable,
        configured=entry is not None,
        etc_in_git=not isinstance(world.stat("/etc/.git"), Unknown),
        written_since_start=written,
        changed_since_start=changed,
        is_from_repair=bool(
            written and key.digest and is_from_repair(best_effort(world), key.digest, written)
        ),
        modified=0.0 if isinstance(stat, Unknown) else stat.modified,
    )


def times_since_start(world: World, path: str) -> tuple[float, float]:
    """Returns the mtime and the ctime of a file. Each is 0 unless it is known to be later than the start
    of the running corosync."""
    world = best_effort(world)
    stat, daemons = world.stat(path), running_daemons(world)
    if isinstance(stat, Unknown) or isinstance(daemons, Unknown):
        return 0.0, 0.0
    start = next((daemon.started for daemon in daemons if daemon.name == "corosync"), None)
    if not start or not stat.changed:
        return 0.0, 0.0
    # The start of a process is only known to a second.
    written, changed = (time if time > start + 1 else 0.0 for time in (stat.modified, stat.changed))
    # An mtime that is later than the ctime was set by a tool, or on a host with another clock.
    return min(written, changed), changed


def _summarize_key(world: World, path: str) -> tuple[FileState, KeySummary] | Unknown:
    stat = world.stat(path)
    if isinstance(stat, Unknown):
        return stat
    if stat.kind != "file":
        return Unknown(f"{path} is not a regular file", Missing.NOT_A_FILE)
    key = best_effort(world).on_node(key_summary, path)
    return (
        key
        if isinstance(key, Unknown)
        else (_file_state(path, stat)._replace(digest=key.digest), key)
    )


def _file_state(path: str, stat: FileStat) -> FileState:
    return FileState(
        path=path,
        kind=stat.kind,
        mode=stat.mode,
        owner=stat.owner,
        group=stat.group,
        size=stat.size,
    )
