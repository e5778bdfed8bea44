"""Turns signals into an exception, and defers them while a change must not be interrupted. It also runs
on the nodes, under Python 3.6."""

from __future__ import annotations

import contextlib
import signal
import threading
from collections.abc import Iterator
from typing import Any


class StoppedError(Exception):
    """The process was asked to end."""


class DeferSignals:
    """Turns a signal into an exception, so that a repair can be rolled back first. Inside `deferring` the
    signal is deferred, so that no command is left running."""

    NUMBERS = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)

    def __init__(self) -> None:
        self._is_deferring = False
        self._pending: int | None = None
        self._handlers: dict[int, Any] = {}

    def __enter__(self) -> DeferSignals:
        # Signals never interrupt other threads.
        if threading.current_thread() is threading.main_thread():
            self._handlers = {sig: signal.signal(sig, self._on_signal) for sig in self.NUMBERS}
        return self

    def __exit__(self, *_: object) -> None:
        for number, old in self._handlers.items():
            signal.signal(number, old)

    def _on_signal(self, number: int, _frame: Any) -> None:
        self._pending = number
        if not self._is_deferring:
            self._raise_pending()

    def _raise_pending(self) -> None:
        if self._pending is not None:
            number, self._pending = self._pending, None
            raise StoppedError(f"ended by {signal.Signals(number).name}")

    @contextlib.contextmanager
    def deferring(self, *, check: bool = True) -> Iterator[None]:
        """Defers signals. At the end, raises StoppedError for a deferred one if `check` is true."""
        self._is_deferring = True
        try:
            yield
        finally:
            self._is_deferring = False
        if check:
            self._raise_pending()
