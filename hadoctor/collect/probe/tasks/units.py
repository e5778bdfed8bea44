"""Finds which systemd units exist, and the paths and accounts that they name. Their command lines can have
secrets, so only the paths leave the node. This module also runs under Python 3.6."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.tasks.config_settings import (
    ACCOUNT_NAME,
    PATH_VALUE,
    ConfigSetting,
    path_settings,
)
from hadoctor.collect.probe.tasks.paths import FILE, FOLDER, inspect_path, is_below
from hadoctor.collect.probe.tasks.unit_arguments import (
    EXEC_COMMAND,
    environment_files,
    unit_arguments,
    unit_text,
)
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown

UNIT_PROPERTIES = (
    "LoadState,User,Group,DynamicUser,RootDirectory,RootImage,StateDirectory,WorkingDirectory"
    ",ExecStartPre,ExecStart,EnvironmentFiles,Requires,Requisite,BindsTo,FragmentPath,DropInPaths"
    ",Environment"
)
REQUIRED_BY_UNIT = ("program", "environmentfile", "workingdirectory")
"""The keywords of the paths without which systemd does not start a unit."""
_CONDITION = re.compile(r"(?m)^(?:Condition|Assert)(?:PathExists|PathIsDirectory|File\w+)=(/\S+)$")


def read_units(
    world: World, units: list[str], hidden_folders: list[str]
) -> dict[str, tuple[ConfigSetting, ...]]:
    """Returns the settings of each unit. They begin with its `loadstate`, and end with those of the
    services that it requires. The `place` of each `unitfile` is a file with settings of the unit, and
    `starts` is the name of its program. Without systemd, the result is empty."""
    shown = show_properties(world, units)
    required = {
        unit: [
            name
            for key, names in properties
            if key in ("Requires", "Requisite", "BindsTo")
            for name in names.split()
            if name.endswith((".service", ".socket"))
        ]
        for unit, properties in shown.items()
    }
    others = show_properties(world, sorted({name for names in required.values() for name in names}))
    return {
        unit: (
            *_unit_settings(world, unit, properties, hidden_folders),
            *(
                ConfigSetting("loadstate", dict(others[name]).get("LoadState", ""), name)
                for name in required[unit]
                if name in others
            ),
        )
        for unit, properties in shown.items()
    }


def show_properties(
    world: World, units: list[str], properties: str = UNIT_PROPERTIES
) -> dict[str, list[tuple[str, str]]]:
    """Returns the properties of units as pairs, as a unit can have several commands."""
    names = [unit for unit in units if re.fullmatch(r"[\w:.\\-]+(?:@[\w:.\\-]+)?", unit)]
    if not names or not os.path.isdir("/run/systemd/system"):
        return {}
    result = world.run("systemctl", "show", "--no-pager", f"--property={properties}", "--", *names)
    blocks = [] if isinstance(result, Unknown) else result.out.strip().split("\n\n")
    pairs = [re.findall(r"(?m)^(\w+)=(.*)", block) for block in blocks]
    return {name: pairs[number] for number, name in enumerate(names) if len(pairs) == len(names)}


def _unit_settings(
    world: World, unit: str, properties: list[tuple[str, str]], hidden_folders: Sequence[str]
) -> Iterator[ConfigSetting]:
    known = dict(properties)
    yield ConfigSetting("loadstate", known.get("LoadState", ""), unit)
    for key, value in properties:
        # The files of packages differ during an upgrade, and Pacemaker writes a drop-in to /run.
        if key in ("EnvironmentFiles", "FragmentPath", "DropInPaths"):
            own = (
                path
                for path in value.split()
                if path.startswith("/" if key == "EnvironmentFiles" else "/etc/")
            )
            yield from (
                ConfigSetting("unitfile", "", path)
                for path in own
                if not is_below(path, ("/run", "/var/run"))
            )
    if known.get("RootDirectory") or known.get("RootImage"):
        return
    created = [f"/var/lib/{name}" for name in known.get("StateDirectory", "").split()]
    for key, value in properties:
        place, command, found = f"{key} of {unit}", EXEC_COMMAND.match(value), []
        if key in ("User", "Group") and ACCOUNT_NAME.fullmatch(value):
            # With DynamicUser, systemd creates the account itself.
            if known.get("DynamicUser") != "yes":
                found = [ConfigSetting(key.lower(), value, place)]
        elif key == "WorkingDirectory" and value.startswith("/"):
            found = [ConfigSetting("workingdirectory", value, place)]
        elif key == "EnvironmentFiles" and value.endswith("=no)") and "*" not in value:
            found = [ConfigSetting("environmentfile", value.rpartition(" ")[0], place)]
        elif command:
            # A path in the arguments of ExecStartPre need not exist, as that command may create it.
            arguments = command.group(2) if key == "ExecStart" else ""
            found = [ConfigSetting("program", command.group(1), place)]
            found += path_settings("argument", arguments, place)
        elif key == "FragmentPath":
            paths = filter(PATH_VALUE.fullmatch, _CONDITION.findall(unit_text(world, properties)))
            found = [ConfigSetting("condition", path, f"a condition of {unit}") for path in paths]
        yield from (setting for setting in found if not is_below(setting.value, created))
    yield from _start_settings(world, unit, properties, hidden_folders)


def _start_settings(
    world: World, unit: str, properties: list[tuple[str, str]], hidden_folders: Sequence[str]
) -> Iterator[ConfigSetting]:
    """Yields the name of a unit's program, the paths that its variables add to the arguments, and when the
    files in the arguments last `changed`."""
    command = EXEC_COMMAND.match(dict(properties).get("ExecStart", ""))
    if not command:
        return
    place = f"ExecStart of {unit}"
    yield ConfigSetting("starts", os.path.basename(command.group(1)), place)
    arguments = unit_arguments(world, properties, hidden_folders)
    if isinstance(arguments, Unknown):
        return
    files = [*environment_files(properties, hidden_folders)]
    for setting in path_settings("argument", " ".join(arguments), place):
        kind = inspect_path(setting.value, "", hidden_folders).kind
        # The value of a variable may be a secret that only looks like a path.
        if kind in (FILE, FOLDER) and not is_below(setting.value, ("/run", "/var/run")):
            if setting.value not in command.group(2):
                yield setting
            files += [setting.value, *glob.glob(f"{setting.value}/*.c*[fg]")]
    existing = (
        path for path in files if inspect_path(path, "", hidden_folders).kind in (FILE, FOLDER)
    )
    changed = max((os.stat(path).st_ctime for path in existing), default=0)
    yield ConfigSetting("changed", str(int(changed)), place)


def possible_units(world: World, units: list[str], folders: list[str]) -> tuple[str, ...]:
    """Returns `units` without the services and timers that have no file in `folders`. Asking systemd about a
    missing unit takes as long as for any other, and systemd answers nobody else meanwhile."""
    files: set[str] = set()
    for names in world.listings(folders):
        if not isinstance(names, Unknown):
            files.update(names)
        elif names.kind is not Missing.NO_FILE:
            return tuple(units)
    needs_file = re.compile(r"[^@]+\.(service|timer)").fullmatch
    return tuple(unit for unit in units if unit in files or not files or not needs_file(unit))
