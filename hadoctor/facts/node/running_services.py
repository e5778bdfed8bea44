"""Defines the facts about the clustered services that run on this node according to Pacemaker, and finds
whether clients can reach them."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.logs.failed_actions import STOPPED
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.listeners import Listener
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.firewall.closed_ports import (
    ClosedPort,
    client_packet,
    client_sources,
    closed_port,
)
from hadoctor.model.firewall.evaluate import Undecided, verdict
from hadoctor.model.firewall.ruleset import RuleSet

WEB_PORTS = (80, 443)
FIRST_EPHEMERAL_PORT = 32768
"""A UDP socket with such a port usually waits for replies, and not for clients."""


class RunningService(NamedTuple):
    """What this node itself shows of a resource that Pacemaker considers running here."""

    resource: str
    unit: str = ""
    """Its unit, if the resource is one."""
    unit_state: str = ""
    """The unit's ActiveState, or `auto-restart` while systemd waits to start it again."""
    programs: tuple[str, ...] = ()
    """The process names of the service, of which at least one must be running; empty if unknown."""
    processes: int = 0
    frozen: bool = False
    """Whether all its processes are stopped by a signal."""
    age: float = 0.0
    """Seconds since its oldest process started."""
    is_server: bool = False
    """Whether it listens for clients, according to hadoctor's catalogue of known services."""
    usual_ports: tuple[int, ...] = ()
    """Its ports according to the CIB or the catalogue. Web servers and proxies have none."""
    in_kernel: bool = False
    """Whether it runs in the kernel. No process has its sockets then, so they are found by their ports."""
    replicates: bool = False
    """Whether the service replicates its data between nodes."""
    listeners: tuple[Listener, ...] = ()
    addresses: tuple[str, ...] = ()
    """The floating IPs on this node that are in its group, or colocated with it."""
    logged: tuple[str, ...] = ()
    """If it is down or refuses clients: the log lines that say why."""
    log: str = ""
    """The file or command that the first of these lines comes from."""
    ending: str = ""
    """`stopped` or `crashed`, if the logs show how the service ended."""
    refusal: str = ""
    """Why it refuses clients according to its own answer, as a clause."""
    rejection: str = ""
    """A recent log line with which it has turned one client away."""

    @property
    def why_refusing(self) -> str:
        """Returns a clause that says why it refuses clients although it runs; empty if it does not."""
        if self.is_down or not self.logged:
            return self.refusal
        # The reasons follow the line with the refusal.
        if self.refusal:
            return f"{self.refusal}; it logged {quote_line(self.logged[:2][-1])}"
        return f"it logged {' after '.join(map(quote_line, self.logged[:2]))}"

    @property
    def is_down(self) -> bool:
        has_ended = self.unit_state in ("failed", "inactive", "auto-restart")
        is_settled = self.unit_state in ("", "active")
        return has_ended or (is_settled and bool(self.programs) and not self.processes)

    @property
    def problem(self) -> str:
        """Returns a clause that says how the service is down, with what it has logged; empty if it works."""
        states = {
            "failed": "has failed",
            "inactive": "is inactive",
            "auto-restart": "keeps failing",
        }
        if self.frozen:
            return "its processes are suspended (SIGSTOP)"
        if not self.is_down:
            return ""
        if self.unit_state in states:
            text = f"{self.unit} {states[self.unit_state]}"
        else:
            text = f"no {self.programs[0]} process exists"
        if self.ending == STOPPED:
            return f"{text}; someone stopped it outside the cluster"
        return f"{text}; it logged {quote_line(self.logged[0])}" if self.logged else text

    @property
    def is_front_end(self) -> bool:
        """Returns whether it is a web server or proxy, through which clients reach other services."""
        return self.is_server and (not self.usual_ports or self.usual_ports[0] in WEB_PORTS)

    @property
    def may_be_helper(self) -> bool:
        """Returns whether it is neither a unit nor a known server. Such a resource may only listen for the
        health checks of a load balancer."""
        return not (self.unit or self.is_server)

    @property
    def is_worker(self) -> bool:
        """Returns whether it is a unit that has no clients. All processes of a unit are known."""
        return self.unit_state == "active" and not (self.is_server or self.listeners)

    @property
    def network_sockets(self) -> list[Listener]:
        """Returns the sockets at which it waits for clients on the network."""
        return [
            listener
            for listener in self.listeners
            if listener.protocol == "tcp"
            or (listener.protocol == "udp" and listener.port < FIRST_EPHEMERAL_PORT)
        ]

    def sockets_at(self, address: str) -> list[Listener]:
        # A socket for all IPv6 addresses usually takes IPv4 too.
        bound = {address, f"::ffff:{address}", "::", "" if ":" in address else "0.0.0.0"}
        return [listener for listener in self.network_sockets if listener.address in bound]

    def ports_at(self, address: str, protocol: str = "tcp") -> list[int]:
        """Returns the ports on which it listens at an address, the one for clients first."""
        ports = {item.port for item in self.sockets_at(address) if item.protocol == protocol}
        return sorted(ports, key=lambda port: (port not in (*self.usual_ports, *WEB_PORTS), port))

    @property
    def endpoint(self) -> tuple[IpLiteral, int] | None:
        """Returns the floating IP and the TCP port at which clients reach it, if it has them."""
        address = parse(self.addresses[0]) if self.addresses else None
        if isinstance(address, IpLiteral) and (ports := self.ports_at(self.addresses[0])):
            return address, ports[0]
        return None

    def why_access_unknown(
        self, firewall: Firewall | Unknown, interfaces: Interfaces | Unknown
    ) -> str:
        """Returns why it cannot be told whether a node with this firewall accepts clients at the service's
        endpoint; empty if it can, or if there is no endpoint."""
        if self.endpoint is None:
            return ""
        address, port = self.endpoint
        if isinstance(firewall, Unknown):
            return firewall.why
        near = () if isinstance(interfaces, Unknown) else interfaces.in_network_of(address)
        rules, interface = firewall.rules(), next((own.interface for own in near), "")
        verdicts = (
            verdict(rules, client_packet(source, address, port, interface))
            for source in client_sources(rules, address.family)
        )
        return next((result.why for result in verdicts if isinstance(result, Undecided)), "")


