"""Asks the node to end a drill's standby or to remove its constraints, and says why that has not worked.

The node decides whether the standby may end (`on_node/standby_end.py`)."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext

from hadoctor.collect.probe.world import World
from hadoctor.command import Command, in_order
from hadoctor.facts import Unknown
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.drill.drill_permission import DrillPlan
from hadoctor.repair.drill.drill_return import may_restart
from hadoctor.repair.drill.drill_wait import Arrival, working_arrivals
from hadoctor.repair.observe.status import pacemaker_status
from hadoctor.repair.observe.waiting import PAUSE, Notify
from hadoctor.repair.on_node.agent_result import Result, Status

MAX_RETRIES = 6
RETRY_PAUSE = 5.0
LONGEST_GAP = 10.0
"""After so many seconds without a poll, another node may have been promoted, taken writes and failed."""


class PrimaryWatch:
    """Knows the drilled node's primaries that no other node has taken over, for example because the
    promotion has failed. Only that node has their latest data."""

    def __init__(self, plan: DrillPlan, world: World) -> None:
        self._plan, self._world = plan, world
        self.seen: set[Arrival] = set()
        """Where resources were seen during the standby, even if the cluster never settled."""
        self._may_have_missed_one = False

    @property
    def unchanged(self) -> tuple[str, ...]:
        if self._may_have_missed_one:
            return ()
        return tuple(
            id_
            for id_, place in self._plan.handover.before.items()
            if place.promoted == (self._plan.node,) and may_restart(id_, place, self.seen)
        )

    @contextmanager
    def looking_away(self) -> Iterator[None]:
        start = time.monotonic()
        yield
        self._may_have_missed_one |= time.monotonic() - start > LONGEST_GAP

    def watch(self, seconds: float) -> None:
        """Waits, and notes the promotions meanwhile."""
        end = time.monotonic() + seconds
        while self.unchanged and time.monotonic() < end:
            time.sleep(PAUSE)
            polled = pacemaker_status(self._world)
            members = self._plan.standby.members
            if isinstance(polled, Unknown) or not polled.cluster.online_names.issuperset(members):
                self._may_have_missed_one = True
            else:
                self.seen.update(working_arrivals(polled.cluster))
        time.sleep(max(0.0, end - time.monotonic()))


def roll_back(
    session: NodeSession,
    result: Result,
    why: str,
    notify: Notify,
    primaries: PrimaryWatch | None = None,
) -> Result:
    """Rolls back the change that has given `result`, with retries."""
    looking_away = primaries.looking_away if primaries else nullcontext
    with looking_away():
        result = session.decide(why) if result.status is Status.WAITING else result
    if result.status is Status.HELD and primaries and primaries.unchanged:
        with looking_away():
            result = session.roll_back(result.entry, why, primaries.unchanged)
    if result.status is Status.HELD:
        notify(f"waiting until it is safe to end the standby: {result.why}")
    pause = primaries.watch if primaries else time.sleep
    for _ in range(MAX_RETRIES):
        if result.status is Status.STUCK:
            notify(f"trying again to undo the change: {result.why}")
        elif result.status is not Status.HELD:
            break
        pause(RETRY_PAUSE)
        with looking_away():
            result = session.roll_back(result.entry, why, primaries.unchanged if primaries else ())
    return result


def why_stuck(result: Result, by_hand: Command, remote_node: str) -> str:
    """Returns why a rollback has failed, or nothing. With --on, `remote_node` runs the drill."""
    if result.status is Status.LOST and remote_node:
        return in_order(
            f"{remote_node} is out of reach ({result.why}), and will end the drill on its own when"
            " that is safe. If it does not, and all nodes are online, run",
            by_hand,
        )
    if result.status is Status.UNDONE:
        return ""
    return in_order(f"{result.why}. To end the drill manually, run", by_hand)
