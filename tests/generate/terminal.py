"""A user at a terminal: runs a program in a pseudo-terminal and answers its questions."""

from __future__ import annotations

import os
import select
import signal
import subprocess
import sys
import termios
import time
from collections.abc import Mapping
from pathlib import Path
from types import TracebackType

ROOT = Path(__file__).parents[2]
LIMIT = 60.0
"""Seconds to wait for a question on a busy machine."""


class Terminal:
    def __init__(
        self, *arguments: str | Path, cwd: Path, home: Path, before: tuple[str, ...] = ()
    ) -> None:
        """`before`: a command that starts the program, e.g. in another environment."""
        self._ours, theirs = os.openpty()
        environment: Mapping[str, str] = {
            **os.environ,
            "PYTHONPATH": str(ROOT),
            "HOME": str(home),
            "XDG_STATE_HOME": str(home / "state"),
        }
        command = (*before, sys.executable, "-m", "hadoctor", "generate", *map(str, arguments))
        self._process = subprocess.Popen(
            command,
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            cwd=cwd,
            env=environment,
            start_new_session=True,
            # Makes Ctrl-C work: it is sent to the process that controls the terminal.
            preexec_fn=lambda: _take(0),
        )
        os.close(theirs)
        self.shown = ""
        """All output so far."""
        self._seen = 0

    def __enter__(self) -> Terminal:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if self._process.poll() is None:
            self._process.send_signal(signal.SIGKILL)
        self._process.wait()
        os.close(self._ours)

    def until(self, words: str) -> None:
        """Reads the output after the text that was last waited for."""
        end = time.monotonic() + LIMIT
        while (at := self.shown.find(words, self._seen)) < 0:
            assert time.monotonic() < end, f"no {words!r} in {self.shown}"
            if select.select([self._ours], [], [], 1.0)[0]:
                data = self._read()
                assert data, f"ended without {words!r}: {self.shown}"
                self.shown += data
        self._seen = at + len(words)

    def accept(self, *changes: str) -> None:
        """Changes some of the assumed settings, and accepts the others."""
        for text in (*changes, ""):
            self.answer("Enter to accept", text)

    def answer(self, question: str, text: str = "") -> None:
        self.until(question)
        self.until(": ")
        os.write(self._ours, text.encode() + b"\n")

    def press(self, key: bytes) -> None:
        os.write(self._ours, key)

    def code(self) -> int:
        """The exit code after the program has ended."""
        while data := self._read():
            self.shown += data
        return self._process.wait(LIMIT)

    def _read(self) -> str:
        try:
            return os.read(self._ours, 1 << 16).decode("utf-8", "replace")
        except OSError:  # how Linux reports that the other side is closed
            return ""


def _take(terminal: int) -> None:
    import fcntl

    fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
