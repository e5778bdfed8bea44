"""Finds the files that were edited, replaced or removed, or whose permissions have changed."""

from __future__ import annotations

import json
import os
import re
from bisect import bisect
from collections.abc import Iterator, Sequence

from hadoctor import thing
from hadoctor.collect.probe.changes.dependencies import ResourceDependencies
from hadoctor.collect.probe.files.repaired_key import REPAIRS_FOLDER
from hadoctor.collect.probe.tasks.changed_files import (
    SIZE_MAX,
    ChangedFile,
    diff_with_copy,
    find_changed_files,
)
from hadoctor.collect.probe.world import FileStat, Mounts, World, is_absent
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Change, ChangeTopic, NodeChangeKind, topic_of
from hadoctor.facts.node.files import FileState

ROOTS = (
    "/etc /usr/lib/ocf /usr/lib/systemd/system /usr/local/bin /usr/local/sbin /usr/local/etc"
    " /var/spool/cron /usr/sbin/corosync /usr/sbin/pacemakerd /usr/lib/pacemaker"
    " /usr/libexec/pacemaker"
).split()
"""The folders and programs that are searched for changes by default."""
DAEMON_FOLDERS = {
    "/var/lib/corosync": ("root",),
    "/var/lib/pacemaker": ("hacluster",),
    "/var/log/corosync": ("root", "hacluster"),
    "/var/log/cluster": ("root", "hacluster"),
}
"""The folders of the daemons, with their usual owners. The daemons write to them, so only unusual
permissions count as a change."""
SETTINGS_SUFFIXES = (
    ".conf",
    ".cnf",
    ".cfg",
    ".ini",
    ".ora",
    ".toml",
    ".yaml",
    ".yml",
    ".properties",
)
"""The suffixes that distinguish settings from data, in a folder that a resource names."""
BACKUP_FOLDERS = ("/root", "/var/backups")
"""Where people keep earlier versions, apart from the file's own folder."""
DIFFERENCES_MAX = 12
"""Maximum number of changed files that are compared with an earlier copy."""
SAME_MOMENT, SAVE_SECONDS = 0.05, 60.0
"""In seconds: how close two times must be to count as equal, and how long saving a file may take."""
INSTALL_SECONDS = 30.0
"""Seconds between the files of a package and its line in the log."""
MANY_FILES = 20
"""If more files than this change within INSTALL_SECONDS, they come from a package, even if no log says
so."""
_IRRELEVANT = (
    r"^/etc/(?:mtab|motd|issue|adjtime|ld\.so\.cache|machine-id|blkid|g?shadow|sub[ug]id|aliases\.db"
    r"|alternatives|ssl/certs|pki/ca-trust|lvm/(?:archive|backup|cache)|selinux/\w+/|rc\w\.d"
    r"|apparmor\.d/cache|udev/hwdb|multipath/(?:wwids|bindings)|cups|apt|dpkg|yum|zypp)"
    r"|/\.|\.(?:sw[a-p]|lock|tmp|rpmnew|(?:dpkg|ucf)-(?:dist|new))$|__pycache__|^/etc/(?:passwd|group)-$"
)
_BACKUP_NAME = re.compile(
    r"(.+?)(?:~|[._-](?:bak|backup|bkp|old|orig|save|saved|prev|good|off|disabled|rpmsave|rpmorig"
    r"|dpkg-(?:old|bak|backup)|ucf-old|\d{4}[\d_:.@T-]{2,})(?![a-z])[^/]*)",
    re.I,
)


def file_changes(
    world: World,
    roots: Sequence[str],
    dependencies: ResourceDependencies,
    since: float,
    installs: Sequence[float],
) -> list[Change] | Unknown:
    """Returns the changes to files since the time `since`. `installs` has the times at which packages were
    changed; their files are left out."""
    mounts = world.measure(Mounts)
    if isinstance(mounts, Unknown):
        # Any path might then be on a network file system that hangs.
        return mounts._replace(why=f"the mounts are not known: {mounts.why}")
    shared_mounts = map(re.escape, mounts.shared_mount_points)
    skipped = "|".join((_IRRELEVANT, *(f"^{mount}(?:/|$)" for mount in shared_mounts)))
    named = {path for paths in dependencies.named_paths.values() for path in paths}
    checked_paths = sorted(
        path for path in (*named, *DAEMON_FOLDERS) if not re.search(skipped, path)
    )
    states = dict(zip(checked_paths, world.stats(checked_paths), strict=True))
    folders = {
        path: state
        for path, state in states.items()
        if not isinstance(state, Unknown) and state.kind == "folder"
    }
    named_files = (path for path, state in states.items() if _is_setting_or_program(state))
    inside = _settings_files_in(world, sorted(named & folders.keys()))
    roots = [
        *roots,
        *(path for path in sorted({*named_files, *inside}) if not path.startswith("/etc/")),
    ]
    entries = world.on_node(find_changed_files, roots, skipped, int(since))
    if isinstance(entries, Unknown):
        return entries
    data_folders = [
        ChangedFile(path, state, 0)
        for path, state in folders.items()
        if not path.startswith("/etc/") and not _has_usual_permissions(path, state)
    ]
    missing = [
        path for path in named if isinstance(states.get(path), Unknown) and is_absent(world, path)
    ]
    candidates = [
        *_classify_changes(world, _drop_host_setup([*entries, *data_folders])),
        *_find_removals(world, missing, entries),
    ]
    kept = [
        change._replace(
            topic=topic_of(change.name),
            about=(*change.about, *dependencies.users_of_file(change.name)),
        )
        for change in _drop_package_changes(candidates, installs)
        if since <= change.time <= world.now() + 1
    ]
    # Only the first DIFFERENCES_MAX changes get a diff. So those that concern a resource or a known topic,
    # such as the firewall, are sorted to the front, and within each group the latest come first.
    kept.sort(
        key=lambda change: (
            change.topic is ChangeTopic.OTHER and not change.concerns_resource,
            -change.time,
        )
    )
    copies = _EarlierCopies(world)
    return [
        change._replace(details=change.details or copies.diff_with_latest(change.name))
        for change in kept[:DIFFERENCES_MAX]
    ] + kept[DIFFERENCES_MAX:]


