"""The nodes that are being changed: a connection to each, which holds its lock."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import TYPE_CHECKING, Any, TypeVar

from hadoctor.facts.serialize import LoadError, load
from hadoctor.remote.failure import AgentError, LostError, last_line
from hadoctor.remote.world import SLACK, Remote
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.repairer import Repairer
from hadoctor.repair.step import Argv

if TYPE_CHECKING:
    from hadoctor.remote.survey import Visit

PROGRAM = "hadoctor.repair.rollout.agent"
LIMIT = 60.0
"""Seconds for a command or a question."""
T = TypeVar("T")


class Crew(Mapping[str, Repairer]):
    """Locks all nodes that it reaches, or raises RefusedError. Every run takes the locks in the same
    order, so that one of two gets them all."""

    def __init__(self, visits: Sequence[Visit]) -> None:
        self.visits = {one.name: one for one in visits}
        self._failed: dict[str, str] = {}
        self._nodes: dict[str, Repairer] = {}
        self._worlds: dict[str, Remote] = {}
        with ExitStack() as stack:
            for name in sorted(self.visits):
                try:
                    self._nodes[name] = stack.enter_context(
                        Repairer(self.visits[name].route, PROGRAM)
                    )
                except LostError as error:
                    self._failed[name] = str(error)
                except RefusedError as error:
                    raise RefusedError(f"{name}: {error}") from error
            self._open = stack.pop_all()

    def __enter__(self) -> Crew:
        return self

    def __exit__(self, *_: object) -> None:
        self._open.close()

    def __getitem__(self, name: str) -> Repairer:
        return self._nodes[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._nodes)

    def __len__(self) -> int:
        return len(self._nodes)

    @property
    def unreachable(self) -> dict[str, str]:
        """Why, by node; with those that were lost meanwhile."""
        lost = {name: one.connection.lost for name, one in self.items()}
        return self._failed | {name: str(error) for name, error in lost.items() if error}

    def reached(self, names: Iterable[str]) -> tuple[str, ...]:
        return tuple(one for one in names if one in self and one not in self.unreachable)

    def world(self, name: str) -> Remote:
        """Raises RefusedError."""
        try:
            if name not in self._worlds:
                self._worlds[name] = _Live(self._repairer(name).connection)
        except LostError as error:
            raise RefusedError(f"{name} cannot be reached: {error}") from error
        return self._worlds[name]

    def ask(self, name: str, question: str, *arguments: Any, limit: float = LIMIT) -> Any:
        """The unvalidated result of a function in `agent`. Raises RefusedError."""
        connection = self._repairer(name).connection
        try:
            answer = connection.ask(f"rollout {question}", *arguments, limit=limit + SLACK)
            why, result = load(tuple[str, Any], answer, "the answer")
        except LostError as error:
            raise RefusedError(f"{name} cannot be reached: {error}") from error
        except (AgentError, LoadError) as error:
            raise RefusedError(f"{name}: {error}") from error
        if why:
            raise RefusedError(f"{name}: {last_line(why)}")
        return result

    def ask_all(self, names: Iterable[str], question: str, *arguments: Any) -> None:
        together(lambda name: self.ask(name, question, *arguments), names)

    def execute(self, names: Iterable[str], command: Argv, limit: float = LIMIT) -> None:
        together(lambda name: self.ask(name, "execute", command, limit, limit=limit), names)

    def _repairer(self, name: str) -> Repairer:
        if name not in self:
            raise RefusedError(f"{name} cannot be reached")
        return self[name]


def together(function: Callable[[str], T], names: Iterable[str]) -> dict[str, T]:
    """For all nodes at once. An error is only raised when all have finished."""
    nodes = tuple(names)
    with ThreadPoolExecutor(len(nodes) or 1) as pool:
        return dict(zip(nodes, pool.map(function, nodes), strict=True))


class _Live(Remote):
    """Serves many looks, so it keeps no answers."""

    def _remember(self, *requests: tuple[Any, ...]) -> None:
        pass
