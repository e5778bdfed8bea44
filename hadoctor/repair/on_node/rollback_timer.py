"""Rolls a repair back if nobody confirms it in time. This module starts the timer, and is also the
timer's program. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

import contextlib
import os
import select
import subprocess
import sys
import time
from collections.abc import Iterator

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.world import ENVIRONMENT
from hadoctor.facts import Unknown
from hadoctor.repair.on_node.journal import EntryState, Journal, JournalEntry
from hadoctor.repair.on_node.rollback import undo_or_stuck, why_held
from hadoctor.repair.on_node.standby_end import PAUSE, StandbyWait
from hadoctor.repair.on_node.system_log import acting_user
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.util.processes import end_programs

TIMER_MODULE = "hadoctor.repair.on_node.rollback_timer"
TIMER_SCRIPT = "timer.py"
"""The timer's program, in the folder of the entry: a node may not have hadoctor."""
_UTF8_LOCALE = {"LC_ALL": "C.UTF-8"}
"""Python 3.6 takes the encoding of file names from the locale."""
WATCHED = "watched"  # the argument that makes the timer also watch the repairing process
_UNIT = "hadoctor-undo-{}"
_SYSTEMD = "/run/systemd/system"
_SYSTEMD_PROGRAMS = frozenset(("systemd-run", "systemctl"))
_SYSTEMD_TIMEOUT = 10.0


class RollbackTimer:
    """A dead man's timer: rolls a repair back unless it is stopped in time. It outlives the operator's
    session, as a process and as a systemd timer. `script` is TIMER_MODULE as a single file."""

    def __init__(self, identity: str, journal: Journal, script: bytes) -> None:
        self.identity, self.journal, self._script = identity, journal, script
        self._process: subprocess.Popen[bytes] | None = None
        self._started = False
        self._variables = {**_UTF8_LOCALE, "SUDO_USER": acting_user()}

    def start(self, seconds: int) -> None:
        """Starts a process that watches this one, and a timer of systemd in case both are killed.
        Raises RefusedError if that fails: then nothing may be changed."""
        self.journal.save_file(self.identity, TIMER_SCRIPT, self._script)
        self._started = True
        if os.path.isdir(_SYSTEMD):
            self._start_systemd_timer(seconds)
        try:
            self._process = subprocess.Popen(
                [*self._command(seconds), WATCHED],
                # Nothing is ever written to the pipe; it closes when this process ends.
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                env={**ENVIRONMENT, **self._variables},
                cwd="/",
                start_new_session=True,
            )
        except OSError as error:
            raise RefusedError(f"cannot start the rollback timer: {error.strerror}") from error

    def _start_systemd_timer(self, seconds: int) -> None:
        options = (f"--on-active={seconds}", f"--unit={_UNIT.format(self.identity)}", "--collect")
        variables = (f"--setenv={name}={value}" for name, value in self._variables.items())
        settings = (*variables, "--quiet", "--timer-property=AccuracySec=1s")
        _try_run("systemd-run", *options, *settings, *self._command(0))

    def stop(self) -> None:
        if self._process is not None:
            end_programs([self._process])
            self._process.communicate()
        if self._started:
            remove_timer(self.identity, self.journal)

    def _command(self, seconds: int) -> list[str]:
        path = os.path.join(self.journal.folder, self.identity, TIMER_SCRIPT)
        return [sys.executable, "-ISB", path, self.identity, str(seconds), self.journal.base]


def remove_timer(identity: str, journal: Journal) -> None:
    if os.path.isdir(_SYSTEMD):
        _try_run("systemctl", "stop", f"{_UNIT.format(identity)}.timer")
    journal.drop(identity, TIMER_SCRIPT)


def _try_run(*command: str) -> None:
    program = find_program(command[0], _SYSTEMD_PROGRAMS)
    if not isinstance(program, Unknown):
        run_program((program, *command[1:]), _SYSTEMD_TIMEOUT)


LOCK_TIMEOUT = 30.0
"""Seconds until the timer rolls back without the lock: a hung repair must not lock the operator out."""
ORPHAN_WAIT = 2.0
"""Seconds for the last command of the dead process to end, so that the rollback comes after it."""
MAX_ATTEMPTS = 12
RETRY_PAUSE = 5.0


def main(identity: str, seconds: str, state_dir: str, *watched: str) -> None:
    """Runs the timer: rolls a repair back if nobody has confirmed it in time. If `watched`, it also does so
    when standard input closes, which happens when the repairing process ends."""
    why = "nobody confirmed it in time"
    if watched:
        closed, _, _ = select.select([sys.stdin], [], [], float(seconds))
        if closed:
            why = "hadoctor ended unexpectedly"
            time.sleep(ORPHAN_WAIT)
    else:
        time.sleep(float(seconds))
    journal = Journal(state_dir)
    try:
        roll_back_when_safe(journal, identity, why)
    finally:
        remove_timer(identity, journal)


def roll_back_when_safe(journal: Journal, identity: str, why: str) -> None:
    """Waits while a drill's standby must stay, and finally leaves it to a person. It does not hold the
    lock meanwhile, because that person may need to repair the cluster."""
    entry = journal.get(identity)
    wait = StandbyWait(identity, entry.title if entry else "")
    while entry is not None and entry.state.is_unfinished:
        held = why_held(entry) or _roll_back(journal, identity, why)
        if not held:
            return
        if not wait.goes_on(held):
            with _unfinished_entry(journal, identity) as entry:
                if entry is not None:
                    why = f"{why}; not rolled back, because {held}"
                    journal.save(entry._replace(state=EntryState.KEPT, why=why))
            return
        time.sleep(PAUSE)
        entry = journal.get(identity)


def _roll_back(journal: Journal, identity: str, why: str) -> str:
    """Returns why a drill's standby must stay after all, or nothing."""
    with _unfinished_entry(journal, identity) as entry:
        if entry is None:
            return ""
        for _ in range(MAX_ATTEMPTS):
            ended = undo_or_stuck(journal, entry, why)
            if ended.state is not EntryState.STUCK:
                return ended.why if ended.state.is_unfinished else ""
            time.sleep(RETRY_PAUSE)
    return ""


@contextlib.contextmanager
def _unfinished_entry(journal: Journal, identity: str) -> Iterator[JournalEntry | None]:
    """Locks the journal if possible. Gives None if another process has finished the entry."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(RefusedError):
            stack.enter_context(journal.lock(LOCK_TIMEOUT))
        entry = journal.get(identity)
        yield entry if entry is not None and entry.state.is_unfinished else None
