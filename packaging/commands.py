"""The commands and their options as plain data, taken from the command line itself."""

from __future__ import annotations

from typing import Any, NamedTuple

from typer.main import get_command

from hadoctor.cli import _full_app
from hadoctor.cli.help import HelpPage, entry_of, page_of

FROM_THE_CIB = {("why", "name"), ("why", "not_on")}
"""These would be completed with the resources and nodes of the machine that builds the packages."""


class Parameter(NamedTuple):
    flags: tuple[str, ...]
    """Empty for an argument."""
    value: str
    """Its placeholder; empty for a switch."""
    help: str
    choices: tuple[str, ...]


class Command(NamedTuple):
    name: str
    page: HelpPage
    parameters: tuple[Parameter, ...]


def describe() -> list[Command]:
    """First hadoctor itself, without a name."""
    group: Any = get_command(_full_app())
    return [_command(name, command) for name, command in {"": group, **group.commands}.items()]


def _command(name: str, command: Any) -> Command:
    context = command.context_class(command, **command.context_settings)
    parameters = []
    for one in command.get_params(context):
        items = [] if (name, one.name) in FROM_THE_CIB else one.shell_complete(context, "")
        choices = tuple(item.value for item in items if item.value)
        parameters.append(Parameter(*entry_of(one), choices))
    return Command(name, page_of(name, command, context), tuple(parameters))
