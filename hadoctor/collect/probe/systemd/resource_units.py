"""Finds which units of clustered services start at boot, which run, and which systemd restarts
automatically.

It only asks for units that a resource may use. To list all units, systemd reads every unit file, which
takes a second on a busy host, and meanwhile it answers nobody else."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.resource_units import UNIT_TYPES, Restarting, Restarts, UnitFiles
from hadoctor.model.pacemaker.services import UNIT_CLASSES, UNITS_BY_AGENT

LIST_UNIT_FILES = "systemctl list-unit-files --no-legend --no-pager --full".split()
LIST_ACTIVE_UNITS = (
    "systemctl list-units --no-legend --no-pager --full --plain --state=active".split()
)
UNITS_MAX = 500
"""Maximum number of names from the CIB to check."""
PRIMITIVE_TAG = re.compile(rb"<(?:primitive|template)\b[^<>]*>")
_CLASS = re.compile(rf'\bclass="(?:{"|".join(UNIT_CLASSES)})"'.encode())
# The name of a unit. The pattern excludes wildcards, which systemctl would expand.
_TYPE = re.compile(rb'\btype="([\w@:.\\-]+)"')


def unit_files(world: World) -> UnitFiles | Unknown:
    if isinstance(world.stat("/run/systemd/system"), Unknown):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    names = {name for names in UNITS_BY_AGENT.values() for name in names.split()}
    stored = best_effort(world).read(CIB_PATH)
    clustered = [] if isinstance(stored, Unknown) else sorted(set(units_in_cib(stored)))[:UNITS_MAX]
    names.update(clustered)
    active = _active_units(world, clustered) if clustered else ()
    stems = sorted({name.removesuffix(".service") for name in names})
    patterns = [f"{stem}.{kind}" for stem in stems for kind in UNIT_TYPES]
    # Newer releases give exit code 1 if none of them exists.
    result = run_checked(
        world, *LIST_UNIT_FILES, "--", *patterns, exit_codes=(0, 1), required_text="."
    )
    if isinstance(result, Unknown):
        return result
    if result.code and result.err.strip():
        return Unknown(f"systemctl list-unit-files: {result.err.strip().splitlines()[-1]}")
    return read_unit_files(result.out)._replace(active=active)


def _active_units(world: World, names: list[str]) -> tuple[str, ...]:
    result = run_checked(
        world,
        *LIST_ACTIVE_UNITS,
        "--",
        *(f"{name.removesuffix('.service')}.service" for name in names),
    )
    return (
        () if isinstance(result, Unknown) else tuple(re.findall(r"^\S+", result.out, re.MULTILINE))
    )


def units_in_cib(stored: bytes) -> Iterator[str]:
    """Yields the unit of each resource that is a systemd unit or init script, from a CIB as Pacemaker
    stores it."""
    for tag in PRIMITIVE_TAG.finditer(stored):
        name = _TYPE.search(tag[0])
        if name and _CLASS.search(tag[0]):
            yield name[1].decode("ascii")


def read_unit_files(output: str) -> UnitFiles:
    """Reads the output of `systemctl list-unit-files`: lines with a unit, its state, and in newer releases
    the preset."""
    lines = (line.split() for line in output.splitlines())
    return UnitFiles({words[0]: words[1] for words in lines if len(words) >= 2})


_AGENT = re.compile(rb'<(?:primitive|template)\b[^<>]*\btype="([\w-]+)"')
_RESTART_PROPERTIES = ("Id", "ActiveState", "SubState", "Restart", "FragmentPath")


def restarts(world: World) -> Restarts | Unknown:
    stored = world.read(CIB_PATH)
    if isinstance(stored, Unknown):
        return stored
    names = sorted(set(_clustered_services(stored)))[:UNITS_MAX]
    if not names:
        return Restarts()
    shown = show_units(world, names, _RESTART_PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    restarting = []
    for name, values in shown.items():
        is_running = values.get("ActiveState") == "active" and values.get("SubState") == "running"
        if is_running and values.get("Restart", "no") != "no" and values.get("Id", name) == name:
            restarting.append(Restarting(name, values["Restart"], values.get("FragmentPath", "")))
    return Restarts(tuple(restarting))


def _clustered_services(stored: bytes) -> Iterator[str]:
    """Yields the service units that the CIB's resources are, or that belong to the programs their agents
    run."""
    for name in units_in_cib(stored):
        stem = name.removesuffix(".service")
        # A template without an instance name never runs. A name with a dot is taken for another type of
        # unit, and systemctl would take one with a leading dash for an option.
        if not stem.endswith("@") and "." not in stem and not stem.startswith("-"):
            yield f"{stem}.service"
    for agent in _AGENT.finditer(stored):
        yield from (f"{unit}.service" for unit in UNITS_BY_AGENT.get(agent[1].decode(), "").split())
