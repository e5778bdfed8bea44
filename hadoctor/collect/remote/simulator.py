"""Runs simulations on a node. Its crm_simulate may be the only one available, and has the cluster's
release."""

from __future__ import annotations

import threading

from hadoctor.collect.remote.connection import Connection
from hadoctor.collect.remote.errors import (
    ConnectionLostError,
    RemoteCallError,
    invalid_data_error,
    printable_last_line,
)
from hadoctor.collect.remote.kept_agents import connect_to_read
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.world import EXTRA_TIMEOUT
from hadoctor.facts.serialize import LoadError, load
from hadoctor.util.sandbox import SandboxJob, SandboxResult

SIMULATION_AGENT = "hadoctor.collect.remote.agent.simulations"


class Simulator:
    """Runs crm_simulate on a node. Connects at the first run, and does not try again if that fails."""

    def __init__(self, route: SshRoute) -> None:
        self._route = route
        self._connection: Connection | ConnectionLostError | None = None
        self._connecting = threading.Lock()

    def run(self, job: SandboxJob) -> SandboxResult | str:
        try:
            answer = self._connected().ask("run", *job, limit=job.limit + EXTRA_TIMEOUT)
            result: SandboxResult | str = (
                answer if isinstance(answer, str) else load(SandboxResult, answer)
            )
        except (ConnectionLostError, RemoteCallError) as error:
            result = str(error)
        except LoadError:
            result = invalid_data_error("an invalid answer").why
        host = self._route.host
        return (
            f"{host}: {printable_last_line(result)}" if isinstance(result, str) and host else result
        )

    def close(self) -> None:
        if isinstance(self._connection, Connection):
            if self._connection.has_open_calls:
                # Only the end of the agent ends a simulation that was interrupted or is overdue.
                self._connection.is_kept = False
            self._connection.close()

    def _connected(self) -> Connection:
        with self._connecting:
            try:
                self._connection = self._connection or connect_to_read(
                    self._route, SIMULATION_AGENT
                )
            except ConnectionLostError as error:
                self._connection = error
        if isinstance(self._connection, ConnectionLostError):
            raise self._connection
        return self._connection
