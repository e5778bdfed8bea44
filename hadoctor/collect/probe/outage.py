"""Measures how long an address does not answer: sends 20 ICMP requests per second and takes the
longest silence between replies.

Counting the replies to single requests would be wrong: while no host has the address, the kernel
queues requests, and all of them are answered late.
"""

from __future__ import annotations

import contextlib
import os
import select
import socket
import threading
import time
from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.probe.packets import SMALL_PING, echo_request, open_icmp_socket, reply_number
from hadoctor.model.address import Literal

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
    def seen(self) -> bool:
        """Returns whether there was an outage: a silence that has not ended, or that is clearly longer than
        the time between two requests."""
        return not self.ended or self.longest > 2 * self.resolution


class Poller:
    """Sends echo requests to one address within a `with` block. If that is impossible, `why` has the
    reason."""

    def __init__(self, address: Literal) -> None:
        self._ipv6 = address.family == 6
        self.target = (str(address), 0)
        self.asked: list[float] = []
        """The time of each request, from time.monotonic."""
        self.answered: list[float] = []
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
        self.asked.append(now)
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
            self.answered.append(time.monotonic())

    def silence(self, start: float, end: float) -> Silence | None:
        """Returns the longest silence between two values of time.monotonic, or None if the address had
        never replied before `start`."""
        return longest_silence(tuple(self.asked), tuple(self.answered), start, end)


def longest_silence(
    asked: Sequence[float], answered: Sequence[float], start: float, end: float
) -> Silence | None:
    """Returns the longest silence between `start` and `end`, given the times of all requests and
    replies."""
    before = [moment for moment in answered if moment <= start]
    if not before:
        return None
    times = [before[-1], *(moment for moment in answered if start < moment <= end)]
    reply_gaps = [later - earlier for earlier, later in pairwise(times)]
    final_gap = end - times[-1]
    requests = [moment for moment in asked if start - REQUEST_INTERVAL <= moment <= end]
    request_gaps = [later - earlier for earlier, later in pairwise(requests)]
    longest = max([*reply_gaps, final_gap])
    # The last silence is not an outage that continues if an earlier one was longer, or if it is so short
    # that the reply may still be on its way.
    ended = final_gap < max(reply_gaps, default=0.0) or final_gap < 4 * REQUEST_INTERVAL
    return Silence(longest, max(request_gaps, default=REQUEST_INTERVAL), ended)
