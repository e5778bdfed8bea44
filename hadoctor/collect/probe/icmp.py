"""Measures one path with ICMP echo requests. A healthy path costs 21 packets and 0.2 s. More follow only
if some are lost, at most 150. This module also runs under Python 3.6."""

from __future__ import annotations

import errno
import os
import select
import socket
import struct
import time
from collections.abc import Sequence

from hadoctor.facts.node.pings import Ping

SMALL_PING = 104
"""The size of a small ping in bytes, with the headers."""
FIRST_PINGS, PACED_PINGS, BURST_PINGS = 20, 40, 30
"""The numbers of small pings: to notice a loss, to count it, and to distinguish it from a rate limit."""
PING_GAP = 0.01
"""Seconds between two of the first pings."""
SEARCH_STEPS = 8
"""Each round of the search for the largest packet divides the range into this many parts."""
SEARCH_ROUNDS = 5
_SO_TIMESTAMP, _SOL_RAW, _ICMP_FILTER, _DO_NOT_FRAGMENT = 29, 255, 1, 2
"""Constants of Linux's socket options. `_DO_NOT_FRAGMENT` is IP_PMTUDISC_DO."""
_MTU_DISCOVER = {False: (socket.IPPROTO_IP, 10), True: (socket.IPPROTO_IPV6, 23)}
"""The level and number of IP_MTU_DISCOVER or IPV6_MTU_DISCOVER, by whether the socket uses IPv6."""
_TIMEVAL = struct.Struct("@ll")


class EchoSocket:
    """A socket that sends pings to one peer, and records their round trips. The constructor raises
    OSError."""

    def __init__(self, source: str, peer: str, deadline: float) -> None:
        self.deadline = deadline
        self.too_large = False
        """Whether a ping was refused because the kernel knows that the path's MTU is smaller. That does no
        harm, as the kernel then fragments corosync's packets."""
        self.times: dict[int, float] = {}
        """The round trips in seconds, by sequence number."""
        self._sent: list[float] = []
        """The time at which each ping was sent, by sequence number."""
        self._ipv6 = ":" in peer
        self._mark = os.urandom(8)
        self._socket = open_icmp_socket(ipv6=self._ipv6)
        try:
            self._socket.setsockopt(*_MTU_DISCOVER[self._ipv6], _DO_NOT_FRAGMENT)
            # The kernel's time of arrival does not depend on how busy this process is.
            self._socket.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMP, 1)
            self._socket.setblocking(False)
            self._socket.bind((source, 0))
            self._socket.connect((peer, 0))
        except OSError:
            self.close()
            raise
        self._poll = select.poll()
        self._poll.register(self._socket, select.POLLIN)

    def close(self) -> None:
        self._socket.close()

    def send(self, sizes: Sequence[int], gap: float = 0.0) -> list[int]:
        """Sends a ping of each size, `gap` seconds apart, and returns their sequence numbers. The deadline
        may cut the series short."""
        first = len(self._sent)
        for size in sizes:
            if time.monotonic() > self.deadline:
                break
            packet = echo_request(self._mark, len(self._sent), size, ipv6=self._ipv6)
            self._sent.append(time.time())
            try:
                self._socket.send(packet)
            except OSError as error:
                self._note(error)
            if gap:
                # Without a pause, one short disturbance or a rate limit could hit all pings.
                time.sleep(gap)
        return list(range(first, len(self._sent)))

    def wait(self, numbers: Sequence[int]) -> bool:
        """Waits until these pings are answered or overdue. Returns False if the deadline comes first."""
        start = time.monotonic()
        while True:
            now = time.monotonic()
            self._receive()
            if all(number in self.times for number in numbers):
                return True
            overdue = start + self.loss_timeout
            if now >= min(overdue, self.deadline):
                return now >= overdue
            self._poll.poll(1000 * (min(overdue, self.deadline) - now))

    def answered(self, numbers: Sequence[int]) -> int:
        """Returns how many of these pings were answered."""
        return sum(number in self.times for number in numbers)

    @property
    def loss_timeout(self) -> float:
        """Returns the seconds after which a ping counts as lost: somewhat more than the slowest round trip
        so far, or infinity before the first reply."""
        return 0.1 + 1.5 * max(self.times.values(), default=float("inf"))

    def _receive(self) -> None:
        # The loop is limited, as the peer may flood this socket.
        for _ in range(1000):
            try:
                data, ancillary, _, _ = self._socket.recvmsg(128, 64)
            except BlockingIOError:
                return
            except OSError as error:
                self._note(error)
                continue
            number = reply_number(self._mark, data, ipv6=self._ipv6)
            if number is not None and number < len(self._sent):
                self.times.setdefault(
                    number, max(0.0, _arrival_time(ancillary) - self._sent[number])
                )

    def _note(self, error: OSError) -> None:
        """Records whether an error says that a packet was too large. Other errors only mean that a ping is
        lost."""
        self.too_large |= error.errno == errno.EMSGSIZE


def echo_request(mark: bytes, number: int, size: int, *, ipv6: bool) -> bytes:
    """Builds a request of `size` bytes with all headers. `mark`: eight bytes that identify its reply."""
    # The ICMP type of an echo request, and the bytes of the IP and ICMP headers together.
    kind, headers = (128, 48) if ipv6 else (8, 28)
    # The Internet checksum, the complement of the sum of all 16-bit words. The padding is zeros, and adds
    # nothing. For IPv6 the kernel replaces the checksum.
    total = (kind << 8) + number + sum(struct.unpack("!4H", mark))
    checksum = 0xFFFF - (total % 0xFFFF or 0xFFFF)
    return struct.pack("!BBHHH", kind, 0, checksum, 0, number) + mark.ljust(size - headers, b"\0")


