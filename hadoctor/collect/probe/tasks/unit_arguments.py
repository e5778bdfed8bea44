"""Finds the arguments with which systemd starts a service, with their variables filled in. They can have
secrets, so they must not leave the node. This module also runs under Python 3.6."""

from __future__ import annotations

import glob
import os
import re
import shlex
from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.tasks.config_settings import CONFIG_BYTES
from hadoctor.collect.probe.tasks.paths import HIDDEN, MISSING, inspect_path
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown

EXEC_COMMAND = re.compile(r"\{ path=(\S+) ; argv\[\]=\S+(.*?) ; ignore_errors=no")
"""Matches a command as `systemctl show` prints it. The groups are the program and its arguments."""
_ASSIGNMENT = re.compile(
    r"""(?m)^[ \t]*(\w+)[ \t]*=[ \t]*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|(.*?)[ \t]*$)"""
)


def unit_arguments(
    world: World, properties: list[tuple[str, str]], hidden_folders: Sequence[str]
) -> list[str] | Unknown:
    """Returns the arguments of ExecStart. `properties` are those of the unit, from `systemctl show`."""
    command = EXEC_COMMAND.match(dict(properties).get("ExecStart", ""))
    if not command:
        return Unknown("its unit has no command", Missing.NOT_GIVEN)
    try:
        words = _words(command.group(2).strip(), unit_text(world, properties))
        variables = dict(_variables(world, properties, hidden_folders))
        return [filled for word in words for filled in _filled_in(word, variables)]
    except (OSError, ValueError) as error:
        return Unknown(f"the arguments of its unit are unknown: {error}", Missing.NOT_SUPPORTED)


def unit_text(world: World, properties: list[tuple[str, str]]) -> str:
    """Returns the file of a unit, followed by its drop-ins."""
    known = dict(properties)
    paths = [known.get("FragmentPath", ""), *known.get("DropInPaths", "").split()]
    texts = (world.read(path, CONFIG_BYTES) for path in paths if path)
    return b"\n".join(data for data in texts if isinstance(data, bytes)).decode("utf-8", "replace")


def environment_files(
    properties: list[tuple[str, str]], hidden_folders: Sequence[str]
) -> Iterator[str]:
    """Yields the environment files of a unit, which need not exist."""
    for key, value in properties:
        if key == "EnvironmentFiles" and value:
            path = value.rpartition(" ")[0]
            is_hidden = inspect_path(os.path.dirname(path), "", hidden_folders).kind == HIDDEN
            yield from sorted(glob.glob(path)) if "*" in path and not is_hidden else [path]


def _words(shown: str, text: str) -> list[str]:
    """Splits the arguments. systemctl shows them without their quotes, and the unit's `text` has them without
    the values of specifiers such as %i."""
    lines = re.findall(r"(?m)^[ \t]*ExecStart[ \t]*=(.*)", text.replace("\\\n", " "))
    written = shlex.split(lines[-1])[1:] if lines else []
    if " ".join(written).strip() == shown:
        return written
    if written and all(word.split() == [word] for word in written):
        return shown.split()
    raise ValueError("systemd has another command than its files")


def _variables(
    world: World, properties: list[tuple[str, str]], hidden_folders: Sequence[str]
) -> Iterator[tuple[str, str]]:
    """Yields the variables of a unit. A later value replaces an earlier one."""
    name, value = "", ""
    for word in shlex.split(dict(properties).get("Environment", "")):
        # An old systemctl does not quote a value that has spaces.
        assignment = re.match(r"(\w+)=(.*)", word)
        name, value = assignment.groups() if assignment else (name, f"{value} {word}")
        yield name, value
    for path in environment_files(properties, hidden_folders):
        kind = inspect_path(path, "", hidden_folders).kind
        if kind == MISSING:
            continue
        data = None if kind == HIDDEN else world.read(path, CONFIG_BYTES)
        if not isinstance(data, bytes):
            raise OSError(f"{path} could not be read")
        text = data.decode("utf-8", "replace").replace("\\\n", "")
        for name, double_quoted, single_quoted, plain in _ASSIGNMENT.findall(text):
            yield name, re.sub(r'\\(["\\`$])', r"\1", double_quoted) or single_quoted or plain


def _filled_in(word: str, variables: dict[str, str]) -> list[str]:
    """Replaces variables as systemd.service(5) says: `$NAME` alone gives any number of arguments, and
    `${NAME}` is a part of one."""
    if re.fullmatch(r"\$\w+", word):
        return shlex.split(variables.get(word[1:], ""))

    def value(match: re.Match[str]) -> str:
        return variables.get(match.group(1), "") if match.group(1) else "$"

    return [re.sub(r"\$(?:\{(\w+)\}|\$)", value, word)]
