"""Asks fence devices from the nodes, through `agent.plugs`.

That agent is used even on this machine, as it ends the fence agent if hadoctor is killed."""

from __future__ import annotations

from collections.abc import Mapping

from hadoctor.collect.probe.fencing.plugs import PlugQuestion
from hadoctor.collect.remote.connection import Connection, connect
from hadoctor.collect.remote.errors import ConnectionLostError, RemoteCallError, printable_last_line
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.node.plugs import PlugState
from hadoctor.facts.serialize import LoadError, load

PLUG_AGENT = "hadoctor.collect.remote.agent.plugs"
_PREPARATION_SECONDS = 40
"""The node first reads the CIB, the status and the history of fencing."""


class PlugCaller:
    """Connects to each node at its first call."""

    def __init__(self, routes: Mapping[str, SshRoute]) -> None:
        self._routes = routes
        self._connections: dict[str, Connection] = {}

    def ask(self, node: str, question: PlugQuestion) -> tuple[PlugState, str]:
        """Raises ConnectionError if the node gives no valid answer."""
        try:
            if node not in self._connections:
                self._connections[node] = connect(self._routes[node], PLUG_AGENT)
            limit = question.limit + _PREPARATION_SECONDS
            answer = self._connections[node].ask("status", *question, limit=limit)
            state, why = load(tuple[str, str], answer)
            return PlugState(state), printable_last_line(why)
        except (ConnectionLostError, RemoteCallError) as error:
            raise ConnectionError(str(error)) from error
        except (LoadError, TypeError, ValueError) as error:
            raise ConnectionError("the node sent an invalid answer") from error

    def close(self) -> None:
        for connection in self._connections.values():
            connection.close()
