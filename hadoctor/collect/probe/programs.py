"""Runs programs with limits on time and size, and ends them if this process ends. This module also runs
under Python 3.6."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import select
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from typing import IO

from hadoctor.collect.probe.world import ENVIRONMENT, PROGRAM_FOLDERS, SIZE_MAX, CommandResult
from hadoctor.facts import Missing, Unknown
from hadoctor.util.processes import end_programs

CHUNK_SIZE = 256 * 1024
# From linux/memfd.h and linux/fcntl.h; Python has names for them since 3.8.
_CLOEXEC_AND_SEALING = 1 | 2
"""MFD_CLOEXEC and MFD_ALLOW_SEALING."""
_ADD_SEALS = 1033
_FIXED_SIZE = 2 | 4
"""F_SEAL_SHRINK and F_SEAL_GROW."""
_running: set[subprocess.Popen[bytes]] = set()


def find_program(
    name: str, allowed: frozenset[str] | None = None, folders: tuple[str, ...] = ()
) -> str | Unknown:
    """Returns the path of a program. `folders` replaces the default folders to search. Raises ValueError if
    `allowed` is given and lacks the name."""
    if allowed is not None and name not in allowed:
        raise ValueError(f"{name} is not an allowed command")
    paths = list(
        filter(os.path.isfile, (f"{folder}/{name}" for folder in folders or PROGRAM_FOLDERS))
    )
    for path in paths:
        if os.access(path, os.X_OK):
            return path
    if not paths:
        return Unknown(f"{name} is not installed", Missing.NOT_INSTALLED)
    if os.geteuid() != 0:
        return Unknown(f"{paths[0]} cannot be executed by this user", Missing.NO_PERMISSION)
    return Unknown(f"{paths[0]} is not executable", Missing.NOT_EXECUTABLE)


def run_program(
    command: tuple[str, ...],
    limit: float,
    prepare: Callable[[], None] | None = None,
    stdin: bytes = b"",
    environment: Mapping[str, str] = ENVIRONMENT,
) -> CommandResult | Unknown:
    """Runs `command`, which begins with a path, for at most `limit` seconds. The new process first calls
    `prepare`. `stdin` is its input, which must fit into a pipe.

    The output goes to files in memory with a maximum size. Files on disk would fail if the disk is full, a
    program may print endlessly, and reading a pipe would block as long as any child of the program keeps it
    open."""
    name = os.path.basename(command[0])
    with _open_output_file() as out, _open_output_file() as err:
        try:
            process = _start(command, out, err, prepare, stdin, environment)
        except OSError as error:
            return Unknown(f"cannot run {name}: {(error.strerror or str(error)).lower()}")
        try:
            with _supervised(process):
                code = _wait(process, limit)
        except subprocess.TimeoutExpired:
            return Unknown(f"{name} did not answer in {limit:g} s", Missing.NO_ANSWER)
        return CommandResult(code, _read_output(out), _read_output(err))


def stream_output(command: tuple[str, ...], limit: float) -> Iterator[bytes]:
    """Yields the output of a command in pieces, when it is too large for `run_program`. Raises OSError if
    the program fails."""
    name, deadline = os.path.basename(command[0]), time.monotonic() + limit
    source, sink = os.pipe()
    with _open_output_file() as err, open(source, "rb", 0) as pipe:
        with open(sink, "wb", 0) as out:
            process = _start(command, out, err)
        poll = select.poll()
        poll.register(source, select.POLLIN)
        try:
            with _supervised(process):
                while time.monotonic() < deadline:
                    if poll.poll(1000):
                        piece = pipe.read(CHUNK_SIZE)
                        if not piece:
                            break
                        yield piece
                code = _wait(process, max(0, deadline - time.monotonic()))
        except subprocess.TimeoutExpired as error:
            raise OSError(f"{name} did not finish in {limit:g} s") from error
        if code:
            raise OSError(f"{name}: {_read_output(err).strip()[-200:] or 'failed'}")


def end_running_programs() -> None:
    """Ends the programs for which any thread waits in `run_program` or `stream_output`."""
    end_programs(tuple(_running))


@contextlib.contextmanager
def ending_programs_at_exit() -> Iterator[None]:
    """Ends the running programs first if this process ends within the block, as at Ctrl-C or a signal."""

    def end(number: int, _frame: object) -> None:
        end_running_programs()
        signal.signal(number, signal.SIG_DFL)
        os.kill(os.getpid(), number)

    fatal = []
    if threading.current_thread() is threading.main_thread():
        numbers = (signal.SIGTERM, signal.SIGHUP)
        fatal = [number for number in numbers if signal.getsignal(number) is signal.SIG_DFL]
    for number in fatal:
        signal.signal(number, end)
    try:
        yield
    except (KeyboardInterrupt, SystemExit):
        end_running_programs()
        raise
    finally:
        for number in fatal:
            signal.signal(number, signal.SIG_DFL)


@contextlib.contextmanager
def _supervised(process: subprocess.Popen[bytes]) -> Iterator[None]:
    """Ends a program if the block is left while it runs, as after a timeout or Ctrl-C. In its own session,
    it gets no signal from the terminal."""
    _running.add(process)
    try:
        yield
    finally:
        if process.returncode is None:
            end_programs([process])
        _running.discard(process)


def _start(
    command: tuple[str, ...],
    out: IO[bytes],
    err: IO[bytes],
    prepare: Callable[[], None] | None = None,
    stdin: bytes = b"",
    environment: Mapping[str, str] = ENVIRONMENT,
) -> subprocess.Popen[bytes]:
    with _input(stdin) as source:
        return subprocess.Popen(
            command,
            stdin=source,
            stdout=out,
            stderr=err,
            env=environment,
            cwd="/",
            start_new_session=True,
            preexec_fn=prepare,
        )


@contextlib.contextmanager
def _input(data: bytes) -> Iterator[int]:
    """Yields a file descriptor from which a program reads `data`, which is never on a disk.

    All of it is there before the program starts. A fence agent must never get only a part."""
    if not data:
        yield subprocess.DEVNULL
        return
    if len(data) > select.PIPE_BUF:
        raise OSError(errno.E2BIG, "its input is too long")
    source, sink = os.pipe()
    with open(source, "rb", 0):
        with open(sink, "wb", 0) as pipe:
            pipe.write(data)
        yield source


def _wait(process: subprocess.Popen[bytes], limit: float) -> int:
    """Waits at most `limit` seconds for a process, and returns its exit code.

    This uses a pidfd where possible: `Popen.wait` with a timeout polls, and notices the end up to 50 ms
    late."""
    try:
        handle = os.pidfd_open(process.pid)
    except (OSError, AttributeError):  # before Linux 5.3 or Python 3.9
        return process.wait(limit)
    try:
        poll = select.poll()
        poll.register(handle, select.POLLIN)
        poll.poll(limit * 1000)
    finally:
        os.close(handle)
    return process.wait(0)


def _open_output_file() -> IO[bytes]:
    """Returns a file of SIZE_MAX bytes in memory, which only uses the space that is written. If the kernel
    has no such files, it is on disk."""
    try:
        handle = _memory_file()
    except (OSError, ImportError, AttributeError):
        import tempfile

        return tempfile.TemporaryFile()
    os.ftruncate(handle, SIZE_MAX)
    fcntl.fcntl(handle, _ADD_SEALS, _FIXED_SIZE)
    return os.fdopen(handle, "w+b")


def _memory_file() -> int:
    if hasattr(os, "memfd_create"):
        return os.memfd_create("output", _CLOEXEC_AND_SEALING)
    import ctypes

    handle: int = ctypes.CDLL(None).memfd_create(b"output", _CLOEXEC_AND_SEALING)
    if handle < 0:
        raise OSError("memfd_create failed")
    return handle


def _read_output(stream: IO[bytes]) -> str:
    # The program shares our file offset, which is now the end of its output.
    end = os.lseek(stream.fileno(), 0, os.SEEK_CUR)
    stream.seek(0)
    return stream.read(min(end, SIZE_MAX)).decode("utf-8", "replace")
