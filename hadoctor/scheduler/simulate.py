"""Runs Pacemaker's scheduler, crm_simulate, on a private copy of the CIB.

crm_simulate only gets a file: it contacts no cluster, runs no agent and fences no node. It records what it
would do in a copy of the CIB. tests/scheduler/verdict traces it, to verify that it starts no program and
opens no connection. Program, arguments and environment are fixed. It runs locally, or on a node over ssh.

Callers get the same results from every release, although 2.0 has no XML output and 3.0.0 truncates it. These
two cases are recognised by behaviour and not by version, as distributions backport features and bugs."""

from __future__ import annotations

import copy
import os
import re
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from typing import TYPE_CHECKING, Protocol, TypeVar

from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.world import ENVIRONMENT, PROGRAM_FOLDERS, SCRATCH_VARIABLES
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.scheduler.cib_xml import without_guest_connections
from hadoctor.scheduler.graph import GraphAction, parse_graph
from hadoctor.scheduler.graph_summary import summarize_graph
from hadoctor.scheduler.recording import record_unfencing
from hadoctor.scheduler.transition import (
    ClusterAction,
    Transition,
    placement_in,
    read_final_state,
    read_state,
)
from hadoctor.scheduler.validation import ValidatedConfigurations
from hadoctor.util.sandbox import Sandbox, SandboxJob, SandboxResult
from hadoctor.util.signals import cleanup_on_signals

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute

CRM_SIMULATE = "crm_simulate"
CRM_MON = "crm_mon"
RUN_TIMEOUT = 30.0
"""Timeout of one run in seconds; a CIB with a thousand resources takes one second."""
MAX_WORKERS = 8
"""The maximum number of threads of `Scheduler.in_parallel`."""
T = TypeVar("T")
_INPUT, _OUTPUT, _GRAPH = "--save-input", "--save-output", "--save-graph"
_FINAL_STATE = b"<revised_cluster_status"
_FINAL_STATE_AS_TEXT = b"\nRevised cluster status:"
_NO_XML = rb"(?:Unknown|unrecognized) option '?--output-as"
"""Matches the error message of a crm_simulate that has no XML output."""


class SchedulerError(Exception):
    """The scheduler gave no answer; the text says why."""


class TooSlowError(SchedulerError):
    """A time limit was reached, so there is no point in asking again."""


def find_program(name: str = CRM_SIMULATE) -> str | None:
    """Returns the path of the installed scheduler, or of another of Pacemaker's tools."""
    paths = (f"{folder}/{name}" for folder in PROGRAM_FOLDERS)
    return next((path for path in paths if os.access(path, os.X_OK)), None)


class _Runner(Protocol):
    """Runs a program, here or on a node. `run` returns a string if it could not, which says why."""

    def run(self, job: SandboxJob) -> SandboxResult | str: ...

    def close(self) -> None: ...


class _LocalRunner(Sandbox):
    def run(self, job: SandboxJob) -> SandboxResult | str:
        if path := find_program(job.program):
            return super().run(job._replace(program=path))
        return f"{job.program} (of Pacemaker's command line tools) is not installed"


