"""The agent behind `remote.world`: serves the remote calls of a `World`, masks secrets, and changes
nothing."""

from __future__ import annotations

import os
import sys
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from hadoctor.collect.probe.client import request
from hadoctor.collect.probe.packets import send
from hadoctor.collect.probe.process_list import ProcessList
from hadoctor.collect.probe.procfs import add_process_details, measure
from hadoctor.collect.probe.programs import end_running_programs
from hadoctor.collect.probe.system import System, forget_accounts
from hadoctor.collect.probe.world import ProcessInfo, Reply
from hadoctor.collect.remote.agent.task_masking import MASKING_BY_TASK
from hadoctor.facts import Missing, Unknown
from hadoctor.util.masks import Masks

CIB_FOLDER = "/var/lib/pacemaker/cib"
MAX_CIBS = 5
"""How many versions of the CIB are searched for passwords to mask. The latest backups are included, as the
logs may still have an earlier password."""


class Node:
    """The node that the agent runs on, for the duration of one connection."""

    def __init__(self) -> None:
        self.system = System()
        self._processes = ProcessList(add_process_details)
        self._masks = Masks(())
        self._commands: set[int] = set()
        """The IDs of the threads that are running a command."""
        self._finished = False

    def forget(self) -> None:
        """Drops what was cached, as the node may have changed since the agent was last used."""
        self._processes = ProcessList(add_process_details)
        forget_accounts()

    def start(self, vocabulary: bytes) -> tuple[bool, tuple[int, int]]:
        """Collects the passwords to mask. Returns whether the agent runs as root, and the version of
        Python.

        Each use begins with this call. `vocabulary` has the words by which log messages are recognised,
        separated by blanks; see `Masks`."""
        versions = []
        with suppress(OSError):
            for name in os.listdir(CIB_FOLDER):
                status = self.system.stat(f"{CIB_FOLDER}/{name}")
                if not isinstance(status, Unknown) and not name.endswith((".sig", ".last")):
                    # Sorted by these tuples, the backups come from old to new, and cib.xml comes last.
                    versions.append((name == "cib.xml", status.modified, name))
        cibs = (
            self.system.read(f"{CIB_FOLDER}/{version[2]}")
            for version in sorted(versions)[-MAX_CIBS:]
        )
        self._masks = Masks((cib for cib in cibs if isinstance(cib, bytes)), vocabulary.split())
        return self.system.root, sys.version_info[:2]

    def reads(self, paths: list[str], size: int) -> list[bytes | Unknown]:
        files = ((path, _withheld(path) or self.system.read(path, size)) for path in paths)
        return [
            data if isinstance(data, Unknown) else self._masks.text(data, path)
            for path, data in files
        ]

    def tail(self, path: str, size: int) -> bytes | Unknown:
        data = _withheld(path) or self.system.tail(path, size)
        return data if isinstance(data, Unknown) else self._masks.messages(data)

    def run(self, command: list[str], limit: float) -> tuple[int, bytes, bytes] | Unknown:
        with self._running():
            result = (
                Unknown("too late") if self._finished else self.system.run(*command, limit=limit)
            )
        if isinstance(result, Unknown):
            return result
        return (
            result.code,
            self._masks.text(result.out.encode()),
            self._masks.messages(result.err.encode()),
        )

    def request(self, commands: list[Any], gets: list[Any]) -> list[Sequence[Reply]]:
        with self._running():
            ran, sent = request(commands, gets)
        masked = [reply._replace(lines=tuple(map(self._masks.line, reply.lines))) for reply in ran]
        return [masked, sent]

    def processes(self, names: list[str]) -> list[ProcessInfo] | Unknown:
        matches = self._processes.named(names)
        if isinstance(matches, Unknown):
            return matches
        return [
            process._replace(arguments=self._arguments(process.arguments)) for process in matches
        ]

    def current_processes(self, names: list[str]) -> list[ProcessInfo] | Unknown:
        self.forget()
        return self.processes(names)

    def _arguments(self, words: tuple[str, ...]) -> tuple[str, ...]:
        """Masks the arguments of a process as one line, because an option and its value can be two words.
        Masking keeps the length, so the line is then cut at the original offsets."""
        line = self._masks.words(" ".join(words).encode())
        masked = []
        for word in words:
            length = len(word.encode())
            masked.append(line[:length].decode("utf-8", "replace"))
            line = line[length + 1 :]
        return tuple(masked)

    def task(self, name: str, arguments: list[Any]) -> Any:
        """Runs a task by its name, and masks the secrets in its result."""
        task = next((task for task in MASKING_BY_TASK if task.__name__ == name), None)
        if task is None:
            raise LookupError(f"the task {name} does not say how its result is masked")
        with self._running():
            result = task(self.system, *arguments)
        return result if isinstance(result, Unknown) else MASKING_BY_TASK[task](result, self._masks)

    @contextmanager
    def _running(self) -> Iterator[None]:
        """Records that this thread runs a command, so that `finish` waits for it."""
        self._commands.add(threading.get_ident())
        try:
            yield
        finally:
            self._commands.discard(threading.get_ident())

    def finish(self) -> None:
        """Ends the running commands, including those that are just starting."""
        self._finished = True
        deadline = time.monotonic() + 5
        while self._commands and time.monotonic() < deadline:
            end_running_programs()
            time.sleep(0.02)


def _withheld(path: str) -> Unknown | None:
    """Returns an `Unknown` if the path leads to an authkey, otherwise None.

    No probe reads a key, but a link or a wrong setting could lead to one."""
    target = os.path.realpath(path) if os.path.islink(path) else path
    if os.path.basename(target).startswith("authkey"):
        return Unknown(f"{path} is a key, which stays on its node", Missing.NO_PERMISSION)
    return None


_node = Node()
finish = _node.finish
QUESTIONS = {
    "start": _node.start,
    "forget": _node.forget,
    "reads": _node.reads,
    "tail": _node.tail,
    "run": _node.run,
    "processes": _node.processes,
    "current_processes": _node.current_processes,
    "task": _node.task,
    "measure": measure,
    "send": send,
    "request": _node.request,
    "stat": _node.system.stat,
    "stats": _node.system.stats,
    "listings": _node.system.listings,
    "real": _node.system.real,
    "names": _node.system.names,
    "space": _node.system.space,
    "resolve": _node.system.resolve,
    "listen": _node.system.listen,
    "now": _node.system.now,
}
"""The remote calls that `agent.server` serves, by name. It calls `finish` when the connection ends."""
