"""An absence that is to be explained, and the form of an explanation."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.history.evidence import ROUNDED, Seen
from hadoctor.history.incident import Step, Trigger
from hadoctor.history.nodes import suspects
from hadoctor.history.nodes.absences import STARTS, Absence
from hadoctor.history.nodes.fencing import Fencing
from hadoctor.history.nodes.index import NEVER, Index
from hadoctor.history.nodes.splits import TOGETHER, Split


class Fate(NamedTuple):
    trigger: Trigger
    text: str
    """A clause about `Case.it`."""
    start: float
    steps: tuple[Step, ...] = ()
    unknown: tuple[str, ...] = ()
    advice: tuple[str, ...] = ()
    wanted: tuple[str, ...] = ()
    down: float | None = None
    """From when the node surely did nothing."""
    blamed: str | None = ""
    """The node at fault, if it is not the victim; None if it is unknown."""
    link: str = "because"
    """What joins the clause to "node1 was fenced"."""
    reason: str = ""
    """The probable reason of a scheduler whose log is missing."""
    suspect: suspects.Suspect | None = None


class Case(NamedTuple):
    logs: Index
    absence: Absence
    fencing: Fencing
    it: str
    """What the clause calls the node: its name, or "it" after the name."""

    @property
    def node(self) -> str:
        return self.absence.node

    @property
    def there(self) -> str:
        return f"on {self.node}" if self.it == self.node else "there"

    @property
    def split(self) -> Split | None:
        return next(iter(self.absence.splits), None)

    @property
    def noticed(self) -> float:
        """What the node logs after this time is an effect."""
        return self.split.time + ROUNDED if self.split else self.absence.end

    @property
    def onset(self) -> float:
        first = self.absence.marks[0]
        if self.split:
            return self.split.onset
        if first.kind in STARTS:
            resumed = self.logs.resumed(self.node, first.time)
            return self.logs.last_before(self.node, resumed, None) or first.time
        return first.time

    @property
    def restart(self) -> Seen | None:
        until = min(self.absence.limit, self.absence.end + TOGETHER if self.absence.back else NEVER)
        since = min(self.onset, self.absence.marks[0].time)
        return self.logs.first(*STARTS, on=self.node, since=since, until=until)

    @property
    def last(self) -> float:
        """The end of what the node logged about it."""
        return self.restart.time if self.restart else self.absence.end + ROUNDED

    @property
    def by_watchdog(self) -> bool:
        """Whether the node reset itself after it had lost the others."""
        if self.absence.first("sbd") or not (self.split and self.split.view(self.node)):
            return False
        signs = ("ha-lockless", "watchdog-warning")
        warned = self.logs.first(*signs, on=self.node, since=self.onset, until=self.last)
        awaited = self.absence.first("ha-fenced") or self.fencing.detail("self-fence-awaited")
        reset = warned and self.absence.first(*STARTS) and not self.fencing.success
        return bool(self.absence.first("watchdog-reset") or awaited or reset)

    @property
    def wanted(self) -> tuple[str, ...]:
        """The node, if its log is missing."""
        logs, node, time = self.logs, self.node, self.onset
        return () if logs.covers(node, time) and logs.would_show(node, time) else (node,)

    def early(self, *kinds: str) -> list[Seen]:
        return [one for one in self.absence.find(*kinds) if one.time <= self.noticed]


def last_line(case: Case, origins: set[str] | None = None) -> float | None:
    """The time of the last line before the restart, or of the last of all."""
    until = case.logs.resumed(case.node, case.restart.time) if case.restart else NEVER
    return case.logs.last_before(case.node, until, origins)
