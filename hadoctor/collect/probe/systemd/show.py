"""Reads the properties of units with `systemctl show`."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.failed_queries import note_failure, tolerating
from hadoctor.collect.probe.identity.host import runs_systemd
from hadoctor.collect.probe.tasks.units import possible_units
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown

UNIT_FOLDERS = tuple(
    f"{folder}/systemd/system" for folder in ("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
)
"""The folders with unit files, the most important first: systemd.unit(5)."""
_GENERATED_FOLDERS = (
    *(
        f"/run/systemd/{name}"
        for name in "generator generator.early generator.late transient".split()
    ),
    *(f"{folder}/systemd/system.attached" for folder in ("/etc", "/run")),
)


def show_units(
    world: World, units: Iterable[str], properties: Iterable[str]
) -> dict[str, dict[str, str]] | Unknown:
    """Returns the requested properties of each unit, by the name given in `units`. Units that are not
    installed are left out."""
    if not runs_systemd(world):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    folders = [*UNIT_FOLDERS, *_GENERATED_FOLDERS]
    units = list(units)
    possible = tolerating(world, Missing.NO_PERMISSION).on_node(possible_units, units, folders)
    if not (units := units if isinstance(possible, Unknown) else list(possible)):
        return {}
    wanted = ",".join(("LoadState", *properties))
    result = run_checked(world, "systemctl", "show", "--no-pager", f"--property={wanted}", *units)
    if isinstance(result, Unknown):
        return result
    blocks = read_show(result.out)
    if len(blocks) != len(units):
        return note_failure(world, Unknown("unexpected output of 'systemctl show'"))
    pairs = zip(units, blocks, strict=True)
    return {unit: values for unit, values in pairs if values.get("LoadState") != "not-found"}


def read_show(output: str) -> list[dict[str, str]]:
    """Reads the output of `systemctl show`: a block of NAME=VALUE lines for each unit, separated by empty
    lines."""
    blocks = []
    for block in output.split("\n\n"):
        pairs = (line.partition("=") for line in block.splitlines())
        values: dict[str, str] = {}
        for name, value in ((name, value) for name, equals, value in pairs if equals):
            # A setting such as ExecStartPre has a line for each of its commands.
            repeated = name in values and name.startswith("ExecStartP")
            values[name] = f"{values[name]}\t{value}" if repeated else value
        if values:
            blocks.append(values)
    return blocks


def starts_at_boot(state: str) -> bool | None:
    """Returns whether a unit with this UnitFileState starts at boot."""
    if state in ("enabled", "enabled-runtime", "linked", "linked-runtime"):
        return state.startswith("enabled")
    return False if state in ("disabled", "masked", "masked-runtime") else None
