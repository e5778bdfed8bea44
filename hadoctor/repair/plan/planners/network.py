"""Procedures for interfaces, routes and ports. A remote user who changes them can lose the connection."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import instruction, joined, sh
from hadoctor.defect import NotInNodelist, WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import HostAddress, Interface, Interfaces
from hadoctor.facts.node.routing import Route
from hadoctor.facts.node.udp_sockets import UdpSocket
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.script import run_local, script
from hadoctor.repair.work.actions import CONF, Execute, Expect
from hadoctor.repair.work.procedure import ProcedurePart, Script, stopping_corosync

_CONSOLE_ONLY = "a mistake can cut your connection: work at the console"
_CHECK_LINKS = sh("corosync-cfgtool -s    # all links must be connected")


@repairs("NET012")
def restore_link_address(context: Context, cluster: ClusterContext) -> Repairs:
    for reported in context.findings:
        data = reported.finding.data
        if isinstance(data, Interface):
            device = data.name
            link = ("ip", "link", "set", "dev", device)
            yield context.procedure(
                f"bring up {data.name}",
                "it may be down on purpose",
                sh("ip -s link show {}", device),
                "It is up but has no carrier: check the cable and the switch port."
                if data.up
                else run_local(cluster, (*link, "up"), (*link, "down")),
                "Then make sure that it also comes up at boot.",
                _CHECK_LINKS,
                cures=(reported,),
            )
        elif not isinstance(data, WrongHosts):
            yield context.procedure(
                f"make the addresses of this host and {CONF} match",
                _CONSOLE_ONLY,
                "Which of them is right?",
                sh("ip -brief address"),
                sh("grep -e ring._addr -e name: {}", CONF),
                sh("hostname --ip-address"),
                stopping_corosync(
                    f"If the host is right, correct {cluster.conf_hint}, then restart corosync."
                ),
                "If the file is right, set the address in the network configuration of this host.",
                cures=(reported,),
            )


@repairs("NET017")
def make_addresses_static(context: Context) -> Repairs:
    for local, cures in context.by_data(HostAddress):
        device = local.interface
        address = f"{local.literal}/{local.prefix_length}"
        yield context.procedure(
            f"make {local.literal} on {local.interface} a fixed address",
            _CONSOLE_ONLY,
            "Either reserve it for this interface on the DHCP server:",
            sh("ip link show {}    # shows the MAC address", device),
            instruction(
                "or set it manually, with gateway and name servers. For example with NetworkManager",
                sh(
                    "nmcli connection modify CONNECTION ipv4.method manual ipv4.addresses {}",
                    address,
                ),
                sh("nmcli device reapply -- {}", device),
            ),
            "Then exclude it from the range of the DHCP server.",
            cures=cures,
        )


@repairs("NET019")
def correct_routes(
    context: Context, interfaces: Interfaces | Unknown, cluster: ClusterContext
) -> Repairs:
    for route, cures in context.by_data(Route):
        local = (
            None
            if isinstance(interfaces, Unknown)
            else interfaces.find_address(parse(route.source))
        )
        yield context.procedure(
            f"route packets to {route.peer} over link {route.link}",
            _CONSOLE_ONLY,
            *_route_lines(route, local),
            *_delete_host_route(route, cluster),
            sh(
                "ip route get {} from {}    # must show the right interface",
                route.peer,
                route.source,
            ),
            "Make the same change in the network configuration of this host.",
            _CHECK_LINKS,
            cures=cures,
        )


def _route_lines(route: Route, local: HostAddress | None) -> Iterator[str]:
    ipv6 = ":" in route.peer
    ip = sh("ip -6") if ipv6 else sh("ip")
    yield sh("{} -brief address", ip)
    yield sh("{} route show table all", ip)
    if route.forbidden:  # by a route or rule such as blackhole
        yield sh("{} rule", ip)
        yield instruction(
            "Delete the route or rule of type blackhole, prohibit or unreachable that applies",
            sh("{} route del ROUTE", ip),
            sh("{} rule del priority NUMBER", ip),
        )
    elif route.why_unreachable:  # there is no route
        if local is None:
            yield "The interface of the link must be up, with its address and the right netmask."
        else:
            device = local.interface
            yield f"If /{local.prefix_length} is wrong, use the prefix length of the other nodes:"
            remove = sh("ip address del {}/{} dev {}", route.source, local.prefix_length, device)
            add = sh("ip address add {}/LENGTH dev {}", route.source, device)
            # IPv4 allows it twice, so add it first and stay reachable. IPv6 does not.
            yield instruction("", joined(" && ", (remove, add) if ipv6 else (add, remove)))
        via_router = sh("{} route add {} via GATEWAY", ip, route.peer)
        yield instruction("", via_router, condition="If there is a router in between")
    else:
        yield instruction(
            f"The network of {route.interface} overlaps with that of the link. Change one of them, or"
            " delete the wrong route",
            sh("{} route del NETWORK dev {}", ip, route.interface),
        )


def _delete_host_route(route: Route, cluster: ClusterContext) -> Iterator[ProcedurePart]:
    """Yields the deletion of a route for the peer's address alone, which affects no other traffic."""
    if not route.forbidden and (route.why_unreachable or route.gateway):
        return
    nodes = (cluster.local,)
    words = ("blackhole", route.peer) if route.forbidden else (route.peer, "dev", route.interface)
    family = "-6" if ":" in route.peer else "-4"
    exists = Expect(nodes, ("ip", family, "route", "show", route.peer), " ".join(words))
    delete = Execute(nodes, ("ip", "route", "del", *words), ("ip", "route", "replace", *words))
    yield "If it is a route for this address alone:"
    yield script(cluster, exists, delete).after_human_check()