def reply_number(mark: bytes, data: bytes, *, ipv6: bool) -> int | None:
    """Returns the sequence number if the packet is a reply with this mark. An IP header may come first."""
    position = data.find(mark)
    # The mark follows the 8 bytes of the ICMP header, which begins with the type (129 or 0 for a reply) and
    # ends with the sequence number.
    is_reply = position >= 8 and data[position - 8] == (129 if ipv6 else 0)
    return int.from_bytes(data[position - 2 : position], "big") if is_reply else None


def open_icmp_socket(*, ipv6: bool) -> socket.socket:
    family, protocol = (socket.AF_INET6, 58) if ipv6 else (socket.AF_INET, 1)
    try:
        sock = socket.socket(family, socket.SOCK_RAW, protocol)
    except PermissionError:
        # Many systems allow ICMP datagram sockets to all users (net.ipv4.ping_group_range).
        return socket.socket(family, socket.SOCK_DGRAM, protocol)
    # Lets only echo replies pass, so that the peer's own pings do not fill the buffer. The filter has a bit
    # for each ICMP type to block; a reply is type 0, or for IPv6 type 129 (bit 1 of word 4).
    blocked = [0xFFFFFFFF] * 8
    blocked[4 if ipv6 else 0] ^= 2 if ipv6 else 1
    mask = struct.pack("@8I", *blocked)
    sock.setsockopt(protocol if ipv6 else _SOL_RAW, _ICMP_FILTER, mask if ipv6 else mask[:4])
    return sock


def _arrival_time(ancillary: list[tuple[int, int, bytes]]) -> float:
    for _, kind, data in ancillary:
        if kind == _SO_TIMESTAMP and len(data) == _TIMEVAL.size:
            seconds, microseconds = _TIMEVAL.unpack(data)
            return float(seconds + microseconds / 1e6)
    return time.time()


def measure_path(echo: EchoSocket, path: Ping) -> Ping:
    """Returns `path`, of which only the peer and the size are known, with its loss, round trip and largest
    packet."""
    # The large one goes first, before a rate limit can take effect.
    large = echo.send([path.size])
    small = echo.send([SMALL_PING] * FIRST_PINGS, PING_GAP)
    echo.wait(small)
    limited = False
    if 0 < echo.answered(small) < len(small):
        more, limited = _count_loss(echo)
        small += more
    times = sorted(echo.times[number] for number in small if number in echo.times)
    path = path._replace(
        answered=bool(echo.times),
        sent=len(small),
        received=len(times),
        maybe_rate_limited=limited,
        round_trip=round(1000 * times[len(times) // 2], 2) if times else 0.0,
    )
    if echo.answered(large):
        return path._replace(largest=path.size)
    if not times or limited or path.lossy or echo.too_large:
        return path
    return _search_largest_packet(echo, path)


def _count_loss(echo: EchoSocket) -> tuple[list[int], bool]:
    """Sends a slow series of pings, and then a burst. Returns the sequence numbers that count, and whether
    a rate limit may explain the loss. That is assumed if there is no time to find out.

    A limit lets the same number pass per second however many are sent, but a bad link loses the same share
    of both series."""
    if time.monotonic() + 2 * PING_GAP * PACED_PINGS + echo.loss_timeout > echo.deadline:
        return [], True
    start = time.monotonic()
    paced = echo.send([SMALL_PING] * PACED_PINGS, 2 * PING_GAP)
    middle = time.monotonic()
    burst = echo.send([SMALL_PING] * BURST_PINGS)
    end = time.monotonic()
    if not echo.wait(paced + burst) or len(burst) < BURST_PINGS:
        return [], True
    paced_answers, burst_answers = echo.answered(paced), echo.answered(burst)
    # A rate limit is suspected if the burst got not many more answers than such a limit would give, or if
    # the burst's share of answers is below 40% of the slow series' share.
    answers_under_limit = paced_answers * (end - middle) / (middle - start)
    if (
        burst_answers <= 2 * answers_under_limit + 2
        or burst_answers / BURST_PINGS < 0.4 * paced_answers / PACED_PINGS
    ):
        return paced, True
    # If only the burst has lost some, it was too much for a queue or a limit.
    return (paced, True) if paced_answers == PACED_PINGS else (paced + burst, False)


def _search_largest_packet(echo: EchoSocket, path: Ping) -> Ping:
    """Returns `path` with the size of the largest packet that gets through.

    Each round ends with a small ping, whose answer shows that the larger ones had enough time."""
    low, high = SMALL_PING, path.size
    for turn in range(SEARCH_ROUNDS):
        sizes = sorted(
            {low + (high - low) * n // SEARCH_STEPS for n in range(1, SEARCH_STEPS)} - {low}
        )
        # The first round also repeats the full size three times, in case the first large ping was lost by
        # chance.
        if turn == 0:
            sizes += [high] * 3
        numbers = echo.send([*sizes, SMALL_PING]) if sizes else []
        if len(numbers) <= len(sizes) or not echo.wait(numbers) or not echo.answered(numbers[-1:]):
            break
        low = max([low, *(size for n, size in enumerate(sizes) if numbers[n] in echo.times)])
        if low == path.size or echo.too_large:
            return path._replace(large_lost=False, largest=low if low == path.size else 0)
        high = min([high, *(size for size in sizes if size > low)])
        path = path._replace(large_lost=True, largest=low)
    return path
