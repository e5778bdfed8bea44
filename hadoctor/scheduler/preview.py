"""Predicts how a cluster reacts to a change, assuming that all actions succeed."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple, TypeVar

from hadoctor.collect.inputs.snapshot import NodeText, pacemaker_of
from hadoctor.facts import Facts
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.replication import ReplicaReport, ReplicaReports
from hadoctor.model.cib.load import SHIPPED_SCHEMAS, first_release_with_schema, newest_schema
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import MarkerAttribute, marker_attributes
from hadoctor.scheduler.graph import record_transition
from hadoctor.scheduler.simulate import Scheduler, SchedulerError, TooSlowError
from hadoctor.scheduler.start import build_initial_cib, without_monitors
from hadoctor.scheduler.status import with_attribute
from hadoctor.scheduler.transition import ClusterAction, Transition
from hadoctor.target import DEFAULT_TARGETS, leading_release

MAX_TRANSITIONS = 8
"""Maximum number of consecutive transitions; more than three are rare."""


class BusyError(SchedulerError):
    """The effect of a change cannot be told apart from what the cluster does anyway."""


def require_idle(scheduler: Scheduler, cib: bytes) -> ClusterState:
    """Returns the state of a cluster that has nothing to do. Raises BusyError if it has a pending
    action."""
    transition = scheduler.run(cib)
    if transition.actions:
        raise BusyError(f"the cluster already has a pending action: {transition.actions[0]}")
    return transition.state


def preview(
    scheduler: Scheduler, cib: bytes, changed: bytes, max_transitions: int = MAX_TRANSITIONS
) -> tuple[ClusterState, Transition]:
    """Returns the state of an idle cluster, and what the cluster does when its CIB becomes `changed`."""
    return require_idle(scheduler, cib), settle(scheduler, changed, max_transitions=max_transitions)


def settle(
    scheduler: Scheduler,
    cib: bytes,
    *event: str,
    options: Sequence[str] = (),
    max_transitions: int = MAX_TRANSITIONS,
    record_from_graph: bool = False,
) -> Transition:
    """Simulates transitions until the cluster is idle, and returns them combined into one. The result is
    `finished` if nothing is left to do.

    `event` and `options` are options of crm_simulate: `options` apply to every run, `event` only to the
    first. With `record_from_graph`, `record_transition` records the first transition, which is faster than
    crm_simulate. That transition has nearly all actions, and they are then missing from the result's
    `actions`.

    No agent runs in a simulation, so this sets the attributes of ocf:pacemaker:attribute after each
    transition."""
    markers = _markers_in(cib)

    def run(current: bytes, *arguments: str) -> Transition:
        transition = scheduler.run(current, *options, *arguments)
        return transition._replace(cib=with_markers(transition.cib, markers, transition.actions))

    record_from_graph = record_from_graph and not markers
    try:
        first = (
            record_transition(*scheduler.plan(cib, *options, *event)) if record_from_graph else None
        )
    except TooSlowError:
        raise
    except SchedulerError:  # A full run has the better message.
        first = None
    if first is not None:
        remaining = settle(
            scheduler, first.cib, options=options, max_transitions=MAX_TRANSITIONS - 1
        )
        return remaining._replace(fenced=remaining.fenced | first.fenced)
    last = combined = run(cib, *event)
    for _ in range(max_transitions - 1):
        if not last.actions or not last.finished:
            break
        last = run(last.cib)
        combined = combined.followed_by(last)
    return combined._replace(finished=last.finished and not last.actions)


def _markers_in(cib: bytes) -> dict[str, MarkerAttribute]:
    # Few clusters use that agent, and reading a CIB takes longer than simulating it.
    if not re.search(rb"""type\s*=\s*["']attribute["']""", cib):
        return {}
    pacemaker = pacemaker_of(NodeText("simulation", cib), DEFAULT_TARGETS)
    return marker_attributes(pacemaker) if pacemaker else {}


def with_markers(
    cib: bytes, markers: Mapping[str, MarkerAttribute], actions: Iterable[ClusterAction]
) -> bytes:
    """Returns the CIB with the node attributes that the agents of `markers` set during these actions."""
    for task, resource, node, origin in actions:
        if marker := markers.get(without_instance_number(resource)):
            if origin:
                cib = with_attribute(cib, origin, marker.name, marker.inactive_value)
            value = marker.inactive_value if task == "stop" else marker.active_value
            cib = with_attribute(cib, node, marker.name, value)
    return cib


class Situation(NamedTuple):
    """A cluster at one moment: its configuration, and a CIB with a status."""

    pacemaker: Pacemaker
    """The configuration, with the positions in the user's text."""
    cib: bytes
    assumed: tuple[str, ...] = ()
    """The assumptions of a synthetic status; empty if the status is real."""
    collected_at: float = 0.0
    """When the status was saved, in seconds since the epoch; 0 for now."""
    replicas: tuple[ReplicaReport, ...] = ()
    """What the services themselves say about their replicas."""


def has_status(file: PacemakerFile) -> bool:
    return file.cib is not None and b"<node_state" in file.source.data


def build_situation(
    scheduler: Scheduler,
    pacemaker: Pacemaker,
    file: PacemakerFile,
    facts: Facts,
    collected_at: float = 0,
    *,
    skip_monitors: bool = False,
) -> Situation:
    """Returns the configuration with its status, or else with the status of a healthy, idle cluster.

    With `skip_monitors`, the simulation that builds a status leaves out monitors and probes, which take
    nearly all of the time."""
    if has_status(file):
        asked = facts.get(ReplicaReports)
        replicas = asked.reports if isinstance(asked, ReplicaReports) else ()
        return Situation(pacemaker, file.source.data.lstrip(), (), collected_at, replicas)
    corosync = facts.get(Corosync)
    simplified = (
        without_monitors(pacemaker.configuration, pacemaker.target) if skip_monitors else None
    )
    initial = build_initial_cib(
        pacemaker, corosync if isinstance(corosync, Corosync) else None, file.cib, simplified
    )
    if not initial.nodes:
        raise SchedulerError("the configuration has no nodes")
    settled = settle(
        scheduler, initial.cib(_choose_schema(scheduler, file)), record_from_graph=True
    )
    assumed = "a healthy, idle cluster, as the input has no status", *initial.assumed
    return Situation(pacemaker, settled.cib, assumed, collected_at)


def _choose_schema(scheduler: Scheduler, file: PacemakerFile) -> str:
    """Returns the schema that the file names, or else the newest one that the scheduler supports.

    A configuration for one release may be simulated by an older one."""
    if named := file.cib and file.cib.get("validate-with"):
        return named
    # The series is the major and the minor number of the release.
    series = leading_release(scheduler.version())[:2]
    wanted = newest_schema(file.targets.pacemaker)
    return next(
        (
            schema
            for schema in (wanted, *SHIPPED_SCHEMAS)
            if first_release_with_schema(schema)[:2] <= series
        ),
        wanted,
    )


T = TypeVar("T")


def minimal_subset(items: Sequence[T], is_enough: Callable[[Sequence[T]], bool]) -> list[T]:
    """Returns a minimal subset of `items` for which `is_enough` is true. Early items are preferred.

    `is_enough` must be true for all items together, and false for an empty list. It may be called twice with
    the same items."""
    subset: list[T] = []
    while items and not (subset and is_enough(subset)):
        # Find the shortest prefix of `items` that is enough together with `subset`. Its last item is
        # needed, and the search goes on among those before it.
        last = bisect_left(
            range(len(items) - 1), True, key=lambda end: is_enough([*items[: end + 1], *subset])
        )
        subset.insert(0, items[last])
        items = items[:last]
    return subset
