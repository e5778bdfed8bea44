"""Sends the test packets of `World.send`. Also runs on remote nodes, under Python 3.6.

The ARP requests are probes (RFC 5227): they have no sender address, so neither they nor their answers change
any host's neighbour table. IPv6 has no such request.
"""

from __future__ import annotations

import socket
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, suppress

from hadoctor.collect.probe.icmp import EchoSocket, measure_path
from hadoctor.collect.probe.world import PacketReplies
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.pings import ArpAnswer, Ping

SEND_TIMEOUT = 2.5
"""Seconds for all pings and ARP probes together."""
ARP_PROBES = 3
ARP_GAP = 0.08
"""Seconds to wait after each round of ARP probes."""
_ARP_ETHERTYPE = 0x0806
_ARP_REQUEST, _ARP_REPLY = (b"\0\1\x08\0\6\4\0" + kind for kind in (b"\1", b"\2"))
"""The first eight bytes of an ARP packet: Ethernet, IPv4, their address lengths 6 and 4, and the
operation."""


def send(
    paths: Sequence[tuple[int, str, str, int]], addresses: Sequence[tuple[str, str]]
) -> PacketReplies | Unknown:
    """Sends pings on all paths in parallel, and ARP probes for the addresses. See `World.send`."""
    deadline = time.monotonic() + SEND_TIMEOUT
    results: dict[int, Ping] = {}

    def work(number: int, echo: EchoSocket, path: Ping) -> None:
        results[number] = measure_path(echo, path)

    with ExitStack() as stack:
        threads = []
        for number, (link, source, peer, size) in enumerate(paths):
            try:
                echo = stack.enter_context(closing(EchoSocket(source, peer, deadline)))
            except PermissionError:
                if not _may_ping():
                    return Unknown("sending pings needs root", Missing.NO_PERMISSION)
            except OSError:
                continue  # There is no route. The fact `Routes` reports that.
            else:
                arguments = number, echo, Ping(link, peer, size, answered=False)
                threads.append(threading.Thread(target=work, args=arguments, daemon=True))
        arp_sockets = _open_arp_sockets(stack, {interface for interface, _ in addresses})
        asked = [
            (interface, address) for interface, address in addresses if interface in arp_sockets
        ]
        for thread in threads:
            thread.start()
        for _ in range(ARP_PROBES if asked else 0):
            for interface, address in asked:
                _send_arp_probe(arp_sockets[interface], address)
            # Nothing tells when the last host has answered, so each probe gets a fixed time.
            time.sleep(ARP_GAP)
        for thread in threads:
            thread.join()
        heard = {
            answer
            for name, sock in arp_sockets.items()
            for answer in _receive_arp_answers(name, sock)
        }
    return PacketReplies(
        tuple(results[number] for number in sorted(results)),
        tuple(sorted(answer for answer in heard if (answer.interface, answer.address) in asked)),
        tuple(sorted(arp_sockets)),
    )


def _may_ping() -> bool:
    """Returns whether this user may open an ICMP socket. A PermissionError alone does not tell, as a route
    of type prohibit causes one, too."""
    for kind in (socket.SOCK_RAW, socket.SOCK_DGRAM):
        with suppress(OSError), socket.socket(socket.AF_INET, kind, socket.IPPROTO_ICMP):
            return True
    return False


def _open_arp_sockets(stack: ExitStack, interfaces: set[str]) -> dict[str, socket.socket]:
    """Returns a socket for ARP on each interface where one can be opened. That needs root."""
    sockets = {}
    for name in interfaces:
        with suppress(OSError):
            sock = stack.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 0))
            sock.bind((name, _ARP_ETHERTYPE))
            sock.setblocking(False)
            sockets[name] = sock
    return sockets


def _send_arp_probe(sock: socket.socket, address: str) -> None:
    with suppress(OSError):
        name, *_, mac = sock.getsockname()
        # The ten zero bytes are the sender's IP address and the target's hardware address.
        packet = _ARP_REQUEST + mac + bytes(10) + socket.inet_aton(address)
        sock.sendto(packet, (name, _ARP_ETHERTYPE, 0, 0, b"\xff" * 6))


def _receive_arp_answers(interface: str, sock: socket.socket) -> Iterator[ArpAnswer]:
    with suppress(OSError):
        # The loop is limited, as the network may be flooded.
        for _ in range(10_000):
            data = sock.recv(64)
            # The sender's hardware address and IP address follow the eight fixed bytes.
            if len(data) >= 28 and data.startswith(_ARP_REPLY):
                mac = ":".join(f"{byte:02x}" for byte in data[8:14])
                yield ArpAnswer(socket.inet_ntoa(data[14:18]), interface, mac)
