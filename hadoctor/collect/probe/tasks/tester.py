"""Runs a service's test of its configuration with the arguments of its unit. This module also runs under
Python 3.6."""

from __future__ import annotations

from hadoctor.collect.probe.tasks.sandbox import ConfigTest, run_isolated
from hadoctor.collect.probe.tasks.unit_arguments import unit_arguments
from hadoctor.collect.probe.tasks.units import show_properties
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown

ARGUMENTS = "{arguments}"


def run_config_test(
    world: World,
    command: list[str],
    unit: str,
    user: str,
    hidden_folders: list[str],
    passes: str,
    added_lines: dict[str, str],
) -> ConfigTest | Unknown:
    """Runs a test in the sandbox. If there is a `unit`, its arguments replace the word `ARGUMENTS`. See
    `run_isolated` for the rest."""
    if unit:
        arguments = unit_arguments(
            world, show_properties(world, [unit]).get(unit, []), hidden_folders
        )
        if isinstance(arguments, Unknown):
            return arguments
        position = command.index(ARGUMENTS)
        command = [*command[:position], *arguments, *command[position + 1 :]]
    return run_isolated(world, command, user, hidden_folders, passes, added_lines)
