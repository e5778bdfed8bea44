"""Completion scripts that start no Python: the templates in completion/, filled with all words."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from shlex import quote

from commands import Command, Parameter


def script(shell: str, commands: list[Command]) -> str:
    template = (Path(__file__).parent / f"completion/hadoctor.{shell}").read_text()
    return template.replace("@TABLE@", "\n".join(SHELLS[shell](commands)))


def _bash(commands: list[Command]) -> Iterator[str]:
    yield f"' ') choices='{' '.join(one.name for one in commands[1:])}';;"
    for command in commands:
        flags = " ".join(flag for one in command.parameters for flag in one.flags)
        yield f"'{command.name} -') choices='{flags}';;"
        for one in command.parameters:
            if one.value:
                keys = "|".join(f"'{command.name} {flag}'" for flag in one.flags or ("",))
                yield f"{keys}) choices={quote(' '.join(one.choices))};;"


def _zsh(described: list[Command]) -> Iterator[str]:
    main, *commands = described
    names = " ".join(quote(f"{one.name}:{one.page.help}") for one in commands)
    yield f"'') names=({names}); _describe command names;;"
    yield f"-) compadd -- {' '.join(flag for one in main.parameters for flag in one.flags)};;"
    for command in commands:
        specs = " ".join(quote(spec) for one in command.parameters for spec in _zsh_specs(one))
        yield f"{command.name}) _arguments : {specs};;"


def _zsh_specs(one: Parameter) -> Iterator[str]:
    words = " ".join(map(quote, one.choices)).replace(":", r"\:")
    action = f":value: _hadoctor_words {words}" if words else ":value:_files"
    text = re.sub(r"[][:\\]", r"\\\g<0>", one.help)
    if not one.flags:
        yield f"*{action}" if one.value.endswith("...") else action
    for flag in one.flags:
        yield f"*{flag}=[{text}]{action}" if one.value else f"{flag}[{text}]"


def _fish(commands: list[Command]) -> Iterator[str]:
    for command in commands:
        start = "complete -c hadoctor -n __fish_use_subcommand"
        if command.name:
            yield f"{start} -f -a {command.name} -d {quote(command.page.help)}"
            start = f"complete -c hadoctor -n '__hadoctor_command {command.name}'"
        for one in command.parameters:
            words = [start]
            words += [f"-l {flag[2:]}" if flag[1] == "-" else f"-s {flag[1]}" for flag in one.flags]
            if one.flags:
                words += ["-r -d" if one.value else "-d", quote(one.help)]
            if one.choices:
                words += ["-f -a", quote(f"(__hadoctor_words {' '.join(map(quote, one.choices))})")]
            yield " ".join(words)


SHELLS = {"bash": _bash, "zsh": _zsh, "fish": _fish}
