"""Indexes the log events of all nodes, and says which times the logs cover."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Container, Sequence

from hadoctor.diagnosis.history.merged_events import NodeEvent, events_between, merge_events
from hadoctor.diagnosis.history.node_names import node_names_by_id, placeholder_name
from hadoctor.diagnosis.history.sudo_commands import SudoCommand, sudo_commands
from hadoctor.facts.logs.events import NodeLog

INF = float("inf")
MAX_SILENCE = 900.0
"""The longest time in seconds for which a running node is assumed to log nothing."""
BOOT_WINDOW = 60.0
"""The maximum seconds from the first line of a boot to the first line that is a known event."""


class EventIndex:
    """Finds the log events of all nodes by kind, node and time.

    A stretch is a period in which a log has lines of any kind. Between two stretches the log is silent."""

    def __init__(self, logs: Sequence[NodeLog], complete: bool = True) -> None:
        self.has_all_lines = complete
        """Whether the lack of an event shows that it did not happen."""
        self.logs = {log.node: log for log in logs}
        self.resources: set[str] = set()
        """The names of the resources that appear in the logs."""
        self._names = node_names_by_id(logs)
        """The node names by ID."""
        self._commands = sudo_commands(logs)
        self._stretches = {
            log.node: sorted(log.covered_periods, key=lambda stretch: stretch.last) for log in logs
        }
        self._stretch_starts = {
            log.node: sorted(stretch.first for stretch in log.covered_periods) for log in logs
        }
        self._merged: dict[str, list[NodeEvent]] = {}
        """The events of each kind from all nodes, without duplicates. A kind is added when it is first
        searched for."""
        self._by_kind: dict[str, list[NodeLog]] = defaultdict(list)
        """For each kind of event, the logs reduced to that kind."""
        self._origins: dict[tuple[str, str], set[str]] = defaultdict(set)
        """For each node and kind of event, the names of the logs that have such events."""
        for log in logs:
            events = defaultdict(list)
            for event in log.events:
                events[event.kind].append(event)
                self._origins[log.node, event.kind].add(event.origin)
                if event.kind in ("result", "initiated"):
                    self.resources.add(event.values.get("resource", ""))
            for kind, of_kind in events.items():
                self._by_kind[kind].append(log._replace(events=tuple(of_kind)))

    def find(
        self, *kinds: str, on: str = "", since: float = -INF, until: float = INF
    ) -> list[NodeEvent]:
        """Returns the events of these kinds in order of time. `on` limits them to the logs of one node."""
        events: list[NodeEvent] = []
        for kind in kinds:
            if kind not in self._merged:
                self._merged[kind] = merge_events(self._by_kind[kind], {kind})
            events += (
                event
                for event in events_between(self._merged[kind], since, until)
                if on in ("", event.node)
            )
        return sorted(events, key=lambda event: event.time)

    def first(
        self, *kinds: str, on: str = "", since: float = -INF, until: float = INF
    ) -> NodeEvent | None:
        return next(iter(self.find(*kinds, on=on, since=since, until=until)), None)

    def commands(self, since: float, until: float) -> list[SudoCommand]:
        """Returns the sudo commands in this period."""
        begin, end = (
            bisect_left(self._commands, limit, key=lambda command: command.time)
            for limit in (since, until)
        )
        return self._commands[begin:end]

    def node_names(self, ids: str) -> list[str]:
        """Returns the node names for a space-separated list of node IDs."""
        return [self._names.get(number) or placeholder_name(number) for number in ids.split()]

    def logs_with(self, node: str, *kinds: str) -> set[str]:
        """Returns the names of the logs of a node that have events of these kinds."""
        return {origin for kind in kinds for origin in self._origins.get((node, kind), ())}

    def last_line_before(
        self, node: str, time: float, origins: Container[str] | None
    ) -> float | None:
        """Returns when the node logged its last line before the silence that includes `time`. `origins`
        limits the search to these logs."""
        stretches = self._stretches.get(node, [])
        at = bisect_left(stretches, time, key=lambda stretch: stretch.last)
        earlier = (stretches[number] for number in range(at - 1, -1, -1))
        return next(
            (stretch.last for stretch in earlier if origins is None or stretch.origin in origins),
            None,
        )

    def boot_start(self, node: str, time: float) -> float:
        """Returns when the node's log resumed for a boot or daemon start that was logged at `time`."""
        starts = self._stretch_starts.get(node, [])
        near = starts[bisect_left(starts, time - BOOT_WINDOW) : bisect_right(starts, time)]
        return near[-1] if near else time

    def covers(self, node: str, time: float) -> bool:
        """Returns whether the logs of a node would show what it did at this time."""
        events = self.logs[node].events if node in self.logs else ()
        # The first and the last event, the start of the first stretch, and the end of the last.
        times = [event.time for event in (*events[:1], *events[-1:])] + self._stretch_starts.get(
            node, []
        )[:1]
        times += [stretch.last for stretch in self._stretches.get(node, [])[-1:]]
        # The log of a quiet node may begin with the boot that follows, or end long before.
        return bool(times) and min(times) - MAX_SILENCE <= time <= max(times) + MAX_SILENCE

    def is_log_complete(self, node: str, time: float) -> bool:
        """Returns whether the lack of a message in a node's log means something at `time`.

        The log must have stretches, which a mere selection of lines lacks. It must also go back to `time`,
        unless no node's log goes back much further than `time`."""
        node_starts = self._stretch_starts.get(node)
        log_starts = [starts[0] for starts in self._stretch_starts.values() if starts]
        return bool(
            node_starts and (node_starts[0] <= time or min(log_starts) > time - MAX_SILENCE)
        )

    def is_real_name(self, name: str) -> bool:
        """Returns whether `name` is the name of a node, and not a placeholder for an ID."""
        return not name.startswith(placeholder_name(""))

    def peers(self, node: str) -> set[str]:
        return set(self._names.values()) - {node}
