"""Finds the backslashes that are missing at the end of a line of a pcs or crm command, and those that are
one too many.

The lines after a command may also be its output or prose. So a line only counts as a part of the command if
the command takes settings, and the line has nothing but such arguments."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

from hadoctor.collect.inputs.embedded.script_text import CRM_STATEMENT_START, LOGICAL_LINE
from hadoctor.source import Source, Span
from hadoctor.syntax.shell import PROMPT

_MAX_LENGTH = 4000
_START = rf"[ \t]*(?:{PROMPT.pattern}|#[ \t]*)?(?:sudo (?:-\S+ )?)?(?:/usr/s?bin/)?"
"""What may stand before the program: a prompt, sudo and a folder."""
_TAKES_SETTINGS = (
    r"pcs (?:-f \S+ |-\S+ )*(?:(?:resource|stonith) (?:create|update|meta|op add|clone|promotable|master)"
    r"|property set|cluster setup|quorum device add"
    r"|constraint (?:order|colocation|location) (?!(?:show|config)\b)[^\s-]\S*)(?!\S)"
    rf"|crm (?:-\S+ )*conf\w* {CRM_STATEMENT_START}|crm\(\S*\)configure# ?{CRM_STATEMENT_START}"
)
"""The first words of a command that takes settings, such as `pcs resource create`."""
_OPAQUE = r""""(?:\\.|[^"\\])*"|'[^']*'|\{\{.*?\}\}|\$\([^()]*\)|<\w[\w .-]*>"""
"""Quoted strings and placeholders, which may have blanks in them."""
_ARGUMENT = (
    r"[A-Za-z][\w-]*=\S*|op [a-z_-]+|--(?:group|after|before) \S+|--[a-z][\w=-]*"
    r"|(?:start|stop|monitor|promote|demote)(?= \S+=)|meta|params|clone|promotable|master"
)
"""An argument of such a command: `ip=10.0.0.1`, `op monitor`, `--group web` or a keyword."""
_ONLY_ARGUMENTS = rf"(?:(?:{_ARGUMENT}) )+"
_ONLY_ASSIGNMENTS = r"(?:\w+=\S* ?)+"
_SHELL_SYNTAX = r"""[;|&<>"'`\\]|%\}| #"""
"""An operator, an open quote, a template's tag or a comment: the line is more than a plain command."""
_PLAIN_COMMAND = rf"""{_START}(?P<program>pcs|crm) [^;|&"'`(#]+"""
_LINE_BREAK = r"\\[ \t\r]*\n(?:> )?|\A> "
"""A backslash at the end of a line, and the shell's prompt for a further line."""
_NEXT_COMMAND = (
    r"pcs (?:-f \S+ |-\S+ )*(?:resource|stonith|constraint|property|cluster|node|quorum|status|alert|tag)\b"
    r"|crm (?:-\S+ )*(?:conf\w*|resource|node|status|cluster)\b"
)


def lost_backslashes(text: Source, *, has_hash_comments: bool) -> Iterator[tuple[str, Span]]:
    """Yields the program and the end of each command whose next line belongs to it."""
    lines = [line for line in LOGICAL_LINE.finditer(text.text) if line[0]]
    for line, following in pairwise(lines):
        if has_hash_comments and line[0].lstrip().startswith("#"):
            continue
        if program := program_continued_by(line[0], following[0]):
            end = line.start() + len(line[0].rstrip())
            yield program, text.span(end - 1, end)


def program_continued_by(command: str, following: str) -> str:
    """Returns the program of a command if the logical line after it has more of its arguments; otherwise an
    empty string."""
    if max(len(command), len(following)) > _MAX_LENGTH or not re.search("=|--", following):
        return ""
    program = _program_that_takes_settings(_plain(command))
    return program if program and _has_only_arguments(following, command) else ""


def _program_that_takes_settings(line: str) -> str:
    """Returns "pcs" or "crm" if the line is one plain command that takes settings, or else nothing."""
    prefix = re.match(rf"(?:{_START})??(?={_TAKES_SETTINGS})", line)
    if prefix is None:
        return ""
    command = line[prefix.end() :]
    if re.search(_SHELL_SYNTAX, command):
        return ""
    return "pcs" if command.startswith("pcs") else "crm"


def _has_only_arguments(line: str, command: str) -> bool:
    """Returns whether a line consists of arguments for the command before it."""
    arguments = _plain(line)
    if not re.fullmatch(_ONLY_ARGUMENTS, f"{arguments} "):
        return False
    if not re.fullmatch(_ONLY_ASSIGNMENTS, arguments):
        return True
    # Assignments are valid on their own, unless their indentation or a backslash shows what they are for.
    indent = command.removesuffix(command.lstrip(" \t"))
    is_indented_further = re.match(rf"{indent}[ \t>]", line) is not None
    has_other_backslash = "\\\n" in command + line
    return is_indented_further or (arguments[0].islower() and has_other_backslash)


def stray_backslashes(text: Source, *, has_hash_comments: bool) -> Iterator[tuple[str, Span]]:
    """Yields the program and the backslash of each command that goes on into another pcs or crm command."""
    joint = re.compile(rf"(\\)\r?\n{_START}(?:{_NEXT_COMMAND})")
    for line in LOGICAL_LINE.finditer(text.text):
        if len(line[0]) > _MAX_LENGTH or not (match := joint.search(line[0])):
            continue
        before = _plain(line[0][: match.start()])
        if has_hash_comments and before.startswith("#"):
            continue
        if command := re.fullmatch(_PLAIN_COMMAND, before):
            at = line.start() + match.start()
            yield command["program"], text.span(at, at + 1)


def _plain(line: str) -> str:
    """Returns a logical line with single blanks, and with `x` for its quoted strings and placeholders."""
    joined = re.sub(_LINE_BREAK, " ", line)
    return " ".join(re.sub(_OPAQUE, "x", joined).split())
