"""How a command ends."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from contextlib import redirect_stderr, redirect_stdout
from typing import Any, NoReturn, TextIO, cast

from hadoctor.report.monitoring import State, line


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


# Options that do nothing in a combination: hadoctor says so, and continues. Scripts may pass them.


def name_ineffective(cases: Mapping[str, bool]) -> None:
    """Takes combinations, such as `--yes with --list`, and whether they were given."""
    for case, given in cases.items():
        if given:
            option, _, other = case.partition(" ")
            print(f"hadoctor: {option} has no effect {other}", file=sys.stderr)


# With `--format nagios`, a run that ends without a report still answers as a monitoring plugin.


class _Overheard:
    """A stream that remembers the last text written to it."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self.last = ""

    def write(self, text: str) -> int:
        written = self._stream.write(text)
        # An indented line is only a hint for the one before it.
        if text.strip() and not (self.last and text.startswith("  ")):
            self.last = text.strip()
        return written

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def as_plugin(run: Callable[[], None]) -> None:
    """A wrong option must not page anybody: exit code 2 means CRITICAL."""
    out, errors = _Overheard(sys.stdout), _Overheard(sys.stderr)
    try:
        with redirect_stdout(cast(TextIO, out)), redirect_stderr(cast(TextIO, errors)):
            run()
    except SystemExit as end:
        if not end.code or (out.last and not isinstance(end, Failed)):
            raise
        if not out.last:
            print(line(State.UNKNOWN, errors.last.rpartition("\n")[2]))
        sys.exit(State.UNKNOWN)