def _settings_files_in(world: World, folders: Sequence[str]) -> Iterator[str]:
    for folder, names in zip(folders, world.listings(folders), strict=True):
        settings = (
            []
            if isinstance(names, Unknown)
            else [name for name in names if name.endswith(SETTINGS_SUFFIXES)]
        )
        yield from (f"{folder}/{name}" for name in settings[:MANY_FILES])


def _has_usual_permissions(path: str, folder: FileStat) -> bool:
    return folder.owner in DAEMON_FOLDERS.get(path, ()) and folder.mode & 0o700 == 0o700


def _is_setting_or_program(state: FileStat | Unknown) -> bool:
    """Returns whether a file may be a configuration file or a program. A large file holds data, which its
    service writes until it fails."""
    if isinstance(state, Unknown) or state.kind == "folder":
        return False
    return state.size <= SIZE_MAX or bool(state.mode & 0o111)


def _drop_package_changes(
    candidates: Sequence[tuple[Change, bool]], installs: Sequence[float]
) -> Iterator[Change]:
    """Yields the changes that do not come from packages. `candidates` pairs each change with whether a
    package manager may have made it."""
    # Each logged installation counts as MANY_FILES changes, so that a single file near it exceeds the
    # limit.
    times = sorted(
        [
            *(change.time for change, maybe_package in candidates if maybe_package),
            *list(installs) * MANY_FILES,
        ]
    )
    for change, maybe_package in candidates:
        near = bisect(times, change.time + INSTALL_SECONDS) - bisect(
            times, change.time - INSTALL_SECONDS
        )
        if not maybe_package or near <= MANY_FILES:
            yield change


def _drop_host_setup(entries: Sequence[ChangedFile]) -> list[ChangedFile]:
    """Returns the entries without the files that were written when the host was set up. That is assumed if
    more than 10 files changed within 2 seconds of /etc/hostname."""
    setup_time = next(
        (entry.state.modified for entry in entries if entry.path == "/etc/hostname"), 0
    )
    others = [entry for entry in entries if abs(_change_time(entry) - setup_time) > 2]
    return others if len(entries) - len(others) > 10 else list(entries)


def _change_time(entry: ChangedFile) -> float:
    """Returns the ctime of a file, or its mtime in a bundle, which has no ctime."""
    return entry.state.changed or entry.state.modified


def _file_change(path: str, time: float, what: str, *details: str) -> Change:
    return Change(
        NodeChangeKind.FILE,
        time,
        f"{path} {what}",
        path,
        about=(thing.file(path),),
        details=details,
    )


def _classify_changes(
    world: World, entries: Sequence[ChangedFile]
) -> Iterator[tuple[Change, bool]]:
    """Yields the changes that the times of each file show, each with whether a package manager may have
    made it."""
    below = _latest_change_below(entries)
    # A file with a backup, such as `.rpmsave`, had somebody's own settings. Its replacement is reported
    # even if a package made it.
    saved = {copy[1] for entry in entries if (copy := _BACKUP_NAME.fullmatch(entry.path))}
    for entry in entries:
        path, state, time = entry.path, entry.state, _change_time(entry)
        # Creating or renaming a file sets its ctime and its folder's mtime to the same time.
        moved = abs(time - entry.folder_modified) < SAME_MOMENT
        # The content was written if the mtime is close to the ctime. Many programs write a new file and
        # then move it into place, so a moved file is allowed more time.
        written = time - state.modified < (SAVE_SECONDS if moved else 1)
        current = FileState(path, state.kind, state.mode, state.owner, state.group)
        permissions = f"now {current.permissions} {current.owner}:{current.group}"
        if copy := _BACKUP_NAME.fullmatch(path):
            if moved and is_absent(world, copy[1]):
                yield _file_change(copy[1], time, f"was renamed to {os.path.basename(path)}"), False
        elif state.kind == "folder":
            # On an overlay file system, the first write below a folder changes the folder's ctime. So the
            # ctime only shows a change of permissions if it is later than all changes below.
            if not written and time - below.get(path, 0) > 1:
                yield _file_change(path, time, "had its permissions changed", permissions), True
        elif state.kind == "link":
            yield _file_change(path, time, f"became a link to {world.real(path)}"), True
        elif written or moved:
            what = "was edited" if written else "was replaced"
            yield _file_change(path, time, what), not written and path not in saved
        else:
            yield _file_change(path, state.modified, "was edited"), True
            # A copy that keeps its original's mtime leaves the same times as chmod does.
            what = "was overwritten or had its permissions changed"
            yield _file_change(path, time, what, permissions), True


