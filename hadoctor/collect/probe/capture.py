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

SECONDS_MAX = 2.5
"""The longest time to listen."""
PACKETS_MAX = 5000
"""The number of packets after which listening stops."""
FLOWS_MAX = 600
"""The number of different flows that are reported."""
HEADER_BYTES = 96
"""The bytes of a packet that the kernel hands over: enough for an ICMPv6 error and the headers that it
quotes."""
UDP, SCTP = 17, 132
_OTHER_HOST, _OUTGOING = 3, 4
"""The packet types PACKET_OTHERHOST and PACKET_OUTGOING; see packet(7)."""
_ICMP_ERRORS = {
    (1, 3): {3: traffic.CLOSED, 0: traffic.UNREACHABLE, 1: traffic.UNREACHABLE},
    (1, 11): {0: traffic.LOOP},
    (58, 1): {4: traffic.CLOSED, 0: traffic.UNREACHABLE, 3: traffic.UNREACHABLE},
    (58, 3): {0: traffic.LOOP},
}
"""The kind of each error, by protocol (1 is ICMP, 58 is ICMPv6) and type, and then by code."""
_ICMP_ERRORS[1, 3].update(dict.fromkeys((9, 10, 13), traffic.PROHIBITED))
_ICMP_ERRORS[58, 1].update(dict.fromkeys((1, 5, 6), traffic.PROHIBITED))

# Classic BPF, see filter(2) of BSD. An instruction is (code, jump if true, jump if false, value).
_LOAD_WORD, _LOAD_HALF, _LOAD_BYTE, _LOAD_PAYLOAD_HALF, _LOAD_PAYLOAD_BYTE, _LOAD_HEADER_LENGTH = (
    0x20,
    0x28,
    0x30,
    0x48,
    0x50,
    0xB1,
)
_SET_HEADER_LENGTH, _JUMP, _JUMP_IF_EQUAL, _RETURN = 0x01, 0x05, 0x15, 0x06
_ETHERTYPE = 0xFFFFF000
"""Not a real offset: loading from it (SKF_AD_OFF + SKF_AD_PROTOCOL) gives the packet's EtherType."""
_REJECT = [(_RETURN, 0, 0, 0)]


def listen(peers: list[str], ports: list[int], seconds: float) -> Capture | Unknown:
    """Counts the packets from and to `peers`, and all packets to `ports`."""
    import socket
    from contextlib import ExitStack

    packed = {socket.inet_pton(_address_family(":" in peer), peer) for peer in peers}
    try:
        with ExitStack() as stack:
            # The raw sockets are opened before the packet socket and read after it. Otherwise a packet at
            # the start or the end could reach only the packet socket, and would count as dropped by this
            # host.
            raw_sockets = [stack.enter_context(sock) for sock in _open_raw_sockets(ports)]
            # `3 << 8` is ETH_P_ALL, all protocols, in network byte order on a little-endian machine.
            packet_socket = stack.enter_context(
                socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 3 << 8)
            )
            _attach_filter(packet_socket, _build_filter(packed, ports))
            return _count_packets(
                packet_socket, raw_sockets, _PacketCounts(packed, ports), min(seconds, SECONDS_MAX)
            )
    except PermissionError:
        return Unknown("listening to corosync's packets needs root", Missing.NO_PERMISSION)
    except OSError as error:
        return Unknown(f"cannot listen to corosync's packets: {error}", Missing.NOT_SUPPORTED)


def _address_family(ipv6: bool) -> int:
    """Returns the value of AF_INET6 or AF_INET on Linux."""
    return 10 if ipv6 else 2


def _open_raw_sockets(ports: list[int]) -> Iterator[Any]:
    """Yields a raw socket for each IP version, which receives the UDP packets to `ports`."""
    import errno
    import socket

    for ipv6 in (False, True):
        try:
            sock = socket.socket(_address_family(ipv6), socket.SOCK_RAW, UDP)
        except OSError as error:
            if error.errno == errno.EAFNOSUPPORT:
                continue
            raise
        # A raw socket gets the IP header only for IPv4, so for IPv6 the header length is set to 0. The
        # destination port is at offset 2 of the UDP header.
        start = (_SET_HEADER_LENGTH if ipv6 else _LOAD_HEADER_LENGTH, 0, 0, 0)
        _attach_filter(sock, [start, *_accept_if(_LOAD_PAYLOAD_HALF, 2, ports), *_REJECT])
        yield sock


