"""Measures how long an address or a port does not answer: sends 20 requests per second, and takes the
longest silence between replies.

Counting the replies to single requests would be wrong: while no host has the address, the kernel queues
requests, and all of them are answered late. This module also runs under Python 3.6."""

from __future__ import annotations

import contextlib
import os
import select
import socket
import struct
import threading
import time
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.collect.probe.icmp import SMALL_PING, echo_request, open_icmp_socket, reply_number

REQUEST_INTERVAL = 0.05
"""Seconds between requests."""


class Silence(NamedTuple):
    """The longest outage in a period. Times are in seconds."""

    longest: float
    """The longest time without a reply."""
    resolution: float
    """The longest time between two requests; shorter outages cannot be measured."""
    ended: bool = True
    """Whether a reply came after the longest silence."""

    @property
    def is_outage(self) -> bool:
        """Returns whether there was an outage: a silence that has not ended, or that is clearly longer than
        the time between two requests."""
        return not self.ended or self.longest > 2 * self.resolution


class Poller:
    """Sends echo requests to one address within a `with` block. If that is impossible, `why` has the
    reason."""

    def __init__(self, address: str) -> None:
        self._ipv6 = ":" in address
        self.target = (address, 0)
        self.request_times: list[float] = []
        """The time of each request, from time.monotonic."""
        self.reply_times: list[float] = []
        """The time of each reply."""
        self.why = ""
        self._mark = os.urandom(8)
        """Random bytes in each request, which identify the replies to it."""
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._work, daemon=True)

    def __enter__(self) -> Poller:
        try:
            # Not connected, as that would fix the source address, which may be the one that moves.
            self._socket = open_icmp_socket(ipv6=self._ipv6)
        except OSError as error:
            self.why = f"no echo requests can be sent: {(error.strerror or str(error)).lower()}"
            return self
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        if not self.why:
            self._thread.join(5 * REQUEST_INTERVAL + 1)
            self._socket.close()

    def _work(self) -> None:
        number, next_request = 0, time.monotonic()
        while not self._stop.is_set():
            now = time.monotonic()
            if now >= next_request:
                self._ask(number, now)
                number, next_request = (
                    (number + 1) % 0x10000,
                    max(next_request + REQUEST_INTERVAL, now),
                )
            ready, _, _ = select.select([self._socket], [], [], max(0.0, next_request - now))
            if ready:
                self._listen()

    def _ask(self, number: int, now: float) -> None:
        self.request_times.append(now)
        # Sending fails if there is no route or the host is down. That is part of the outage to measure, so
        # the error is ignored.
        with contextlib.suppress(OSError):
            request = echo_request(self._mark, number, SMALL_PING, ipv6=self._ipv6)
            self._socket.sendto(request, socket.MSG_DONTWAIT, self.target)

    def _listen(self) -> None:
        try:
            data = self._socket.recv(2048, socket.MSG_DONTWAIT)
        except OSError:
            return
        if reply_number(self._mark, data, ipv6=self._ipv6) is not None:
            self.reply_times.append(time.monotonic())

    def silence(self, start: float, end: float) -> Silence | None:
        """Returns the longest silence between two values of time.monotonic, or None if the address had
        never replied before `start`."""
        return longest_silence(tuple(self.request_times), tuple(self.reply_times), start, end)


CONNECT_TIMEOUT = 0.5


class PortPoller(Poller):
    """Asks whether something listens on a TCP port, without ever opening a connection.

    The service must not notice: MariaDB blocks a host after 100 connections that send nothing. So the last
    packet of the handshake is delayed, and replaced by a reset, as in HAProxy's health checks."""

    def __init__(self, address: str, port: int) -> None:
        super().__init__(address)
        self.target = (address, port)

    def __enter__(self) -> Poller:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join(5 * REQUEST_INTERVAL + 1)

    def _work(self) -> None:
        deadlines: dict[socket.socket, float] = {}
        next_request = time.monotonic()
        while not self._stop.is_set():
            now = time.monotonic()
            if now >= next_request:
                self.request_times.append(now)
                next_request = max(next_request + REQUEST_INTERVAL, now)
                with contextlib.suppress(OSError):
                    deadlines[self._connect()] = now + CONNECT_TIMEOUT
            _, ready, _ = select.select([], list(deadlines), [], max(0.0, next_request - now))
            for attempt in [s for s, deadline in deadlines.items() if s in ready or deadline < now]:
                with contextlib.suppress(OSError):
                    # This fails unless the port has answered.
                    attempt.getpeername()
                    self.reply_times.append(time.monotonic())
                attempt.close()
                del deadlines[attempt]
        for attempt in deadlines:
            attempt.close()

    def _connect(self) -> socket.socket:
        attempt = socket.socket(socket.AF_INET6 if self._ipv6 else socket.AF_INET)
        attempt.setblocking(False)
        attempt.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 0)
        attempt.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        attempt.connect_ex(self.target)
        return attempt


def poller_for(address: str, port: int) -> Poller:
    return PortPoller(address, port) if port else Poller(address)


class PollerState(NamedTuple):
    """What a poller on a node has measured, by that node's time.monotonic."""

    now: float
    why: str
    request_times: tuple[float, ...]
    reply_times: tuple[float, ...]


_started: dict[tuple[str, int], Poller] = {}


def poll_for_drill(address: str, port: int, known_requests: int, known_replies: int) -> PollerState:
    """Returns the times that the caller does not have yet. The first call starts the poller, which ends
    with the node's agent."""
    if (address, port) not in _started:
        _started[address, port] = poller_for(address, port).__enter__()
    poller = _started[address, port]
    requests = poller.request_times[known_requests:]
    replies = poller.reply_times[known_replies:]
    return PollerState(time.monotonic(), poller.why, tuple(requests), tuple(replies))


def _gaps(times: Sequence[float]) -> list[float]:
    return [times[number] - times[number - 1] for number in range(1, len(times))]


def longest_silence(
    asked: Sequence[float], answered: Sequence[float], start: float, end: float
) -> Silence | None:
    """Returns the longest silence between `start` and `end`, given the times of all requests and
    replies."""
    before = [moment for moment in answered if moment <= start]
    if not before:
        return None
    times = [before[-1], *(moment for moment in answered if start < moment <= end)]
    reply_gaps = _gaps(times)
    final_gap = end - times[-1]
    requests = [moment for moment in asked if start - REQUEST_INTERVAL <= moment <= end]
    request_gaps = _gaps(requests)
    longest = max([*reply_gaps, final_gap])
    # The last silence is not an outage that continues if an earlier one was longer, or if it is so short
    # that the reply may still be on its way.
    ended = final_gap < max(reply_gaps, default=0.0) or final_gap < 4 * REQUEST_INTERVAL
    return Silence(longest, max(request_gaps, default=REQUEST_INTERVAL), ended)
