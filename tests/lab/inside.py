"""Running programs in the namespaces of a node or of the switch."""

from __future__ import annotations

import os
import select
import signal
import subprocess
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

# Capabilities for what no namespace isolates, and for realtime priority, with which a busy loop
# would freeze the machine. Processes in a node cannot get these back, because their bounding set
# lacks them.
FORBIDDEN = "sys_time sys_module sys_nice sys_rawio mknod syslog wake_alarm".split()
OF_THE_LAB = frozenset(("RUN071", "RUN072"))
"""Codes of findings about a node that are possible for this reason if the machine is busy."""
DROP = ("setpriv", "--bounding-set=" + ",".join(f"-{name}" for name in FORBIDDEN))
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
ENVIRONMENT = {"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8", "TERM": "dumb", "USER": "root"}
# Tests search reports for phrases, which must not be wrapped.
ENVIRONMENT["HADOCTOR_WIDTH"] = "0"
# As in timeout(1).
TIMED_OUT = 124


class LabError(Exception):
    """The lab itself failed; nothing is known about the test's subject."""


class Result(NamedTuple):
    """The result of a program. `code` is 124 if it was killed by the timeout."""

    code: int
    out: str
    err: str


class CommandError(LabError):
    """A program that must succeed has failed."""

    def __init__(self, where: str, argv: Sequence[str], result: Result) -> None:
        self.result = result
        said = (result.err or result.out).strip()[-2000:]
        super().__init__(f"{where}: {' '.join(argv)}: exit code {result.code}: {said}")


class Streams:
    """The standard streams of a program, in a `with` block. They are files instead of pipes, because
    a daemon that the program leaves behind keeps those open."""

    def __init__(self, stdin: str) -> None:
        self._files = [tempfile.TemporaryFile() for _ in range(3)]  # noqa: SIM115 - see __exit__
        self.stdin, self.stdout, self.stderr = self._files
        self.stdin.write(stdin.encode())
        self.stdin.flush()
        self.stdin.seek(0)

    def __enter__(self) -> Streams:
        return self

    def __exit__(self, *_: object) -> None:
        for file in self._files:
            file.close()

    def result(self, code: int) -> Result:
        for file in self._files:
            file.seek(0)
        out, err = (file.read().decode(errors="replace") for file in (self.stdout, self.stderr))
        return Result(code, out, err)


def run(
    enter: Sequence[str],
    argv: Sequence[str],
    *,
    timeout: float,
    stdin: str = "",
    env: dict[str, str] | None = None,
) -> Result:
    """Run a program after `enter`, which puts it into its namespaces."""
    with Streams(stdin) as streams:
        process = subprocess.Popen(
            [*enter, *argv],
            stdin=streams.stdin,
            stdout=streams.stdout,
            stderr=streams.stderr,
            env=ENVIRONMENT | (env or {}),
            cwd="/",
            start_new_session=True,
        )
        try:
            code = process.wait() if _ends(process.pid, timeout) else TIMED_OUT
        finally:
            if process.poll() is None:
                # The program is a child of nsenter, in its process group.
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        return streams.result(code)


def peek(pid: int | None, path: str) -> str:
    """Reads a file below /proc/PID of a node, which costs far less than a command there."""
    with suppress(OSError):
        return Path(f"/proc/{pid}/{path}").read_text(errors="replace")
    return ""


def _ends(pid: int, timeout: float) -> bool:
    """`Popen.wait` with a timeout polls, and notices the end up to 50 ms late."""
    handle = os.pidfd_open(pid)
    try:
        return bool(select.select([handle], [], [], timeout)[0])
    finally:
        os.close(handle)
