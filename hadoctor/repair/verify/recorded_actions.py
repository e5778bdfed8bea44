"""Finds the stops, restarts, demotions and fencings that the nodes have recorded since some moment.

The CIB has the last operation of each resource on all nodes, even those that hadoctor cannot reach. But a
restart of Pacemaker or a cleanup replaces that entry with a probe. The logs have every operation, so they are
needed where that has happened. Only systemd knows of a unit that was restarted without Pacemaker."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from hadoctor.collect.probe.fencing.fencer import fence_history
from hadoctor.collect.probe.identity.host import runs_systemd
from hadoctor.collect.probe.tasks.action_logs import PACEMAKER_LOG
from hadoctor.collect.probe.tasks.recent_logs import read_journal, read_log_file
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.executions import Execution, executions
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.fencing import FenceEvent
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.repair.observe.dependent_units import invocations, managed_units
from hadoctor.repair.observe.health import LiveLoss, LossKind, ResourceHealth
from hadoctor.repair.observe.interruptions import Instance, Stop, active_instances, interruptions
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, in_parallel
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.scheduler.history import RecordedOperation, last_operations

CLOCK_SLACK = 2.0
"""Seconds by which a recorded time may be too early: Pacemaker cuts off their fractions."""
JOURNAL_LINES_MAX = 10_000
_CLUES = {"result of ": 0, " was terminated ": 0, "guest node ": 0}
_LOOK_LIKE_RESTARTS = ("reload", "migrate_to", "migrate_from")
"""The operations after which the CIB shows a start or a stop, although the service was not interrupted."""
_FENCED = re.compile(r"Peer (\S+) was terminated \((?:reboot|off)\)")
_GUEST_FENCED = re.compile(r"Guest node (\S+) will be fenced")


class _NodeLog(NamedTuple):
    """The lines about actions in pacemaker.log and in the journal of a node, each log by itself."""

    sources: tuple[tuple[Record, ...], ...] = ()
    complete: tuple[Record, ...] = ()
    """The lines of those logs that reach back far enough."""


class ActionRecord:
    """Notes how far the records of the nodes go, so that `losses` can tell what was added."""

    def __init__(
        self, access: NodeAccess, polled: ClusterStatus, before: ResourceHealth | None
    ) -> None:
        self._access, self._before = access, before
        self._since = {name: access.world(name).now() - CLOCK_SLACK for name in polled.nodes}
        earlier = in_parallel(self._read_log, polled.nodes)
        self._old_lines = {
            name: {record[:2] for source in log.sources for record in source}
            for name, log in earlier.items()
        }
        self._old_fencings = set(self._fence_events(polled))
        self._unchecked: dict[str, str] = {}
        """Why the restarts on a node are not all known, by node."""
        self._old_invocations = self._invocations(polled)
        self.ran_unseen: set[Instance] = set()
        """After `losses`: the instances that ran outside the partition, or without its knowledge."""

    def losses(self, polled: ClusterStatus, after: ResourceHealth) -> Iterator[LiveLoss]:
        """Yields the recorded actions that a comparison of the two states does not show."""
        before = self._before.cluster if self._before else ClusterState("")
        logs = in_parallel(self._read_log, [name for name in polled.nodes if name in self._since])
        sources = [
            [record for record in source if record[:2] not in self._old_lines.get(name, ())]
            for name, log in logs.items()
            for source in log.sources
        ]
        logged = [list(executions(source)) for source in sources]
        changed = self._new_operations(polled, after, "last")
        unexpected = self._new_operations(polled, after, "last_failure")
        running = active_instances(before)
        harmless = {
            (run.resource, run.node)
            for runs in logged
            for run in runs
            if run.task in _LOOK_LIKE_RESTARTS
        }
        stops = {stop for runs in logged for stop in _logged_stops(runs, running)}
        stops.update(
            _stops_in_cib({key: changed[key] for key in changed.keys() - harmless}, running)
        )
        stops.update(
            Stop(*instance)
            for instance, invocation in self._invocations(polled).items()
            if invocation != self._old_invocations.get(instance, invocation)
        )
        strays = {key for key, op in unexpected.items() if op.found_running and key not in running}
        # A stop after a failed start only cleans up.
        failed = {key for key, op in unexpected.items() if not op.found_running}
        read = {polled.uname(name) for name in self._since} | before.online_names
        self.ran_unseen = strays | ({stop[:2] for stop in stops if stop.node not in read} - failed)
        failed_starts = {key for key in failed if unexpected[key].task == "start"}
        never_ran = {key for key in failed_starts - running.keys() if key[1] in before.online_names}
        noticeable = (stop for stop in stops if stop[:2] not in never_ran)
        yield from interruptions(noticeable, before, after.cluster, strays, "was")
        fenced = self._fenced(
            polled, [record.line for source in sources for record in source], stops
        )
        yield from (
            LiveLoss(LossKind.FENCED, node, f"{node} was fenced") for node in sorted(fenced)
        )
        probed_again = {
            key[1] for key, op in changed.items() if op.found_running and key in running
        }
        for name, log in logs.items():
            node = polled.uname(name)
            # A log that lacks these probes is not the one that Pacemaker writes.
            if node in probed_again and not any(
                run.node == node for run in executions(log.complete)
            ):
                why = "Pacemaker has renewed its history there, and its log cannot be read in full"
                self._unchecked[node] = why
        for node, why in self._unchecked.items():
            yield LiveLoss(LossKind.UNCHECKED, node, f"restarts on {node} were not checked: {why}")

    def _new_operations(
        self, polled: ClusterStatus, after: ResourceHealth, entry: str
    ) -> dict[Instance, RecordedOperation]:
        """Returns the entries of the CIB's history that were written meanwhile. A node that joins brings old
        ones, so their time counts too."""
        old = last_operations(self._before.cib, entry) if self._before else {}
        clocks = {polled.uname(name): moment for name, moment in self._since.items()}
        online = self._before.cluster.online_names if self._before else frozenset()

        def is_new(instance: Instance, op: RecordedOperation) -> bool:
            earlier, node = old.get(instance), instance[1]
            if earlier and (op.key == earlier.key or op.time < earlier.time):
                return False
            return node in online or op.time >= clocks.get(node, max(clocks.values(), default=0.0))

        operations = last_operations(after.cib, entry)
        return {instance: op for instance, op in operations.items() if is_new(instance, op)}

    def _invocations(self, polled: ClusterStatus) -> dict[Instance, str]:
        """Returns systemd's ID of the last start for each instance that ran as a unit at the beginning."""
        ids: dict[Instance, str] = {}
        for name in polled.nodes:
            node = polled.uname(name)
            units = managed_units(self._before, node) if self._before else {}
            with suppress(RefusedError):
                by_unit = invocations(self._access.world(name), units.values())
                if isinstance(by_unit, Unknown):
                    self._unchecked[node] = by_unit.why
                    continue
                ids |= {
                    (id_, node): by_unit[unit] for id_, unit in units.items() if unit in by_unit
                }
        return ids

    def _fenced(self, polled: ClusterStatus, lines: list[str], stops: set[Stop]) -> set[str]:
        start = min(self._since.values(), default=0.0)
        events = set(self._fence_events(polled)) - self._old_fencings
        fenced = {
            event.target for event in events if event.took_down and (event.time or 0) >= start
        }
        # The fencer does not know of a guest's fencing, and the scheduler only logs that it plans one.
        patterns = (_FENCED, _GUEST_FENCED) if stops else (_FENCED,)
        matches = (pattern.search(line) for pattern in patterns for line in lines)
        return fenced | {match[1] for match in matches if match}

    def _fence_events(self, polled: ClusterStatus) -> tuple[FenceEvent, ...]:
        answer = polled.pacemaker()
        if answer is None or not answer[1].cluster.fencing_enabled:
            return ()
        history = fence_history(self._access.world(answer[0]))
        return () if isinstance(history, Unknown) else history.events

    def _read_log(self, name: str) -> _NodeLog:
        try:
            return _read_log(self._access.world(name), self._since[name])
        except RefusedError:
            return _NodeLog()