@repairs("NET024")
def delete_static_neighbours(context: Context, cluster: ClusterContext) -> Repairs:
    for route, cures in context.by_data(Route):
        hop = route.gateway or route.peer
        entry = (hop, "dev", route.interface)
        restore = ("ip", "neigh", "replace", *entry, "lladdr", route.mac, "nud", "permanent")
        yield context.procedure(
            f"let the kernel find the hardware address of {hop}",
            "somebody has set it manually",
            run_local(cluster, ("ip", "neigh", "del", *entry), restore),
            _CHECK_LINKS,
            cures=cures,
        )


@repairs("NET100")
def enable_arp(context: Context, cluster: ClusterContext) -> Repairs:
    for interface, cures in context.with_data(Interface):
        if "NOARP" in interface.flags:
            switch = ("ip", "link", "set", "dev", interface.name, "arp")
            yield context.procedure(
                f"switch ARP on for {interface.name}",
                "it may be off on purpose",
                run_local(cluster, (*switch, "on"), (*switch, "off")),
                _CHECK_LINKS,
                cures=cures,
            )


@repairs("NET020")
def free_port(context: Context, cluster: ClusterContext) -> Repairs:
    for socket, cures in context.by_data(UdpSocket):
        yield context.procedure(
            f"free udp port {socket.port} for corosync",
            f"hadoctor cannot know whether '{socket.process}' is needed",
            sh("systemctl status -- {}    # shows its service", socket.pid),
            "Configure another port for it, or stop it if nobody needs it.",
            sh("ss -a -u -n -p {}    # must show nothing or corosync", f"sport = :{socket.port}"),
            instruction("Then, if corosync is not running", cluster.start),
            cures=cures,
        )


@repairs("NET021")
def remove_duplicate_address(
    context: Context, corosync: Corosync, interfaces: Interfaces, cluster: ClusterContext
) -> Repairs:
    for reported in context.findings:
        text = reported.finding.at.text.strip()
        literal = parse(text)
        local = interfaces.find_address(literal)
        if local is not None:
            device = local.interface
            yield context.procedure(
                f"find out which host {text} belongs to",
                "you may be connected through this address",
                sh("ip address show {}", device),
                sh("arping -D -c 3 -I {} -- {}    # does another host answer?", device, text),
                "If it belongs to the other node, remove it here and from the network configuration:",
                _remove_address(local, corosync, cluster),
                cures=(reported,),
            )._replace(job_title=f"remove {text} from {cluster.local}, as another node has it")


def _remove_address(local: HostAddress, corosync: Corosync, cluster: ClusterContext) -> Script:
    """Returns the script that removes an address. hadoctor runs it only if the right node has it too."""
    text = str(local.literal)
    owners = tuple(
        node.label
        for node in corosync.nodes
        if node.label != cluster.local
        and any(parse(entry.text) == local.literal for entry in node.addresses.values())
    )
    address = (f"{text}/{local.prefix_length}", "dev", local.interface)
    remove = Execute(
        (cluster.local,), ("ip", "address", "del", *address), ("ip", "address", "replace", *address)
    )
    if not owners:
        return script(cluster, remove).for_human_only()
    check = Expect(owners, ("ip", "-oneline", "address", "show", "to", text), f"{text}/")
    return script(cluster, check, remove).after_human_check()


@repairs("NET005")
def match_nodelist(
    context: Context, corosync: Corosync, interfaces: Interfaces | Unknown, cluster: ClusterContext
) -> Repairs:
    addresses = () if isinstance(interfaces, Unknown) else interfaces.addresses
    host_ips = [local.literal for local in addresses if not local.literal.loopback]
    if all(isinstance(reported.finding.data, NotInNodelist) for reported in context.findings):
        yield context.procedure(
            "make this host match an entry in the nodelist",
            "hadoctor cannot know which node this host should be",
            sh("hostname"),
            sh("ip -brief address"),
            sh("grep -e name: -e ring._addr {}", CONF),
            f"Addresses of this host: {', '.join(map(str, host_ips[:8])) or 'none'}",
            f"If the host has the wrong name or address, correct the host, not {CONF}.",
            *(
                [
                    instruction(
                        "add it with", sh("pvecm add ADDRESS"), condition="If this is a new node"
                    )
                ]
                if cluster.proxmox
                else [
                    f"If {CONF} is outdated or from another cluster, copy it from a cluster member.",
                    instruction(
                        "add it there on all nodes. Then, on one",
                        sh("corosync-cfgtool -R"),
                        condition="If this is a new node",
                    ),
                ]
            ),
            instruction("When they match", cluster.start),
        )
