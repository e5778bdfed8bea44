"""Finds on the node what is at a path, who may access it, and who uses it. This module also runs under
Python 3.6.

The *hidden* folders must not be touched. The cluster mounts them on one node only, or they are on a
network file system, where any access can hang."""

from __future__ import annotations

import difflib
import glob
import grp
import os
import pwd
import re
import stat
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

from hadoctor.collect.probe.tasks.processes import descriptors, process_link
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown

MISSING, HIDDEN, FILE, FOLDER, OTHER = "missing", "hidden", "file", "folder", "other"
LINKS_MAX = 40
NAMES_MAX = 2000


class PathState(NamedTuple):
    """What is at a path, after following all links."""

    kind: str
    access: str = ""
    """The letters of "rwx" that the given user has."""
    detail: str = ""
    """The owner and mode of the file, or of the folder that keeps the user out."""
    is_empty: bool = False
    is_trusted: bool = False
    """Whether nobody but root can change it and the folders that lead to it."""
    real_path: str = ""
    """The path after following the links."""
    changed: float = 0.0
    """When it, or a link that leads to it, was created or last changed."""
    is_exposed: bool = False
    """Whether its mode allows more than a server accepts for its data or its key."""


def is_below(path: str, folders: Iterable[str]) -> bool:
    return any(f"{path}/".startswith(folder.rstrip("/") + "/") for folder in folders)


def inspect_paths(
    world: World, paths: list[Any], hidden_folders: list[str]
) -> tuple[PathState, ...]:
    """Returns the state of each path, which is given together with a user, or an empty string for root."""
    return tuple(inspect_path(path, user, hidden_folders) for path, user in paths)


def inspect_path(path: str, user: str, hidden_folders: Sequence[str]) -> PathState:
    """Follows a path one name at a time, as a link may lead into a hidden folder."""
    ids = user_and_group_ids(user)
    todo, current, links = path.split("/")[::-1], "/", 0
    info, barrier, is_trusted = os.stat("/"), "", True
    linked = 0.0
    while todo:
        name = todo.pop()
        following = os.path.normpath(os.path.join(current, name))
        if following == current:
            continue
        if is_below(following, hidden_folders):
            return PathState(HIDDEN, real_path=following)
        if not barrier and "x" not in _access(current, info, ids):
            barrier = _describe(current, info)
        try:
            entry = os.lstat(following)
            target = os.readlink(following) if stat.S_ISLNK(entry.st_mode) else ""
        except PermissionError:
            return PathState(HIDDEN, real_path=following)
        except (OSError, ValueError):
            return PathState(MISSING)
        links += bool(target)
        if links > LINKS_MAX:
            return PathState(MISSING)
        if target:
            linked = max(linked, entry.st_ctime)
            todo += target.split("/")[::-1]
            current, info = ("/", os.stat("/")) if target.startswith("/") else (current, info)
        else:
            current, info = following, entry
            is_trusted = is_trusted and info.st_uid == 0 and not info.st_mode & 0o002
            is_trusted = is_trusted and (info.st_gid == 0 or not info.st_mode & 0o020)
    kind = FILE if stat.S_ISREG(info.st_mode) else FOLDER if stat.S_ISDIR(info.st_mode) else OTHER
    return PathState(
        kind=kind,
        access="" if barrier else _access(current, info, ids),
        detail=barrier or _describe(current, info),
        is_empty=kind == FILE and not info.st_size,
        is_trusted=is_trusted,
        real_path=current,
        changed=max(linked, info.st_ctime),
        # The group may read a folder, or a file that belongs to root.
        is_exposed=bool(info.st_mode & (0o077 if kind == FILE and info.st_uid else 0o027)),
    )


def similar_paths(world: World, path: str, hidden_folders: list[str]) -> tuple[str, ...]:
    """Returns up to three existing paths that differ from a missing one in a single, similar name."""
    folder, rest = path, ""
    while folder.strip("/") and inspect_path(folder, "", hidden_folders).kind == MISSING:
        folder, name = os.path.split(folder)
        rest = os.path.join(name, rest) if rest else name
    # All of the kernel's names for disks are alike, so they give no hint.
    is_folder = folder != "/dev" and inspect_path(folder, "", hidden_folders).kind == FOLDER
    names = world.names(folder) if rest and is_folder else ()
    name, separator, below = rest.partition("/")
    close = difflib.get_close_matches(name, [] if isinstance(names, Unknown) else names[:NAMES_MAX])
    paths = (os.path.join(folder, other + separator + below) for other in close)
    return tuple(
        item
        for item in paths
        if item != path and inspect_path(item, "", hidden_folders).kind not in (MISSING, HIDDEN)
    )


