"""Undoes a repair: on request, after an interruption, or by a timer if the operator has lost the
connection."""

from __future__ import annotations

import contextlib
import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.probe.command import find, run
from hadoctor.probe.world import ENVIRONMENT
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.executor import Executor
from hadoctor.repair.journal import Entry, Journal, State, Unreadable
from hadoctor.repair.step import Record, WayBack, of_records

# Undoes a repair: its steps in reverse order, each with its record.


class Listed(NamedTuple):
    """An entry, and how much of it can be undone now."""

    entry: Entry
    way: WayBack
    failed_at: float | None = None
    """On the node's clock; None unless it was started and has failed."""

    @property
    def identity(self) -> str:
        return self.entry.identity


def listed(journal: Journal) -> list[Listed | Unreadable]:
    """All entries, oldest first."""
    return [_listed(journal, one) if isinstance(one, Entry) else one for one in journal.listing()]


def _listed(journal: Journal, entry: Entry) -> Listed:
    # Without records, it was refused before its first step.
    failed_at = journal.written(entry) if entry.failed and entry.records else None
    return Listed(entry, of_records(entry.records), failed_at)


def undo(journal: Journal, entry: Entry, why: str = "") -> Entry:
    """Raises RefusedError, without any change, if somebody has changed a part of it since. An
    interrupted repair is undone as far as it got. `why`: empty if the user asked for it.

    The returned entry is UNDONE, or STUCK if a step failed or nothing of the repair can be undone.
    """
    hand = Executor(journal, entry.identity)
    for record in entry.records:
        hand.may_undo(record)
    entry = _noted(journal, entry._replace(state=State.UNDOING, why=why))
    left = _tried(hand, reversed(entry.records))
    # A stopped service may only start again under a name that the next record restores.
    failed = _tried(hand, (record for record, _ in left))
    way = of_records(entry.records)
    stays = "; ".join((*(text for _, text in failed), *way.lasting))
    state = State.STUCK if failed or not way.open else State.UNDONE
    why = "; ".join(text for text in (why, stays) if text)
    return _noted(journal, entry._replace(state=state, why=why))


def _tried(hand: Executor, records: Iterable[Record]) -> list[tuple[Record, str]]:
    """Undoes records; returns those that failed, and why."""
    failed = []
    for record in records:
        try:
            hand.undo(record)
        except RefusedError as error:
            failed.append((record, str(error)))
    return failed


def _noted(journal: Journal, entry: Entry) -> Entry:
    """Saves an entry if the journal can be written: a full disk must not prevent an undo. The next
    run then undoes the entry again and finds nothing left to do."""
    with contextlib.suppress(RefusedError):
        journal.save(entry)
    return entry


def undo_or_stuck(journal: Journal, entry: Entry, why: str) -> Entry:
    """The same if nobody can read an error message: it is saved in the entry."""
    try:
        return undo(journal, entry, why)
    except RefusedError as error:
        return _noted(journal, entry._replace(state=State.STUCK, why=f"{why}; {error}"))


def recover(journal: Journal) -> list[Entry]:
    """Undoes what killed runs have left half done, newest first."""
    left = [entry for entry in journal.entries() if entry.state.open]
    return [undo_or_stuck(journal, entry, "hadoctor was interrupted") for entry in reversed(left)]


# The dead man's timer: rolls a repair back unless it is stopped in time. It survives the end of the
# operator's session, as a separate process and as a transient timer of systemd.

UNATTENDED = "hadoctor.repair.rollback"
SCRIPT = "timer.py"
"""The timer's program, in the folder of the entry: a node may not have hadoctor."""
_LOCALE = {"LC_ALL": "C.UTF-8"}
"""Python 3.6 takes the encoding of file names from the locale."""
WATCHED = "watched"
_UNIT = "hadoctor-undo-{}"
_SYSTEMD = "/run/systemd/system"
_COMMANDS = frozenset(("systemd-run", "systemctl"))
_LIMIT = 10.0
"""Timeout of systemd's commands in seconds."""


class Timer:
    """`script`: UNATTENDED as a single file."""

    def __init__(self, identity: str, journal: Journal, script: bytes) -> None:
        self.identity, self.journal, self._script = identity, journal, script
        self._process: subprocess.Popen[bytes] | None = None
        self._started = False

    def start(self, seconds: int) -> None:
        """Starts a process that watches this one, and a timer of systemd in case both are killed.
        Raises RefusedError if that fails: then nothing may be changed."""
        self.journal.keep(self.identity, SCRIPT, self._script)
        self._started = True
        if os.path.isdir(_SYSTEMD):
            self._by_systemd(seconds)
        try:
            self._process = subprocess.Popen(
                [*self._command(seconds), WATCHED],
                # Nothing is ever written to the pipe; it closes when this process ends.
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                env={**ENVIRONMENT, **_LOCALE},
                cwd="/",
                start_new_session=True,
            )
        except OSError as error:
            raise RefusedError(f"cannot start the rollback timer: {error.strerror}") from error

    def _by_systemd(self, seconds: int) -> None:
        options = (f"--on-active={seconds}", f"--unit={_UNIT.format(self.identity)}", "--collect")
        variables = (f"--setenv={name}={value}" for name, value in _LOCALE.items())
        settings = (*variables, "--quiet", "--timer-property=AccuracySec=1s")
        _try("systemd-run", *options, *settings, *self._command(0))

    def stop(self) -> None:
        if self._process is not None:
            with contextlib.suppress(OSError):
                os.killpg(self._process.pid, signal.SIGKILL)
            self._process.communicate()
        if self._started:
            dismiss(self.identity, self.journal)

    def _command(self, seconds: int) -> list[str]:
        path = os.path.join(self.journal.folder, self.identity, SCRIPT)
        return [sys.executable, "-ISB", path, self.identity, str(seconds), self.journal.base]


def dismiss(identity: str, journal: Journal) -> None:
    """Stops the timer of systemd, and deletes its program."""
    if os.path.isdir(_SYSTEMD):
        _try("systemctl", "stop", f"{_UNIT.format(identity)}.timer")
    journal.drop(identity, SCRIPT)


def _try(*command: str) -> None:
    program = find(command[0], _COMMANDS)
    if not isinstance(program, Unknown):
        run((program, *command[1:]), _LIMIT)


# The program of the dead man's timer. It rolls a repair back if nobody has confirmed it in time;
# `watched`: also as soon as standard input closes, which happens when the repairing process ends.

PATIENCE = 30.0
"""Seconds to wait for the lock of the repairing process. If that process hangs, the operator must
not stay cut off."""
ORPHAN = 2.0
"""Seconds for the last command of the dead process to end, so that the rollback comes after it."""
TRIES = 12
BETWEEN = 5.0
"""Seconds between two attempts to roll back."""


def main(identity: str, seconds: str, base: str, *watched: str) -> None:
    why = "nobody confirmed it in time"
    if watched:
        gone, _, _ = select.select([sys.stdin], [], [], float(seconds))
        if gone:
            why = "hadoctor ended unexpectedly"
            time.sleep(ORPHAN)
    else:
        time.sleep(float(seconds))
    journal = Journal(base)
    with contextlib.ExitStack() as held:
        held.callback(dismiss, identity, journal)
        with contextlib.suppress(RefusedError):
            held.enter_context(journal.lock(PATIENCE))
        entry = journal.get(identity)
        if entry is None or not entry.state.open:
            return
        for _ in range(TRIES):
            if undo_or_stuck(journal, entry, why).state is not State.STUCK:
                return
            time.sleep(BETWEEN)
