"""Keeps the signals that end the program from interrupting a write or a clean-up, and from being lost."""

from __future__ import annotations

import contextlib
import signal
import sys
import threading
from collections.abc import Iterator

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
"""The signals with which a user ends the program."""
_RESEND_DELAY = 0.01
"""The seconds after which a lost Ctrl-C is sent again. At once, it would be lost in the same place."""


@contextlib.contextmanager
def deferred_signals() -> Iterator[None]:
    """Delays signals that would end the program until the block is finished."""
    before = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


@contextlib.contextmanager
def cleanup_on_signals() -> Iterator[None]:
    """Turns the signals that would end the program at once into SystemExit, so that the block can remove
    its files. Signals that are ignored or have a handler stay as they are."""
    # Only the main thread may set a handler.
    numbers = STOP_SIGNALS if threading.current_thread() is threading.main_thread() else ()
    fatal = [number for number in numbers if signal.getsignal(number) is signal.SIG_DFL]
    for number in fatal:
        # This is the exit code that shells report for an end by the signal.
        signal.signal(number, lambda received, _frame: sys.exit(128 + received))
    try:
        yield
    finally:
        for number in fatal:
            signal.signal(number, signal.SIG_DFL)


@contextlib.contextmanager
def resending_lost_interrupts() -> Iterator[None]:
    """Sends Ctrl-C again if it arrives in a finalizer or in the callback of a weak reference, which every
    import runs. Python cannot raise KeyboardInterrupt from there, and would print it and go on."""
    previous_hook = sys.unraisablehook

    def resend(lost: sys.UnraisableHookArgs) -> None:
        if not issubclass(lost.exc_type, KeyboardInterrupt):
            previous_hook(lost)
            return
        # A signal for the main thread alone still waits for the end of `deferred_signals`.
        arguments = (threading.main_thread().ident, signal.SIGINT)
        threading.Timer(_RESEND_DELAY, signal.pthread_kill, arguments).start()

    sys.unraisablehook = resend
    try:
        yield
    finally:
        sys.unraisablehook = previous_hook
