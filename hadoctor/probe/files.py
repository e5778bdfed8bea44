"""Owners and permissions of the cluster's files and folders."""

from __future__ import annotations

import re

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.files import AUTHKEY, REMOTE_KEY, Authkey, ClusterFiles, FileState
from hadoctor.facts.node.proxmox import CONF as PROXMOX
from hadoctor.model.distributions import LOG_FOLDERS, settings_files
from hadoctor.probe.configuration import corosync, lines
from hadoctor.probe.gather import Probe
from hadoctor.probe.pmxcfs import pmxcfs
from hadoctor.probe.tasks import KeySummary, key_summary
from hadoctor.probe.watched import optional
from hadoctor.probe.world import FileStat, World

FOLDERS = (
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
PLAIN = (
    PROXMOX,
    "/etc/corosync/corosync.conf",
    *settings_files("corosync", "pacemaker", "sbd"),
    "/var/lib/pacemaker/cib/cib.xml",
    "/var/lib/pacemaker/cib/cib.xml.sig",
)
STATE = "/var/lib/corosync"
AGENTS = "/run/resource-agents"
"""The folder in which agents keep their state."""
BELOW = ("/etc/corosync/service.d", "/etc/corosync/uidgid.d", "/etc/booth")
"""Folders in which every file is checked."""
SHARED = "/dev/shm"
MOST = 100
WANTED = {
    "/var/lib/pacemaker": tuple(
        f"/var/lib/pacemaker/{name}" for name in ("blackbox", "cib", "cores", "pengine")
    ),
    "/etc/corosync": (STATE,),
    "/usr/lib/tmpfiles.d/resource-agents.conf": (AGENTS,),
}
"""The folders that the packages create, by a path that shows whether the package is installed."""


def cluster_files(world: World) -> ClusterFiles:
    found: list[FileState] = []
    paths = [*FOLDERS, *PLAIN, *log_folders(world)]
    gone = []
    for folder, names in zip(BELOW, optional(world).listings(BELOW), strict=True):
        paths += [f"{folder}/{n}" for n in (() if isinstance(names, Unknown) else names)][:MOST]
    paths = list(dict.fromkeys(paths))
    asked = list({*paths, SHARED, *WANTED, *(path for some in WANTED.values() for path in some)})
    stats = dict(zip(asked, optional(world).stats(asked), strict=True))
    lacking = {
        path
        for path, said in stats.items()
        if isinstance(said, Unknown) and said.kind is Missing.NO_FILE
    }
    for path in paths:
        said = stats[path]
        if not isinstance(said, Unknown):
            found.append(_state(path, said))
        elif path in lacking:
            gone.append(path)
    key = remote_key(world)
    remote = _key(optional(world), key)
    if not isinstance(remote, Unknown):
        found.append(remote[0])
    elif remote.kind is Missing.NO_FILE:
        gone.append(key)
    missing = [
        path
        for package, paths in WANTED.items()
        if not isinstance(stats[package], Unknown)
        for path in paths
        if path in lacking and not (path == STATE and _state_elsewhere(world))
    ]
    shared = stats[SHARED]
    return ClusterFiles(
        tuple(found),
        tuple(missing),
        tuple(gone),
        _users(world),
        key,
        None if isinstance(shared, Unknown) else _state(SHARED, shared),
        pmxcfs(optional(world)),
    )


def _state_elsewhere(world: World) -> bool:
    conf = corosync(world)
    return not isinstance(conf, Unknown) and conf.entry("system.state_dir") is not None


def remote_key(world: World) -> str:
    """Pacemaker's settings file is read like a shell script: the last assignment counts."""
    found = REMOTE_KEY
    for path in settings_files("pacemaker"):
        for line in lines(world.read(path, 65536)):
            setting = re.match(r"\s*(?:export\s+)?PCMK_authkey_location=[\"']?([^\s\"'#]+)", line)
            found = setting[1] if setting else found
    return found


def log_folders(world: World) -> list[str]:
    """The folders of corosync's log files."""
    from hadoctor.model.logging import logfiles

    conf = corosync(optional(world))
    if isinstance(conf, Unknown):
        return []
    paths = [e.text for e in logfiles(conf) if e.text.startswith("/")]
    return [folder for path in paths[:MOST] if (folder := path.rpartition("/")[0])]


def _users(world: World) -> tuple[str, ...]:
    found = []
    for path, name, word in (
        ("/etc/passwd", "hacluster", "user"),
        ("/etc/group", "haclient", "group"),
    ):
        if any(line.startswith(f"{name}:") for line in lines(world.read(path))):
            found.append(f"{word} {name}")
    return tuple(found)


def authkey(world: World) -> Authkey | Unknown:
    conf = corosync(world)
    entry = None if isinstance(conf, Unknown) else conf.entry("totem.keyfile")
    # corosync follows links, so the permissions of the target count.
    path = world.real(entry.text if entry and entry.text.startswith("/") else AUTHKEY)
    found = _key(world, path)
    if isinstance(found, Unknown):
        return found
    state, key = found
    folder = path.rpartition("/")[0] or "/"
    above = world.stat(folder)
    return Authkey(
        state,
        None if isinstance(above, Unknown) else _state(folder, above),
        key.distinct,
        key.printable,
        entry is not None,
        not isinstance(world.stat("/etc/.git"), Unknown),
    )


def _key(world: World, path: str) -> tuple[FileState, KeySummary] | Unknown:
    said = world.stat(path)
    if isinstance(said, Unknown):
        return said
    if said.kind != "file":
        return Unknown(f"{path} is not a regular file", Missing.NOT_A_FILE)
    key = optional(world).on_node(key_summary, path)
    return (
        key if isinstance(key, Unknown) else (_state(path, said)._replace(digest=key.digest), key)
    )


def _state(path: str, said: FileStat) -> FileState:
    return FileState(path, said.kind, said.mode, said.owner, said.group, said.size)


PROBES = (
    Probe(ClusterFiles, "files", cluster_files),
    Probe(Authkey, "key", authkey, in_bundle=True),
)
