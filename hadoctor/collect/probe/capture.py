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
"""The longest time to listen."""
MOST = 5000
"""The number of packets after which listening stops."""
KEPT = 600
"""The number of different flows that are reported."""
HEADERS = 96
"""The bytes of a packet that the kernel hands over: enough for an ICMPv6 error and the headers that it
quotes."""
UDP, SCTP = 17, 132
_OTHER_HOST, _OUTGOING = 3, 4
_ERRORS = {
    (1, 3): {3: traffic.CLOSED, 0: traffic.UNREACHABLE, 1: traffic.UNREACHABLE},
    (1, 11): {0: traffic.LOOP},
    (58, 1): {4: traffic.CLOSED, 0: traffic.UNREACHABLE, 3: traffic.UNREACHABLE},
    (58, 3): {0: traffic.LOOP},
}
"""The kind of each error, by protocol (1 is ICMP, 58 is ICMPv6) and type, and then by code."""
_ERRORS[1, 3].update(dict.fromkeys((9, 10, 13), traffic.PROHIBITED))
_ERRORS[58, 1].update(dict.fromkeys((1, 5, 6), traffic.PROHIBITED))

# Classic BPF, see filter(2) of BSD. An instruction is (code, jump if true, jump if false, value).
_WORD, _HALF, _BYTE, _HALF_AFTER, _BYTE_AFTER, _LENGTH = 0x20, 0x28, 0x30, 0x48, 0x50, 0xB1
_SET_LENGTH, _JUMP, _EQUAL, _RETURN = 0x01, 0x05, 0x15, 0x06
_ETHERTYPE = 0xFFFFF000
_REJECT = [(_RETURN, 0, 0, 0)]


def listen(peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
    """Counts the packets from and to `peers`, and all packets to `ports`."""
    import socket
    from contextlib import ExitStack

    packed = {socket.inet_pton(_family(":" in peer), peer) for peer in peers}
    try:
        with ExitStack() as stack:
            # The raw sockets are opened first and read last, so that no packet seems to be dropped in
            # between.
            raw_sockets = [stack.enter_context(sock) for sock in _inner_sockets(ports)]
            packet_socket = stack.enter_context(
                socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 3 << 8)
            )
            _attach(packet_socket, _program(packed, ports))
            return _count(packet_socket, raw_sockets, _Tally(packed, ports), min(seconds, LONGEST))
    except PermissionError:
        return Unknown("listening to corosync's packets needs root", Missing.NO_PERMISSION)
    except OSError as error:
        return Unknown(f"cannot listen to corosync's packets: {error}", Missing.NOT_SUPPORTED)


def _family(ipv6: bool) -> int:
    """Returns the value of AF_INET6 or AF_INET on Linux."""
    return 10 if ipv6 else 2


def _inner_sockets(ports: list[int]) -> Iterator[Any]:
    """Yields a raw socket for each IP version, which receives the UDP packets to `ports`."""
    import errno
    import socket

    for ipv6 in (False, True):
        try:
            sock = socket.socket(_family(ipv6), socket.SOCK_RAW, UDP)
        except OSError as error:
            if error.errno == errno.EAFNOSUPPORT:
                continue
            raise
        # Only for IPv4 does the packet begin with the IP header.
        start = (_SET_LENGTH if ipv6 else _LENGTH, 0, 0, 0)
        _attach(sock, [start, *_accept(_HALF_AFTER, 2, ports), *_REJECT])
        yield sock


def _accept(load: int, offset: int, values: Iterable[int]) -> list[Any]:
    """Returns BPF instructions that accept the packet if the field at `offset` has one of the values."""
    tests = (((_EQUAL, 0, 1, value), (_RETURN, 0, 0, HEADERS)) for value in sorted(set(values)))
    return [(load, 0, 0, offset), *(step for pair in tests for step in pair)]


def _only(load: int, offset: int, values: tuple[int, ...], block: list[Any]) -> list[Any]:
    """Returns BPF instructions that run `block` only if the field at `offset` has one of the values."""
    tests = [(_EQUAL, len(values) - n, 0, value) for n, value in enumerate(values)]
    return [(load, 0, 0, offset), *tests, (_JUMP, 0, 0, len(block)), *block]


def _program(peers: set[bytes], ports: list[int]) -> list[Any]:
    """Returns the BPF program for the packet socket. It compares only the last four bytes of an address;
    `_PacketCounts` compares the rest."""
    program: list[Any] = []
    for ethertype, size, start, protocol, icmp, source in (
        (0x0800, 4, (_LENGTH, 0, 0, 0), 9, 1, 12),
        (0x86DD, 16, (_SET_LENGTH, 0, 0, 40), 6, 58, 20),
    ):
        suffixes = [int.from_bytes(peer[-4:], "big") for peer in peers if len(peer) == size]
        data = _accept(_HALF_AFTER, 2, ports) + _accept(_WORD, source, suffixes)
        data += _accept(_WORD, source + size, suffixes)
        errors = _accept(_BYTE_AFTER, 0, (kind for number, kind in _ERRORS if number == icmp))
        block = _only(_BYTE, protocol, (UDP, SCTP), data) + _only(_BYTE, protocol, (icmp,), errors)
        program += _only(_HALF, _ETHERTYPE, (ethertype,), [start, *block, *_REJECT])
    return program + _REJECT


