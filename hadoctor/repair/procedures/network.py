"""Procedures for interfaces, routes and ports. A remote user who changes them can lose the connection."""

from collections.abc import Iterator

from hadoctor.defect import Strange, WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interface, Interfaces, Local
from hadoctor.facts.node.routes import Route
from hadoctor.facts.node.sockets import UdpSocket
from hadoctor.model.address import Literal, parse
from hadoctor.model.corosync import Corosync
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.new_conf import PATH, quoted
from hadoctor.repair.procedures.site import Site

_AFAR = "a mistake can cut your connection: work at the console"
_LOOK = "$ corosync-cfgtool -s    # all links must be connected"


@repairs("NET012")
def address_of_a_link(context: Context, site: Site) -> Repairs:
    for one in context.found:
        interface = one.finding.data
        if isinstance(interface, Interface):
            (device,) = quoted([interface.name])
            yield context.procedure(
                f"bring up {interface.name}",
                "it may be down on purpose",
                f"$ ip -s link show {device}",
                "It is up but has no carrier: check the cable and the switch port."
                if interface.up
                else f"$ ip link set {device} up",
                "Then make sure that it also comes up at boot.",
                _LOOK,
                cures=(one,),
            )
        elif not isinstance(interface, WrongHosts):
            yield context.procedure(
                f"make the addresses of this host and {PATH} match",
                _AFAR,
                "Which of them is right?",
                "$ ip -brief address",
                f"$ grep -e ring._addr -e name: {PATH}",
                "$ getent hosts $(uname -n)",
                f"If the host is right, correct {site.edited}, then restart corosync.",
                "If the file is right, set the address in the network configuration of this host.",
                cures=(one,),
            )


@repairs("NET017")
def leased_addresses(context: Context) -> Repairs:
    for local, cures in context.by_data():
        if isinstance(local, Local):
            (device,) = quoted([local.interface])
            address = f"{local.literal}/{local.length}"
            yield context.procedure(
                f"make {local.literal} on {local.interface} a fixed address",
                _AFAR,
                "Either reserve it for this interface on the DHCP server:",
                f"$ ip link show {device}    # shows the MAC address",
                "or set it by hand, with gateway and name servers. For example with NetworkManager:",
                f"  nmcli connection modify CONNECTION ipv4.method manual ipv4.addresses {address}",
                f"  nmcli device reapply {device}",
                "Then exclude it from the range of the DHCP server.",
                cures=cures,
            )


@repairs("NET019")
def routes_to_peers(context: Context, interfaces: Interfaces | Unknown) -> Repairs:
    for route, cures in context.by_data():
        if isinstance(route, Route):
            local = None if isinstance(interfaces, Unknown) else interfaces.own(parse(route.own))
            yield context.procedure(
                f"route packets to {route.peer} over link {route.link}",
                _AFAR,
                *_route(route, local),
                f"$ ip route get {route.peer} from {route.own}    # must show the right interface",
                "Make the same change in the network configuration of this host.",
                _LOOK,
                cures=cures,
            )


def _route(route: Route, local: Local | None) -> Iterator[str]:
    six = "-6 " if ":" in route.peer else ""
    yield f"$ ip {six}-brief address"
    yield f"$ ip {six}route show table all"
    if route.forbidden:
        yield f"$ ip {six}rule"
        yield "Delete the route or rule of type blackhole, prohibit or unreachable that applies:"
        yield f"  ip {six}route del ROUTE"
        yield f"  ip {six}rule del priority NUMBER"
    elif route.why:
        if local is None:
            yield "The interface of the link must be up, with its address and the right netmask."
        else:
            (device,) = quoted([local.interface])
            yield f"If /{local.length} is wrong, use the prefix length of the other nodes:"
            remove = f"ip address del {route.own}/{local.length} dev {device}"
            add = f"ip address add {route.own}/LENGTH dev {device}"
            # With IPv4 the address never has to be missing; IPv6 refuses to have it twice.
            yield f"  {remove} && {add}" if six else f"  {add} && {remove}"
        yield f"If there is a router in between: ip {six}route add {route.peer} via GATEWAY"
    else:
        (device,) = quoted([route.interface])
        yield (
            f"The network of {route.interface} overlaps with that of the link. Change one of them, or"
            " delete the wrong route:"
        )
        yield f"  ip {six}route del NETWORK dev {device}"


@repairs("NET020")
def port_of_another(context: Context, site: Site) -> Repairs:
    for socket, cures in context.by_data():
        if isinstance(socket, UdpSocket):
            yield context.procedure(
                f"free udp port {socket.port} for corosync",
                f"hadoctor cannot know whether '{socket.process}' is needed",
                f"$ systemctl status {socket.pid}    # shows its service",
                "Configure another port for it, or stop it if nobody needs it.",
                f"$ ss -a -u -n -p 'sport = :{socket.port}'    # must show nothing or corosync",
                "Then, if corosync does not run:",
                f"  {site.start}",
                cures=cures,
            )


@repairs("NET021")
def address_of_another_node(
    context: Context, corosync: Corosync, interfaces: Interfaces
) -> Repairs:
    for one in context.found:
        text = one.finding.at.text.strip()
        literal = parse(text)
        local = interfaces.own(literal)
        if local is not None:
            (device,) = quoted([local.interface])
            yield context.procedure(
                f"find out which host {text} belongs to",
                "you may be connected through this address",
                f"$ ip address show {device}",
                f"$ arping -D -c 3 -I {device} {text}    # does another host answer?",
                "If it belongs to the other node, remove it here and from the network configuration:",
                f"  ip address del {local.literal}/{local.length} dev {device}",
                cures=(one,),
            )


@repairs("NET005")
def not_in_the_nodelist(
    context: Context, corosync: Corosync, interfaces: Interfaces | Unknown, site: Site
) -> Repairs:
    addresses = [] if isinstance(interfaces, Unknown) else interfaces.addresses
    own = [
        a.literal for a in addresses if isinstance(a.literal, Literal) and not a.literal.loopback
    ]
    if all(isinstance(one.finding.data, Strange) for one in context.found):
        yield context.procedure(
            "make this host match an entry in the nodelist",
            "hadoctor cannot know which node this host should be",
            "$ hostname",
            "$ ip -brief address",
            f"$ grep -e name: -e ring._addr {PATH}",
            f"Addresses of this host: {', '.join(map(str, own[:8])) or 'none'}",
            f"If the host has the wrong name or address, correct the host, not {PATH}.",
            *(
                ["If this is a new node, add it with: pvecm add ADDRESS"]
                if site.proxmox
                else [
                    f"If {PATH} is outdated or from another cluster, copy it from a cluster member.",
                    "If this is a new node, add it there on all nodes. Then, on one: corosync-cfgtool -R",
                ]
            ),
            "When they match:",
            f"  {site.start}",
        )
