"""What a report on incidents starts from."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from hadoctor.history.incident import History
    from hadoctor.history.logged import NodeLog


class Account(NamedTuple):
    history: History
    logs: Sequence[NodeLog] = ()
    gaps: Sequence[str] = ()
    """Sentences about the logs that could not be read."""
    chosen: int = 0
    """The incident to show in full, counted from 1; 0 for the latest."""

    @property
    def origins(self) -> dict[str, list[str]]:
        """The files and commands that were read for each node."""
        found: dict[str, list[str]] = {node: [] for node in self.history.nodes}
        for log in self.logs:
            found[log.node] = list(dict.fromkeys(one.origin for one in log.covered))
        return found