def _attach(sock: Any, program: list[Any]) -> None:
    """Attaches a BPF program to a socket, enlarges its buffer if permitted, and makes it non-blocking."""
    import struct
    from array import array
    from contextlib import suppress

    level, attach_filter, receive_buffer = 1, 26, 33
    code = array("B", b"".join(struct.pack("HBBI", *instruction) for instruction in program))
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


def _count(packet_socket: Any, raw_sockets: list[Any], counts: _Tally, seconds: float) -> Capture:
    start, seen = time.monotonic(), 0
    passed: Counter[tuple[str, int]] = Counter()
    while seen < MOST and time.monotonic() < start + seconds:
        # The sockets buffer the packets; reading them in batches saves CPU time on a busy node.
        time.sleep(0.05)
        for data, origin in _waiting(packet_socket):
            seen += 1
            counts.add(data, origin)
        for sock in raw_sockets:
            for data, origin in _waiting(sock):
                seen += 1
                header = data if ":" in origin[0] else data[4 * (data[0] & 15) :]
                passed[origin[0].partition("%")[0], int.from_bytes(header[2:4], "big")] += 1
    # PACKET_STATISTICS: the packets, and those that did not fit into the buffer.
    overflow = any(packet_socket.getsockopt(263, 6, 8)[4:])
    flows = counts.flows()
    return Capture(
        round(time.monotonic() - start, 2),
        flows[:KEPT],
        tuple(Passed(*key, n) for key, n in passed.most_common(KEPT) if key[1] in counts.ports),
        counts.refusals()[:KEPT],
        seen < MOST and max(len(flows), len(passed)) <= KEPT and not overflow,
    )


def _split(data: bytes) -> tuple[int, bytes, bytes, bytes]:
    """Returns the protocol, source, target and payload of an IP packet. The protocol is 0 if the payload
    has no header."""
    if len(data) >= 44 and data[0] >> 4 == 6:
        return data[6], data[8:24], data[24:40], data[40:]
    if len(data) >= 24 and data[0] >> 4 == 4 and not (data[6] & 31 or data[7]):
        payload = data[4 * (data[0] & 15) :]
        return data[9] if len(payload) >= 4 else 0, data[12:16], data[16:20], payload
    return 0, b"", b"", b""


def _text(address: bytes) -> str:
    import socket

    return socket.inet_ntop(_family(len(address) == 16), address)


class _Tally:
    """Counts the packets that the packet socket sees, by flow, and collects the ICMP errors about them."""

    def __init__(self, peers: set[bytes], ports: list[int]) -> None:
        self.peers, self.ports = peers, ports
        self._refusals: dict[Refusal, list[int]] = {}
        """For each error, how many packets had come from its sender until then."""
        self._heard: Counter[tuple[str, int]] = Counter()
        self._packets: Counter[Flow] = Counter()

    def add(self, data: bytes, origin: Any) -> None:
        interface, _, packet_type, _, mac = origin
        protocol, source, target, payload = _split(data)
        outgoing = packet_type == _OUTGOING
        if packet_type == _OTHER_HOST or not protocol:
            return
        if protocol in (UDP, SCTP):
            ports = int.from_bytes(payload[:2], "big"), int.from_bytes(payload[2:4], "big")
            if ports[1] in self.ports or (target if outgoing else source) in self.peers:
                sender = "" if outgoing else ":".join(f"{byte:02x}" for byte in mac)
                endpoints = _text(source), ports[0], _text(target), ports[1]
                self._packets[
                    Flow(*endpoints, 0, outgoing, interface, sender, protocol == SCTP)
                ] += 1
                self._heard[endpoints[0], ports[1]] += 1
            return
        kind = _ERRORS.get((protocol, payload[0]), {}).get(payload[1])
        protocol, _, target, payload = _split(payload[8:])
        port = int.from_bytes(payload[2:4], "big")
        if kind and not outgoing and protocol in (UDP, SCTP) and port in self.ports:
            refusal = Refusal(kind, _text(source), _text(target), port)
            self._refusals.setdefault(refusal, []).append(self._heard[refusal.sender, port])

    def refusals(self) -> tuple[Refusal, ...]:
        """Returns the ICMP errors, each with whether packets came from its sender both before and after
        it."""
        return tuple(
            refusal._replace(
                meanwhile=any(
                    0 < count < self._heard[refusal.sender, refusal.port] for count in counts
                )
            )
            for refusal, counts in sorted(self._refusals.items())
        )

    def flows(self) -> tuple[Flow, ...]:
        """Returns the flows, the largest first. Each is listed once, although a bond, bridge or VLAN shows
        a packet on several interfaces."""
        best: dict[Flow, Flow] = {}
        for flow, packets in self._packets.items():
            key = flow._replace(interface="")
            if key not in best or packets >= best[key].packets:
                best[key] = flow._replace(packets=packets)
        return tuple(sorted(best.values(), key=lambda flow: (-flow.packets, flow)))