@ignored_when_comparing_snapshots
class RunningServices(NamedTuple):
    """The resources running on this node that are systemd units, are in the catalogue of known services, or
    were seen to listen. The list is empty while the cluster is busy."""

    services: tuple[RunningService, ...] = ()
    all_listeners: tuple[Listener, ...] | None = None
    """The sockets of all programs on the node; None if they are not known."""
    has_ipvs: bool = False
    """Whether the kernel's load balancer passes clients on, for which no socket listens."""

    def closed_ports(
        self, rules: RuleSet, interfaces: Interfaces, peers: Collection[IpLiteral]
    ) -> Iterator[tuple[RunningService, ClosedPort]]:
        """Yields the services that no client could reach through the firewall of a node with these
        interfaces. `peers` are the addresses of the other nodes.

        Ports are often closed on purpose: those of a status page, or of a database behind a web server. So
        a service counts only if its main ports are closed, and it is the one that clients need."""
        if not rules.tables:
            return
        closed = {
            service: _closed_port(service, rules, interfaces, peers) for service in self.services
        }
        for service, port in closed.items():
            is_back_end = not service.is_front_end
            # Whether clients can reach another service at the same floating IP, which may pass requests on.
            has_open_front = any(
                other_port is None
                and not other.may_be_helper
                and any(
                    other.ports_at(address)
                    for address in set(other.addresses) & {*service.addresses}
                )
                and (is_back_end or other.is_front_end)
                for other, other_port in closed.items()
            )
            # Other resources of the cluster may be the only clients of a database, or of a balanced server.
            is_internal = (
                port and port.open_to_peers and (service.usual_ports or not service.addresses)
            )
            if port and not has_open_front and not is_internal:
                yield service, port


def _closed_port(
    service: RunningService, rules: RuleSet, interfaces: Interfaces, peers: Collection[IpLiteral]
) -> ClosedPort | None:
    """Returns the main port of a service if it is closed at all its addresses."""
    targets = list(service.addresses)
    if not targets and (service.is_front_end or service.replicates):
        own = (address.literal for address in interfaces.addresses)
        targets = [str(literal) for literal in own if not (literal.loopback or literal.link_local)]
    names = [interface.name for interface in interfaces.interfaces if interface.name != "lo"][:16]
    results = []
    for target in targets[:8]:
        ports, literal = service.ports_at(target), parse(target)
        if not ports or not isinstance(literal, IpLiteral):
            continue
        near = interfaces.find_address(literal) or next(
            iter(interfaces.in_network_of(literal)), None
        )
        arriving = [near.interface, *names] if near else names
        main = [port for port in ports if port in (*service.usual_ports, *WEB_PORTS)]
        closed = [
            closed_port(rules, literal, port, arriving, peers) for port in (main or ports)[:8]
        ]
        # If none of the ports is a usual one, the service counts as closed as soon as a firewall rule that
        # names the port number blocks its lowest port.
        is_singled_out = not main and closed[0] and closed[0].rule_names_port
        results.append(closed[0] if all(closed) or is_singled_out else None)
    return results[0] if results and all(results) else None
