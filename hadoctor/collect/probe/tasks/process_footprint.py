"""Measures on the node which programs, libraries, accounts and files some processes use. It reads their
entries in /proc. This module also runs under Python 3.6."""

from __future__ import annotations

import grp
import os
import pwd
import re
import stat
import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from itertools import islice

from hadoctor.collect.probe.tasks.libraries import Linker
from hadoctor.collect.probe.tasks.local_files import LocalFiles
from hadoctor.collect.probe.tasks.paths import (
    FILE,
    FOLDER,
    inspect_path,
    is_below,
    user_and_group_ids,
)
from hadoctor.collect.probe.tasks.processes import (
    Process,
    descriptors,
    process_file,
    process_link,
)
from hadoctor.collect.probe.tasks.resource_processes import arguments_of
from hadoctor.collect.probe.tasks.service_sources import ServiceSources
from hadoctor.facts.node.footprint import Account, Footprint, Membership, OpenFile, Program

ITEMS_MAX, SEARCHED_FILES_MAX = 200, 10000
_USER_SWITCHES = ("runuser", "su", "sudo")
"""The programs that only start a service as its user. Their modules depend on the PAM settings of a node."""
_CLOCK_BOOTTIME = 7
"""From linux/time.h; Python 3.6 has no name for it."""
_DELETED = " (deleted)"
_DYNAMIC_IDS = range(61184, 65520)
"""The IDs that systemd gives to a unit with DynamicUser while it runs."""
_OPTIONAL_MODULE = re.compile(r".*/(?:libnss_[^/]*|gconv/[^/]*|ld-[^/]*)")
"""Matches what the C library loads according to the settings of the node, and the linker itself."""
_SEARCHED_FOLDERS = (
    "/etc",
    "/run",
    "/opt",
    "/srv",
    "/usr/local",
    "/var/lib",
    "/var/www",
    "/var/spool",
)
_MANAGED_FOLDERS = {
    "StateDirectory": "/var/lib",
    "LogsDirectory": "/var/log",
    "CacheDirectory": "/var/cache",
}
"""The properties of a unit that name folders whose owner systemd corrects at each start."""


