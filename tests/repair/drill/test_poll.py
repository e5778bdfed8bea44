"""Measuring how long an address does not answer."""

from __future__ import annotations

import os
import socket
import time

import pytest

from hadoctor.collect.probe.icmp import SMALL_PING, echo_request, reply_number
from hadoctor.collect.probe.outage.pollers import (
    REQUEST_INTERVAL,
    Poller,
    PortPoller,
    longest_silence,
)
from hadoctor.model.address import IpLiteral, parse


def asked(start: float, end: float) -> list[float]:
    return [
        start + REQUEST_INTERVAL * number
        for number in range(int((end - start) / REQUEST_INTERVAL) + 1)
    ]


def test_the_longest_silence_counts() -> None:
    answered = [*asked(0, 2), *asked(3.5, 5)]
    found = longest_silence(asked(0, 5), answered, 1.0, 5.0)
    assert found is not None
    assert found.longest == pytest.approx(1.5)
    assert found.resolution == pytest.approx(REQUEST_INTERVAL)
    assert found.ended
    assert found.is_outage


def test_answers_all_the_time() -> None:
    found = longest_silence(asked(0, 5), asked(0, 5), 1.0, 5.0)
    assert found is not None
    assert not found.is_outage


def test_late_answers_hide_nothing() -> None:
    """While no host has the address, the kernel queues requests, which are then all answered at
    once."""
    late = [3.0 + number * 0.0001 for number in range(20)]
    found = longest_silence(asked(0, 4), [*asked(0, 2), *late, *asked(3.05, 4)], 1.0, 4.0)
    assert found is not None
    assert found.longest == pytest.approx(1.0)


def test_it_never_comes_back() -> None:
    found = longest_silence(asked(0, 5), asked(0, 2), 1.0, 5.0)
    assert found is not None
    assert found.longest == pytest.approx(3.0)
    assert not found.ended


def test_a_pause_between_questions_is_told() -> None:
    """If the machine had no time to send requests, the gap is unknown."""
    times = [*asked(0, 2), *asked(4, 5)]
    found = longest_silence(times, times, 1.0, 5.0)
    assert found is not None
    assert found.resolution == pytest.approx(2.0)
    assert not found.is_outage


def test_what_never_answered_is_not_measured() -> None:
    assert longest_silence(asked(0, 5), [], 1.0, 5.0) is None
    assert longest_silence(asked(0, 5), asked(2, 5), 1.0, 5.0) is None


def test_only_a_reply_with_the_mark_counts() -> None:
    mark, header = b"12345678", bytes([0x45, *([0] * 19)])
    request = echo_request(mark, 7, SMALL_PING, ipv6=False)
    reply = b"\0" + request[1:]
    assert reply_number(mark, header + reply, ipv6=False) == 7
    assert reply_number(mark, bytes([129]) + reply[1:], ipv6=True) == 7
    assert reply_number(b"87654321", header + reply, ipv6=False) is None
    for other in (header + request, b"", b"\x45", header, reply[:7], mark):
        assert reply_number(mark, other, ipv6=False) is None


@pytest.mark.skipif(os.geteuid() != 0, reason="echo requests need root")
@pytest.mark.parametrize("text", ["127.0.0.1", "::1"])
def test_the_kernel_answers(text: str) -> None:
    address = parse(text)
    assert isinstance(address, IpLiteral)
    if address.family == 6 and not os.path.exists("/proc/net/if_inet6"):
        pytest.skip("no IPv6 here")
    with Poller(str(address)) as poller:
        deadline = time.monotonic() + 10
        while len(poller.reply_times) < 5 and time.monotonic() < deadline:
            time.sleep(REQUEST_INTERVAL)
        assert poller.why == ""
        assert len(poller.reply_times) >= 5
        assert poller.silence(poller.reply_times[1], poller.reply_times[-1]) is not None


def test_no_raw_sockets(monkeypatch: pytest.MonkeyPatch) -> None:
    def refused(*_: object) -> socket.socket:
        raise PermissionError(1, "Operation not permitted")

    monkeypatch.setattr(socket, "socket", refused)
    with Poller("127.0.0.1") as poller:
        assert "operation not permitted" in poller.why


def test_a_port_is_measured_without_a_connection() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.setblocking(False)
        with PortPoller("127.0.0.1", server.getsockname()[1]) as poller:
            deadline = time.monotonic() + 10
            while len(poller.reply_times) < 3 and time.monotonic() < deadline:
                time.sleep(REQUEST_INTERVAL)
            with pytest.raises(BlockingIOError):
                server.accept()
            server.close()
            closed = time.monotonic()
            while poller.request_times[-1] < closed + 0.5 and time.monotonic() < deadline:
                time.sleep(REQUEST_INTERVAL)
            silence = poller.silence(closed, time.monotonic())
    assert silence
    assert silence.is_outage
