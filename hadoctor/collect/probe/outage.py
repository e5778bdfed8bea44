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

from hadoctor.collect.probe.packets import SMALL, echo_request, open_socket, reply_number
from hadoctor.model.address import Literal

EVERY = 0.05
"""Seconds between requests."""


class Silence(NamedTuple):
    """The silence in a period, in seconds."""

    longest: float
    """The longest time without a reply."""
    resolution: float
    """The longest time between two requests; shorter outages cannot be measured."""
    ended: bool = True
    """Whether a reply came after it."""

    @property
    def seen(self) -> bool:
        """Returns whether it is longer than the time between two requests."""
        return not self.ended or self.longest > 2 * self.resolution


class Poller:
    """Sends requests to one address within a `with` block. `why`: why that is impossible."""

    def __init__(self, address: Literal) -> None:
        self._six = address.family == 6
        self.target = (str(address), 0)
        self.asked: list[float] = []
        self.answered: list[float] = []
        self.why = ""
        self._mark = os.urandom(8)
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._work, daemon=True)

    def __enter__(self) -> Poller:
        try:
            # Not connected, as that would fix the source address, which may be the one that moves.
            self._socket = open_socket(six=self._six)
        except OSError as error:
            self.why = f"no echo requests can be sent: {(error.strerror or str(error)).lower()}"
            return self
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        if not self.why:
            self._thread.join(5 * EVERY + 1)
            self._socket.close()

    def _work(self) -> None:
        number, following = 0, time.monotonic()
        while not self._stop.is_set():
            now = time.monotonic()
            if now >= following:
                self._ask(number, now)
                number, following = (number + 1) % 0x10000, max(following + EVERY, now)
            ready, _, _ = select.select([self._socket], [], [], max(0.0, following - now))
            if ready:
                self._listen()

    def _ask(self, number: int, now: float) -> None:
        self.asked.append(now)
        # No route, or the host is down: this silence is what we measure.
        with contextlib.suppress(OSError):
            question = echo_request(self._mark, number, SMALL, six=self._six)
            self._socket.sendto(question, socket.MSG_DONTWAIT, self.target)

    def _listen(self) -> None:
        try:
            data = self._socket.recv(2048, socket.MSG_DONTWAIT)
        except OSError:
            return
        if reply_number(self._mark, data, six=self._six) is not None:
            self.answered.append(time.monotonic())

    def silence(self, start: float, end: float) -> Silence | None:
        """The silence between two moments (time.monotonic); None if unknown because the address had
        never replied before."""
        return silence(tuple(self.asked), tuple(self.answered), start, end)


def silence(
    asked: Sequence[float], answered: Sequence[float], start: float, end: float
) -> Silence | None:
    before = [one for one in answered if one <= start]
    if not before:
        return None
    times = [before[-1], *(one for one in answered if start < one <= end)]
    steps = [b - a for a, b in pairwise(times)]
    open_ = end - times[-1]
    questions = [one for one in asked if start - EVERY <= one <= end]
    between = [b - a for a, b in pairwise(questions)]
    longest = max([*steps, open_])
    # The reply to the last request may still be on its way.
    ended = open_ < max(steps, default=0.0) or open_ < 4 * EVERY
    return Silence(longest, max(between, default=EVERY), ended)