def _read_log(world: World, since: float) -> _NodeLog:
    excerpts = [world.on_node(read_log_file, PACEMAKER_LOG, 0, _CLUES)]
    if runs_systemd(world):
        unit = ["_SYSTEMD_UNIT=pacemaker.service"]
        excerpts.append(world.on_node(read_journal, int(since), 0, unit, JOURNAL_LINES_MAX, _CLUES))
    sources = []
    complete: list[Record] = []
    for excerpt in excerpts:
        if not isinstance(excerpt, Unknown):
            recent = tuple(record for record in excerpt.records if record.time >= since)
            sources.append(recent)
            if not excerpt.is_truncated or len(recent) < len(excerpt.records):
                complete += recent
    return _NodeLog(tuple(sources), tuple(complete))


def _logged_stops(runs: Iterable[Execution], running: Collection[Instance]) -> Iterator[Stop]:
    """Yields the stops and demotions in one log. The stop that ends a live migration only cleans up. The
    fencing of a guest stops its resources without a line, so a start of a `running` instance counts too."""
    migrating = set()
    for run in runs:
        instance = run.resource, run.node
        if run.task == "migrate_to" and not run.failed:
            migrating.add(instance)
        elif run.task == "stop" and instance in migrating:
            migrating.remove(instance)
        elif run.task in ("stop", "demote") or (run.task == "start" and instance in running):
            yield Stop(*instance, is_demotion=run.task == "demote")


def _stops_in_cib(
    changed: Mapping[Instance, RecordedOperation], running: Mapping[Instance, ResourceState]
) -> Iterator[Stop]:
    """Yields the stops and demotions that new entries prove: what starts again must have stopped."""
    for instance, op in changed.items():
        was = running.get(instance)
        if op.task == "stop" or (op.task == "start" and was):
            yield Stop(*instance)
        elif op.task == "demote" or (op.task == "promote" and was and is_promoted(was.role)):
            yield Stop(*instance, is_demotion=True)
