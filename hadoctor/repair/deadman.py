"""The dead man's timer: rolls a repair back unless it is stopped in time. It survives the end of the
operator's session, as a separate process and as a transient timer of systemd."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys

from hadoctor.facts import Unknown
from hadoctor.probe.command import find, run
from hadoctor.probe.world import ENVIRONMENT
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.journal import Journal

UNATTENDED = "hadoctor.repair.unattended"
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
