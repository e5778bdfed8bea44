"""How a command ends."""

from __future__ import annotations

import sys
from typing import NoReturn


class Exit:
    """Exit codes; the README has the same table, and a test compares them."""

    CLEAN = 0
    FINDINGS = 1
    USAGE = 2
    INPUT = 3
    INTERNAL = 4
    UNDONE = 5


class Failed(SystemExit):
    """The command could not do its work."""


def fail(message: str, code: int) -> NoReturn:
    """Says why and ends."""
    from hadoctor.report.text import printable

    lines = map(printable, message.split("\n"))  # names of files can hold anything
    print("hadoctor:", "\n".join(lines), file=sys.stderr)
    raise Failed(code)
