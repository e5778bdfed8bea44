"""Files that were edited, replaced or removed, or whose permissions have changed."""

from __future__ import annotations

import json
import os
import re
from bisect import bisect
from collections.abc import Iterator, Sequence

from hadoctor import thing
from hadoctor.collect.probe.configuration import lines
from hadoctor.collect.probe.file_history import SIZE_MAX, Touched, difference, touched
from hadoctor.collect.probe.systemd import UNIT_FOLDERS
from hadoctor.collect.probe.world import FileStat, Mounts, World, absent
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Change, Sort, Topic, topic
from hadoctor.facts.node.files import FileState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import PATH, read_paths, service_files, units

ROOTS = (
    "/etc /usr/lib/ocf /usr/lib/systemd/system /usr/local/bin /usr/local/sbin /usr/local/etc"
    " /var/spool/cron /usr/sbin/corosync /usr/sbin/pacemakerd /usr/lib/pacemaker"
    " /usr/libexec/pacemaker"
).split()
FOLDERS = {
    "/var/lib/corosync": ("root",),
    "/var/lib/pacemaker": ("hacluster",),
    "/var/log/corosync": ("root", "hacluster"),
    "/var/log/cluster": ("root", "hacluster"),
}
"""With their usual owners. The daemons write to them, so only unusual permissions count."""
SETTINGS = (".conf", ".cnf", ".cfg", ".ini", ".ora", ".toml", ".yaml", ".yml", ".properties")
"""How to tell settings from data, in a folder that a resource names."""
REPAIRS = "/var/lib/hadoctor/repairs"
COPIES = ("/root", "/var/backups")
"""Where people keep earlier versions, apart from the file's own folder."""
DIFFERENCES_MAX = 12
SAME_MOMENT, SAVING = 0.05, 60.0
"""Seconds."""
INSTALLING = 30.0
"""Seconds between the files of a package and its line in the log."""
MANY = 20
"""More files than that in such a time come from a package, even if no log says so."""
_IRRELEVANT = (
    r"^/etc/(?:mtab|motd|issue|adjtime|ld\.so\.cache|machine-id|blkid|g?shadow|sub[ug]id|aliases\.db"
    r"|alternatives|ssl/certs|pki/ca-trust|lvm/(?:archive|backup|cache)|selinux/\w+/|rc\w\.d"
    r"|apparmor\.d/cache|udev/hwdb|multipath/(?:wwids|bindings)|cups|apt|dpkg|yum|zypp)"
    r"|/\.|\.(?:sw[a-p]|lock|tmp|rpmnew|(?:dpkg|ucf)-(?:dist|new))$|__pycache__|^/etc/(?:passwd|group)-$"
)
_COPY = re.compile(
    r"(.+?)(?:~|[._-](?:bak|backup|bkp|old|orig|save|saved|prev|good|off|disabled|rpmsave|rpmorig"
    r"|dpkg-old|ucf-old|\d{4}[\d_:.@T-]{2,})(?![a-z])[^/]*)",
    re.I,
)


def changes(
    world: World, roots: Sequence[str], uses: Uses, since: float, installs: Sequence[float]
) -> list[Change] | Unknown:
    """`installs`: when packages were changed. Their files are left out."""
    mounts = world.measure(Mounts)
    if isinstance(mounts, Unknown):
        # Any path might then be on a network file system that hangs.
        return mounts._replace(why=f"the mounts are not known: {mounts.why}")
    risky = map(re.escape, mounts.shared)
    skipped = "|".join((_IRRELEVANT, *(f"^{one}(?:/|$)" for one in risky)))
    named = {path for some in uses.named.values() for path in some}
    outside = sorted(one for one in (*named, *FOLDERS) if not re.search(skipped, one))
    states = dict(zip(outside, world.stats(outside), strict=True))
    folders = {
        path: one
        for path, one in states.items()
        if not isinstance(one, Unknown) and one.kind == "folder"
    }
    single = (path for path, one in states.items() if _is_setting(one))
    inside = _settings_in(world, sorted(named & folders.keys()))
    roots = [*roots, *(one for one in sorted({*single, *inside}) if not one.startswith("/etc/"))]
    every = world.on_node(touched, roots, skipped, int(since))
    if isinstance(every, Unknown):
        return every
    data = [
        Touched(path, one, 0)
        for path, one in folders.items()
        if not path.startswith("/etc/") and not _is_usual(path, one)
    ]
    missing = [one for one in named if isinstance(states.get(one), Unknown) and absent(world, one)]
    made = [
        *_of_files(world, _without_installation([*every, *data])),
        *_removed(world, missing, every),
    ]
    kept = [
        one._replace(topic=topic(one.name), about=(*one.about, *uses.of_file(one.name)))
        for one in _without_packages(made, installs)
        if since <= one.time <= world.now() + 1
    ]
    kept.sort(key=lambda one: (one.topic is Topic.OTHER and not one.of_resources, -one.time))
    copies = _Copies(world)
    return [
        one._replace(details=one.details or copies.compared(one.name))
        for one in kept[:DIFFERENCES_MAX]
    ] + kept[DIFFERENCES_MAX:]


