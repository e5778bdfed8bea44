"""Asks the node to end a drill's standby or to remove its constraints, and says why that has not worked.

The node decides whether the standby may end (`on_node/standby_end.py`)."""

from __future__ import annotations

import time
from collections.abc import Collection

from hadoctor.command import Command, in_order
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.drill.drill_permission import DrillPlan
from hadoctor.repair.drill.drill_return import may_restart
from hadoctor.repair.drill.drill_wait import Arrival
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.on_node.agent_result import Result, Status

MAX_RETRIES = 6
RETRY_PAUSE = 5.0


def unchanged_primaries(plan: DrillPlan, seen: Collection[Arrival]) -> tuple[str, ...]:
    """Returns the drilled node's primaries that no other node has taken over, for example because the
    promotion has failed. `seen` are the arrivals during the standby."""
    return tuple(
        id_
        for id_, place in plan.handover.before.items()
        if place.promoted == (plan.node,) and may_restart(id_, place, seen)
    )


def roll_back(
    session: NodeSession, result: Result, why: str, notify: Notify, unchanged: tuple[str, ...] = ()
) -> Result:
    """Rolls back the change that has given `result`, with retries."""
    result = session.decide(why) if result.status is Status.WAITING else result
    if result.status is Status.HELD and unchanged:
        # Only this once, because hadoctor is no longer watching for promotions.
        result = session.roll_back(result.entry, why, unchanged)
    if result.status is Status.HELD:
        notify(f"waiting until it is safe to end the standby: {result.why}")
    for _ in range(MAX_RETRIES):
        if result.status is Status.STUCK:
            notify(f"trying again to undo the change: {result.why}")
        elif result.status is not Status.HELD:
            break
        time.sleep(RETRY_PAUSE)
        result = session.roll_back(result.entry, why, ())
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
