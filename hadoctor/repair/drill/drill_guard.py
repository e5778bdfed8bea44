"""Places a guard on the node in standby, if another node runs the drill. See `on_node/standby_guard.py`."""

from __future__ import annotations

from hadoctor.collect.remote.agent_source import standalone_script
from hadoctor.collect.remote.connection import Connection, connect
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.repair.apply.sessions import AGENT, ask_node
from hadoctor.repair.drill.drill_permission import DrillPlan
from hadoctor.repair.on_node.standby_guard import GUARD_MODULE, GuardOrder
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.standby import online_command

GUARD_MARGIN = 60
"""Seconds for the rollback timer to do its work. After that, the guard assumes that the timer has failed."""


def guard_order(plan: DrillPlan) -> GuardOrder:
    seconds = plan.timer_seconds + GUARD_MARGIN
    return GuardOrder(plan.standby, plan.runs_on, seconds, online_command(plan.node))


class DrillGuard:
    """The connection to the guard. If the plan has no guard, each method succeeds and does nothing."""

    def __init__(self, plan: DrillPlan) -> None:
        self._plan = plan
        self._connection: Connection | None = None

    def log_in(self) -> str:
        """Returns why the node cannot be reached, or nothing."""
        if self._plan.guard_route is not None:
            try:
                self._connection = connect(self._plan.guard_route, AGENT)
            except ConnectionLostError as error:
                return f"cannot start the guard of the standby: {self._plan.node}: {error}"
        return ""

    def arm(self) -> str:
        """Returns why the guard has not started, or nothing."""
        why = self._ask("arm_guard", standalone_script(GUARD_MODULE), guard_order(self._plan))
        return why and f"cannot start the guard of the standby: {why}"

    def disarm(self) -> str:
        """Returns why the guard may still end the standby, or nothing."""
        why = self._ask("disarm_guard")
        return why and f"the standby cannot be kept, because its guard cannot be stopped: {why}"

    def release(self) -> None:
        """Leaves the guard alone. It ends as soon as its own node is out of standby. After a network split,
        a rollback on the drill's node does not prove that."""
        if self._connection is not None:
            self._connection.close()

    def _ask(self, call: str, *arguments: object) -> str:
        if self._connection is not None:
            try:
                ask_node(self._connection, self._plan.node, call, *arguments)
            except RefusedError as error:
                return str(error)
        return ""