def _accept_if(load: int, offset: int, values: Iterable[int]) -> list[Any]:
    """Returns BPF instructions that accept the packet if the field at `offset` has one of the values."""
    tests = (
        ((_JUMP_IF_EQUAL, 0, 1, value), (_RETURN, 0, 0, HEADER_BYTES))
        for value in sorted(set(values))
    )
    return [(load, 0, 0, offset), *(step for pair in tests for step in pair)]


def _run_if(load: int, offset: int, values: tuple[int, ...], block: list[Any]) -> list[Any]:
    """Returns BPF instructions that run `block` only if the field at `offset` has one of the values."""
    tests = [(_JUMP_IF_EQUAL, len(values) - n, 0, value) for n, value in enumerate(values)]
    return [(load, 0, 0, offset), *tests, (_JUMP, 0, 0, len(block)), *block]


def _build_filter(peers: set[bytes], ports: list[int]) -> list[Any]:
    """Returns the BPF program for the packet socket. It compares only the last four bytes of an address;
    `_PacketCounts` compares the rest."""
    program: list[Any] = []
    # For IPv4 and IPv6: the EtherType, the size of an address, the instruction that sets the header length,
    # the offset of the protocol field, the protocol number of ICMP, and the offset of the source address's
    # last four bytes. The destination address follows the source address.
    for (
        ethertype,
        address_size,
        set_header_length,
        protocol_offset,
        icmp_protocol,
        source_offset,
    ) in (
        (0x0800, 4, (_LOAD_HEADER_LENGTH, 0, 0, 0), 9, 1, 12),
        (0x86DD, 16, (_SET_HEADER_LENGTH, 0, 0, 40), 6, 58, 20),
    ):
        suffixes = [int.from_bytes(peer[-4:], "big") for peer in peers if len(peer) == address_size]
        data_tests = _accept_if(_LOAD_PAYLOAD_HALF, 2, ports) + _accept_if(
            _LOAD_WORD, source_offset, suffixes
        )
        data_tests += _accept_if(_LOAD_WORD, source_offset + address_size, suffixes)
        error_tests = _accept_if(
            _LOAD_PAYLOAD_BYTE,
            0,
            (kind for number, kind in _ICMP_ERRORS if number == icmp_protocol),
        )
        block = _run_if(_LOAD_BYTE, protocol_offset, (UDP, SCTP), data_tests) + _run_if(
            _LOAD_BYTE, protocol_offset, (icmp_protocol,), error_tests
        )
        program += _run_if(
            _LOAD_HALF, _ETHERTYPE, (ethertype,), [set_header_length, *block, *_REJECT]
        )
    return program + _REJECT


def _attach_filter(sock: Any, program: list[Any]) -> None:
    """Attaches a BPF program to a socket, enlarges its buffer if permitted, and makes it non-blocking."""
    import struct
    from array import array
    from contextlib import suppress

    # SOL_SOCKET, SO_ATTACH_FILTER and SO_RCVBUFFORCE.
    level, attach_filter, receive_buffer = 1, 26, 33
    code = array("B", b"".join(struct.pack("HBBI", *instruction) for instruction in program))
    sock.setsockopt(level, attach_filter, struct.pack("HP", len(program), code.buffer_info()[0]))
    with suppress(PermissionError):
        sock.setsockopt(level, receive_buffer, 4 << 20)
    sock.setblocking(False)


def _receive_queued(sock: Any) -> Iterator[tuple[bytes, Any]]:
    for _ in range(PACKETS_MAX):
        try:
            yield sock.recvfrom(HEADER_BYTES)
        except BlockingIOError:
            return


