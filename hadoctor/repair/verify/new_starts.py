"""Watches the resources that have just started.

A program may exit soon after a successful start, and only the resource's next monitor shows that."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import MemberView, best_member_view, pacemaker_name
from hadoctor.diagnosis.services import service_overview
from hadoctor.facts.node.cluster import ClusterState, Failure, without_instance_number
from hadoctor.facts.node.instances import Instances, by_resource, with_bundles_merged
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import recurring_monitors

MAX_WATCH = 30.0
"""The longest wait for a monitor, in seconds."""
_MONITOR_TIME = 2.0
"""Seconds for a monitor to run, and for its result to reach the status."""
_PAUSE = 1.0


class MonitorResult(Enum):
    PENDING = auto()
    """hadoctor has not waited for a monitor."""
    NOT_SEEN = auto()
    """The wait has ended without a result."""
    PASSED = auto()
    FAILED = auto()


class NewStart(NamedTuple):
    """A resource that has started, and the result of its next monitor."""

    resource: str
    interval: float
    """The seconds between two monitors; 0 if no monitor is known."""
    monitor: MonitorResult = MonitorResult.PENDING

    @property
    def can_be_watched(self) -> bool:
        return self.monitor is MonitorResult.PENDING and 0 < self.interval <= MAX_WATCH


class _Sighting(NamedTuple):
    """The first status that has shown a resource in its present places."""

    places: set[tuple[str, bool]]
    failures: tuple[Failure, ...]
    time: float


class StartWatcher:
    """Remembers when the starts of a job were first seen, as their monitors count from then. `restarted`
    has each resource and node where the job restarts it, which the status does not show."""

    def __init__(
        self,
        before: Snapshots,
        cleaned_up: Collection[str],
        restarted: Collection[tuple[str, str]] = (),
    ) -> None:
        self._before, self._cleaned_up, self._restarted = before, cleaned_up, restarted
        self._sightings: dict[str, _Sighting] = {}
        self._state: ClusterState | None = None

    def new_starts(self, now: Snapshots) -> tuple[NewStart, ...]:
        """Returns the starts since the beginning of the job, and takes note of them."""
        view = best_member_view(now)
        self._state = view.state if view else None
        earlier, self._sightings = self._sightings, {}
        for name, resource in (_resources(view.state) if view else {}).items():
            latest = _Sighting(_healthy_places(resource), resource.failures, time.monotonic())
            is_unchanged = name in earlier and earlier[name].places == latest.places
            self._sightings[name] = earlier[name] if is_unchanged else latest
        return find_new_starts(self._before, now, self._cleaned_up, self._restarted)

    def watch(
        self, starts: Sequence[NewStart], poll: Callable[[], ClusterState | None]
    ) -> tuple[NewStart, ...]:
        """Returns the starts with the results of their monitors; unchanged if no status was seen."""
        if self._state is None:
            return tuple(starts)
        unseen = _Sighting(set(), (), time.monotonic())
        sightings = [self._sightings.get(start.resource, unseen) for start in starts]
        failures = tuple(failure for item in sightings for failure in item.failures)
        age = time.monotonic() - max(item.time for item in sightings)
        return watch_starts(starts, self._state._replace(failures=failures), poll, age)


def find_new_starts(
    before: Snapshots,
    now: Snapshots,
    cleaned_up: Collection[str],
    restarted: Collection[tuple[str, str]] = (),
) -> tuple[NewStart, ...]:
    """Returns the resources that have started on a node, or were promoted there.

    A resource is retried if it is in `cleaned_up`, or if it had failed and its service was down. Such a
    resource, and the services that have come up with it, are returned even if they cannot be watched."""
    old_view, new_view = best_member_view(before), best_member_view(now)
    if new_view is None:
        return ()
    old = _resources(old_view.state) if old_view else {}
    suspects = {*cleaned_up, *(_down_services(before) - _down_services(now))} & old.keys()
    examined = {pacemaker_name(member, new_view.state) for member in now.members}
    starts, has_retry = [], bool(cleaned_up)
    for name, resource in _resources(new_view.state).items():
        failures = old[name].failures if name in suspects else ()
        failed_interval = max((failure.interval for failure in failures), default=0) / 1000
        old_places = _healthy_places(old[name]) if name in old else set()
        kept_places = {place for place in old_places if (name, place[0]) not in restarted}
        new_places = _healthy_places(resource) - kept_places
        if old_view is None:
            # Pacemaker was down on the examined nodes, but the others may have been running resources.
            new_places = {place for place in new_places if place[0] in examined}
        # The start of a fence device already logs in to the device, as its monitor does.
        if not new_places or (resource.is_fencing and not failed_interval):
            continue
        has_retry |= name in suspects and bool(failures or old[name].fail_counts)
        is_primary = any(promoted for _, promoted in new_places)
        interval = _monitor_interval(new_view, name, is_primary=is_primary)
        # If there are several monitors, the one that had failed must pass.
        starts.append(NewStart(name, max(interval, failed_interval)))
    return tuple(
        start
        for start in starts
        if start.can_be_watched or (has_retry and start.resource in suspects)
    )


def _down_services(snapshots: Snapshots) -> set[str]:
    return {service.name for service in service_overview(snapshots).outages}


def _resources(state: ClusterState) -> dict[str, Instances]:
    """Returns the primitives and the bundles by their IDs."""
    return {item.id: item for item in (*by_resource(state), *with_bundles_merged(state))}


def _healthy_places(resource: Instances) -> set[tuple[str, bool]]:
    """Returns each node where a resource is running, and whether it is promoted there."""
    return {
        (node, is_promoted(instance.role))
        for instance in resource.instances
        if not (instance.failed or instance.is_in_transition)
        for node in instance.nodes
    }


def _monitor_interval(view: MemberView, name: str, *, is_primary: bool) -> float:
    """Returns the shortest monitor interval of a resource in its role, in seconds; 0 if none is known."""
    pacemaker = view.facts.get(Pacemaker)
    if not isinstance(pacemaker, Pacemaker) or name not in pacemaker.resources:
        return 0.0
    intervals = (
        milliseconds / 1000
        for monitor, milliseconds in recurring_monitors(pacemaker, pacemaker.resources[name])
        if (role := monitor.role or "").lower() != "stopped" and is_promoted(role) == is_primary
    )
    return min(intervals, default=0.0)


def watch_starts(
    starts: Sequence[NewStart],
    known: ClusterState,
    poll: Callable[[], ClusterState | None],
    age: float = 0.0,
) -> tuple[NewStart, ...]:
    """Waits for the next monitors of the starts that can be watched, and returns all starts with their
    results. It returns as soon as a resource has a failure that is not in the `known` status, which
    is `age` seconds old."""
    watched = {start.resource: start.interval for start in starts if start.can_be_watched}
    due_in = {name: interval + _MONITOR_TIME - age for name, interval in watched.items()}
    deadline = time.monotonic() + min(max(due_in.values()), MAX_WATCH)
    old_failures = set(_failures(known))
    while True:
        is_over = time.monotonic() >= deadline
        state = poll()
        new_failures = set(_failures(state)) - old_failures if state else set()
        if failed := watched.keys() & {failure[0] for failure in new_failures}:
            return _with_result(starts, failed, MonitorResult.FAILED)
        if is_over:
            # If Pacemaker does not answer, nothing shows that a monitor has passed.
            resources = by_resource(state) if state else ()
            running = {resource.id for resource in resources if _healthy_places(resource)}
            busy = set(map(without_instance_number, state.pending_resources if state else ()))
            monitored = {name for name in watched if due_in[name] <= MAX_WATCH}
            waited = _with_result(starts, watched, MonitorResult.NOT_SEEN)
            return _with_result(waited, (monitored & running) - busy, MonitorResult.PASSED)
        time.sleep(_PAUSE)


def _failures(state: ClusterState) -> Iterator[tuple[str, str, str, str]]:
    for failure in state.failures:
        yield without_instance_number(failure.resource), failure.task, failure.node, failure.when


def _with_result(
    starts: Iterable[NewStart], resources: Collection[str], result: MonitorResult
) -> tuple[NewStart, ...]:
    return tuple(
        start._replace(monitor=result) if start.resource in resources else start for start in starts
    )


def latest_starts(starts: Iterable[NewStart]) -> tuple[NewStart, ...]:
    """Returns the last start of each resource."""
    return tuple({start.resource: start for start in starts}.values())
