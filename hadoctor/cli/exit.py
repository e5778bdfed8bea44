"""Defines the exit codes, and prints error messages and notices on standard error."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from typing import NoReturn

from hadoctor.command import Instructions, prefixed, rewritten
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable


class Exit:
    """The exit codes. `EXIT_MEANINGS` in `help_guides.py` explains each. docs/commands.md has the same
    table, and a test compares them."""

    CLEAN = 0
    FINDINGS = 1
    USAGE = 2
    INPUT = 3
    """An input or the state of a node could not be read or checked."""
    INTERNAL = 4
    CHANGE_FAILED = 5
    """A fix, a repair, a change from files or an undo has failed, or a drill was aborted."""


class Failed(SystemExit):
    """The exit after an unexpected error, such as a full disk. `run_as_plugin` turns it into the state
    UNKNOWN even if a part of the report has been printed."""


def say(message: str | list[str]) -> None:
    """Prints an error or a notice. Line breaks in a string are escaped, as a path can contain any
    character: pass a list for several lines."""
    from hadoctor.util.secrets import mask_named_secrets

    def masked(text: str) -> str:
        data = mask_named_secrets(text.encode(errors="surrogateescape"))
        return printable(data.decode(errors="surrogateescape"))

    # A message may repeat an argument, and that may be a command with a password.
    if isinstance(message, Instructions):
        print_text(prefixed("hadoctor: ", rewritten(message, masked)), sys.stderr)
    else:
        lines = [message] if isinstance(message, str) else message
        print_text("hadoctor: " + "\n".join(map(masked, lines)), sys.stderr)


def fail(message: str | list[str], code: int) -> NoReturn:
    """Prints the message, and ends the program with the exit code."""
    say(message)
    sys.exit(code)


def warn_ineffective(cases: Mapping[str, bool]) -> None:
    """Warns about options that have no effect in a combination. They are not errors, as scripts may pass
    them.

    `cases` maps each combination, such as `--yes with --list`, to whether it was given."""
    for case, applies in cases.items():
        if applies:
            option, _, condition = case.partition(" ")
            print_text(f"hadoctor: {option} has no effect {condition}", sys.stderr)
