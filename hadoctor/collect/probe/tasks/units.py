"""Finds which systemd units exist, and the paths and accounts that they name. Their command lines can have
secrets, so only the paths leave the node. This module also runs under Python 3.6."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator

from hadoctor.collect.probe.tasks.config_settings import (
    ACCOUNT_NAME,
    CONFIG_BYTES,
    PATH_VALUE,
    ConfigSetting,
    path_settings,
)
from hadoctor.collect.probe.tasks.paths import is_below
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown

UNIT_PROPERTIES = (
    "LoadState,MainPID,User,Group,DynamicUser,RootDirectory,RootImage,StateDirectory,WorkingDirectory"
    ",ExecStartPre,ExecStart,EnvironmentFiles,Requires,Requisite,BindsTo,FragmentPath,DropInPaths"
)
REQUIRED_BY_UNIT = ("program", "environmentfile", "workingdirectory")
"""The keywords of the paths without which systemd does not start a unit."""
_EXEC_COMMAND = re.compile(r"\{ path=(\S+) ; argv\[\]=\S+(.*?) ; ignore_errors=no")
_CONDITION = re.compile(r"(?m)^(?:Condition|Assert)(?:PathExists|PathIsDirectory|File\w+)=(/\S+)$")


def read_units(world: World, units: list[str]) -> dict[str, tuple[ConfigSetting, ...]]:
    """Returns the settings of each unit. They begin with its `loadstate`, and end with those of the
    services that it requires. The `place` of each `unitfile` is a file with settings of the unit. Without
    systemd, the result is empty."""
    shown = _show_units(world, units)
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
    others = _show_units(world, sorted({name for names in required.values() for name in names}))
    return {
        unit: (
            *_unit_settings(world, unit, properties),
            *(
                ConfigSetting("loadstate", dict(others[name]).get("LoadState", ""), name)
                for name in required[unit]
                if name in others
            ),
        )
        for unit, properties in shown.items()
    }


def _show_units(world: World, units: list[str]) -> dict[str, list[tuple[str, str]]]:
    """Returns the properties of units as pairs, as a unit can have several commands."""
    names = [unit for unit in units if re.fullmatch(r"[\w:.\\-]+(?:@[\w:.\\-]+)?", unit)]
    if not names or not os.path.isdir("/run/systemd/system"):
        return {}
    result = world.run(
        "systemctl", "show", "--no-pager", f"--property={UNIT_PROPERTIES}", "--", *names
    )
    blocks = [] if isinstance(result, Unknown) else result.out.strip().split("\n\n")
    pairs = [re.findall(r"(?m)^(\w+)=(.*)", block) for block in blocks]
    return {name: pairs[number] for number, name in enumerate(names) if len(pairs) == len(names)}


def _unit_settings(
    world: World, unit: str, properties: list[tuple[str, str]]
) -> Iterator[ConfigSetting]:
    known = dict(properties)
    yield ConfigSetting("loadstate", known.get("LoadState", ""), unit)
    if known.get("MainPID", "0") != "0":
        yield ConfigSetting("mainpid", known["MainPID"], unit)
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
        place, command, found = f"{key} of {unit}", _EXEC_COMMAND.match(value), []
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
        elif key in ("FragmentPath", "DropInPaths"):
            texts = (world.read(path, CONFIG_BYTES) for path in value.split())
            text = b"\n".join(data for data in texts if isinstance(data, bytes))
            paths = filter(
                PATH_VALUE.fullmatch, _CONDITION.findall(text.decode("utf-8", "replace"))
            )
            found = [ConfigSetting("condition", path, f"a condition of {unit}") for path in paths]
        yield from (setting for setting in found if not is_below(setting.value, created))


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
