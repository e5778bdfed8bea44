"""Waits until the cluster has settled during a drill, and records when each resource arrived."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.status import PacemakerStatus, pacemaker_status
from hadoctor.repair.observe.waiting import PAUSE, wait
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.preview import require_idle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError

_INACTIVE_ROLES = ("Stopped", "Starting", "Stopping")


class Arrival(NamedTuple):
    resource: str
    node: str
    promoted: bool


class SettledState(NamedTuple):
    seconds: float  # from the change until the cluster was idle
    cluster: ClusterState
    arrivals: dict[Arrival, float]
    """When each resource was first seen on a node, in seconds from the change."""
    ended: float
    """time.monotonic() at the end."""

    def move_duration(self, move: Move, pacemaker: Pacemaker) -> float | None:
        """Returns the seconds until the last resource of a move had arrived."""
        resource = pacemaker.resources.get(move.resource)
        ids = [member.id for member in resource.primitives()] if resource else [move.resource]
        times = [
            self.arrivals.get(Arrival(rsc, node, move.promoted)) for rsc in ids for node in move.to
        ]
        known = [seconds for seconds in times if seconds is not None]
        return max(known) if known and len(known) == len(times) else None


def wait_settled(
    world: World,
    node: str,
    before: ClusterState | None,
    limit: float,
    start: float,
    *,
    standby: bool,
    seen: set[Arrival] | None = None,
) -> SettledState:
    """Waits from the change at `start` (time.monotonic) until the node is on standby, or back
    online, and the cluster has settled. Raises RefusedError after `limit` seconds, or if a node
    is lost that was up `before`. If `before` is None, any node may come and go. `seen` collects the
    arrivals of working resources, also if the wait fails."""
    arrivals: dict[Arrival, float] = {}
    settled = SettledState(0.0, ClusterState(""), arrivals, 0.0)

    def obstacle() -> str:
        nonlocal settled
        polled = pacemaker_status(world)
        if isinstance(world, RemoteWorld) and world.connection.lost:
            raise RefusedError(f"{world.route.host} cannot be reached: {world.connection.lost}")
        if isinstance(polled, Unknown):
            return polled.why
        elapsed = time.monotonic() - start
        if before is not None:
            check_members(before, polled, node)
        for arrival in _arrivals(polled.cluster.resources):
            arrivals.setdefault(arrival, elapsed)
        if seen is not None:
            seen.update(working_arrivals(polled.cluster))
        state = _waiting_reason(polled, node, standby=standby) or _idle_state(world)
        if isinstance(state, str):
            settled = settled._replace(seconds=0.0)
            return state
        # The scheduler's state is newer than that of crm_mon, which has the failures and bans.
        cluster = polled.cluster._replace(resources=state.resources)
        # So crm_mon may show the last arrival only in the poll that confirms this state.
        seconds = max((settled.seconds or elapsed, *arrivals.values()))
        settled = SettledState(seconds, cluster, arrivals, time.monotonic())
        return ""

    if why := wait(obstacle, start + limit - time.monotonic(), times=2, longest_pause=PAUSE):
        raise RefusedError(f"the cluster has not settled after {limit:g} s: {why}")
    return settled


def check_members(before: ClusterState, polled: PacemakerStatus, node: str) -> None:
    """Raises RefusedError if the cluster has lost quorum or a node since `before`."""
    if polled.cluster.dc and not polled.cluster.quorate:
        raise RefusedError("the cluster has lost quorum")
    known = {member.name: member for member in before.nodes}
    for new in polled.cluster.nodes:
        old = known.get(new.name)
        why = new._replace(standby=new.standby and new.name != node).fault
        if why and old is not None and not old._replace(standby=False).fault:
            raise RefusedError(f"node '{new.name}' is {why}")


def _waiting_reason(polled: PacemakerStatus, node: str, *, standby: bool) -> str:
    state = next((state for state in polled.cluster.nodes if state.name == node), None)
    if state is None or state.standby is not standby:
        return f"'{node}' is {'not yet' if standby else 'still'} in standby"
    return "" if polled.idle else f"its controller says {polled.controller or 'nothing'}"


def working_arrivals(cluster: ClusterState) -> Iterator[Arrival]:
    """Leaves out failed instances, as Pacemaker shows one whose promotion has failed as a failed primary."""
    return _arrivals(item for item in cluster.resources if not item.failed)


def _arrivals(resources: Iterable[ResourceState]) -> Iterator[Arrival]:
    for resource in resources:
        if resource.role not in _INACTIVE_ROLES:
            for node in resource.nodes:
                yield Arrival(resource.id, node, False)
                if is_promoted(resource.role):
                    yield Arrival(resource.id, node, True)


def _idle_state(world: World) -> ClusterState | str:
    """Returns the scheduler's state if it has no pending actions, or else why the cluster is busy."""
    cib = live_cib(world)
    if isinstance(cib, Unknown):
        return cib.why
    try:
        with Scheduler(30.0, world.route) as scheduler:
            return require_idle(scheduler, cib)
    except SchedulerError as error:
        return str(error)
