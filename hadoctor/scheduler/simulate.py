"""Runs Pacemaker's scheduler, crm_simulate, on a private copy of the CIB.

It only gets a file: it contacts no cluster, runs no agent and fences nobody. It records what it
would do in a copy of the CIB. tests/verdict traces it, to verify that it starts no program and
opens no connection. Program, arguments and environment are fixed. CIBs may contain passwords, so
all copies are in a private folder that is deleted afterwards.

Callers get the same XML from every release. Distributions backport features and bugs, so the two
exceptions are recognised by their behaviour: 2.0 has no XML output, and 3.0.0 cuts it off.
"""

from __future__ import annotations

import contextlib
import copy
import os
import re
import resource
import select
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Sequence
from types import TracebackType
from typing import TypeVar

from hadoctor.facts.node.cluster import Ban, ClusterState
from hadoctor.probe.pacemaker import read_cluster
from hadoctor.probe.reply import reply
from hadoctor.probe.world import ENVIRONMENT, FOLDERS
from hadoctor.scheduler.text_output import ENDED, as_xml
from hadoctor.scheduler.transition import Action, Transition, initial, read

NAME = "crm_simulate"
MONITOR = "crm_mon"
SIZE_MAX = 64 * 1024 * 1024
"""Maximum size in bytes of the output, and of the CIBs that are written."""
MEMORY_MAX = 4 * 1024 * 1024 * 1024
ONE_RUN = 30.0
"""Timeout of one run in seconds; a CIB with a thousand resources takes one second."""
WORKERS_MAX = 8
T = TypeVar("T")
_FINAL_STATE = b"<revised_cluster_status"
_NO_XML = rb"(?:Unknown|unrecognized) option '?--output-as"


class SchedulerError(Exception):
    """The scheduler gave no answer; the text says why."""


def program(name: str = NAME) -> str | None:
    """The path of the installed scheduler, or of another of Pacemaker's tools."""
    paths = (f"{folder}/{name}" for folder in FOLDERS)
    return next((path for path in paths if os.access(path, os.X_OK)), None)