def _settings_in(world: World, folders: Sequence[str]) -> Iterator[str]:
    for folder, names in zip(folders, world.listings(folders), strict=True):
        found = (
            []
            if isinstance(names, Unknown)
            else [name for name in names if name.endswith(SETTINGS)]
        )
        yield from (f"{folder}/{name}" for name in found[:MANY])


def _is_usual(path: str, folder: FileStat) -> bool:
    return folder.owner in FOLDERS.get(path, ()) and folder.mode & 0o700 == 0o700


def _is_setting(state: FileStat | Unknown) -> bool:
    """Or a program. A large file holds data, which its service writes until it fails."""
    if isinstance(state, Unknown) or state.kind == "folder":
        return False
    return state.size <= SIZE_MAX or bool(state.mode & 0o111)


def _without_packages(
    made: Sequence[tuple[Change, bool]], installs: Sequence[float]
) -> Iterator[Change]:
    """Each change comes with whether a package manager may have made it."""
    times = sorted([*(one.time for one, possible in made if possible), *list(installs) * MANY])
    for one, possible in made:
        near = bisect(times, one.time + INSTALLING) - bisect(times, one.time - INSTALLING)
        if not possible or near <= MANY:
            yield one


def _without_installation(every: Sequence[Touched]) -> list[Touched]:
    """Without the files that were written when the host got its name and was set up."""
    named = next((one.state.modified for one in every if one.path == "/etc/hostname"), 0)
    later = [one for one in every if abs(_time(one) - named) > 2]
    return later if len(every) - len(later) > 10 else list(every)


def _time(one: Touched) -> float:
    """Bundles have no ctime."""
    return one.state.changed or one.state.modified


def _change(path: str, time: float, what: str, *details: str) -> Change:
    return Change(
        Sort.FILE, time, f"{path} {what}", path, about=(thing.file(path),), details=details
    )


def _of_files(world: World, every: Sequence[Touched]) -> Iterator[tuple[Change, bool]]:
    below = _below(every)
    # If a package has replaced somebody's own settings, that is worth a line.
    saved = {copy[1] for one in every if (copy := _COPY.fullmatch(one.path))}
    for one in every:
        path, state, time = one.path, one.state, _time(one)
        moved = abs(time - one.folder) < SAME_MOMENT
        # Many programs write a new file, and then move it into place.
        written = time - state.modified < (SAVING if moved else 1)
        now = FileState(path, state.kind, state.mode, state.owner, state.group)
        access = "had its permissions or timestamp changed"
        listed = f"now {now.permissions} {now.owner}:{now.group}"
        if copy := _COPY.fullmatch(path):
            if moved and absent(world, copy[1]):
                yield _change(copy[1], time, f"was renamed to {os.path.basename(path)}"), False
        elif state.kind == "folder":
            # On an overlay, the first write below a folder changes its ctime.
            if not written and time - below.get(path, 0) > 1:
                yield _change(path, time, access, listed), True
        elif state.kind == "link":
            yield _change(path, time, f"became a link to {world.real(path)}"), True
        elif written or moved:
            what = "was edited" if written else "was replaced"
            yield _change(path, time, what), not written and path not in saved
        else:
            yield _change(path, state.modified, "was edited"), True
            yield _change(path, time, access, listed), True


def _below(every: Sequence[Touched]) -> dict[str, float]:
    """When something below each folder last changed."""
    found: dict[str, float] = {}
    for one in sorted(every, key=_time):
        folder = one.path
        while folder := folder.rpartition("/")[0]:
            found[folder] = _time(one)
    return found


def _removed(
    world: World, missing: Sequence[str], every: Sequence[Touched]
) -> Iterator[tuple[Change, bool]]:
    """A removed file leaves only the time of its folder."""
    below, times = _below(every), {(os.path.dirname(o.path), round(_time(o))) for o in every}
    folders = {path: os.path.dirname(path) for path in missing}
    for path, folder in folders.items():
        state = world.stat(folder)
        if not isinstance(state, Unknown) and (folder, round(state.modified)) not in times:
            change = _change(path, state.modified, "is missing, and its folder changed")
            yield change._replace(sort=Sort.FOLDER), True
    for path, state, parent in every:
        # An editor removes its own files when it ends, which may be long after it has saved.
        alone = state.kind == "folder" and state.modified > below.get(path, 0) + 10 * SAVING
        created = abs(state.modified - parent) < SAME_MOMENT
        if (
            alone
            and not created
            and topic(path) is not Topic.OTHER
            and path not in folders.values()
        ):
            change = _change(path, state.modified, "")
            yield change._replace(sort=Sort.FOLDER, text=f"a file in {path} was removed"), True


