"""Lets a node measure the outages of a drill. A workstation may not reach the addresses of the services."""

from __future__ import annotations

import math
import time

from hadoctor.collect.probe.outage.pollers import PollerState, Silence, longest_silence
from hadoctor.collect.remote.connection import Connection
from hadoctor.collect.remote.errors import ConnectionLostError, RemoteCallError
from hadoctor.facts.serialize import LoadError, load


class RemotePoller:
    """A `Poller` in the agent of a node. It gives its times by this machine's time.monotonic."""

    def __init__(self, connection: Connection, address: str, port: int) -> None:
        self._connection = connection
        self._target = (address, port)
        self._requests: list[float] = []
        self._replies: list[float] = []
        self._offset = 0.0
        """This machine's clock minus the node's, from the call with the fastest round trip."""
        self._fastest_trip = math.inf
        self.why = ""
        self._fetch()

    @property
    def reply_times(self) -> list[float]:
        self._fetch()
        return self._by_own_clock(self._replies)

    def silence(self, start: float, end: float) -> Silence | None:
        replies = self.reply_times
        if self.why:
            return None
        return longest_silence(self._by_own_clock(self._requests), replies, start, end)

    def _by_own_clock(self, times: list[float]) -> list[float]:
        return [moment + self._offset for moment in times]

    def _fetch(self) -> None:
        known = (len(self._requests), len(self._replies))
        asked_at = time.monotonic()
        try:
            answer = self._connection.ask("poll_for_drill", *self._target, *known)
            state: PollerState = load(PollerState, answer, "the answer")
        except (ConnectionLostError, RemoteCallError, LoadError) as error:
            self.why = f"the node's measurement cannot be read: {error}"
            return
        trip = time.monotonic() - asked_at
        if trip < self._fastest_trip:
            self._fastest_trip = trip
            self._offset = asked_at + trip / 2 - state.now
        self.why = state.why
        self._requests += state.request_times
        self._replies += state.reply_times
