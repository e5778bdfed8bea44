"""UDP ports in use, with their processes."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.sockets import Sockets, UdpSocket
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

_USER = re.compile(r'users:\(\("([^"]*)",pid=(\d{1,9})')


def sockets(world: World) -> Sockets | Unknown:
    ran = ask(optional(world), "ss", "-H", "-a", "-u", "-n", "-p", having=":")
    if not isinstance(ran, Unknown):
        return Sockets(tuple(read_ss(ran.out)))
    # This source does not show the interfaces that sockets are bound to.
    return world.measure(Sockets)


def read_ss(said: str) -> Iterator[UdpSocket]:
    """Columns: state, queues, local address, peer, process. An address can be 10.0.0.1%eth0:5405."""
    for line in said.splitlines():
        words = line.split()
        if len(words) < 5:
            continue
        address, _, port = words[3].rpartition(":")
        address, _, interface = address.strip("[]").partition("%")
        user = _USER.search(line)
        if port.isdecimal() and len(port) < 6:
            yield UdpSocket(
                "0.0.0.0" if address == "*" else address,
                int(port),
                interface.rstrip("]"),
                user[1] if user else "",
                int(user[2]) if user else 0,
            )


READS = ("ss -H -a -u -n -p",)
PROBES = (Probe(Sockets, "sockets", sockets, in_bundle=True),)
