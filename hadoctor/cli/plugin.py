"""Makes a run with `--format nagios` answer as a monitoring plugin even if it ends without a report."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import redirect_stderr, redirect_stdout
from typing import Any, TextIO, cast

from hadoctor.cli.exit import Failed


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
    from hadoctor.report.nagios import PluginState, plugin_line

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
