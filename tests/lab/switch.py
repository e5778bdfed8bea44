"""The network between the nodes, and faults in it, whose cause no node can see."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

from . import places, relay
from .inside import DROP, CommandError, LabError, Result, run
from .network import port
from .plan import Plan

# All faults are rules in one table, so that they can be removed together.
TABLE = "bridge faults"
CHAIN = f"add table {TABLE}\nadd chain {TABLE} path {{ type filter hook forward priority 0; }}\n"
LOGINS = "bridge logins"
SSH_COUNTER = f"""table {LOGINS} {{
    chain ssh {{ type filter hook forward priority -1; tcp dport 22 tcp flags == syn counter; }}
}}
"""


class Switch:
    """The network namespace with the bridges; a node's port on a link has a name like "n1e0"."""

    def __init__(self, cluster: str, plan: Plan) -> None:
        self._cluster = cluster
        self._plan = plan

    def enter(self) -> list[str]:
        """The prefix that makes a command run in the switch."""
        pid = places.state(self._cluster).get("pid")
        if pid is None:
            raise LabError(f"cluster {self._cluster!r} does not run")
        return [*DROP, "nsenter", "-t", str(pid), "--net"]

    def run(self, *argv: str, timeout: float = 10, check: bool = False, stdin: str = "") -> Result:
        """Run a program of the machine in this network namespace (with the machine's files)."""
        result = run(self.enter(), argv, timeout=timeout, stdin=stdin)
        if check and result.code != 0:
            raise CommandError("switch", argv, result)
        return result

    def drop(self, match: str) -> None:
        """Drop the packets that an nft expression matches, e.g. `iifname "n1e0" udp dport 5405`."""
        rules = f"{CHAIN}add rule {TABLE} path {match} drop\n"
        self.run("nft", "-f", "-", stdin=rules, check=True)

    def ssh_connections(self) -> int:
        """The number of attempts to connect to ssh on another computer, since the first call."""
        if self.run("nft", "list", "table", LOGINS).code:
            self.run("nft", "-f", "-", stdin=SSH_COUNTER, check=True)
        listed = self.run("nft", "list", "table", LOGINS, check=True).out
        return int(listed.partition("packets ")[2].split()[0])

    def loss(self, percent: int, link: int = 0) -> None:
        """Lose this share of all packets on a link."""
        self.drop(f"{self._on(link)} meta protocol != arp numgen random mod 100 < {percent}")

    def black_hole(self, longest: int, link: int = 0) -> None:
        """Silently lose packets longer than this many bytes."""
        self.drop(f"{self._on(link)} meta length > {longest}")

    def no_multicast(self, link: int = 0) -> None:
        """Lose multicast, like a switch with snooping but without a querier."""
        self.drop(f"{self._on(link)} ip daddr 224.0.0.0/4")
        self.drop(f"{self._on(link)} ip6 daddr ff00::/8 icmpv6 type != nd-neighbor-solicit")

    def one_way(self, source: str, target: str, link: int = 0) -> None:
        """Lose all packets from one node to another; the other direction still works."""
        self.drop(f'iifname "{port(source, link)}" oifname "{port(target, link)}"')

    def cut(self, node: str, link: int = 0) -> None:
        """Lose all of a node's packets on a link; its interface stays up."""
        self.drop(f'iifname "{port(node, link)}"')
        self.drop(f'oifname "{port(node, link)}"')

    def unplug(self, node: str, link: int = 0) -> None:
        """Unplug a cable: the node sees that its interface has no carrier."""
        self.run("ip", "link", "set", port(node, link), "down", check=True)

    @contextmanager
    def delay(self, node: str, milliseconds: float, link: int = 0) -> Iterator[None]:
        """Delay a node's packets, in both directions."""
        words = (port(node, link), f"br{link}", str(milliseconds))
        command = [*self.enter(), sys.executable, relay.__file__, *words]
        with subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        ) as process:
            assert process.stdin is not None
            assert process.stdout is not None
            if process.stdout.readline() != "ready\n":
                raise LabError("the relay does not run")
            try:
                yield
            finally:
                process.stdin.close()
                process.wait(10)

    def heal(self) -> None:
        """Remove all faults of the network, and plug the cables back in."""
        self.run("nft", "-f", "-", stdin=f"add table {TABLE}\ndelete table {TABLE}\n", check=True)
        for name in self._plan.names:
            for link in range(self._plan.links):
                self.run("ip", "link", "set", port(name, link), "up")

    def _on(self, link: int) -> str:
        # Not by the name of the bridge, because many kernels cannot match that.
        ports = ", ".join(f'"{port(name, link)}"' for name in self._plan.names)
        return f"iifname {{ {ports} }}"
