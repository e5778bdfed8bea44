"""Makes a change that locks ssh out show itself. Open connections survive such a change."""

from __future__ import annotations

from hadoctor.collect.remote.kept_agents import KEPT_AGENTS
from hadoctor.collect.remote.masters import is_shared, try_new_connection
from hadoctor.collect.remote.route import SshRoute


def force_new_connection(route: SshRoute) -> str:
    """Logs out of a node, so that the next survey has to log in again. Through a master, that would prove
    nothing, so a new connection is tried at once. Returns why it fails, or an empty string."""
    if not route.destination:
        return ""
    KEPT_AGENTS.log_out(route)
    error = try_new_connection(route) if is_shared(route) else None
    return error.why if error else ""