class Scheduler:
    """Runs crm_simulate within a `with` block. `limit`: seconds for all runs together."""

    def __init__(self, limit: float) -> None:
        self._until = time.monotonic() + limit
        self._limit = limit
        self._text_only = False
        self._cuts_off = False
        self._cancelled = threading.Event()
        self._running: set[subprocess.Popen[bytes]] = set()

    def __enter__(self) -> Scheduler:
        self._folder = tempfile.TemporaryDirectory(prefix="hadoctor-", ignore_cleanup_errors=True)
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._folder.cleanup()
        if isinstance(error, OSError):  # a full disk, or a limit on file sizes or processes
            raise SchedulerError(f"cannot run {NAME}: {error.strerror}") from None

    @property
    def left(self) -> float:
        """Seconds that are left."""
        return 0 if self._cancelled.is_set() else self._until - time.monotonic()

    def version(self) -> str:
        """`2.1.5`; empty if it does not print a version."""
        _, out, err = self._run(["--version"])
        words = (out or err).decode("utf-8", "replace").split()
        return words[1] if words[:1] == ["Pacemaker"] and len(words) > 1 else ""

    def bans(self, cib: bytes) -> tuple[Ban, ...]:
        """The bans in force, including rules that are true; none if crm_mon does not answer."""
        try:
            root = reply(MONITOR, self._status(cib).decode("utf-8", "replace"))
        except SchedulerError:
            return ()
        state = root and read_cluster(root)
        return state.bans if state else ()

    def run(self, cib: bytes, *options: str) -> Transition:
        """Simulates the next transition of the cluster in this CIB, with all its actions."""
        try:
            out, saved, code = self._as_xml(cib, options)
            return read(out, saved, finished=not code)
        except ValueError as error:
            raise SchedulerError(str(error)) from None

    def now(self, cib: bytes) -> tuple[ClusterState, tuple[Action, ...]]:
        """The nodes and resources in this CIB, and what the cluster does next. It executes nothing, so
        it also reads a CIB of a later release. Pacemaker 2.0 gives no answer."""
        _, out, err = self._on(cib, ("--run", "--output-as=xml"))
        if found := initial(out):
            return found
        raise SchedulerError(self._said(out, err))

    def plan(self, cib: bytes, *options: str) -> tuple[bytes, bytes]:
        """The CIB with the changes that the options make, and the graph of its next transition."""
        changed = self._changed(cib, (f"--save-graph={self._path('graph.xml')}", *options))
        return changed, self._saved(b"", b"it wrote no transition graph", "graph.xml")

    def in_parallel(self, ask: Callable[[Scheduler, str], T], nodes: Sequence[str]) -> list[T]:
        """Each question gets a scheduler with its own folder. They share the time limit."""
        from concurrent.futures import ThreadPoolExecutor

        def one(node: str) -> T:
            with copy.copy(self) as own:
                return ask(own, node)

        with ThreadPoolExecutor(min(os.cpu_count() or 1, WORKERS_MAX)) as pool:
            try:
                return list(pool.map(one, nodes))
            except RuntimeError:  # The limits of this process leave no room for a thread.
                pool.shutdown(cancel_futures=True)
                return [ask(self, node) for node in nodes]
            except BaseException:
                # Ctrl-C reaches neither the threads nor their processes.
                self._cancelled.set()
                for process in tuple(self._running):
                    process.kill()
                raise

    def _as_xml(self, cib: bytes, options: Sequence[str]) -> tuple[bytes, bytes, int]:
        """The output, the resulting CIB and the exit code."""
        if self._text_only:
            return self._from_text(cib, options)
        if self._cuts_off and options:
            cib, options = self._changed(cib, options), ()
        code, out, err = self._simulate(cib, ("--output-as=xml", *options))
        if _FINAL_STATE in out:
            return out, self._saved(out, err), code
        if re.search(_NO_XML, err):
            self._text_only = True
        elif code:
            raise SchedulerError(self._said(out, err))
        elif options:
            # The output ends after the list of changes that the options make.
            self._cuts_off = True
        else:
            raise SchedulerError(f"{NAME} did not print the final state")
        return self._as_xml(cib, options)

    def _changed(self, cib: bytes, options: Sequence[str]) -> bytes:
        """The CIB with the changes that the options make, before the cluster reacts."""
        _, out, err = self._on(cib, ("--run", f"--save-input={self._path('out.xml')}", *options))
        return self._saved(out, err)

    def _from_text(self, cib: bytes, options: Sequence[str]) -> tuple[bytes, bytes, int]:
        code, out, err = self._simulate(cib, options)
        if ENDED not in out:
            raise SchedulerError(self._said(out, err))
        saved = self._saved(out, err)
        return as_xml(out, self._status(saved)), saved, code

    def _status(self, cib: bytes) -> bytes:
        form = "--as-xml" if self._text_only else "--output-as=xml"
        return self._on(cib, (form, "--inactive"), MONITOR)[1]

    def _simulate(self, cib: bytes, options: Sequence[str]) -> tuple[int, bytes, bytes]:
        save = f"--save-output={self._path('out.xml')}"
        return self._on(cib, ("--simulate", save, *options))

    def _on(
        self, cib: bytes, arguments: Sequence[str], name: str = NAME
    ) -> tuple[int, bytes, bytes]:
        for old in ("out.xml", "graph.xml"):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self._path(old))
        with open(self._path("in.xml"), "wb") as stream:
            stream.write(cib)
        return self._run([f"--xml-file={stream.name}", *arguments], name)

    def _saved(self, out: bytes, err: bytes, name: str = "out.xml") -> bytes:
        try:
            with open(self._path(name), "rb") as stream:
                return stream.read(SIZE_MAX)
        except FileNotFoundError:
            raise SchedulerError(self._said(out, err)) from None

    def _path(self, name: str) -> str:
        return os.path.join(self._folder.name, name)

    def _run(self, arguments: Sequence[str], name: str = NAME) -> tuple[int, bytes, bytes]:
        path = program(name)
        if path is None:
            raise SchedulerError(f"{name} (of Pacemaker's command line tools) is not installed")
        limit = min(self.left, ONE_RUN)
        if limit <= 0:
            raise SchedulerError(f"timeout: more than {self._limit:g} s for one configuration")
        # Output goes to files, so that neither a pipe nor memory can fill up.
        with open(self._path("stdout"), "w+b") as out, open(self._path("stderr"), "w+b") as err:
            process = subprocess.Popen(
                [path, *arguments],
                stdin=subprocess.PIPE,
                stdout=out,
                stderr=err,
                env={**ENVIRONMENT, "TMPDIR": self._folder.name},
                cwd=self._folder.name,
                preexec_fn=_limits,
                start_new_session=True,
            )
            self._running.add(process)
            try:
                code = _wait(process, limit)
            except BaseException as error:
                _end(process)
                if not isinstance(error, subprocess.TimeoutExpired):
                    raise
                raise SchedulerError(f"{name} did not answer in {limit:.0f} s") from None
            finally:
                self._running.discard(process)
            if code in (-signal.SIGXFSZ, -signal.SIGXCPU):
                raise SchedulerError(f"{name} was stopped: {signal.strsignal(-code)}")
            out.seek(0)
            err.seek(0)
            return code, out.read(SIZE_MAX), err.read(SIZE_MAX)

    def _said(self, out: bytes, err: bytes) -> str:
        """The last error message."""
        text = (err.strip() or out.strip()).decode("utf-8", "replace")
        lines = [line.strip() for line in text.splitlines() if line.strip()]
        errors = [line for line in lines if "error" in line.lower() and line[:2] != "</"]
        said = (errors or lines or ["no error message"])[-1].replace(self._folder.name + "/", "")
        return f"{NAME} cannot use this configuration: {said[:300]}"


def _limits() -> None:
    """Runs in the child process: disables core dumps, which could contain passwords, and never
    raises an inherited limit. It must not import or lock anything, as the parent may have threads."""
    for kind, most in (
        (resource.RLIMIT_CORE, 0),
        (resource.RLIMIT_AS, MEMORY_MAX),
        (resource.RLIMIT_FSIZE, SIZE_MAX),
    ):
        inherited, _ = resource.getrlimit(kind)
        limit = most if inherited == resource.RLIM_INFINITY else min(most, inherited)
        resource.setrlimit(kind, (limit, limit))


def _wait(process: subprocess.Popen[bytes], limit: float) -> int:
    """Like `process.wait(limit)`, which polls and so loses up to 50 ms in every run. The pipe to
    its input breaks when it exits."""
    assert process.stdin is not None
    until = time.monotonic() + limit
    with process.stdin:
        broken = select.poll()
        broken.register(process.stdin, select.POLLERR)
        broken.poll(limit * 1000)
    return process.wait(until - time.monotonic())


def _end(process: subprocess.Popen[bytes]) -> None:
    try:
        os.killpg(process.pid, signal.SIGKILL)
    except OSError:
        process.kill()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(1)