class _Copies:
    """The earlier versions of files: backups, and those in the journal of repairs."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._repaired: dict[str, list[str]] = {}
        names = world.names(REPAIRS)
        folders = [f"{REPAIRS}/{one}" for one in (() if isinstance(names, Unknown) else names[-5:])]
        entries = world.reads([f"{folder}/entry.json" for folder in folders], 1 << 20)
        for folder, data in zip(folders, entries, strict=True):
            for path, copy in () if isinstance(data, Unknown) else _saved(data):
                self._repaired.setdefault(path, []).append(f"{folder}/{copy}")

    def compared(self, path: str) -> tuple[str, ...]:
        folder, name = os.path.split(path)
        found = [*self._repaired.get(path, ())]
        folders = (folder, *COPIES)
        for place, names in zip(folders, self._world.listings(folders), strict=True):
            for other in () if isinstance(names, Unknown) else names:
                copy = other.startswith(name) and _COPY.fullmatch(other)
                if (copy and copy[1] == name) or (other == name and place != folder):
                    found.append(f"{place}/{other}")
        states = zip(found, self._world.stats(found), strict=True)
        dated = [(s.changed or s.modified, one) for one, s in states if not isinstance(s, Unknown)]
        # Only the latest copy says something about the latest edit.
        said = self._world.on_node(difference, path, max(dated)[1]) if dated else ()
        if isinstance(said, Unknown) or not said:
            return ()
        return (*said, f"(compared with {max(dated)[1].removeprefix(f'{folder}/')})")


def _saved(entry: bytes) -> list[tuple[str, str]]:
    """The files that a repair has changed, with the names of their copies."""
    try:
        records = json.loads(entry)["records"]
        files = (file for record in records for file in record.get("touched", [record]))
        saved = (file for file in files if isinstance(file.get("before"), dict))
        return [(str(one["path"]), os.path.basename(one["before"]["copy"])) for one in saved]
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        return []


# The files and units that each resource uses.

_VOLATILE = re.compile(r"/(?:run|proc|sys|dev|var/(?:run|log|lock))/|.*\.(?:pid|log|sock|lock)$")
_IN_UNIT = ("Exec", "EnvironmentFile", "WorkingDirectory", "Condition", "Assert")


class Uses:
    def __init__(self, world: World, model: Pacemaker | None) -> None:
        every = model.primitives if model else ()
        self._units = {one.id: units(one) for one in every}
        names = sorted({unit for some in self._units.values() for unit in some})
        paths = [f"{folder}/{unit}" for unit in names for folder in UNIT_FOLDERS]
        in_units: dict[str, list[str]] = {}
        for path, data in zip(paths, world.reads(paths, 65536), strict=True):
            said = " ".join(line for line in lines(data) if line.startswith(_IN_UNIT))
            in_units.setdefault(os.path.basename(path), []).extend(PATH.findall(said))
        self.named = {
            one.id: {
                os.path.normpath(path)
                for path in (*read_paths(one), *(p for unit in units(one) for p in in_units[unit]))
                if not _VOLATILE.match(path)
            }
            for one in every
        }
        """The paths that a resource or its unit names."""
        self._places = {one.id: (*self.named[one.id], *_usual(one)) for one in every}

    def of_file(self, path: str) -> tuple[thing.Thing, ...]:
        def within(place: str) -> bool:
            return path == place or path.startswith((f"{place}/", f"{place}."))

        return thing.resources(
            *(id_ for id_, some in self._places.items() if any(map(within, some)))
        )

    def of_unit(self, name: str) -> tuple[thing.Thing, ...]:
        """`name` may also be that of a package."""
        names = {name, f"{name}.service"}
        return thing.resources(*(id_ for id_, some in self._units.items() if names & set(some)))


def _usual(resource: Resource) -> Iterator[str]:
    """Where a service of this name has its settings."""
    yield from (one.rstrip("/") for one in service_files(resource))
    for unit in units(resource):
        stem = unit.rpartition(".")[0].partition("@")[0]
        yield from (f"/etc/{folder}{stem}" for folder in ("", "default/", "sysconfig/"))
        yield from (f"{folder}/{name}" for folder in UNIT_FOLDERS for name in (unit, f"{stem}@"))
