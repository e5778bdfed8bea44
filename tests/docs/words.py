"""What a command line consists of, and what hadoctor's own parser makes of it."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from functools import cache
from typing import Any, NamedTuple

import typer

from hadoctor.cli import COMMANDS, _full_app

_QUOTED = r"""'[^']*'|"[^"]*\""""
_PART = re.compile(rf"((?:{_QUOTED}|>&|[^|&;])+)(\||&&|;|$)")
_REDIRECTION = re.compile(rf"{_QUOTED}|\s(2?>|<) ?(\S+)")
_INPUTS = {
    "check": ("paths", "pre_commit"),
    "diagnose": ("bundles",),
    "history": ("inputs",),
    "why": ("inputs",),
    "plan": ("against",),
    "apply": (),
    "undo": (),
    "drill": (),
}
"""Without one of these parameters, the command looks at the machine that it runs on."""


class Part(NamedTuple):
    """One program of a line. `then` is the operator after it."""

    text: str
    then: str

    @property
    def words(self) -> list[str]:
        bare = _REDIRECTION.sub(lambda one: "" if one[1] else one[0], self.text)
        return shlex.split(bare.removeprefix("sudo "))

    @property
    def redirections(self) -> dict[str, str]:
        return {sign: name for sign, name in _REDIRECTION.findall(self.text) if sign}

    @property
    def arguments(self) -> list[str] | None:
        """None if the program is not hadoctor."""
        program, *rest = self.words
        return rest if re.fullmatch(r"(\./)?hadoctor(\.pyz)?", program) else None

    @property
    def may_find(self) -> bool:
        """Whether exit code 1 is a result, and not a failure."""
        return (self.arguments is not None or self.words[0] == "diff") and self.then != "&&"


def parts(line: str) -> list[Part]:
    return [Part(text.strip(), then) for text, then in _PART.findall(line)]


def calls(line: str) -> Iterator[list[str]]:
    """The arguments of each hadoctor in a line."""
    return (one.arguments for one in parts(line) if one.arguments is not None)


@cache
def parser(command: str = "") -> Any:
    return parser().commands[command] if command else typer.main.get_command(_full_app())


def options(command: str = "") -> list[list[str]]:
    """The names of each option."""
    named = (one.opts for one in parser(command).params if one.opts[0].startswith("-"))
    return [*named, ["-h", "--help"]]


def parsed(arguments: list[str]) -> dict[str, Any]:
    """The parameters that are given, as text. Raises the parser's error for an unknown option."""
    name = arguments[0] if arguments[0] in COMMANDS else ""
    command = parser(name)
    context = command.context_class(command, help_option_names=["-h", "--help"])
    given, left, _ = command.make_parser(context).parse_args(arguments[bool(name) :])
    assert not left, f"hadoctor does not take {left}"
    return {key: value for key, value in given.items() if value and value != ()}


def needs_cluster(line: str) -> bool:
    """Whether it would look at this machine, change it, or connect to another one."""
    words = [word for one in parts(line) for word in (*one.words, *one.redirections.values())]
    outside = any(re.match(r"([\w-]+=)?(~|/(?!dev/(null|stdin)$)\w)", word) for word in words)
    return outside or any(map(_is_live, calls(line)))


def _is_live(arguments: list[str]) -> bool:
    given = parsed(arguments)
    if "help" in given or arguments[0] == "rule":
        return False
    if given.keys() & {"all_", "on", "install_completion"}:
        return True
    if given.get("what") in ("facts", "files"):
        return True
    return arguments[0] in _INPUTS and not given.keys() & _INPUTS[arguments[0]]
