"""Lists the UDP ports in use, with their processes."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.world import PlainOutput, World
from hadoctor.facts import Unknown
from hadoctor.facts.node.udp_sockets import Sockets, UdpSocket

_SOCKET_PROCESS = re.compile(r'users:\(\("([^"]*)",pid=(\d{1,9})')


def sockets(world: World) -> Sockets | Unknown:
    result = run_checked(best_effort(world), "ss", "-H", "-a", "-u", "-n", "-p", required_text=":")
    if not isinstance(result, Unknown):
        return Sockets(tuple(read_ss(result.out, all_protocols=isinstance(result, PlainOutput))))
    # The fallback does not show the interfaces that sockets are bound to.
    return world.measure(Sockets)


def read_ss(output: str, *, all_protocols: bool = False) -> Iterator[UdpSocket]:
    """Yields the UDP sockets in the output of ss.

    The columns are state, two queues, local address, peer and process. With `all_protocols`, as in
    support bundles, the protocol comes before them. An address can be 10.0.0.1%eth0:5405.
    """
    for line in output.splitlines():
        if all_protocols and not line.startswith("udp "):
            continue
        words = line.split()[1:] if all_protocols else line.split()
        if len(words) < 5:
            continue
        address, _, port = words[3].rpartition(":")
        address, _, interface = address.strip("[]").partition("%")
        process = _SOCKET_PROCESS.search(line)
        if port.isdecimal() and len(port) < 6:
            yield UdpSocket(
                "0.0.0.0" if address == "*" else address,
                int(port),
                interface.rstrip("]"),
                process[1] if process else "",
                int(process[2]) if process else 0,
            )