class FootprintMeter:
    """Measures the processes of one service after another. What is in `volatile_folders` counts as created
    by the service."""

    def __init__(self, files: LocalFiles, volatile_folders: Sequence[str]) -> None:
        self._files, self._volatile = files, volatile_folders
        self._linker = Linker(files)
        self._group_files: dict[int, str] | None = None

    def measure(
        self, processes: Sequence[Process], sources: ServiceSources, *, shares_files: bool
    ) -> Footprint:
        own = [
            item for item in processes if item.name not in _USER_SWITCHES and _sees_our_files(item)
        ]
        programs = self._programs(own)
        mapped = {path for process in own for path in _mapped_code(process)}
        deleted = {path[: -len(_DELETED)] for path in mapped if path.endswith(_DELETED)}
        libraries = {path for path in (*mapped, *deleted) if re.search(r"\.so[\d.]*$", path)}
        folders = self._linker.further_folders(libraries)
        jars = {
            path for item in own for path in descriptors(item.pid).values() if path.endswith(".jar")
        }
        modules = self._modules(programs, {*libraries, *jars}, folders, is_outdated=bool(deleted))
        code = [*(program.path for program in programs), *modules]
        return self._accounts(own, sources, code, shares_files=shares_files)._replace(
            programs=tuple(programs)[:ITEMS_MAX],
            modules=tuple(modules)[:ITEMS_MAX],
            library_folders=tuple(folders)[:ITEMS_MAX],
            deleted_libraries=tuple(sorted(map(os.path.basename, deleted & libraries)))[:ITEMS_MAX],
        )

    def _accounts(
        self,
        processes: list[Process],
        sources: ServiceSources,
        code: list[str],
        *,
        shares_files: bool,
    ) -> Footprint:
        """Returns a footprint with the users and groups of processes, and the files that they may open.
        `code` has their programs and modules."""
        ids = {process: _ids(process) for process in processes}
        has_root = any(uid == 0 for uid, _ in ids.values())
        users: dict[str, bool] = {}
        groups: set[str] = set()
        memberships: set[Membership] = set()
        used: list[OpenFile] = []
        for process, (uid, gids) in ids.items():
            user = _user_name(uid)
            if not user:
                continue
            opened = [*_open_files(process, user)]
            writes_shared = not has_root or any(
                file.access == "w" and is_below(file.path, self._files.hidden_folders)
                for file in opened
            )
            users[user] = users.get(user, False) or (shares_files and writes_shared)
            primary, *further = user_and_group_ids(user)[1]
            groups.update(_group_name(gid) for gid in gids - {primary, *further})
            for gid in gids.intersection(further) - {primary}:
                path = self._file_of_group(gid)
                if _group_name(gid) and (path or shares_files):
                    memberships.add(Membership(user, _group_name(gid), path))
            # Root may have opened a file for the user.
            if not has_root:
                used += opened
        if len(users) == 1 and not has_root:
            named = [*sources.paths, *filter(None, map(sources.find_module, sources.imports))]
            used += (OpenFile(path, min(users), "r") for path in (*named, *code))
            used += (
                OpenFile(path, min(users), "w")
                for path in sources.paths
                if self._is_written(path, processes[0])
            )
        accessible = (file for file in dict.fromkeys(used) if self._is_own_access(file, sources))
        return Footprint(
            users=tuple(Account(*item) for item in sorted(users.items())),
            groups=tuple(sorted(filter(None, groups))),
            memberships=tuple(sorted(memberships)),
            open_files=tuple(islice(accessible, ITEMS_MAX)),
        )

    def _is_written(self, folder: str, since: Process) -> bool:
        """Returns whether a folder or a file in it has changed since a process started."""
        started = time.time() - time.clock_gettime(_CLOCK_BOOTTIME) + since.started
        if self._files.state(folder).kind != FOLDER:
            return False
        inner = self._files.children(folder)[:ITEMS_MAX]
        paths = (path for path in inner if not is_below(path, self._files.hidden_folders))
        try:
            return (
                max(os.stat(folder).st_mtime, 0, *(os.lstat(path).st_mtime for path in paths))
                > started
            )
        except OSError:
            return False

    def _is_lasting(self, path: str) -> bool:
        return not is_below(path, self._volatile) and self._files.state(path).kind == FILE

    def _programs(self, processes: Sequence[Process]) -> list[Program]:
        """Returns the programs and scripts that still exist outside the hidden folders."""
        programs: dict[str, str] = {}
        for process in processes:
            executable = process_link(process.pid, "exe").replace(_DELETED, "")
            first, *others = arguments_of(process)
            # The path by which it was started may be a link, which leads to another version elsewhere.
            is_link = first.startswith("/") and self._files.state(first).real_path == executable
            scripts = [word for word in others[:3] if self._is_script(word)]
            for path in filter(self._is_lasting, (first if is_link else executable, *scripts[:1])):
                programs.setdefault(self._files.state(path).real_path, path)
        return [Program(path, real, is_privileged(real)) for real, path in programs.items()]

    def _is_script(self, word: str) -> bool:
        is_named = word.endswith((".py", ".pl", ".rb", ".js", ".sh", ".php"))
        return word.startswith("/") and (is_named or self._files.read(word, 2) == b"#!")

    def _modules(
        self, programs: list[Program], libraries: set[str], folders: list[str], *, is_outdated: bool
    ) -> list[str]:
        """Returns the libraries that neither a program nor another library is linked with."""
        present = sorted(filter(self._is_lasting, libraries))
        linked = self._linker.link([*(item.path for item in programs), *present], folders).libraries
        return [
            path
            for path in present
            if path not in linked and not _OPTIONAL_MODULE.fullmatch(path)
            # After an upgrade, a process still has the libraries that its former files were linked with.
            if not (is_outdated and re.search(r"/lib[^/]*\.so\.\d", path))
        ]

    def _is_own_access(self, file: OpenFile, sources: ServiceSources) -> bool:
        """Returns whether the user may open a file, and the start of the service does not see to that."""
        managed = [
            f"{folder}/{name}"
            for key, folder in _MANAGED_FOLDERS.items()
            for name in sources.unit.get(key, "").split()
        ]
        prepares = {"chown", "chmod", "install"} & {*map(os.path.basename, sources.commands)}
        is_managed = file.path in sources.agent_paths or is_below(file.path, managed)
        if prepares or is_managed or is_below(file.path, self._volatile):
            return False
        return file.access in inspect_path(file.path, file.user, self._files.hidden_folders).access

    def _file_of_group(self, gid: int) -> str:
        """Returns a file or folder that gives a group more rights than others, or an empty string."""
        if self._group_files is None:
            self._group_files = {}
            paths = [*_SEARCHED_FOLDERS]
            for path in paths:
                with suppress(OSError):
                    if not is_below(path, self._files.hidden_folders):
                        info = os.lstat(path)
                        if info.st_mode >> 3 & ~info.st_mode & 0o7:
                            self._group_files.setdefault(info.st_gid, path)
                        if stat.S_ISDIR(info.st_mode) and len(paths) < SEARCHED_FILES_MAX:
                            paths += (f"{path}/{name}" for name in os.listdir(path)[:500])
        return self._group_files.get(gid, "")


