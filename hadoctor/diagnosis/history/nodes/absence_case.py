"""The input and the result of the functions that explain an absence."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR, NodeEvent
from hadoctor.diagnosis.history.nodes import suspects
from hadoctor.diagnosis.history.nodes.absences import START_KINDS, STOP_KINDS, Absence
from hadoctor.diagnosis.history.nodes.event_index import INF, EventIndex
from hadoctor.diagnosis.history.nodes.fencing import FencingRecord
from hadoctor.diagnosis.history.nodes.splits import SAME_CHANGE_WINDOW, Split
from hadoctor.facts.logs.incidents import Step, Trigger


class AbsenceCause(NamedTuple):
    """The cause of an absence, as far as the logs show it."""

    trigger: Trigger
    text: str
    """A clause that describes the cause, and refers to the node as `AbsenceCase.name_or_it`."""
    start: float
    steps: tuple[Step, ...] = ()
    open_questions: tuple[str, ...] = ()
    advice: tuple[str, ...] = ()
    logs_wanted_from: tuple[str, ...] = ()
    """The nodes whose missing logs would answer the open questions."""
    down_at: float | None = None
    """The time from which the node was certainly down."""
    node_at_fault: str | None = ""
    """The node at fault. An empty string means the absent node, and None means that it is unknown."""
    conjunction: str = "because"
    """The word that joins `text` to "node1 was fenced"."""
    fencing_reason: str = ""
    """The scheduler's probable reason for the fencing, if the log of the DC is missing."""
    suspect: suspects.NetworkSuspect | None = None
    """The action or event that probably caused a network failure."""


class AbsenceCase(NamedTuple):
    """An absence that is to be explained, with its fencing and all log events."""

    events: EventIndex
    absence: Absence
    fencing: FencingRecord
    name_or_it: str
    """How a clause refers to the node: by name, or as "it" if the sentence has already named it."""

    @property
    def node(self) -> str:
        return self.absence.node

    @property
    def where(self) -> str:
        return f"on {self.node}"

    @property
    def split(self) -> Split | None:
        """Returns the first change of the membership in which the node was lost, if one was logged."""
        return next(iter(self.absence.splits), None)

    @property
    def noticed_at(self) -> float:
        """Returns when the cluster noticed the loss. Whatever the node logs later is an effect, not the
        cause."""
        return self.split.time + ROUNDING_ERROR if self.split else self.absence.end

    @property
    def onset(self) -> float:
        """Returns when the trouble began, as closely as the logs show it."""
        first = self.absence.marks[0]
        if self.split:
            return self.split.onset
        if first.kind in START_KINDS:
            # The absence is known only from a restart, so it began with the last line before that.
            resumed = self.events.boot_start(self.node, first.time)
            return self.events.last_line_before(self.node, resumed, None) or first.time
        return first.time

    @property
    def restart(self) -> NodeEvent | None:
        """Returns the first start of the host or its cluster software after the onset, if there is one."""
        until = min(
            self.absence.next_absence_at,
            self.absence.end + SAME_CHANGE_WINDOW if self.absence.rejoin else INF,
        )
        # The onset is only an estimate, and may precede a start that came before an orderly stop.
        first = self.absence.marks[0]
        since = first.time if first.kind in STOP_KINDS else min(self.onset, first.time)
        return self.events.first(*START_KINDS, on=self.node, since=since, until=until)

    @property
    def log_end(self) -> float:
        """Returns the end of the relevant part of the node's log: its restart, or else the end of the
        absence."""
        return self.restart.time if self.restart else self.absence.end + ROUNDING_ERROR

    @property
    def is_self_fenced(self) -> bool:
        """Returns whether the node reset itself after it had lost the others."""
        # A request on the SBD disk is fencing by another node. And the node must have logged the split
        # itself.
        if self.absence.first("sbd") or not (self.split and self.split.view(self.node)):
            return False
        signs = ("ha-lockless", "watchdog-warning")
        warned = self.events.first(*signs, on=self.node, since=self.onset, until=self.log_end)
        # Either the cluster waited for the node's watchdog, or the watchdog was about to expire and the
        # node then restarted although no other node fenced it.
        awaited = self.absence.first("ha-fenced") or self.fencing.detail("self-fence-awaited")
        probably_reset = warned and self.absence.first(*START_KINDS) and not self.fencing.success
        return bool(self.absence.first("watchdog-reset") or awaited or probably_reset)

    @property
    def is_only_requested(self) -> bool:
        """Returns whether somebody has asked for a fencing, as in a test, and nothing shows that it took
        place or that the node has left."""
        kinds = {mark.kind for mark in self.absence.marks}
        is_asked = kinds <= {"fence-requested", "fence-device-result", "not fenced"}
        return is_asked and bool(self.fencing.client) and not self.fencing.success

    @property
    def missing_logs(self) -> tuple[str, ...]:
        """Returns `(node,)` if the node's log is missing for the onset, or else an empty tuple."""
        index, node, time = self.events, self.node, self.onset
        return () if index.covers(node, time) and index.is_log_complete(node, time) else (node,)

    def early_events(self, *kinds: str) -> list[NodeEvent]:
        """Returns the events of these kinds from before the cluster noticed the loss."""
        return [event for event in self.absence.find(*kinds) if event.time <= self.noticed_at]


def last_line_time(case: AbsenceCase, origins: set[str] | None = None) -> float | None:
    """Returns the time of the node's last line before its restart, or of its very last line if it did not
    restart. `origins` limits the search to these logs."""
    until = case.events.boot_start(case.node, case.restart.time) if case.restart else INF
    return case.events.last_line_before(case.node, until, origins)
