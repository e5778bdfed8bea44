"""Shows the progress line, which rich draws on a terminal."""

from __future__ import annotations

import io
import os
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cache, partial
from itertools import count
from threading import Lock
from typing import TYPE_CHECKING, TextIO, cast

from hadoctor.report.text import printable

if TYPE_CHECKING:
    from rich.console import Console
    from rich.live import Live


def plain_console(stream: TextIO) -> Console:
    """Returns a console for a terminal that takes all text literally. It adds no colours, so that
    `--color never` needs no special case."""
    from rich.console import Console

    return Console(
        file=stream,
        force_terminal=True,
        force_interactive=True,
        color_system=None,
        markup=False,
        emoji=False,
        highlight=False,
    )


PROGRESS_DELAY = 2.0
"""Work that takes fewer seconds shows no progress."""


class _LossyStderr(io.TextIOBase):
    """Standard error without a buffer, so that a signal handler can write to it. Write errors are
    ignored: a lost terminal must not interrupt a repair."""

    def write(self, text: str) -> int:
        with suppress(OSError):
            os.write(sys.stderr.fileno(), text.encode())
        return len(text)


class _ProgressLine:
    """The transient line on standard error. All displays of progress share it."""

    def __init__(self) -> None:
        # Imported now, as `show` runs in a signal handler, which may interrupt another import.
        from rich.live import Live
        from rich.text import Text

        self._console = plain_console(cast(TextIO, _LossyStderr()))
        self._new_text = Text
        self._new_live = partial(
            Live,
            console=self._console,
            transient=True,
            auto_refresh=False,
            redirect_stdout=False,
            redirect_stderr=False,
        )
        self._live: Live | None = None
        self._drawing = Lock()

    def show(self, message: str) -> None:
        """Draws as many words of `message` as fit on one line. Does nothing while the line is being
        drawn, as a signal handler cannot wait for the code that it has interrupted."""
        if not self._drawing.acquire(blocking=False):
            return
        try:
            with self._console as console:
                if self._live is None:
                    self._live = self._new_live()
                    self._live.start()
                    # rich hides the cursor, which would stay hidden if hadoctor is killed.
                    console.show_cursor()
                text = self._new_text(printable(message))
                first_line = text.wrap(console, console.width, overflow="crop")[0]
                self._live.update(first_line, refresh=True)
        finally:
            self._drawing.release()

    def clear(self) -> None:
        with self._drawing:
            live, self._live = self._live, None
            if live:
                live.stop()


@cache
def _progress_line() -> _ProgressLine:
    return _ProgressLine()


def _can_show_progress() -> bool:
    return sys.stderr.isatty() and os.environ.get("TERM") not in ("dumb", "unknown")


@contextmanager
def showing_progress(activity: str | Callable[[], str]) -> Iterator[None]:
    """Shows the activity and its duration if the block takes long. The block may print or ask only while
    the progress is paused. In nested blocks, only the outermost activity is shown.

    A timer signal updates the line, not a thread. `util.signals.deferred_signals` blocks signals only for the
    thread that calls it, so a second thread would still receive them while a file is written."""
    _, outer_interval = signal.getitimer(signal.ITIMER_REAL)
    if outer_interval or not _can_show_progress():
        yield
        return
    line, start = _progress_line(), time.monotonic()

    def tick(*_: object) -> None:
        label = activity() if callable(activity) else activity
        line.show(f"{label} ({time.monotonic() - start:.0f} s)")

    previous_handler = signal.signal(signal.SIGALRM, tick)
    signal.setitimer(signal.ITIMER_REAL, PROGRESS_DELAY, 1)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, previous_handler)
        line.clear()


@contextmanager
def progress_paused() -> Iterator[None]:
    """Clears the progress line and stops its timer, so that it overwrites no question or result."""
    remaining, interval = signal.setitimer(signal.ITIMER_REAL, 0)
    if _can_show_progress():
        _progress_line().clear()
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, remaining or interval, interval)


@contextmanager
def counting_progress() -> Iterator[Callable[[str, int], None]]:
    """Yields a callback that shows how many probes or nodes have been checked. It takes the name of the
    one that has just finished, and their total number."""
    line = _progress_line() if _can_show_progress() else None
    counter = count(1)

    def advance(name: str, total: int) -> None:
        if line:
            line.show(f"checked {next(counter)} of {total} ({name})")

    try:
        yield advance
    finally:
        if line:
            line.clear()