def with_own_memberships(
    footprints: dict[str, Footprint], paths: dict[str, Collection[str]]
) -> dict[str, Footprint]:
    """Returns the footprints without the groups that a service only has because it shares its user with
    another, which names a file of that group. `paths` are those that each service names."""
    explained = {
        id_: {item for item in own.memberships if item.path and _leads_to(item.path, paths[id_])}
        for id_, own in footprints.items()
    }
    taken = {item for items in explained.values() for item in items}
    return {
        id_: own._replace(memberships=tuple(sorted({*own.memberships} - (taken - explained[id_]))))
        for id_, own in footprints.items()
    }


def _leads_to(folder: str, paths: Collection[str]) -> bool:
    return any(is_below(path, [folder]) for path in paths)


def is_privileged(program: str) -> bool:
    """Returns whether a program has file capabilities, which a copy or an upgrade easily loses."""
    try:
        return bool(os.getxattr(program, "security.capability"))
    except OSError:
        return False


def _sees_our_files(process: Process) -> bool:
    """Returns whether the paths in /proc are those of the node. They are after a chroot, but not in a
    container."""
    root = process_link(process.pid, "root")
    try:
        return bool(root) and (root != "/" or os.path.samefile(f"/proc/{process.pid}/root", "/"))
    except OSError:
        return False


def _mapped_code(process: Process) -> list[str]:
    return re.findall(r"(?m)^\S+ ..x. \S+ \S+ \S+ +(/.*)", process_file(process.pid, "maps"))


def _ids(process: Process) -> tuple[int, set[int]]:
    """Returns the effective user of a process, and all its groups. The user is -1 if it has ended."""
    fields = dict(re.findall(r"(?m)^(Uid|Gid|Groups):(.*)", process_file(process.pid, "status")))
    if len(fields) < 3:
        return -1, set()
    gids = (fields["Gid"].split()[1], *fields["Groups"].split())
    return int(fields["Uid"].split()[1]), {*map(int, gids)}


def _user_name(uid: int) -> str:
    """Returns the name of a user that another node must have too, or an empty string."""
    try:
        return pwd.getpwuid(uid).pw_name if uid > 0 and uid not in _DYNAMIC_IDS else ""
    except KeyError:
        return ""


def _group_name(gid: int) -> str:
    try:
        return "" if gid in _DYNAMIC_IDS else grp.getgrgid(gid).gr_name
    except KeyError:
        return ""


def _open_files(process: Process, user: str) -> Iterator[OpenFile]:
    for number, target in descriptors(process.pid).items():
        # Whoever has started the process has opened its input and output.
        if (
            number > 2
            and target.startswith("/")
            and not is_below(target, ("/dev", "/proc", "/sys"))
        ):
            with suppress(OSError):
                mode = os.lstat(f"/proc/{process.pid}/fd/{number}").st_mode
                yield OpenFile(target, user, "w" if mode & stat.S_IWUSR else "r")
