"""Defines what a report on incidents is made from."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from hadoctor.facts.logs.events import NodeLog
    from hadoctor.facts.logs.incidents import History


class HistoryReport(NamedTuple):
    """The input of a report on incidents."""

    history: History
    logs: Sequence[NodeLog] = ()
    gaps: Sequence[str] = ()
    """Sentences about the logs that could not be read."""
    chosen_number: int = 0
    """The incident to show in full, counted from 1; 0 for the latest."""

    @property
    def origins(self) -> dict[str, list[str]]:
        """Returns the files and commands that were read for each node."""
        by_node: dict[str, list[str]] = {node: [] for node in self.history.nodes}
        for log in self.logs:
            by_node[log.node] = list(
                dict.fromkeys(coverage.origin for coverage in log.covered_periods)
            )
        return by_node
