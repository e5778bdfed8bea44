"""Builds steps with systemctl, and reads the states of units. An undo restores the exact links of a
unit, including those that are not in its [Install] section."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.repair.work.step import (
    NO_EVENT,
    NO_OP,
    Argv,
    Events,
    Run,
    Step,
)

LINK_FOLDERS = (
    "/etc/systemd/system",
    *(f"/etc/rc{level}.d" for level in "0123456S"),
    *(f"/etc/rc.d/rc{level}.d" for level in "0123456"),
)
"""The folders with links of units. Debian's systemctl also updates those of old init scripts."""
RELOAD = ("systemctl", "daemon-reload")
_ALSO = re.compile(r"(?m)^\s*Also\s*=(.*)$")


def and_reload(command: Argv, *steps: Step, events: Events) -> tuple[Step, ...]:
    """Returns the steps, followed by a command that activates them. The command must also run after their
    undo, so it is the undo of a first step that changes nothing."""
    return (
        Run(NO_OP, NO_EVENT, command, limit=60.0, undo_is_harmless=True),
        *steps,
        Run(command, events, NO_OP, limit=60.0, undo_is_harmless=True),
    )


class UnitState(NamedTuple):
    """The state of a unit, in the terms of `systemctl show`."""

    file_state: str = ""
    active_state: str = ""
    result: str = ""  # systemd's Result, such as `start-limit-hit`
    masked: bool = False
    name: str = ""
    """Its real name, even if it was asked for by an alias (`ntpsec` for `ntp`): systemctl cannot
    enable an alias, and deletes one that it disables."""


def enable(unit: str) -> Run:
    is_enabled = ("systemctl", "is-enabled", "--quiet", unit)
    undo = ("systemctl", "disable", unit)
    return Run(
        ("systemctl", "enable", unit),
        NO_EVENT,
        undo,
        done_query=is_enabled,
        link_folders=LINK_FOLDERS,
        limit=60.0,
        undo_is_harmless=True,
    )


def disable(unit: str, *, runtime: bool = False) -> Run:
    """Returns the step that disables a unit. `runtime` is for one that is enabled by links below /run."""
    words = ("--runtime", unit) if runtime else (unit,)
    links = ("/run/systemd/system",) if runtime else LINK_FOLDERS
    undo = ("systemctl", "enable", *words)
    return Run(
        ("systemctl", "disable", *words),
        NO_EVENT,
        undo,
        link_folders=links,
        limit=60.0,
        undo_is_harmless=True,
    )


def unmask(unit: str, state: UnitState) -> Run:
    runtime = state.file_state == "masked-runtime"
    words = ("--runtime", unit) if runtime else (unit,)
    return Run(
        ("systemctl", "unmask", *words),
        NO_EVENT,
        ("systemctl", "mask", *words),
        link_folders=("/run/systemd/system",) if runtime else LINK_FOLDERS,
        limit=60.0,
        undo_is_harmless=True,
    )


def also_units(world: World, *units: str) -> Iterator[str]:
    """Yields the units that systemctl disables together with these, from Also= in their files."""
    shown = show_units(world, units, ("FragmentPath",))
    if isinstance(shown, Unknown):
        return
    for fields in shown.values():
        data = world.read(fields.get("FragmentPath", ""))
        if isinstance(data, Unknown):
            continue
        for line in _ALSO.findall(data.decode("latin-1")):
            yield from (unit for unit in line.split() if unit not in units)


def start(unit: str, events: Events) -> Run:
    active = ("systemctl", "is-active", "--quiet", unit)
    return Run(
        ("systemctl", "start", unit),
        events,
        ("systemctl", "stop", unit),
        active,
        limit=60.0,
        undo_is_harmless=True,
    )


def stop(unit: str) -> Run:
    return Run(
        ("systemctl", "stop", unit),
        NO_EVENT,
        ("systemctl", "start", unit),
        limit=60.0,
        undo_is_harmless=True,
    )


def reset_failed(unit: str, state: UnitState) -> tuple[Step, ...]:
    """Returns the step that must precede the start of a unit that systemd has given up on."""
    if state.result == "start-limit-hit" or state.active_state == "failed":
        return (Run(("systemctl", "reset-failed", unit), NO_EVENT),)
    return ()


def states(world: World, *units: str) -> dict[str, UnitState]:
    """Returns the states of the units that exist, by the given names; empty without systemd."""
    names = {f"{unit}.service" if "." not in unit else unit: unit for unit in units}
    shown = show_units(world, names, ("UnitFileState", "ActiveState", "Result", "Id"))
    if isinstance(shown, Unknown):
        return {}
    return {
        names[name]: UnitState(
            fields.get("UnitFileState", ""),
            fields.get("ActiveState", ""),
            fields.get("Result", ""),
            fields.get("LoadState") == "masked",
            fields.get("Id", "").removesuffix(".service"),
        )
        for name, fields in shown.items()
    }