class Scheduler:
    """Runs crm_simulate within a `with` block.

    `timeout` is in seconds, for all runs together. With a `route`, it runs on that node. Nothing is started
    or connected before the first run."""

    def __init__(self, timeout: float, route: SshRoute | None = None) -> None:
        self._deadline = time.monotonic() + timeout
        self._limit = timeout
        self._text_only = False
        """Whether crm_simulate has turned out to have no XML output, as in Pacemaker 2.0."""
        self._truncates_xml = False
        """Whether crm_simulate has turned out to cut its XML short if options change the CIB, as in
        3.0.0."""
        self._validated = ValidatedConfigurations()
        self._cleanup = ExitStack()
        self._runner: _Runner = _LocalRunner(ENVIRONMENT, SCRATCH_VARIABLES)
        if route is not None:
            from hadoctor.collect.remote.simulator import Simulator

            self._runner = Simulator(route)

    def __enter__(self) -> Scheduler:
        # The temporary folder of a run has a copy of the CIB with its passwords, so it must also be removed
        # if a signal ends hadoctor.
        self._cleanup.enter_context(cleanup_on_signals())
        return self

    def __exit__(self, *_: object) -> None:
        with self._cleanup:
            self._runner.close()

    @property
    def seconds_left(self) -> float:
        """Returns the remaining time in seconds."""
        return self._deadline - time.monotonic()

    def within(self, seconds: float) -> Scheduler:
        """Returns a copy of this scheduler for a task that may take at most `seconds`."""
        limited = copy.copy(self)
        limited._limit = max(1, round(seconds))
        limited._deadline = min(self._deadline, time.monotonic() + limited._limit)
        return limited

    def version(self) -> str:
        """Returns the version, such as `2.1.5`; empty if crm_simulate does not print one."""
        result = self._run(None, ["--version"])
        words = (result.out or result.err).decode("utf-8", "replace").split()
        return words[1] if words[:1] == ["Pacemaker"] and len(words) > 1 else ""

    def run(self, cib: bytes, *options: str) -> Transition:
        """Simulates the next transition of the cluster in this CIB, with all its actions."""
        result = self._simulate(cib, options)
        graph, saved = _saved_graph(result), _saved_file(result, _OUTPUT)
        # The text lists clones and bundles without their members, so the states then come from crm_mon.
        state = self._state_in(saved) if self._text_only else read_final_state(result.out)
        if state is None:
            raise SchedulerError(f"{CRM_SIMULATE} did not print the final state")
        summary = summarize_graph(
            graph, lambda: placement_in(read_state(result.out) or self._state_in(cib))
        )
        saved = record_unfencing(saved, graph)
        return Transition(state, saved, summary.actions, summary.fenced, finished=not result.code)

    def current_state(self, cib: bytes) -> tuple[ClusterState, tuple[ClusterAction, ...]]:
        """Returns the nodes and resources in this CIB, and the actions that the cluster takes next.

        It simulates no action, so it also reads a CIB of a later release. With Pacemaker 2.0 it raises
        SchedulerError."""
        result = self._run(cib, ("--run", "--output-as=xml"), (_GRAPH,))
        state = read_state(result.out)
        if state is None:
            raise _rejection_error(result)
        return state, summarize_graph(_saved_graph(result), lambda: placement_in(state)).actions

    def next_transition(self, cib: bytes) -> tuple[bytes, bytes]:
        """Returns the XML with the state and the summary of the next transition, and the transition graph.

        With Pacemaker 2.0, the XML has no summary."""
        if self._text_only:
            return self._status(cib), self.plan(cib)[1]
        result = self._run(cib, ("--run", "--output-as=xml"), (_GRAPH,))
        self._text_only = bool(re.search(_NO_XML, result.err))
        return (
            self.next_transition(cib)
            if self._text_only
            else (result.out, _saved_file(result, _GRAPH))
        )

    def plan(self, cib: bytes, *options: str) -> tuple[bytes, bytes]:
        """Returns the CIB with the changes that the options make, and the graph of its next transition."""
        result = self._run(cib, ("--run", *options), (_INPUT, _GRAPH))
        return _saved_input(result), _saved_file(result, _GRAPH)

    def plan_and_record(self, cib: bytes) -> tuple[bytes | None, list[GraphAction]]:
        """Returns the CIB after its next transition, and the graph of that transition, from a single run.

        The CIB is None if the simulation did not succeed; `run` then gives the result or the reason."""
        result = self._run(cib, ("--simulate",), (_OUTPUT, _GRAPH))
        graph, saved = _saved_graph(result), None if result.code else result.written.get(_OUTPUT)
        return saved and record_unfencing(saved, graph), graph

    def in_parallel(self, ask: Callable[[str], T], names: Sequence[str]) -> list[T]:
        """Calls `ask` for each name in threads, and returns the results in order. The calls share the time
        limit."""
        from concurrent.futures import ThreadPoolExecutor

        with ThreadPoolExecutor(min(os.cpu_count() or 1, MAX_WORKERS)) as pool:
            try:
                return list(pool.map(ask, names))
            except RuntimeError:  # The limits of this process leave no room for a thread.
                pool.shutdown(cancel_futures=True)
                return list(map(ask, names))
            except BaseException:
                # Ctrl-C reaches neither the threads nor their processes.
                self._runner.close()
                raise

    def _simulate(self, cib: bytes, options: Sequence[str]) -> SandboxResult:
        """Runs a simulation that saves its graph and the resulting CIB."""
        if self._text_only:
            result = self._run(cib, ("--simulate", *options), (_OUTPUT, _GRAPH))
            if _FINAL_STATE_AS_TEXT not in result.out:
                raise _rejection_error(result)
            return result
        if self._truncates_xml and options:
            # Apply the options in a run of their own, so that the simulation needs none.
            cib, options = _saved_input(self._run(cib, ("--run", *options), (_INPUT,))), ()
        result = self._run(cib, ("--simulate", "--output-as=xml", *options), (_OUTPUT, _GRAPH))
        if _FINAL_STATE in result.out:
            return result
        if re.search(_NO_XML, result.err):
            self._text_only = True
        elif result.code:
            raise _rejection_error(result)
        elif options:
            # The output ends after the list of changes that the options make.
            self._truncates_xml = True
        else:
            raise SchedulerError(f"{CRM_SIMULATE} did not print the final state")
        return self._simulate(cib, options)

    def _state_in(self, cib: bytes) -> ClusterState:
        root = parse_xml_output(CRM_MON, self._status(cib).decode("utf-8", "replace"))
        state = read_cluster(root) if root else None
        if state is None:
            raise SchedulerError(f"{CRM_MON} cannot read the result of {CRM_SIMULATE}")
        return state

    def _status(self, cib: bytes) -> bytes:
        """Returns the XML that crm_mon prints for a CIB."""
        form = "--as-xml" if self._text_only else "--output-as=xml"
        return self._run(cib, (form, "--inactive"), name=CRM_MON).out

    def _run(
        self,
        cib: bytes | None,
        arguments: Sequence[str],
        save_options: Sequence[str] = (),
        name: str = CRM_SIMULATE,
    ) -> SandboxResult:
        """Runs the program `name` on a CIB, and collects the files that `save_options` make it write."""
        run = partial(self._run_program, name, arguments, save_options)
        return self._validated.run(cib, run) if cib and name == CRM_SIMULATE else run(cib)

    def _run_program(
        self, name: str, arguments: Sequence[str], save_options: Sequence[str], cib: bytes | None
    ) -> SandboxResult:
        limit = min(self.seconds_left, RUN_TIMEOUT)
        if limit <= 0:
            raise TooSlowError(f"timeout: more than {self._limit:g} s for one configuration")
        reads = {} if cib is None else {"--xml-file": cib}
        deadline = time.monotonic() + limit
        result = self._runner.run(SandboxJob(name, arguments, reads, save_options, limit))
        if isinstance(result, str):
            raise (SchedulerError if time.monotonic() < deadline else TooSlowError)(result)
        return result


def _saved_file(result: SandboxResult, option: str) -> bytes:
    if option not in result.written:
        raise _rejection_error(result)
    return result.written[option]


def _saved_input(result: SandboxResult) -> bytes:
    return without_guest_connections(_saved_file(result, _INPUT))


def _saved_graph(result: SandboxResult) -> list[GraphAction]:
    try:
        return parse_graph(_saved_file(result, _GRAPH))
    except ValueError as error:
        raise SchedulerError(str(error)) from None


def _rejection_error(result: SandboxResult) -> SchedulerError:
    """Returns the error for a failed run, with its last error message."""
    text = (result.err.strip() or result.out.strip()).decode("utf-8", "replace")
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    # A closing tag such as `</errors>` is not a message.
    errors = [line for line in lines if "error" in line.lower() and line[:2] != "</"]
    message = (errors or lines or ["no error message"])[-1]
    return SchedulerError(f"{CRM_SIMULATE} cannot use this configuration: {message[:300]}")
