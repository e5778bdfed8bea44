"""Runs a program on files in a private folder, with limits on time, memory and size.

The files may contain passwords, so each run has its own folder, which is deleted right afterwards. This
module also runs on remote nodes, under Python 3.6.
"""

from __future__ import annotations

import os
import resource
import select
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from hadoctor.util.processes import end_programs

SIZE_MAX = 64 * 1024 * 1024
"""Maximum size in bytes of the output, and of each file that is written."""
MEMORY_MAX = 4 * 1024 * 1024 * 1024
_OUTPUT_ROOM = 1024 * 1024
"""The free bytes that a job should have, besides a few times the size of its input."""


class SandboxJob(NamedTuple):
    """A program to run, with its files. Each file is passed as `OPTION=PATH`."""

    program: str
    arguments: Sequence[str]
    reads: Mapping[str, bytes]
    """The files for the program, by the option that names them."""
    writes: Sequence[str]
    """The options that name files for it to write."""
    limit: float
    """The timeout in seconds."""


class SandboxResult(NamedTuple):
    """What a job has produced."""

    code: int
    """The exit code; the negative number of the signal if one has ended the program."""
    out: bytes
    """The standard output."""
    err: bytes
    """The standard error."""
    written: Mapping[str, bytes]
    """The content of the files that the program wrote, by the option that names them."""


class Sandbox:
    """Runs jobs, each in its own folder. `folder_variables` are the environment variables that tell the
    program where to put files of its own."""

    def __init__(self, environment: Mapping[str, str], folder_variables: Sequence[str]) -> None:
        self._environment = environment
        self._folder_variables = folder_variables
        self._running: set[subprocess.Popen[bytes]] = set()
        self._folders: set[str] = set()
        self._closed = False

    def run(self, job: SandboxJob) -> SandboxResult | str:
        """Runs a job, and returns its result or the reason why there is none. Many threads can call it at
        once."""
        name, folder = os.path.basename(job.program), ""
        room = _OUTPUT_ROOM + 4 * sum(map(len, job.reads.values()))
        try:
            folder = make_private_folder((None, "/run"), room)
            self._folders.add(folder)
            result = self._run_in(folder, job)
        except subprocess.TimeoutExpired:
            return f"{name} did not answer in {job.limit:.0f} s"
        except OSError as error:  # a full disk, or a limit on file sizes or processes
            return f"cannot run {name}: {error.strerror}"
        finally:
            shutil.rmtree(folder, ignore_errors=True)
            self._folders.discard(folder)
        if result.code in (-signal.SIGXFSZ, -signal.SIGXCPU):
            what = "File size" if result.code == -signal.SIGXFSZ else "CPU time"
            return f"{name} was stopped: {what} limit exceeded"
        return result

    def close(self) -> None:
        """Ends the runs of other threads, and waits until their files are gone."""
        self._closed = True
        deadline = time.monotonic() + 5
        while self._folders and time.monotonic() < deadline:
            end_programs(tuple(self._running))
            time.sleep(0.01)
        # A signal may have interrupted the removal of a folder.
        for folder in tuple(self._folders):
            shutil.rmtree(folder, ignore_errors=True)

    def _run_in(self, folder: str, job: SandboxJob) -> SandboxResult:
        if self._closed:
            raise OSError(0, "it was interrupted")
        paths = {option: f"{folder}/{option.strip('-')}" for option in (*job.reads, *job.writes)}
        for option, data in job.reads.items():
            with open(paths[option], "wb") as stream:
                stream.write(data)
        argv = [job.program, *(f"{option}={paths[option]}" for option in paths), *job.arguments]
        # Output goes to files, so that neither a pipe nor memory can fill up.
        with open(f"{folder}/stdout", "w+b") as out, open(f"{folder}/stderr", "w+b") as err:
            process = subprocess.Popen(
                [*_ulimit_prefix(job.limit), *argv],
                stdin=subprocess.PIPE,
                stdout=out,
                stderr=err,
                env={**self._environment, **dict.fromkeys(self._folder_variables, folder)},
                cwd=folder,
                start_new_session=True,
            )
        self._running.add(process)
        try:
            code = _wait(process, job.limit)
        except BaseException:
            end_programs([process])
            raise
        finally:
            self._running.discard(process)
        # The path of the private folder is removed from the output.
        stdout, stderr = (
            _content(f"{folder}/{name}").replace(os.fsencode(folder + "/"), b"")
            for name in ("stdout", "stderr")
        )
        written = {
            write: _content(paths[write]) for write in job.writes if os.path.exists(paths[write])
        }
        return SandboxResult(code, stdout, stderr, written)


def make_private_folder(places: Sequence[str | None], room: int = 1) -> str:
    """Makes a folder in the first place that has `room` free bytes, as a disk may be full or read-only.
    None stands for the usual place. If no place will do, the first one is tried anyway."""
    for place in places:
        with suppress(OSError):
            if shutil.disk_usage(place or tempfile.gettempdir()).free >= room:
                return tempfile.mkdtemp(prefix="hadoctor-", dir=place)
    return tempfile.mkdtemp(prefix="hadoctor-", dir=places[0])


def _content(path: str) -> bytes:
    with open(path, "rb") as stream:
        return stream.read(os.fstat(stream.fileno()).st_size)


def _ulimit_prefix(seconds: float) -> list[str]:
    """Returns the prefix that runs a command within the limits, or not at all.

    It disables core dumps, which could contain passwords, and never raises an inherited limit. A shell sets
    the limits, because Python would have to copy its whole process for that."""
    script = ""
    for kind, option, amount_per_step, maximum in (
        (resource.RLIMIT_CORE, "-c", 512, 0),
        (resource.RLIMIT_AS, "-v", 1024, MEMORY_MAX),
        (resource.RLIMIT_FSIZE, "-f", 512, SIZE_MAX),
        (resource.RLIMIT_CPU, "-t", 1, int(seconds) + 2),  # in case hadoctor is killed
    ):
        inherited, _ = resource.getrlimit(kind)
        limit = maximum if inherited == resource.RLIM_INFINITY else min(maximum, inherited)
        script += f"ulimit {option} {limit // amount_per_step} && "
    return ["/bin/sh", "-c", script + 'exec "$@"', "sh"]


def _wait(process: subprocess.Popen[bytes], limit: float) -> int:
    """Waits for a process and returns its exit code.

    `process.wait(limit)` polls, and so loses up to 50 ms in every run. This waits for the pipe to the input
    of the process instead, which breaks when it exits."""
    assert process.stdin is not None
    deadline = time.monotonic() + limit
    with process.stdin:
        broken = select.poll()
        broken.register(process.stdin, select.POLLERR)
        broken.poll(limit * 1000)
    return process.wait(deadline - time.monotonic())
