"""Waits until the cluster has finished reacting to a change, and records when each resource
arrives."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.world import World
from hadoctor.repair.status import PacemakerStatus, pacemaker_status, trouble
from hadoctor.repair.wait import PAUSE, wait
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.preview import idle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError

_UNDER_WAY = ("Stopped", "Starting", "Stopping")


class UnsettledError(Exception):
    """The cluster does not settle as expected; the text says why."""


class Arrival(NamedTuple):
    resource: str
    node: str
    promoted: bool


class Settled(NamedTuple):
    seconds: float
    """The time from the change until the cluster had settled."""
    cluster: ClusterState
    arrivals: dict[Arrival, float]
    """When something was first seen there, in seconds from the change."""
    ended: float
    """time.monotonic() at the end."""

    def seconds_of(self, move: Move, pacemaker: Pacemaker) -> float | None:
        """The duration of a move: until the last of its resources had arrived."""
        resource = pacemaker.resources.get(move.resource)
        ids = [one.id for one in resource.primitives()] if resource else [move.resource]
        seen = [self.arrivals.get(Arrival(i, n, move.promoted)) for i in ids for n in move.to]
        known = [one for one in seen if one is not None]
        return max(known) if known and len(known) == len(seen) else None


def settle(
    world: World,
    node: str,
    before: ClusterState | None,
    limit: float,
    start: float,
    *,
    standby: bool,
) -> Settled:
    """Waits from the change at `start` (time.monotonic) until the node is on standby, or back
    online, and the cluster has settled. Raises UnsettledError after `limit` seconds, or if a node
    is lost that was up `before`. If `before` is None, any node may come and go."""
    arrivals: dict[Arrival, float] = {}
    settled = Settled(0.0, ClusterState(""), arrivals, 0.0)

    def obstacle() -> str:
        nonlocal settled
        seen = pacemaker_status(world)
        if isinstance(seen, Unknown):
            return seen.why
        now = time.monotonic() - start
        if before is not None:
            lost(before, seen, node)
        for arrival in _active(seen.cluster.resources):
            arrivals.setdefault(arrival, now)
        state = _waits(seen, node, standby=standby) or _at_rest(world)
        if isinstance(state, str):
            settled = settled._replace(seconds=0.0)
            return state
        # The scheduler's state is newer than that of crm_mon, which has the failures and bans.
        cluster = seen.cluster._replace(resources=state.resources)
        settled = Settled(settled.seconds or now, cluster, arrivals, time.monotonic())
        return ""

    if why := wait(obstacle, start + limit - time.monotonic(), times=2, longest_pause=PAUSE):
        raise UnsettledError(f"the cluster has not settled after {limit:g} s: {why}")
    return settled


def lost(before: ClusterState, seen: PacemakerStatus, node: str) -> None:
    """Raises UnsettledError if the drill must not continue."""
    if seen.cluster.dc and not seen.cluster.quorate:
        raise UnsettledError("the cluster has lost quorum")
    known = {one.name: one for one in before.nodes}
    for one in seen.cluster.nodes:
        old = known.get(one.name)
        why = trouble(one._replace(standby=one.standby and one.name != node))
        if why and old is not None and not trouble(old._replace(standby=False)):
            raise UnsettledError(f"node '{one.name}' is {why}")


def _waits(seen: PacemakerStatus, node: str, *, standby: bool) -> str:
    """What the drill is still waiting for."""
    own = next((one for one in seen.cluster.nodes if one.name == node), None)
    if own is None or own.standby is not standby:
        return f"'{node}' is {'not yet' if standby else 'still'} on standby"
    return "" if seen.idle else f"its controller says {seen.controller or 'nothing'}"


def _active(resources: tuple[ResourceState, ...]) -> Iterator[Arrival]:
    for one in resources:
        if one.role not in _UNDER_WAY:
            for node in one.nodes:
                yield Arrival(one.id, node, False)
                if is_promoted(one.role):
                    yield Arrival(one.id, node, True)


def _at_rest(world: World) -> ClusterState | str:
    """The state according to the scheduler if it has no pending actions; otherwise why the cluster
    has not settled."""
    cib = live_cib(world)
    if isinstance(cib, Unknown):
        return cib.why
    try:
        with Scheduler(30.0) as scheduler:
            return idle(scheduler, cib)
    except SchedulerError as error:
        return str(error)
