"""Keeps the agents that only read until a command ends, as each new one costs a login and half a second of
the node's CPU time. All who read a node share its agent. The agent that holds a node's lock is never kept."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager

from hadoctor.collect.remote.connection import Connection, connect
from hadoctor.collect.remote.route import SshRoute


class KeptAgents:
    """The open connections, at most one for each route and agent."""

    def __init__(self) -> None:
        self._is_keeping = False
        self._connections: dict[tuple[str, ...], Connection] = {}
        self._lock = threading.Lock()

    @contextmanager
    def keeping(self) -> Iterator[None]:
        """Keeps agents until the end of this block. Outside of it, each use logs in anew."""
        self._is_keeping = True
        try:
            yield
        finally:
            self._is_keeping = False
            self.log_out()

    def find(self, route: SshRoute, program: str) -> Connection | None:
        """Returns the kept connection if its agent still answers. The agent forgets its earlier uses."""
        connection = self._connections.get(_key(route, program))
        if connection and connection.renew():
            return connection
        return None

    def keep(self, connection: Connection, program: str) -> None:
        key = _key(connection.route, program)
        with self._lock:
            other = self._connections.get(key)
            if self._is_keeping and (other is None or other.lost):
                connection.is_kept = True
                self._connections[key] = connection

    def log_out(self, route: SshRoute | None = None) -> None:
        """Ends the kept agents of one route or of all, so that their next use needs a new login."""
        with self._lock:
            connections = [
                self._connections.pop(key)
                for key, kept in list(self._connections.items())
                if route is None or kept.route.key == route.key
            ]
        for connection in connections:
            connection.is_kept = False
            connection.close()


def _key(route: SshRoute, program: str) -> tuple[str, ...]:
    return *route.key, program


KEPT_AGENTS = KeptAgents()


def connect_to_read(route: SshRoute, program: str) -> Connection:
    """Like `connect`, for a caller that changes nothing, and so can share a kept agent."""
    connection = KEPT_AGENTS.find(route, program)
    if connection is None:
        connection = connect(route, program)
        KEPT_AGENTS.keep(connection, program)
    return connection
