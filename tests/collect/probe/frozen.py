"""A world of recorded answers.

Recorder stands before a real world and writes down what it answers; Frozen gives the answers again. What
was never asked is Unknown.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Collection, Iterator
from typing import Any, TypeVar

from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    PROCESS_NAME_MAX,
    SIZE_MAX,
    CommandResult,
    DirectWorld,
    FileStat,
    ProcessInfo,
    Space,
    World,
)
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.serialize import dump, load
from hadoctor.facts.stored_unknown import dump_unknown, load_unknown

T = TypeVar("T")
NEVER = Unknown("not recorded", Missing.NOT_GIVEN)


class Recorder(DirectWorld):
    """Passes questions to another world, and records its answers."""

    def __init__(self, world: World) -> None:
        self._world = world
        self.answers: dict[str, Any] = {"now": world.now(), "root": world.root}

    @property
    def root(self) -> bool:
        return self._world.root

    def now(self) -> float:
        return self._world.now()

    def pause(self, seconds: float) -> None:
        self._world.pause(seconds)

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown:
        found = self._world.read(path, size)
        kept = found if isinstance(found, Unknown) else base64.b64encode(found).decode("ascii")
        return self._keep("read", path, found, kept)

    def tail(self, path: str, size: int) -> bytes | Unknown:
        found = self._world.tail(path, size)
        kept = found if isinstance(found, Unknown) else base64.b64encode(found).decode("ascii")
        return self._keep("tail", path, found, kept)

    def stat(self, path: str) -> FileStat | Unknown:
        found = self._world.stat(path)
        return self._keep("stat", path, found, found)

    def real(self, path: str) -> str:
        found = self._world.real(path)
        return found if found == path else self._keep("real", path, found, found)

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        found = self._world.names(folder)
        return self._keep("names", folder, found, found)

    def space(self, path: str) -> Space | Unknown:
        found = self._world.space(path)
        return self._keep("space", path, found, found)

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        found = self._world.run(*command, limit=limit)
        return self._keep("run", "\0".join(command), found, found)

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        found = self._world.resolve(name)
        return self._keep("resolve", name, found, found)

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        found = self._world.processes(names)
        if not isinstance(found, Unknown):
            known = self.answers.setdefault("processes", {})
            known.update({str(one.pid): dump(one) for one in found})
        return found

    def measure(self, kind: type[T]) -> T | Unknown:
        found = self._world.measure(kind)
        return self._keep("measure", kind.__name__, found, dump(found))

    def _keep(self, question: str, about: str, found: T, kept: Any) -> T:
        value = dump_unknown(found) if isinstance(found, Unknown) else kept
        self.answers.setdefault(question, {})[about] = value
        return found

    def dumped(self) -> str:
        return json.dumps(self.answers, indent=1, sort_keys=True)


class Frozen(DirectWorld):
    """Returns recorded answers; `answers` is the parsed output of `Recorder.dumped`."""

    def __init__(self, answers: dict[str, Any]) -> None:
        self._answers = answers
        self.root = bool(answers.get("root", True))

    def now(self) -> float:
        return float(self._answers.get("now", 0.0))

    def pause(self, seconds: float) -> None:
        """Recorded answers do not change."""

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown:
        found = self._answer("read", path)
        return found if isinstance(found, Unknown) else base64.b64decode(found)[:size]

    def content(self, path: str) -> Iterator[bytes]:
        data = self.read(path)
        return iter(() if isinstance(data, Unknown) else (data,))

    def tail(self, path: str, size: int) -> bytes | Unknown:
        found = self._answer("tail", path)
        return found if isinstance(found, Unknown) else base64.b64decode(found)[-size:]

    def stat(self, path: str) -> FileStat | Unknown:
        found = self._answer("stat", path)
        return found if isinstance(found, Unknown) else FileStat(*found)

    def real(self, path: str) -> str:
        found: str = self._answers.get("real", {}).get(path, path)
        return found

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        found = self._answer("names", folder)
        return found if isinstance(found, Unknown) else tuple(found)

    def space(self, path: str) -> Space | Unknown:
        found = self._answer("space", path)
        return found if isinstance(found, Unknown) else Space(*found)

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        found = self._answer("run", "\0".join(command))
        return found if isinstance(found, Unknown) else CommandResult(*found)

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        found = self._answer("resolve", name)
        return found if isinstance(found, Unknown) else tuple(found)

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        known = self._answers.get("processes")
        if known is None:
            return NEVER
        wanted = {name[:PROCESS_NAME_MAX] for name in names}
        found: list[ProcessInfo] = [load(ProcessInfo, one) for one in known.values()]
        return tuple(sorted((p for p in found if p.name in wanted), key=lambda p: p.pid))

    def measure(self, kind: type[T]) -> T | Unknown:
        found = self._answer("measure", kind.__name__)
        if isinstance(found, Unknown):
            return found
        made: T = load(kind, found)
        return made

    def _answer(self, question: str, about: str) -> Any:
        found = self._answers.get(question, {}).get(about, NEVER)
        unknown = load_unknown(found)
        return found if unknown is None else unknown
