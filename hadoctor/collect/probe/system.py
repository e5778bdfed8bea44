"""Implements the part of a `World` that reads files, resolves names and tells the time on this machine.
This module also runs on remote nodes, under Python 3.6."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import grp
import os
import pwd
import re
import select
import signal
import stat
import subprocess
import threading
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from importlib import import_module
from typing import IO, Any

from hadoctor.collect.probe.capture import listen
from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    ENVIRONMENT,
    KEPT_VARIABLES,
    PROCESS_NAME_MAX,
    PROGRAM_FOLDERS,
    SIZE_MAX,
    CommandResult,
    DirectWorld,
    FileStat,
    Mounts,
    ProcessInfo,
    ProcessorTimes,
    Space,
)
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.traffic import Capture
from hadoctor.util.processes import end_programs

_COMPRESSED = {"gz": "gzip", "bz2": "bz2", "xz": "lzma"}
# Without a cache, a scan of all of /etc would read passwd and group thousands of times.
_user_entry, _group_entry = lru_cache(64)(pwd.getpwuid), lru_cache(64)(grp.getgrgid)


class System(DirectWorld):
    """The part of a `World` that needs only the standard library."""

    def __init__(self) -> None:
        self.root = os.geteuid() == 0

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown:
        return _read_file(path, size)

    def tail(self, path: str, size: int) -> bytes | Unknown:
        return _read_file(path, size, end=True)

    def stat(self, path: str) -> FileStat | Unknown:
        try:
            info = os.lstat(path)
        except OSError as error:
            return _unreadable(path, error)
        return FileStat(
            _file_kind(info.st_mode),
            stat.S_IMODE(info.st_mode),
            _user_name(info.st_uid),
            _group_name(info.st_gid),
            info.st_size,
            info.st_mtime,
            info.st_ctime,
        )

    def real(self, path: str) -> str:
        return os.path.realpath(path)

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        try:
            return tuple(sorted(os.listdir(folder)))
        except OSError as error:
            return _unreadable(folder, error)

    def space(self, path: str) -> Space | Unknown:
        try:
            info = os.statvfs(path)
        except OSError as error:
            return _unreadable(path, error)
        return Space(
            info.f_blocks * info.f_frsize,
            info.f_bavail * info.f_frsize,
            info.f_files,
            info.f_favail,
            bool(info.f_flag & os.ST_RDONLY),
        )

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        program = find_program(command[0])
        if isinstance(program, Unknown):
            return program
        return run_program((program, *command[1:]), limit)

    def output(self, *command: str, limit: float) -> Iterator[bytes]:
        """Yields the output of a program in pieces, so it may have any size. Raises OSError if the program
        fails."""
        program = find_program(command[0])
        if isinstance(program, Unknown):
            raise OSError(program.why)
        return stream_output((program, *command[1:]), limit)

    def content(self, path: str) -> Iterator[bytes]:
        """Yields the decompressed content of a file in pieces. Raises OSError."""
        method = _COMPRESSED.get(path.rpartition(".")[2])
        try:
            handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC | os.O_NOFOLLOW)
            with os.fdopen(handle, "rb") as file:
                stream = import_module(method).open(file) if method else file
                yield from iter(lambda: stream.read(CHUNK_SIZE), b"")
        except OSError as error:
            raise OSError(_unreadable(path, error).why) from error
        except Exception as error:  # each method has errors of its own
            raise OSError(f"{path} cannot be decompressed") from error

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        return resolve(name)

    def listen(self, peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
        return listen(peers, ports, seconds)

    def now(self) -> float:
        return time.time()

    def pause(self, seconds: float) -> None:
        time.sleep(seconds)


def _read_file(path: str, size: int, *, end: bool = False) -> bytes | Unknown:
    """Returns the first `size` bytes of a file. With `end`, returns the last ones, without an incomplete
    first line."""
    try:
        # A pipe instead of a file must not block us.
        handle = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
        with os.fdopen(handle, "rb") as stream:
            info = os.fstat(handle)
            if not stat.S_ISREG(info.st_mode):
                return Unknown(f"{path} is not a regular file", Missing.NOT_A_FILE)
            if end and info.st_size > size:
                stream.seek(info.st_size - size)
                return stream.read(size).partition(b"\n")[2]
            return stream.read(size)
    except OSError as error:
        return _unreadable(path, error)


def _unreadable(path: str, error: OSError) -> Unknown:
    if isinstance(error, FileNotFoundError):
        return Unknown(f"{path} does not exist", Missing.NO_FILE)
    if isinstance(error, IsADirectoryError):
        return Unknown(f"{path} is a directory", Missing.NOT_A_FILE)
    if isinstance(error, PermissionError):
        return Unknown(f"{path} needs root to be read", Missing.NO_PERMISSION)
    why = f"{path}: {(error.strerror or str(error)).lower()}"
    if isinstance(error, NotADirectoryError):
        return Unknown(why, Missing.NOT_A_FILE)
    # /proc and /sys have files for values that this kernel or driver does not provide.
    lacking = error.errno in (errno.EINVAL, errno.EOPNOTSUPP)
    return Unknown(why, Missing.NOT_SUPPORTED if lacking else Missing.OTHER)


def _file_kind(mode: int) -> str:
    kinds: Mapping[str, bool] = {
        "file": stat.S_ISREG(mode),
        "folder": stat.S_ISDIR(mode),
        "link": stat.S_ISLNK(mode),
    }
    return next((name for name, matches in kinds.items() if matches), "other")


def _user_name(number: int) -> str:
    try:
        return _user_entry(number).pw_name
    except KeyError:
        return str(number)


def _group_name(number: int) -> str:
    try:
        return _group_entry(number).gr_name
    except KeyError:
        return str(number)


CHUNK_SIZE = 256 * 1024
RESOLVE_TIMEOUT = 4.0
"""Timeout of the resolver in seconds; its own timeouts for a silent name server are longer."""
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
) -> CommandResult | Unknown:
    """Runs `command`, which begins with a path, for at most `limit` seconds. The new process first calls
    `prepare`. `stdin` is its input, which must fit into a pipe.

    The output goes to files in memory with a maximum size. Files on disk would fail if the disk is full, a
    program may print endlessly, and reading a pipe would block as long as any child of the program keeps it
    open."""
    name = os.path.basename(command[0])
    with _open_output_file() as out, _open_output_file() as err:
        try:
            process = _start(command, out, err, prepare, stdin)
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
) -> subprocess.Popen[bytes]:
    with _input(stdin) as source:
        return subprocess.Popen(
            command,
            stdin=source,
            stdout=out,
            stderr=err,
            env=ENVIRONMENT,
            cwd="/",
            start_new_session=True,
            preexec_fn=prepare,
        )


@contextlib.contextmanager
def _input(data: bytes) -> Iterator[int]:
    """Yields a file descriptor from which a program reads `data`, which is never on a disk."""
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


def resolve(name: str) -> tuple[str, ...] | Unknown:
    """Returns the addresses for a name. The query runs in a separate thread, as the C library's resolver
    has no timeout."""
    answer: list[tuple[str, ...] | Unknown] = []

    def ask() -> None:
        import socket

        try:
            entries = socket.getaddrinfo(name, None, type=socket.SOCK_DGRAM)
            answer.append(tuple(dict.fromkeys(str(entry[4][0]) for entry in entries)))
        except (OSError, UnicodeError) as error:
            no_server = getattr(error, "errno", None) == socket.EAI_AGAIN
            kind = Missing.NOT_RUNNING if no_server else Missing.OTHER
            answer.append(Unknown(f"{name} does not resolve: {error}", kind))

    thread = threading.Thread(target=ask, daemon=True)
    thread.start()
    thread.join(RESOLVE_TIMEOUT)
    late = Unknown(f"{name}: the resolver did not answer", Missing.NO_ANSWER)
    return answer[0] if answer else late


class ProcessList:
    """The processes at one moment. `details` is called to complete each process that is asked for."""

    def __init__(self, details: Callable[[ProcessInfo], ProcessInfo | None]) -> None:
        self._details = details
        pids = sorted(int(entry) for entry in os.listdir("/proc") if entry.isdecimal())
        self._names = {pid: process_name(pid) for pid in pids}

    def named(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        # If even process 1 is invisible, /proc is mounted with hidepid.
        if os.geteuid() != 0 and not self._names.get(1):
            why = "needs root: other users' processes are hidden here"
            return Unknown(why, Missing.NO_PERMISSION)
        wanted = {name[:PROCESS_NAME_MAX] for name in names}
        processes = (
            self._process(pid, name) for pid, name in self._names.items() if name in wanted
        )
        return tuple(filter(None, processes))

    def _process(self, pid: int, name: str) -> ProcessInfo | None:
        # The details are read first and the state afterwards. An ending process loses its arguments before
        # its name, so this order drops it as a zombie (Z) or dead (X) instead of returning it without
        # arguments.
        process = self._details(ProcessInfo(name, pid))
        try:
            state, in_our_namespace = _process_state(pid)
        except OSError:
            return None
        if process is None or not in_our_namespace or state in "ZX" or process_name(pid) != name:
            return None
        return process._replace(state=state)


def process_name(pid: int) -> str:
    """Returns the name of a process, or an empty string. It reads /proc directly, because this runs for
    each process of the node, and psutil takes five times as long."""
    try:
        handle = os.open(f"/proc/{pid}/comm", os.O_RDONLY | os.O_CLOEXEC)
    except OSError:
        return ""
    try:
        return os.read(handle, 64).decode("latin-1").strip()
    except OSError:
        return ""
    finally:
        os.close(handle)


def _process_state(pid: int) -> tuple[str, bool]:
    """Returns the state letter of a process, and whether the process is in our own PID namespace.

    A process in a nested namespace, such as a container, has several IDs. psutil does not support
    namespaces."""
    with open(f"/proc/{pid}/status", encoding="latin-1") as stream:
        fields = dict(line.partition(":")[::2] for line in stream)
    return fields["State"].strip()[:1], len(fields.get("NSpid", "").split()) < 2


_TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
_START = 19
"""The field of /proc/PID/stat with the start time, counted after the name."""


def add_process_details(info: ProcessInfo) -> ProcessInfo | None:
    """Returns `info` with its arguments, start time and variables, or None if the process has ended."""
    try:
        line = _procfs_text(f"{info.pid}/cmdline").rstrip("\0")
        started = (
            int(_procfs_table("stat")["btime"][0])
            + int(_stat_fields(info.pid)[_START]) / _TICKS_PER_SECOND
        )
    except OSError:
        return None
    variables = {}
    with suppress(OSError):
        pairs = (entry.partition("=") for entry in _procfs_text(f"{info.pid}/environ").split("\0"))
        variables = {name: value for name, _, value in pairs if name in KEPT_VARIABLES}
    # A process that has changed its title separates the words by blanks.
    arguments = tuple(line.split("\0" if "\0" in line else None))
    return info._replace(arguments=arguments, started=started, variables=variables)


def measure(kind: str) -> Any:
    """Implements `World.measure` for the name of a type. Memory is returned as a dict of its fields, because
    the module with the class `Memory` is not among the code that is sent to remote nodes."""
    try:
        return _MEASURES[kind]()
    except (OSError, LookupError) as error:
        return Unknown(f"the kernel does not show its {kind.lower()}: {error}")


def _memory() -> dict[str, int]:
    table = _procfs_table("meminfo")
    rows = {
        "total": "MemTotal:",
        "available": "MemAvailable:",
        "swap": "SwapTotal:",
        "swap_free": "SwapFree:",
    }
    return {field: int(table[row][0]) * 1024 for field, row in rows.items()}


def _mounts() -> Mounts:
    rows = (line.split(" ") for line in _procfs_text("self/mounts").split("\n") if line)
    escape = re.compile(r"\\([0-7]{3})")
    return Mounts({escape.sub(lambda match: chr(int(match[1], 8)), row[1]): row[2] for row in rows})


def _times() -> ProcessorTimes:
    ticks = _procfs_table("stat")["cpu"][: len(ProcessorTimes._fields)]
    return ProcessorTimes(*(int(tick) / _TICKS_PER_SECOND for tick in ticks))


def _stat_fields(pid: int) -> list[str]:
    return _procfs_text(f"{pid}/stat").rpartition(")")[2].split()


def _procfs_table(name: str) -> dict[str, list[str]]:
    """Returns the words of each line of a file in /proc, by the line's first word."""
    return {row[0]: row[1:] for row in map(str.split, _procfs_text(name).splitlines()) if row}


def _procfs_text(name: str) -> str:
    data = System().read(f"/proc/{name}")
    if isinstance(data, Unknown):
        raise OSError(data.why)
    return data.decode("utf-8", "replace")


_MEASURES: dict[str, Callable[[], Any]] = {
    "Memory": _memory,
    "Mounts": _mounts,
    "ProcessorTimes": _times,
    "Sockets": lambda: Unknown("ss is needed to list the sockets", Missing.NOT_INSTALLED),
}
