"""Builds the help page of each command as plain data, and makes typer print it for `--help`. The man
page and the completion scripts of the packages are made from the same data."""

from __future__ import annotations

import re
from collections.abc import Iterator
from textwrap import wrap
from typing import Any, NamedTuple

from typer.core import TyperCommand, TyperGroup

from hadoctor.cli.help_guides import GUIDES, VARIANTS

_INSTEAD = {
    "status": "For the state of the cluster, run 'hadoctor diagnose'.",
    "help": "Run 'hadoctor --help' or 'hadoctor COMMAND --help'.",
    **dict.fromkeys(("lint", "validate", "verify"), "To check files, run 'hadoctor check'."),
    **dict.fromkeys(("fix", "repair"), "To repair a cluster, run 'hadoctor diagnose --fix'."),
    "version": "Run 'hadoctor --version'.",
}
"""What to type instead of the commands that other tools have."""
_INSTEAD_OF_OPTION = {
    "--json": "--format json",
    "--output-format": "--format",
    "--dry-run": "--diff",
    "--host": "--on",
    "--node": "--on",
}
UNGROUPED = "Help"
"""The heading of the options that are in no group of `GUIDES`. That should only be --help."""
_HELP_COLUMN = 26
"""The column where the descriptions begin, unless all terms of a page are shorter."""


class HelpEntry(NamedTuple):
    """An option, an argument or a command."""

    names: tuple[str, ...]
    """The names of the option or command; empty for an argument."""
    value: str
    """The placeholder for the value; empty for a switch."""
    help: str

    @property
    def term(self) -> str:
        """Returns the text for the left column of the page, such as `-o, --into DIR`."""
        return f"{', '.join(self.names)} {self.value}".strip()


class HelpPage(NamedTuple):
    """The help of one command."""

    usage: str
    help: str
    sections: dict[str, list[HelpEntry]]
    """The entries by heading."""
    examples: dict[str, str]
    """The command lines by their purpose."""


def entry_of(parameter: Any) -> HelpEntry:
    """Returns the entry for one of typer's options or arguments."""
    text = parameter.help or ""
    if parameter.param_type_name != "option":
        return HelpEntry((), parameter.metavar, text)
    names = tuple(sorted(parameter.opts, key=len))
    if parameter.is_flag:
        return HelpEntry(names, "", text)
    default = f"{parameter.default:g}" if type(parameter.default) is float else parameter.default
    if default:
        text = f"{text.removesuffix('.')} (default: {default})."
    return HelpEntry(names, parameter.metavar or parameter.name.upper(), text)


def page_of(name: str, command: Any, context: Any) -> HelpPage:
    """Returns the page for a typer command and its context. `name` is empty for hadoctor itself."""
    guide = GUIDES[name]
    entries = [entry_of(parameter) for parameter in command.get_params(context)]
    entries += [
        HelpEntry((word,), "", subcommand.help)
        for word, subcommand in getattr(command, "commands", {}).items()
    ]
    arguments = [entry for entry in entries if not entry.names]
    ungrouped = {entry.names[-1]: entry for entry in entries if entry.names}
    sections = {"Arguments": arguments}
    for heading, names in guide.groups.items():
        sections[heading] = [ungrouped.pop(word) for word in names.split()]
    sections[UNGROUPED] = list(ungrouped.values())
    words = (
        [name, "[OPTIONS]", *(argument.value for argument in arguments)]
        if name
        else ["COMMAND ..."]
    )
    return HelpPage(
        " ".join(["hadoctor", *words]),
        command.help,
        {heading: members for heading, members in sections.items() if members},
        guide.examples,
    )


def page_lines(page: HelpPage, width: int) -> Iterator[str]:
    yield from (f"Usage: {page.usage}", "", *_wrap(page.help, 0, width))
    sections = {heading: group for heading, group in page.sections.items() if heading != VARIANTS}
    longest = max(len(entry.term) for entries in sections.values() for entry in entries)
    # A term has two blanks on each side.
    column = min(longest + 4, _HELP_COLUMN)
    for heading, entries in sections.items():
        yield from ("", f"{heading}:")
        for entry in entries:
            term, text = f"  {entry.term}  ", _wrap(entry.help, column, width)
            if len(term) > column:
                # The term gets lines of its own. A long list of choices is broken after a `|`, and
                # continues with an indent of 6.
                head, *tail = re.findall(rf".{{1,{width - 6}}}(?:\||$)|.+", entry.term)
                yield from (f"  {head}", *(f"      {choices}" for choices in tail), *text)
            else:
                yield from (term + text[0][len(term) :], *text[1:])
    yield from ("", "Examples:")
    for purpose, line in page.examples.items():
        yield from (f"  # {purpose}", f"  {line}")


def _wrap(text: str, indent: int, width: int) -> list[str]:
    """Wraps and indents a text, without splitting options or the names of agents."""
    pieces = wrap(text, width - indent, break_on_hyphens=False, break_long_words=False)
    return [" " * indent + piece for piece in pieces]


class GuidedCommand(TyperCommand):
    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        """Names our own option for one that other tools have."""
        try:
            return super().parse_args(ctx, args)
        except Exception as error:
            # The class of this error is private to typer.
            given = getattr(error, "option_name", "")
            instead = _INSTEAD_OF_OPTION.get(given, "")
            known = {name for parameter in self.params for name in parameter.opts}
            if given not in known and instead.partition(" ")[0] in known:
                ctx.fail(f"No such option: {given}. Use {instead}.")
            raise

    def format_help(self, ctx: Any, formatter: Any) -> None:
        _write_page(self.name or "", ctx, formatter)


class GuidedGroup(TyperGroup):
    def resolve_command(self, ctx: Any, args: list[str]) -> Any:
        if args and args[0] in _INSTEAD and not ctx.resilient_parsing:
            ctx.fail(f"No such command {args[0]!r}. {_INSTEAD[args[0]]}")
        return super().resolve_command(ctx, args)

    def format_help(self, ctx: Any, formatter: Any) -> None:
        _write_page("", ctx, formatter)


def _write_page(name: str, context: Any, formatter: Any) -> None:

    formatter.write("\n".join(page_lines(page_of(name, context.command, context), formatter.width)))
