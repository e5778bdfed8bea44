"""How a command ends."""

from __future__ import annotations

import sys
from typing import NoReturn


class Exit:
    """Exit codes; docs/commands.md has the same table, and a test compares them."""

    CLEAN = 0
    FINDINGS = 1
    USAGE = 2
    INPUT = 3
    INTERNAL = 4
    UNDONE = 5


class Failed(SystemExit):
    """The command could not do its work."""


def say(message: str | list[str]) -> None:
    """Prints an error or a notice. A path in it can hold anything, so only a list gives several lines."""
    from hadoctor.report.text import printable

    lines = [message] if isinstance(message, str) else message
    print("hadoctor:", "\n".join(map(printable, lines)), file=sys.stderr)


def fail(message: str | list[str], code: int) -> NoReturn:
    """Says why and ends."""
    say(message)
    sys.exit(code)
