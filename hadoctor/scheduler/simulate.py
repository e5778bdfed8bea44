"""Runs Pacemaker's scheduler, crm_simulate, on a private copy of the CIB.

It only gets a file: it contacts no cluster, runs no agent and fences nobody. It records what it
would do in a copy of the CIB. tests/scheduler/verdict traces it, to verify that it starts no program and
opens no connection. Program, arguments and environment are fixed. It runs on this machine, or
on a node over ssh.

Callers get the same XML from every release. Distributions backport features and bugs, so the two
exceptions are recognised by their behaviour: 2.0 has no XML output, and 3.0.0 cuts it off.
"""

from __future__ import annotations

import copy
import os
import re
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Protocol, TypeVar

from hadoctor.collect.probe.world import ENVIRONMENT, FOLDERS, SCRATCH
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.scheduler.transition import ENDED, Action, Transition, as_xml, initial, read
from hadoctor.util.sandbox import Job, Result, Sandbox

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import Route

NAME = "crm_simulate"
MONITOR = "crm_mon"
ONE_RUN = 30.0
"""Timeout of one run in seconds; a CIB with a thousand resources takes one second."""
WORKERS_MAX = 8
T = TypeVar("T")
_INPUT, _OUTPUT, _GRAPH = "--save-input", "--save-output", "--save-graph"
_FINAL_STATE = b"<revised_cluster_status"
_NO_XML = rb"(?:Unknown|unrecognized) option '?--output-as"


class SchedulerError(Exception):
    """The scheduler gave no answer; the text says why."""


class TooSlowError(SchedulerError):
    """A time limit was reached, so it is no use to ask again."""


def program(name: str = NAME) -> str | None:
    """The path of the installed scheduler, or of another of Pacemaker's tools."""
    paths = (f"{folder}/{name}" for folder in FOLDERS)
    return next((path for path in paths if os.access(path, os.X_OK)), None)


class _Runner(Protocol):
    def run(self, job: Job) -> Result | str: ...

    def close(self) -> None: ...


class _Here(Sandbox):
    def run(self, job: Job) -> Result | str:
        if path := program(job.program):
            return super().run(job._replace(program=path))
        return f"{job.program} (of Pacemaker's command line tools) is not installed"


