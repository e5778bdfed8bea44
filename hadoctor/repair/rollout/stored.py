"""Reads the journals and the runs of all nodes. Takes no lock, so it also works during a repair."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.serialize import LoadError, load
from hadoctor.remote.connection import AgentError, LostError, connect
from hadoctor.repair.journal import Unreadable
from hadoctor.repair.repairer import listing
from hadoctor.repair.rollout.crew import PROGRAM, together
from hadoctor.repair.rollout.record import Run, agreed
from hadoctor.repair.undo import Listed

if TYPE_CHECKING:
    from hadoctor.remote.survey import Visit


class Stored(NamedTuple):
    journals: dict[str, Sequence[Listed | Unreadable]]
    runs: tuple[Run, ...]
    """Oldest first."""
    failures: dict[str, str]
    """Why something could not be read, by node."""


def stored(visits: Sequence[Visit]) -> Stored:
    routes = {one.name: one.route for one in visits}
    journals: dict[str, Sequence[Listed | Unreadable]] = {}
    records: dict[str, dict[str, bytes]] = {}

    def read(name: str) -> str:
        try:
            with connect(routes[name], PROGRAM) as connection:
                journals[name] = listing(connection)
                answer = connection.ask("rollout records")
            why, found = load(tuple[str, dict[str, bytes] | None], answer, "the answer")
        except (LostError, AgentError, LoadError) as error:
            return str(error)
        if found is not None:
            records[name] = found
        return str(why)

    failures = {name: why for name, why in together(read, routes).items() if why}
    return Stored(journals, tuple(agreed(records)), failures)