def _count_packets(
    packet_socket: Any, raw_sockets: list[Any], counts: _PacketCounts, seconds: float
) -> Capture:
    start, seen = time.monotonic(), 0
    passed: Counter[tuple[str, int]] = Counter()
    while seen < PACKETS_MAX and time.monotonic() < start + seconds:
        # The sockets buffer the packets; reading them in batches saves CPU time on a busy node.
        time.sleep(0.05)
        for data, origin in _receive_queued(packet_socket):
            seen += 1
            counts.add(data, origin)
        for sock in raw_sockets:
            for data, origin in _receive_queued(sock):
                seen += 1
                # Skips the header of IPv4, whose first byte ends with its length in 4-byte words. Bytes 2
                # and 3 of the UDP header are the destination port.
                header = data if ":" in origin[0] else data[4 * (data[0] & 15) :]
                passed[origin[0].partition("%")[0], int.from_bytes(header[2:4], "big")] += 1
    # Reads PACKET_STATISTICS (6) at the level SOL_PACKET (263). Its second 4-byte number counts the packets
    # that did not fit into the buffer.
    overflow = any(packet_socket.getsockopt(263, 6, 8)[4:])
    flows = counts.flows()
    return Capture(
        round(time.monotonic() - start, 2),
        flows[:FLOWS_MAX],
        tuple(
            Passed(*key, n) for key, n in passed.most_common(FLOWS_MAX) if key[1] in counts.ports
        ),
        counts.refusals()[:FLOWS_MAX],
        complete=seen < PACKETS_MAX and max(len(flows), len(passed)) <= FLOWS_MAX and not overflow,
    )


def _split_ip_packet(data: bytes) -> tuple[int, bytes, bytes, bytes]:
    """Returns the protocol, source, target and payload of an IP packet. The protocol is 0 if the payload
    does not begin with four bytes of its own header, as in all fragments but the first."""
    # The first four bits are the IP version. The header of IPv6 has 40 bytes; that of IPv4 at least 20,
    # with the fragment offset in the last 13 bits of bytes 6 and 7.
    if len(data) >= 44 and data[0] >> 4 == 6:
        return data[6], data[8:24], data[24:40], data[40:]
    if len(data) >= 24 and data[0] >> 4 == 4 and not (data[6] & 31 or data[7]):
        payload = data[4 * (data[0] & 15) :]
        return data[9] if len(payload) >= 4 else 0, data[12:16], data[16:20], payload
    return 0, b"", b"", b""


def _format_address(address: bytes) -> str:
    import socket

    return socket.inet_ntop(_address_family(len(address) == 16), address)


class _PacketCounts:
    """Counts the packets that the packet socket sees, by flow, and collects the ICMP errors about them."""

    def __init__(self, peers: set[bytes], ports: list[int]) -> None:
        self.peers, self.ports = peers, ports
        self._refusals: dict[Refusal, list[int]] = {}
        """For each error, how many packets had come from its sender until then."""
        self._packets_by_source: Counter[tuple[str, int]] = Counter()
        """The number of packets so far, by source address and destination port."""
        self._packets: Counter[Flow] = Counter()

    def add(self, data: bytes, origin: Any) -> None:
        interface, _, packet_type, _, mac = origin
        protocol, source, target, payload = _split_ip_packet(data)
        outgoing = packet_type == _OUTGOING
        if packet_type == _OTHER_HOST or not protocol:
            return
        if protocol in (UDP, SCTP):
            ports = int.from_bytes(payload[:2], "big"), int.from_bytes(payload[2:4], "big")
            if ports[1] in self.ports or (target if outgoing else source) in self.peers:
                sender = "" if outgoing else ":".join(f"{byte:02x}" for byte in mac)
                endpoints = _format_address(source), ports[0], _format_address(target), ports[1]
                self._packets[
                    Flow(*endpoints, 0, outgoing, interface, sender, protocol == SCTP)
                ] += 1
                self._packets_by_source[endpoints[0], ports[1]] += 1
            return
        # An ICMP error begins with its type and code, and quotes the refused packet after 8 bytes.
        kind = _ICMP_ERRORS.get((protocol, payload[0]), {}).get(payload[1])
        protocol, _, target, payload = _split_ip_packet(payload[8:])
        port = int.from_bytes(payload[2:4], "big")
        if kind and not outgoing and protocol in (UDP, SCTP) and port in self.ports:
            refusal = Refusal(kind, _format_address(source), _format_address(target), port)
            self._refusals.setdefault(refusal, []).append(
                self._packets_by_source[refusal.sender, port]
            )

    def refusals(self) -> tuple[Refusal, ...]:
        """Returns the ICMP errors, each with whether packets came from its sender both before and after it.
        With that, the rule NET352 distinguishes a port that stays closed from a corosync that is just
        starting or stopping."""
        return tuple(
            refusal._replace(
                sender_was_sending=any(
                    0 < count < self._packets_by_source[refusal.sender, refusal.port]
                    for count in counts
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