def _latest_change_below(entries: Sequence[ChangedFile]) -> dict[str, float]:
    """Returns when something below each folder last changed."""
    times: dict[str, float] = {}
    for entry in sorted(entries, key=_change_time):
        folder = entry.path
        while folder := folder.rpartition("/")[0]:
            times[folder] = _change_time(entry)
    return times


def _find_removals(
    world: World, missing: Sequence[str], entries: Sequence[ChangedFile]
) -> Iterator[tuple[Change, bool]]:
    """Yields the probable removals of files, in the form of `_classify_changes`. The only trace of a
    removed file is the time of its folder."""
    below, times = (
        _latest_change_below(entries),
        {(os.path.dirname(entry.path), round(_change_time(entry))) for entry in entries},
    )
    folders = {path: os.path.dirname(path) for path in missing}
    for path, folder in folders.items():
        state = world.stat(folder)
        # The folder's time only dates the removal if no other file in it changed in that second.
        if not isinstance(state, Unknown) and (folder, round(state.modified)) not in times:
            change = _file_change(path, state.modified, "is missing, and its folder changed")
            yield change._replace(kind=NodeChangeKind.FOLDER), True
    for path, state, parent_modified in entries:
        # An editor changes the folder when it ends and removes its temporary files, which may be long after
        # it has saved. So the folder must be much newer than all files in it.
        only_folder_changed = (
            state.kind == "folder" and state.modified > below.get(path, 0) + 10 * SAVE_SECONDS
        )
        created = abs(state.modified - parent_modified) < SAME_MOMENT
        if (
            only_folder_changed
            and not created
            and topic_of(path) is not ChangeTopic.OTHER
            and path not in folders.values()
        ):
            change = _file_change(path, state.modified, "")
            yield (
                change._replace(kind=NodeChangeKind.FOLDER, text=f"a file in {path} was removed"),
                True,
            )


class _EarlierCopies:
    """The earlier versions of files: backups, and those in the journal of repairs."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._repaired: dict[str, list[str]] = {}
        names = world.names(REPAIRS_FOLDER)
        last_repairs = () if isinstance(names, Unknown) else names[-5:]
        folders = [f"{REPAIRS_FOLDER}/{repair}" for repair in last_repairs]
        entries = world.reads([f"{folder}/entry.json" for folder in folders], 1 << 20)
        for folder, data in zip(folders, entries, strict=True):
            if isinstance(data, Unknown):
                continue
            for path, copy in _saved_copies(data):
                self._repaired.setdefault(path, []).append(f"{folder}/{copy}")

    def diff_with_latest(self, path: str) -> tuple[str, ...]:
        """Returns the lines in which a file differs from its latest earlier copy, or nothing if there is
        none."""
        folder, name = os.path.split(path)
        copies = [*self._repaired.get(path, ())]
        folders = (folder, *BACKUP_FOLDERS)
        for place, names in zip(folders, self._world.listings(folders), strict=True):
            if isinstance(names, Unknown):
                continue
            for candidate in names:
                copy = candidate.startswith(name) and _BACKUP_NAME.fullmatch(candidate)
                if (copy and copy[1] == name) or (candidate == name and place != folder):
                    copies.append(f"{place}/{candidate}")
        states = zip(copies, self._world.stats(copies), strict=True)
        dated = [
            (state.changed or state.modified, copy_path)
            for copy_path, state in states
            if not isinstance(state, Unknown)
        ]
        # Only the latest copy says something about the latest edit.
        diff_lines = self._world.on_node(diff_with_copy, path, max(dated)[1]) if dated else ()
        if isinstance(diff_lines, Unknown) or not diff_lines:
            return ()
        return (*diff_lines, f"(compared with {max(dated)[1].removeprefix(f'{folder}/')})")


def _saved_copies(entry: bytes) -> list[tuple[str, str]]:
    """Returns the files that a repair has changed, with the names of their copies. `entry` is its
    entry.json."""
    try:
        records = json.loads(entry)["records"]
        files = (file for record in records for file in record.get("touched", [record]))
        saved = (file for file in files if isinstance(file.get("before"), dict))
        return [(str(file["path"]), os.path.basename(file["before"]["copy"])) for file in saved]
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        return []
