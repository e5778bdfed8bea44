"""Defines the exit codes, and prints error messages and notices on standard error."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from contextlib import redirect_stderr, redirect_stdout
from typing import Any, NoReturn, TextIO, cast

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
    """A fix, a repair or an undo has failed, or a drill was aborted."""


class Failed(SystemExit):
    """The exit after an unexpected error, such as a full disk. `run_as_plugin` turns it into the state
    UNKNOWN even if a part of the report has been printed."""


def say(message: str | list[str]) -> None:
    """Prints an error or a notice. Line breaks in a string are escaped, as a path can contain any
    character: pass a list for several lines."""
    lines = [message] if isinstance(message, str) else message
    print_text("hadoctor: " + "\n".join(map(printable, lines)), sys.stderr)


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


class _RecordingStream:
    """A stream that remembers the last text written to it."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self.last = ""
        """The last message: the last text that was neither blank nor an indented hint."""

    def write(self, text: str) -> int:
        written = self._stream.write(text)
        # An indented line is only a hint for the one before it.
        if text.strip() and not (self.last and text.startswith("  ")):
            self.last = text.strip()
        return written

    def isatty(self) -> bool:
        """Returns False, so that messages are not wrapped: `run_as_plugin` reports only the last line."""
        return False

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def run_as_plugin(run: Callable[[], None]) -> None:
    """Calls `run`, and exits with the state UNKNOWN if it fails without a report. A wrong option must not
    page anybody, but its exit code 2 means CRITICAL to Nagios."""
    from hadoctor.report.monitoring import PluginState, plugin_line

    stdout, stderr = _RecordingStream(sys.stdout), _RecordingStream(sys.stderr)
    try:
        with redirect_stdout(cast(TextIO, stdout)), redirect_stderr(cast(TextIO, stderr)):
            run()
    except SystemExit as end:
        # The exit code stays if it is 0, or if a report was printed and the code is therefore its state.
        if not end.code or (stdout.last and not isinstance(end, Failed)):
            raise
        if not stdout.last:
            reason = stderr.last.rpartition("\n")[2].removeprefix("hadoctor: ")
            print(plugin_line(PluginState.UNKNOWN, reason))
        sys.exit(PluginState.UNKNOWN)
