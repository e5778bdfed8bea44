"""Listens to the network for a moment, and counts packets by their headers. It sends nothing, and
no interface becomes promiscuous. Also runs on remote nodes, under Python 3.6.

A packet socket sees what an interface sends and receives. A raw socket gets its copy only after
tc, the firewall and the routing checks, so the difference is what this host drops.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node import traffic
from hadoctor.facts.node.traffic import Capture, Flow, Passed, Refusal

LONGEST = 2.5
"""Seconds."""
MOST = 5000
"""Packets."""
KEPT = 600
"""Different flows."""
HEADERS = 96
"""Bytes of a packet that the kernel hands over: enough for an ICMPv6 error with its quote."""
UDP, SCTP = 17, 132
_OTHER_HOST, _OUTGOING = 3, 4
_ERRORS = {
    (1, 3): {3: traffic.CLOSED, 0: traffic.UNREACHABLE, 1: traffic.UNREACHABLE},
    (1, 11): {0: traffic.LOOP},
    (58, 1): {4: traffic.CLOSED, 0: traffic.UNREACHABLE, 3: traffic.UNREACHABLE},
    (58, 3): {0: traffic.LOOP},
}
"""By protocol, type and code."""
_ERRORS[1, 3].update(dict.fromkeys((9, 10, 13), traffic.PROHIBITED))
_ERRORS[58, 1].update(dict.fromkeys((1, 5, 6), traffic.PROHIBITED))

# Classic BPF, see filter(2) of BSD. An instruction is (code, jump if true, jump if false, value).
_WORD, _HALF, _BYTE, _HALF_AFTER, _BYTE_AFTER, _LENGTH = 0x20, 0x28, 0x30, 0x48, 0x50, 0xB1
_SET_LENGTH, _JUMP, _EQUAL, _RETURN = 0x01, 0x05, 0x15, 0x06
_ETHERTYPE = 0xFFFFF000
_REJECT = [(_RETURN, 0, 0, 0)]


def listen(peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
    """The packets from and to `peers`, and all packets to `ports`."""
    import socket
    from contextlib import ExitStack

    packed = {socket.inet_pton(_family(":" in peer), peer) for peer in peers}
    try:
        with ExitStack() as stack:
            # They open first and are read last, so that no packet seems to be dropped in between.
            inner = [stack.enter_context(one) for one in _inner_sockets(ports)]
            outer = stack.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 3 << 8))
            _attach(outer, _program(packed, ports))
            return _count(outer, inner, _Tally(packed, ports), min(seconds, LONGEST))
    except PermissionError:
        return Unknown("listening to corosync's packets needs root", Missing.NO_PERMISSION)
    except OSError as error:
        return Unknown(f"cannot listen to corosync's packets: {error}", Missing.NOT_SUPPORTED)


def _family(six: bool) -> int:
    return 10 if six else 2


def _inner_sockets(ports: list[int]) -> Iterator[Any]:
    import errno
    import socket

    for six in (False, True):
        try:
            one = socket.socket(_family(six), socket.SOCK_RAW, UDP)
        except OSError as error:
            if error.errno == errno.EAFNOSUPPORT:
                continue
            raise
        # Only for IPv4 does the packet begin with the IP header.
        start = (_SET_LENGTH if six else _LENGTH, 0, 0, 0)
        _attach(one, [start, *_accept(_HALF_AFTER, 2, ports), *_REJECT])
        yield one


def _accept(load: int, offset: int, values: Iterable[int]) -> list[Any]:
    tests = (((_EQUAL, 0, 1, value), (_RETURN, 0, 0, HEADERS)) for value in sorted(set(values)))
    return [(load, 0, 0, offset), *(one for pair in tests for one in pair)]


def _only(load: int, offset: int, values: tuple[int, ...], block: list[Any]) -> list[Any]:
    tests = [(_EQUAL, len(values) - n, 0, value) for n, value in enumerate(values)]
    return [(load, 0, 0, offset), *tests, (_JUMP, 0, 0, len(block)), *block]


def _program(peers: set[bytes], ports: list[int]) -> list[Any]:
    """It compares the last four bytes of an address; `_Tally` compares the rest."""
    program: list[Any] = []
    for ethertype, size, start, protocol, icmp, source in (
        (0x0800, 4, (_LENGTH, 0, 0, 0), 9, 1, 12),
        (0x86DD, 16, (_SET_LENGTH, 0, 0, 40), 6, 58, 20),
    ):
        ends = [int.from_bytes(peer[-4:], "big") for peer in peers if len(peer) == size]
        data = _accept(_HALF_AFTER, 2, ports) + _accept(_WORD, source, ends)
        data += _accept(_WORD, source + size, ends)
        errors = _accept(_BYTE_AFTER, 0, (kind for number, kind in _ERRORS if number == icmp))
        block = _only(_BYTE, protocol, (UDP, SCTP), data) + _only(_BYTE, protocol, (icmp,), errors)
        program += _only(_HALF, _ETHERTYPE, (ethertype,), [start, *block, *_REJECT])
    return program + _REJECT


def _attach(sock: Any, program: list[Any]) -> None:
    import struct
    from array import array
    from contextlib import suppress

    level, attach_filter, receive_buffer = 1, 26, 33
    code = array("B", b"".join(struct.pack("HBBI", *one) for one in program))
    sock.setsockopt(level, attach_filter, struct.pack("HP", len(program), code.buffer_info()[0]))
    with suppress(PermissionError):
        sock.setsockopt(level, receive_buffer, 4 << 20)
    sock.setblocking(False)


def _waiting(sock: Any) -> Iterator[tuple[bytes, Any]]:
    for _ in range(MOST):
        try:
            yield sock.recvfrom(HEADERS)
        except BlockingIOError:
            return


def _count(outer: Any, inner: list[Any], tally: _Tally, seconds: float) -> Capture:
    start, seen = time.monotonic(), 0
    passed: Counter[tuple[str, int]] = Counter()
    while seen < MOST and time.monotonic() < start + seconds:
        # The sockets buffer the packets; reading them in batches saves CPU time on a busy node.
        time.sleep(0.05)
        for data, origin in _waiting(outer):
            seen += 1
            tally.add(data, origin)
        for sock in inner:
            for data, origin in _waiting(sock):
                seen += 1
                header = data if ":" in origin[0] else data[4 * (data[0] & 15) :]
                passed[origin[0].partition("%")[0], int.from_bytes(header[2:4], "big")] += 1
    # PACKET_STATISTICS: the packets, and those that did not fit into the buffer.
    overflow = any(outer.getsockopt(263, 6, 8)[4:])
    flows = tally.flows()
    return Capture(
        round(time.monotonic() - start, 2),
        flows[:KEPT],
        tuple(Passed(*key, n) for key, n in passed.most_common(KEPT) if key[1] in tally.ports),
        tally.refusals()[:KEPT],
        seen < MOST and max(len(flows), len(passed)) <= KEPT and not overflow,
    )


def _split(data: bytes) -> tuple[int, bytes, bytes, bytes]:
    """Protocol, source, target and the rest. The protocol is 0 if the rest has no header."""
    if len(data) >= 44 and data[0] >> 4 == 6:
        return data[6], data[8:24], data[24:40], data[40:]
    if len(data) >= 24 and data[0] >> 4 == 4 and not (data[6] & 31 or data[7]):
        rest = data[4 * (data[0] & 15) :]
        return data[9] if len(rest) >= 4 else 0, data[12:16], data[16:20], rest
    return 0, b"", b"", b""


def _text(address: bytes) -> str:
    import socket

    return socket.inet_ntop(_family(len(address) == 16), address)


class _Tally:
    def __init__(self, peers: set[bytes], ports: list[int]) -> None:
        self.peers, self.ports = peers, ports
        self._refusals: dict[Refusal, list[int]] = {}
        """For each error, how many packets had come from its sender until then."""
        self._heard: Counter[tuple[str, int]] = Counter()
        self._packets: Counter[Flow] = Counter()

    def add(self, data: bytes, origin: Any) -> None:
        interface, _, way, _, mac = origin
        protocol, source, target, rest = _split(data)
        out = way == _OUTGOING
        if way == _OTHER_HOST or not protocol:
            return
        if protocol in (UDP, SCTP):
            ports = int.from_bytes(rest[:2], "big"), int.from_bytes(rest[2:4], "big")
            if ports[1] in self.ports or (target if out else source) in self.peers:
                sender = "" if out else ":".join(f"{byte:02x}" for byte in mac)
                ends = _text(source), ports[0], _text(target), ports[1]
                self._packets[Flow(*ends, 0, out, interface, sender, protocol == SCTP)] += 1
                self._heard[ends[0], ports[1]] += 1
            return
        kind = _ERRORS.get((protocol, rest[0]), {}).get(rest[1])
        protocol, _, target, rest = _split(rest[8:])
        port = int.from_bytes(rest[2:4], "big")
        if kind and not out and protocol in (UDP, SCTP) and port in self.ports:
            one = Refusal(kind, _text(source), _text(target), port)
            self._refusals.setdefault(one, []).append(self._heard[one.sender, port])

    def refusals(self) -> tuple[Refusal, ...]:
        return tuple(
            one._replace(
                meanwhile=any(0 < count < self._heard[one.sender, one.port] for count in counts)
            )
            for one, counts in sorted(self._refusals.items())
        )

    def flows(self) -> tuple[Flow, ...]:
        """The largest first. A bond, bridge or VLAN shows each packet on several interfaces."""
        best: dict[Flow, Flow] = {}
        for flow, packets in self._packets.items():
            key = flow._replace(interface="")
            if key not in best or packets >= best[key].packets:
                best[key] = flow._replace(packets=packets)
        return tuple(sorted(best.values(), key=lambda one: (-one.packets, one)))