class Scheduler:
    """Runs crm_simulate within a `with` block. `limit`: seconds for all runs together. `on`: the way to
    the node that runs it; nothing is started or connected before the first run."""

    def __init__(self, limit: float, on: Route | None = None) -> None:
        self._until = time.monotonic() + limit
        self._limit = limit
        self._text_only = False
        self._cuts_off = False
        self._runner: _Runner = _Here(ENVIRONMENT, SCRATCH)
        if on is not None:
            from hadoctor.collect.remote.world import Simulator

            self._runner = Simulator(on)

    def __enter__(self) -> Scheduler:
        return self

    def __exit__(self, *_: object) -> None:
        self._runner.close()

    @property
    def left(self) -> float:
        """Seconds that are left."""
        return self._until - time.monotonic()

    def within(self, seconds: float) -> Scheduler:
        """The same scheduler, for a task that may take only a part of the time."""
        other = copy.copy(self)
        other._limit = max(1, round(seconds))
        other._until = min(self._until, time.monotonic() + other._limit)
        return other

    def version(self) -> str:
        """`2.1.5`; empty if it does not print a version."""
        found = self._run(None, ["--version"])
        words = (found.out or found.err).decode("utf-8", "replace").split()
        return words[1] if words[:1] == ["Pacemaker"] and len(words) > 1 else ""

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
        ran = self._run(cib, ("--run", "--output-as=xml"))
        if found := initial(ran.out):
            return found
        raise _refused(ran)

    def next(self, cib: bytes) -> tuple[bytes, bytes]:
        """The state and the summary of the next transition as XML, and its graph. Pacemaker 2.0 has
        no summary in this form."""
        if self._text_only:
            return self._status(cib), self.plan(cib)[1]
        ran = self._run(cib, ("--run", "--output-as=xml"), (_GRAPH,))
        self._text_only = bool(re.search(_NO_XML, ran.err))
        return self.next(cib) if self._text_only else (ran.out, _saved(ran, _GRAPH))

    def plan(self, cib: bytes, *options: str) -> tuple[bytes, bytes]:
        """The CIB with the changes that the options make, and the graph of its next transition."""
        ran = self._run(cib, ("--run", *options), (_INPUT, _GRAPH))
        return _saved(ran, _INPUT), _saved(ran, _GRAPH)

    def in_parallel(self, ask: Callable[[str], T], names: Sequence[str]) -> list[T]:
        """The questions share the time limit."""
        from concurrent.futures import ThreadPoolExecutor

        with ThreadPoolExecutor(min(os.cpu_count() or 1, WORKERS_MAX)) as pool:
            try:
                return list(pool.map(ask, names))
            except RuntimeError:  # The limits of this process leave no room for a thread.
                pool.shutdown(cancel_futures=True)
                return list(map(ask, names))
            except BaseException:
                # Ctrl-C reaches neither the threads nor their processes.
                self._runner.close()
                raise

    def _as_xml(self, cib: bytes, options: Sequence[str]) -> tuple[bytes, bytes, int]:
        """The output, the resulting CIB and the exit code."""
        if self._text_only:
            return self._from_text(cib, options)
        if self._cuts_off and options:
            cib, options = _saved(self._run(cib, ("--run", *options), (_INPUT,)), _INPUT), ()
        ran = self._run(cib, ("--simulate", "--output-as=xml", *options), (_OUTPUT,))
        if _FINAL_STATE in ran.out:
            return ran.out, _saved(ran, _OUTPUT), ran.code
        if re.search(_NO_XML, ran.err):
            self._text_only = True
        elif ran.code:
            raise _refused(ran)
        elif options:
            # The output ends after the list of changes that the options make.
            self._cuts_off = True
        else:
            raise SchedulerError(f"{NAME} did not print the final state")
        return self._as_xml(cib, options)

    def _from_text(self, cib: bytes, options: Sequence[str]) -> tuple[bytes, bytes, int]:
        ran = self._run(cib, ("--simulate", *options), (_OUTPUT,))
        if ENDED not in ran.out:
            raise _refused(ran)
        saved = _saved(ran, _OUTPUT)
        return as_xml(ran.out, self._status(saved)), saved, ran.code

    def _status(self, cib: bytes) -> bytes:
        form = "--as-xml" if self._text_only else "--output-as=xml"
        return self._run(cib, (form, "--inactive"), name=MONITOR).out

    def _run(
        self,
        cib: bytes | None,
        arguments: Sequence[str],
        saves: Sequence[str] = (),
        name: str = NAME,
    ) -> Result:
        limit = min(self.left, ONE_RUN)
        if limit <= 0:
            raise TooSlowError(f"timeout: more than {self._limit:g} s for one configuration")
        reads = {} if cib is None else {"--xml-file": cib}
        until = time.monotonic() + limit
        found = self._runner.run(Job(name, arguments, reads, saves, limit))
        if isinstance(found, str):
            raise (SchedulerError if time.monotonic() < until else TooSlowError)(found)
        return found


def _saved(ran: Result, option: str) -> bytes:
    if option not in ran.written:
        raise _refused(ran)
    return ran.written[option]


def _refused(ran: Result) -> SchedulerError:
    """With the last error message."""
    text = (ran.err.strip() or ran.out.strip()).decode("utf-8", "replace")
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    errors = [line for line in lines if "error" in line.lower() and line[:2] != "</"]
    said = (errors or lines or ["no error message"])[-1]
    return SchedulerError(f"{NAME} cannot use this configuration: {said[:300]}")
