"""Progress and questions on the terminal."""

from __future__ import annotations

import os
import select
import signal
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from types import TracebackType

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.collect.remote.route import is_destination
from hadoctor.collect.remote.survey import Look, Survey, Visit, survey
from hadoctor.facts.kinds import Unreachable
from hadoctor.report.text import printable

# A line on the terminal that shows the progress.

PATIENCE = 2.0
"""Work that takes fewer seconds shows no progress."""


@contextmanager
def working(what: str | Callable[[], str]) -> Iterator[None]:
    """Shows what takes so long, and for how long. The block prints or asks only while `paused`.
    Inside another such block, the outer one goes on counting.

    A timer signal drives it: a thread would receive the signals that `write.undisturbed` holds back.
    """
    _, counting = signal.getitimer(signal.ITIMER_REAL)
    if counting or not sys.stderr.isatty() or os.environ.get("TERM") == "dumb":
        yield
        return
    start = time.monotonic()

    def tick(*_: object) -> None:
        _show(f"{what() if callable(what) else what} ({time.monotonic() - start:.0f} s)")

    before = signal.signal(signal.SIGALRM, tick)
    signal.setitimer(signal.ITIMER_REAL, PATIENCE, 1)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)
        if time.monotonic() - start >= PATIENCE:
            _show("")


@contextmanager
def paused() -> Iterator[None]:
    """Keeps `working` from overwriting a question or a result."""
    left, interval = signal.setitimer(signal.ITIMER_REAL, 0)
    if interval:
        _show("")
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, left or interval, interval)


def _show(text: str) -> None:
    with suppress(OSError):  # a lost terminal must not interrupt a repair
        os.write(sys.stderr.fileno(), f"\r\033[K{text}".encode())


class Progress:
    """Writes to standard error where that is a terminal, and wipes its line at the end."""

    def __init__(self) -> None:
        self.done = 0
        self.shown = sys.stderr.isatty()

    def __enter__(self) -> Progress:
        return self

    def ended(self, name: str, total: int) -> None:
        self.done += 1
        if self.shown:
            _show(f"checked {self.done} of {total} ({name})")

    def __exit__(
        self,
        kind: type[BaseException] | None,
        value: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if self.shown:
            _show("")


# Questions on the terminal. Anything but yes is no.

WITHIN = 100
"""Seconds for the answer whether the operator is still there; the timer comes a little later."""


def yes_or_no(question: str) -> bool:
    print(f"{question} [y/N] ", end="", flush=True)
    return _answer()


@paused()
def still_there() -> bool:
    """Asks after a repair that could have cut the operator off; no answer in time is no."""
    print(
        f"  applied. Keep it? (rolled back in {WITHIN} s unless confirmed) [y/N] ",
        end="",
    )
    sys.stdout.flush()
    ready, _, _ = select.select([sys.stdin], [], [], WITHIN)
    if not ready:
        print()
        return False
    return _answer()


def _answer() -> bool:
    return sys.stdin.readline().strip().lower() in ("y", "yes")


# `--all` and `--on`: asks all nodes, with progress and the prompt for sudo on the terminal.


def ask_all(
    on: Sequence[str],
    meanwhile: Callable[[], object] = lambda: None,
    look: Look | None = None,
    earlier: Sequence[Visit] = (),
) -> Survey:
    """`on`: the values of --on. Ends the program if no node answers."""
    destinations = [word.strip() for words in on for word in words.split(",")]
    for destination in destinations:
        if not is_destination(destination):
            fail(
                f"--on takes NODE or USER@NODE, separated by commas, not {destination!r}",
                Exit.USAGE,
            )
    if not destinations and not any(map(os.path.exists, ("/etc/corosync", "/usr/sbin/corosync"))):
        fail("this computer is not a cluster node: name one with --on NODE", Exit.USAGE)
    with working("waiting for the nodes"), Progress() as progress:
        found = survey(destinations, _password, progress.ended, meanwhile, look, earlier)
    if not found.visits:
        say_unreachable(found.unreachable)
        sys.exit(Exit.INPUT)
    return found


def say_unreachable(nodes: Sequence[Unreachable]) -> None:
    for node in nodes:
        say(f"{node.name}: {node.why}")
        if node.hint:
            print(printable(f"  {node.hint}"), file=sys.stderr)


@cache
@paused()
def _password() -> str | None:
    """Asked once per run, and only on a terminal."""
    from getpass import getpass

    if not sys.stdin.isatty():
        return None
    try:
        return getpass("\r\033[KPassword for sudo on the nodes: ") or None
    except EOFError:
        return None
