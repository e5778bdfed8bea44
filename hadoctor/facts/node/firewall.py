"""Defines the facts about the firewall rules of a node, now and after a reboot, and about the services
that load them."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import (
    AT_BOOT,
    NOT_COMPARED,
    Field,
    Nature,
    SymptomTopic,
    compared,
    never_compared,
)
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.logs.events import quote_line
from hadoctor.facts.logs.failures import STOPPED
from hadoctor.facts.node.identity import Identity, LocalNodeFinder, preferred_address
from hadoctor.facts.node.network import Names, Routes
from hadoctor.facts.node.traffic import Listener
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall import iptables, nft
from hadoctor.model.firewall.evaluate import Undecided, verdict
from hadoctor.model.firewall.managers import Zone
from hadoctor.model.firewall.obstacles import ClosedPort, client_packet, client_sources, closed_port
from hadoctor.model.firewall.packets import Host
from hadoctor.model.firewall.ruleset import RuleSet, Verb, combine_rulesets


def _comparable_rules(firewall: Firewall) -> tuple[str, ...] | None:
    """Returns the rules and drop policies as texts to compare; None if some rules may be missing."""
    ruleset = firewall.rules()
    if ruleset.why_incomplete:
        return None
    chains = ((table, chain) for table in ruleset.tables for chain in table.chains.values())
    closed = (
        f"'policy drop' in {table.label} {chain.name}"
        for table, chain in chains
        if chain.policy is Verb.DROP
    )
    return (*closed, *(f"'{rule.text}' in {rule.place}" for rule in ruleset.rules))


@compared(
    topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES,
    other_fields=NOT_COMPARED,
    rules=Field("firewall rule {}", convert=_comparable_rules, moves_with_resources=True),
)
@stored_as(why_unreadable="blind")
class Firewall(NamedTuple):
    """The output of each tool; empty if a tool has no rules."""

    nft: str = ""
    """`nft -j list ruleset`"""
    iptables: str = ""
    """`iptables-save`"""
    ip6tables: str = ""
    legacy: str = ""
    """`iptables-legacy-save`: rules that neither nft nor the other iptables shows."""
    legacy6: str = ""
    why_unreadable: tuple[str, ...] = ()
    """Why some rules cannot be read; then no packet is certain to pass."""

    def rules(self) -> RuleSet:
        """Parses the output of all tools, and returns the rules as one set."""
        return combine_rulesets(
            nft.read(self.nft),
            iptables.read(self.iptables, 4),
            iptables.read(self.ip6tables, 6),
            iptables.read(self.legacy, 4),
            iptables.read(self.legacy6, 6),
            RuleSet(why_unreadable=self.why_unreadable),
        )


@compared(
    "firewall at boot",
    SymptomTopic.NONE,
    files="file {}",
    firewall=Field(nature=Nature.NODE_SPECIFIC),
)
class BootFirewall(NamedTuple):
    """The firewall rules after the next reboot. The fact is Unknown if they cannot be determined, e.g.
    because a tool generates its rules when it starts."""

    unit: str
    """The service that loads them: nftables, netfilter-persistent, iptables or ip6tables."""
    files: tuple[str, ...]
    """The files that it loads."""
    firewall: Firewall
    """The rules as the tools would show them after the reboot."""


@compared(
    "unit {name}",
    starts_at_boot=AT_BOOT,
    conflicts=NOT_COMPARED,
    flushes_ruleset="deletes all rules",
)
@stored_as(starts_at_boot="boots", flushes_ruleset="flushes")
class FirewallUnit(NamedTuple):
    """An installed service that loads rules."""

    name: str
    """ufw, firewalld, nftables, netfilter-persistent, iptables or ip6tables."""
    active: bool
    """Whether systemd reports it as active. ufw also needs ENABLED in ufw.conf, without which its service
    does nothing."""
    starts_at_boot: bool | None
    """Whether it loads rules at boot; None if unknown (static, generated …)."""
    conflicts: tuple[str, ...] = ()
    """The units that systemd never runs together with it, e.g. `nftables.service`."""
    flushes_ruleset: bool = False
    """nftables: its file begins by deleting all rules, including those of other programs."""
    failed: bool = False
    """Whether the unit is in the state `failed`."""


@compared(
    topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES,
    zones="active firewalld zone {}",
    runtime="firewalld",
    permanent=Field("firewalld at boot", topic=SymptomTopic.NONE),
)
class FirewallUnits(NamedTuple):
    """The services that load firewall rules, now and at boot."""

    units: tuple[FirewallUnit, ...] = ()
    zones: tuple[str, ...] = ()
    """firewalld: the zones with an interface or source."""
    runtime: tuple[Zone, ...] = ()
    """firewalld: the runtime configuration of all zones, `firewall-cmd --list-all-zones`."""
    permanent: tuple[Zone, ...] = ()
    """firewalld: their permanent configuration, `firewall-cmd --permanent --list-all-zones`."""


class FirewallContext(NamedTuple):
    """What is needed to trace the cluster's packets through this node's firewall: its rules, and the
    addresses of the host."""

    rules: RuleSet
    host: Host | Unknown
    """Unknown if corosync uses an address or name here that cannot be matched to this node."""

    @staticmethod
    def derived(facts: Facts) -> FirewallContext | Unknown:
        """Computes the fact once for all rules, because it takes a while to parse a large rule set."""
        corosync, firewall = facts.get(Corosync), facts.get(Firewall)
        interfaces, identity = facts.get(Interfaces), facts.get(Identity)
        names = facts.get(Names)
        if isinstance(corosync, Unknown):
            return corosync
        if isinstance(firewall, Unknown):
            return firewall
        if isinstance(interfaces, Unknown):
            return interfaces
        if isinstance(identity, Unknown):
            return identity
        if isinstance(names, Unknown):
            return names
        host = cluster_host(corosync, interfaces, identity, names, facts.get(Routes))
        return FirewallContext(firewall.rules(), host)


def cluster_host(
    corosync: Corosync,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    routes: Routes | Unknown,
) -> Host | Unknown:
    """Returns this host as the firewall model needs it: its node, its addresses, the resolved names and the
    interface to each peer."""
    lookup = LocalNodeFinder(interfaces, identity, names)
    node = lookup.node(corosync)
    if node is None:
        return Unknown("which node this is")
    if isinstance(node, Unknown):
        return node
    resolved = {}
    for name in _nodelist_names(corosync):
        literals = lookup.resolved(name.text)
        chosen = (
            None
            if isinstance(literals, Unknown)
            else preferred_address(literals, corosync.families)
        )
        if chosen is not None:
            resolved[name.text] = chosen
    server = corosync.text("quorum.device.net.host") or ""
    server_addresses = lookup.resolved(server) if isinstance(parse(server), HostName) else ()
    if not isinstance(server_addresses, Unknown) and server_addresses:
        # corosync-qdevice uses the first address of any family.
        resolved.setdefault(server, server_addresses[0])
    return Host(
        node,
        {address.literal: address.interface for address in interfaces.addresses},
        resolved,
        {} if isinstance(routes, Unknown) else dict(_peer_interfaces(routes)),
    )


def unresolved_names(corosync: Corosync, host: Host) -> tuple[str, ...]:
    """Returns the names in the nodelist whose addresses are unknown. Packets to them are not checked."""
    return tuple(
        dict.fromkeys(
            name.text for name in _nodelist_names(corosync) if name.text not in host.names
        )
    )


def nodelist_addresses(
    corosync: Corosync, names: Mapping[str, IpLiteral] | None = None
) -> set[IpLiteral]:
    """Returns the addresses of all nodes. `names` are the resolved names of the nodelist."""
    members = (member.address for link in corosync.links for member in link.members)
    return {address for address in members if isinstance(address, IpLiteral)} | {
        *(names or {}).values()
    }


def _nodelist_names(corosync: Corosync) -> Iterator[HostName]:
    for link in corosync.links:
        for member in link.members:
            if isinstance(member.address, HostName):
                yield member.address


def _peer_interfaces(routes: Routes) -> Iterator[tuple[tuple[IpLiteral, IpLiteral], str]]:
    """Yields each pair of this node's and a peer's address, with the interface that leads to the peer."""
    for route in routes.routes:
        local, peer = parse(route.source), parse(route.peer)
        if route.interface and isinstance(local, IpLiteral) and isinstance(peer, IpLiteral):
            yield (local, peer), route.interface


WEB_PORTS = (80, 443)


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

    def ports_at(self, address: str, protocol: str = "tcp") -> list[int]:
        """Returns the ports on which it listens at an address, the one for clients first."""
        # A socket for all IPv6 addresses usually takes IPv4 too.
        bound = {address, f"::ffff:{address}", "::", "" if ":" in address else "0.0.0.0"}
        ports = {
            listener.port
            for listener in self.listeners
            if listener.protocol == protocol and listener.address in bound
        }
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


@never_compared
class RunningServices(NamedTuple):
    """The resources running on this node that are systemd units, or are in the catalogue of known services.
    The list is empty while the cluster is busy."""

    services: tuple[RunningService, ...] = ()
    all_listeners: tuple[Listener, ...] | None = None
    """The sockets of all programs on the node; None if they are not known."""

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