def user_and_group_ids(user: str) -> tuple[int, list[int]]:
    """Returns the ID of a user with those of its groups, the main one first. An unknown user counts as
    root."""
    try:
        entry = pwd.getpwnam(user or "root")
    except (KeyError, ValueError):
        return 0, [0]
    return entry.pw_uid, [entry.pw_gid, *os.getgrouplist(entry.pw_name, entry.pw_gid)]


def _access(path: str, info: os.stat_result, ids: tuple[int, list[int]]) -> str:
    uid, groups = ids
    if uid == 0:
        return "rwx" if info.st_mode & 0o111 or stat.S_ISDIR(info.st_mode) else "rw"
    with suppress(OSError):
        # An access control list may allow more than the mode shows.
        os.getxattr(path, "system.posix_acl_access")
        return "rwx"
    bits = info.st_mode >> (6 if info.st_uid == uid else 3 if info.st_gid in groups else 0)
    return "".join(letter for letter, bit in (("r", 4), ("w", 2), ("x", 1)) if bits & bit)


def _describe(path: str, info: os.stat_result) -> str:
    owner, group = str(info.st_uid), str(info.st_gid)
    with suppress(KeyError):
        owner = pwd.getpwuid(info.st_uid).pw_name
    with suppress(KeyError):
        group = grp.getgrgid(info.st_gid).gr_name
    return f"{path} has the owner {owner}:{group} and the mode {stat.S_IMODE(info.st_mode):o}"


def account_ids(world: World, users: list[str], groups: list[str]) -> tuple[dict[str, int], ...]:
    """Returns two dicts: the IDs of the `users` that exist, and the IDs of the `groups` that exist, by
    name."""
    ids: tuple[dict[str, int], ...] = ({}, {})
    for name in users:
        with suppress(KeyError, ValueError):
            ids[0][name] = pwd.getpwnam(name).pw_uid
    for name in groups:
        with suppress(KeyError, ValueError):
            ids[1][name] = grp.getgrnam(name).gr_gid
    return ids


def foreign_users(world: World, folders: list[str], units: list[str]) -> dict[str, tuple[str, ...]]:
    """Returns for each folder what uses it and would not stop with the cluster's resources: programs on a
    terminal, and systemd services other than `units`. It only reads the links in /proc."""
    own = {re.split(r"[@.]", unit)[0] for unit in ("pacemaker", "pacemaker_remote", *units)}
    users: dict[str, set[str]] = {folder: set() for folder in folders}
    for process in glob.glob("/proc/[0-9]*"):
        status, groups = (world.read(f"{process}/{name}", 4096) for name in ("stat", "cgroup"))
        if isinstance(status, Unknown) or isinstance(groups, Unknown) or b")" not in status:
            continue
        name, _, fields = status.decode("latin-1").partition("(")[2].rpartition(")")
        service = re.search(r"(?m)/(([^/@.\n]+)[^/\n]*\.service)$", groups.decode("latin-1"))
        # The fifth field after the name is the terminal.
        user = f"{name} on a terminal" if fields.split()[4] != "0" else ""
        if service:
            user = "" if service.group(2) in own else user or service.group(1)
        if not user:
            continue
        for folder in folders_in_use(os.path.basename(process), folders):
            users[folder].add(user)
    return {folder: tuple(sorted(names)) for folder, names in users.items()}


def folders_in_use(pid: str, folders: Sequence[str]) -> list[str]:
    """Returns those of the folders that a process uses. It touches none of them, as a dead mount hangs."""
    targets = [process_link(pid, "cwd"), process_link(pid, "exe"), *descriptors(pid).values()]
    return [folder for folder in folders if any(is_below(path, [folder]) for path in targets)]
