"""A command as a page of plain data, for `--help`, the man page and the packages' completion."""

from __future__ import annotations

import re
from collections.abc import Iterator
from textwrap import wrap
from typing import Any, NamedTuple

from hadoctor.cli.guide import GUIDES

UNGROUPED = "Help"
"""The heading of the options that no guide names. That should only be --help."""
_COLUMN = 26
"""Where the descriptions begin, unless all terms of a page are shorter."""


class Entry(NamedTuple):
    """An option, an argument or a command."""

    names: tuple[str, ...]
    """Empty for an argument."""
    value: str
    """Its placeholder; empty for a switch."""
    help: str

    @property
    def term(self) -> str:
        return f"{', '.join(self.names)} {self.value}".strip()


class Page(NamedTuple):
    usage: str
    help: str
    sections: dict[str, list[Entry]]
    examples: dict[str, str]


def entry_of(parameter: Any) -> Entry:
    """`parameter` is typer's."""
    text = parameter.help or ""
    if parameter.param_type_name != "option":
        return Entry((), parameter.metavar, text)
    names = tuple(sorted(parameter.opts, key=len))
    if parameter.is_flag:
        return Entry(names, "", text)
    default = f"{parameter.default:g}" if type(parameter.default) is float else parameter.default
    if default:
        text = f"{text.removesuffix('.')} (default: {default})."
    return Entry(names, parameter.metavar or parameter.name.upper(), text)


def page_of(name: str, command: Any, context: Any) -> Page:
    """`command` and `context` are typer's. `name` is empty for hadoctor itself."""
    guide = GUIDES[name]
    entries = [entry_of(one) for one in command.get_params(context)]
    entries += [
        Entry((word,), "", one.help) for word, one in getattr(command, "commands", {}).items()
    ]
    arguments = [one for one in entries if not one.names]
    left = {one.names[-1]: one for one in entries if one.names}
    sections = {"Arguments": arguments}
    for heading, names in guide.groups.items():
        sections[heading] = [left.pop(word) for word in names.split()]
    sections[UNGROUPED] = list(left.values())
    words = [name, "[OPTIONS]", *(one.value for one in arguments)] if name else ["COMMAND ..."]
    return Page(
        " ".join(["hadoctor", *words]),
        command.help,
        {heading: found for heading, found in sections.items() if found},
        guide.examples,
    )


def lines(page: Page, width: int) -> Iterator[str]:
    yield from (f"Usage: {page.usage}", "", *_wrapped(page.help, 0, width))
    longest = max(len(one.term) for entries in page.sections.values() for one in entries)
    column = min(longest + 4, _COLUMN)
    for heading, entries in page.sections.items():
        yield from ("", f"{heading}:")
        for one in entries:
            term, text = f"  {one.term}  ", _wrapped(one.help, column, width)
            if len(term) > column:
                first, *more = re.findall(rf".{{1,{width - 6}}}(?:\||$)|.+", one.term)
                yield from (f"  {first}", *(f"      {choices}" for choices in more), *text)
            else:
                yield from (term + text[0][len(term) :], *text[1:])
    yield from ("", "Examples:")
    for purpose, line in page.examples.items():
        yield from (f"  # {purpose}", f"  {line}")


def _wrapped(text: str, indent: int, width: int) -> list[str]:
    """Keeps options and the names of agents in one piece."""
    pieces = wrap(text, width - indent, break_on_hyphens=False, break_long_words=False)
    return [" " * indent + piece for piece in pieces]
