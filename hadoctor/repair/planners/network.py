"""Repairs of the hosts file, and procedures for interfaces, routes and ports."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.command import joined, sh
from hadoctor.defect import Strange, WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.hosts import Hosts
from hadoctor.facts.interfaces import Interface, Interfaces, Local
from hadoctor.facts.node.addresses import Addresses, is_name
from hadoctor.facts.node.here import Here
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.names import Names
from hadoctor.facts.node.routes import Route
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.sockets import UdpSocket
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import Literal, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.hosts_edit import Entry, same, with_lines, without
from hadoctor.model.nodes import Node
from hadoctor.repair.planners.script import here, script
from hadoctor.repair.planners.site import Site
from hadoctor.repair.procedure import Context, Part, Repairs, Script, repairs
from hadoctor.repair.rollout.actions import CONF, Execute, Expect
from hadoctor.repair.step import WriteFile
from hadoctor.source import Source

# Corrects the addresses of the nodes in the hosts file, as the nodelist, corosync and the
# interfaces have them.

PATH = "/etc/hosts"
_RISK = "the other nodes need the same lines"


@repairs("NET004", "NET009", "NET010", "NET011", "NET012")
def right_addresses(
    context: Context,
    corosync: Corosync,
    hosts: Hosts,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    running: RunningMap | Unknown,
    site: Site,
) -> Repairs:
    data = context.world.read(PATH)
    if isinstance(data, Unknown) or data != hosts.source.data:
        return
    here = Here(interfaces, identity, names).node(corosync)
    local = here if isinstance(here, Node) else None
    cmap = None if isinstance(running, Unknown) else running
    found = tuple(one for one in context.found if isinstance(one.finding.data, WrongHosts))
    if not found:
        return
    edit = _Edit(found, corosync, Addresses(corosync, hosts, interfaces, cmap, local))
    state = context.world.stat(PATH)
    link = not isinstance(state, Unknown) and state.kind == "link"
    after = hosts.source.text if link else edit.text(hosts.source.text)
    cured = tuple(edit.cured(Hosts(Source(PATH, after.encode("latin-1")))))
    if after != hosts.source.text and cured:
        again = "cloud-init" in hosts.source.text or "manage_etc_hosts" in hosts.source.text
        yield context.repair(
            f"correct the addresses of the nodes in {PATH}",
            WriteFile(PATH, data, after.encode("latin-1")),
            cures=cured,
            cuts_off=True,
            risk=_RISK + ("; cloud-init may overwrite the file at boot" if again else ""),
        )
    left = tuple(one for one in found if one not in cured and edit.told((one,)))
    unsure = tuple(one for one in left if _is_unsure(one))
    for name in edit.told(unsure):
        yield context.procedure(
            f"find out which address {name} has",
            f"{PATH} and {CONF} have different ones, and either may be wrong",
            "The address that answers is right:",
            *(
                sh("$ ping -c 2 -- {}    # in {}", str(address), path)
                for address, path in edit.claims(name, hosts)
            ),
            f"Correct the wrong one: {PATH} on all nodes, or {site.edited}, then restart corosync.",
            cures=tuple(one for one in unsure if name in edit.told((one,))),
        )
    missing = tuple(one for one in left if one not in unsure)
    if missing:
        told = edit.told(missing)
        yield context.procedure(
            f"add the addresses of the nodes to {PATH}",
            f"{PATH} is a symbolic link" if link else "hadoctor cannot know the right addresses",
            f"{PATH} needs these lines on every node, with the node's address on that link:",
            *edit.lines(told),
            *(sh("$ getent ahosts -- {}", name) for name in told),
            cures=missing,
        )


def _is_unsure(one: Reported) -> bool:
    """Whether two addresses differ, and hadoctor cannot know which is right."""
    return (one.code, one.severity) == ("NET010", Severity.WARNING)


def _wrong(one: Reported) -> WrongHosts:
    assert isinstance(one.finding.data, WrongHosts)
    return one.finding.data


class _Edit:
    """The necessary changes in a hosts file."""

    def __init__(self, found: tuple[Reported, ...], corosync: Corosync, known: Addresses) -> None:
        self._found = tuple(one for one in found if not _is_unsure(one))
        self._corosync = corosync
        self._known = known
        self._names = {
            name: (node, address)
            for node in corosync.nodes
            for name, address in known.of(node).items()
        }
        self._tag = f"hadoctor:{found[0].code}"

    def told(self, found: tuple[Reported, ...]) -> list[str]:
        """The names of nodes that findings are about."""
        names = dict.fromkeys(name for one in found for name in _wrong(one).names)
        return [name for name in names if name in self._names]

    def lines(self, names: Iterable[str]) -> Iterator[str]:
        for name in names:
            yield f"  {self._names[name][1] or 'ADDRESS'} {name}"

    def claims(self, name: str, hosts: Hosts) -> Iterator[tuple[str, str]]:
        """The addresses of a name, each with the file that has it."""
        node, _ = self._names[name]
        yield from ((str(one.literal), PATH) for one in hosts.mappings(name))
        yield from ((e.text, CONF) for e in node.addresses.values() if not is_name(e))

    def text(self, text: str) -> str:
        gone: list[Entry] = []
        added: list[Entry] = []
        told = self.told(self._found)
        for name, (node, right) in self._names.items():
            if right is None:
                continue
            entries = [(m.address.text, m.literal) for m in self._known.mappings(name)]
            wrong = [e for e in entries if self._wrong(name, node, e[1], right)]
            forms = {form: None for e in wrong for form in same(text, (e[0], name))}
            # The short name moves with the full one: the host takes its domain from that line.
            shorter = [form for form in forms if name.lower().startswith(f"{form.lower()}.")]
            gone += [(e[0], form) for e in wrong for form in (name, *shorter)]
            here = name in told or wrong or name in self._of_links()
            # The host's own short name must still resolve, too.
            there = any(e not in wrong and e[1] == right for e in entries)
            if here and not (there and all(self._has(form, right) for form in shorter)):
                others = [form for form in forms if form.lower() != name.lower()]
                longer = [form for form in others if form not in shorter]
                added.append((str(right), " ".join((*longer, name, *shorter))))
        return with_lines(without(text, gone, self._tag), added, self._tag)

    def _has(self, name: str, address: Literal) -> bool:
        return any(one.literal == address for one in self._known.mappings(name))

    def _of_links(self) -> set[str]:
        """The names that corosync itself needs."""
        nodes = self._corosync.nodes
        return {e.text for node in nodes for e in node.addresses.values() if is_name(e)}

    def _wrong(self, name: str, node: Node, literal: Literal, right: Literal) -> bool:
        if literal.loopback or self._known.denied(node, literal):
            return True
        owners = self._known.owners().get(literal)
        if owners and node.position not in owners:
            return True
        given = (_wrong(one) for one in self._found)
        twice = any(one.twice and name in one.names for one in given)
        return twice and literal.family == right.family and literal != right

    def cured(self, hosts: Hosts) -> Iterator[Reported]:
        """The findings that a new version of the file fixes."""
        families = self._corosync.families
        taken = {name: hosts.resolve(name, families) for name in self._names}
        for one in self._found:
            told = self.told((one,))
            if one.code == "NET004":
                fine = bool(told) and not any(
                    line and line.literal.loopback for line in taken.values()
                )
            elif one.code == "NET011":
                fine = all(taken[name] for name in self._of_links())
            else:
                fine = bool(told) and self._fine(hosts, told[0])
            if fine:
                yield one

    def _fine(self, hosts: Hosts, name: str) -> bool:
        node, right = self._names[name]
        given = [m.literal for m in hosts.mappings(name)]
        return right in given and not any(self._wrong(name, node, a, right) for a in given)


# Procedures for interfaces, routes and ports. A remote user who changes them can lose the connection.

_AFAR = "a mistake can cut your connection: work at the console"
_LOOK = "$ corosync-cfgtool -s    # all links must be connected"


@repairs("NET012")
def address_of_a_link(context: Context, site: Site) -> Repairs:
    for one in context.found:
        interface = one.finding.data
        if isinstance(interface, Interface):
            device = interface.name
            link = ("ip", "link", "set", "dev", device)
            yield context.procedure(
                f"bring up {interface.name}",
                "it may be down on purpose",
                sh("$ ip -s link show {}", device),
                "It is up but has no carrier: check the cable and the switch port."
                if interface.up
                else here(site, (*link, "up"), (*link, "down")),
                "Then make sure that it also comes up at boot.",
                _LOOK,
                cures=(one,),
            )
        elif not isinstance(interface, WrongHosts):
            yield context.procedure(
                f"make the addresses of this host and {CONF} match",
                _AFAR,
                "Which of them is right?",
                "$ ip -brief address",
                f"$ grep -e ring._addr -e name: {CONF}",
                "$ getent hosts $(uname -n)",
                f"If the host is right, correct {site.edited}, then restart corosync.",
                "If the file is right, set the address in the network configuration of this host.",
                cures=(one,),
            )


@repairs("NET017")
def leased_addresses(context: Context) -> Repairs:
    for local, cures in context.by_data(Local):
        device = local.interface
        address = f"{local.literal}/{local.length}"
        yield context.procedure(
            f"make {local.literal} on {local.interface} a fixed address",
            _AFAR,
            "Either reserve it for this interface on the DHCP server:",
            sh("$ ip link show {}    # shows the MAC address", device),
            "or set it by hand, with gateway and name servers. For example with NetworkManager:",
            sh(
                "  nmcli connection modify CONNECTION ipv4.method manual ipv4.addresses {}",
                address,
            ),
            sh("  nmcli device reapply -- {}", device),
            "Then exclude it from the range of the DHCP server.",
            cures=cures,
        )


@repairs("NET019")
def routes_to_peers(context: Context, interfaces: Interfaces | Unknown, site: Site) -> Repairs:
    for route, cures in context.by_data(Route):
        local = None if isinstance(interfaces, Unknown) else interfaces.own(parse(route.own))
        yield context.procedure(
            f"route packets to {route.peer} over link {route.link}",
            _AFAR,
            *_route(route, local),
            *_for_one_host(route, site),
            sh(
                "$ ip route get {} from {}    # must show the right interface",
                route.peer,
                route.own,
            ),
            "Make the same change in the network configuration of this host.",
            _LOOK,
            cures=cures,
        )


def _route(route: Route, local: Local | None) -> Iterator[str]:
    six = ":" in route.peer
    ip = sh("ip -6") if six else sh("ip")
    yield sh("$ {} -brief address", ip)
    yield sh("$ {} route show table all", ip)
    if route.forbidden:
        yield sh("$ {} rule", ip)
        yield "Delete the route or rule of type blackhole, prohibit or unreachable that applies:"
        yield sh("  {} route del ROUTE", ip)
        yield sh("  {} rule del priority NUMBER", ip)
    elif route.why:
        if local is None:
            yield "The interface of the link must be up, with its address and the right netmask."
        else:
            device = local.interface
            yield f"If /{local.length} is wrong, use the prefix length of the other nodes:"
            remove = sh("ip address del {}/{} dev {}", route.own, local.length, device)
            add = sh("ip address add {}/LENGTH dev {}", route.own, device)
            # With IPv4 the address never has to be missing; IPv6 refuses to have it twice.
            yield "  " + joined(" && ", (remove, add) if six else (add, remove))
        yield sh("If there is a router in between: {} route add {} via GATEWAY", ip, route.peer)
    else:
        yield (
            f"The network of {route.interface} overlaps with that of the link. Change one of them, or"
            " delete the wrong route:"
        )
        yield sh("  {} route del NETWORK dev {}", ip, route.interface)


def _for_one_host(route: Route, site: Site) -> Iterator[Part]:
    """A route that only the other node's address has. To delete it affects no other traffic."""
    if not route.forbidden and (route.why or route.gateway):
        return
    own = (site.own,)
    words = ("blackhole", route.peer) if route.forbidden else (route.peer, "dev", route.interface)
    family = "-6" if ":" in route.peer else "-4"
    exists = Expect(own, ("ip", family, "route", "show", route.peer), " ".join(words))
    delete = Execute(own, ("ip", "route", "del", *words), ("ip", "route", "replace", *words))
    yield "If it is a route for this address alone:"
    yield script(site, exists, delete).after_a_check()


@repairs("NET024")
def fixed_neighbours(context: Context, site: Site) -> Repairs:
    for route, cures in context.by_data(Route):
        hop = route.gateway or route.peer
        entry = (hop, "dev", route.interface)
        again = ("ip", "neigh", "replace", *entry, "lladdr", route.mac, "nud", "permanent")
        yield context.procedure(
            f"let the kernel find the hardware address of {hop}",
            "somebody has set it by hand",
            here(site, ("ip", "neigh", "del", *entry), again),
            _LOOK,
            cures=cures,
        )


@repairs("NET100")
def arp(context: Context, site: Site) -> Repairs:
    for interface, cures in context.each(Interface):
        if "NOARP" in interface.flags:
            switch = ("ip", "link", "set", "dev", interface.name, "arp")
            yield context.procedure(
                f"switch ARP on for {interface.name}",
                "it may be off on purpose",
                here(site, (*switch, "on"), (*switch, "off")),
                _LOOK,
                cures=cures,
            )


@repairs("NET020")
def port_of_another(context: Context, site: Site) -> Repairs:
    for socket, cures in context.by_data(UdpSocket):
        yield context.procedure(
            f"free udp port {socket.port} for corosync",
            f"hadoctor cannot know whether '{socket.process}' is needed",
            sh("$ systemctl status -- {}    # shows its service", socket.pid),
            "Configure another port for it, or stop it if nobody needs it.",
            sh(
                "$ ss -a -u -n -p {}    # must show nothing or corosync",
                f"sport = :{socket.port}",
            ),
            "Then, if corosync does not run:",
            f"  {site.start}",
            cures=cures,
        )


@repairs("NET021")
def address_of_another_node(
    context: Context, corosync: Corosync, interfaces: Interfaces, site: Site
) -> Repairs:
    for one in context.found:
        text = one.finding.at.text.strip()
        literal = parse(text)
        local = interfaces.own(literal)
        if local is not None:
            device = local.interface
            yield context.procedure(
                f"find out which host {text} belongs to",
                "you may be connected through this address",
                sh("$ ip address show {}", device),
                sh("$ arping -D -c 3 -I {} -- {}    # does another host answer?", device, text),
                "If it belongs to the other node, remove it here and from the network configuration:",
                _given_up(local, corosync, site),
                cures=(one,),
            )._replace(deed=f"remove {text} from {site.own}, as another node has it")


def _given_up(local: Local, corosync: Corosync, site: Site) -> Script:
    """hadoctor removes it only if the node that has it in the nodelist has it on an interface too."""
    text = str(local.literal)
    owners = tuple(
        node.label
        for node in corosync.nodes
        if node.label != site.own
        and any(parse(one.text) == local.literal for one in node.addresses.values())
    )
    address = (f"{text}/{local.length}", "dev", local.interface)
    remove = Execute(
        (site.own,), ("ip", "address", "del", *address), ("ip", "address", "replace", *address)
    )
    if not owners:
        return script(site, remove).after_a_decision()
    theirs = Expect(owners, ("ip", "-oneline", "address", "show", "to", text), f"{text}/")
    return script(site, theirs, remove).after_a_check()


@repairs("NET005")
def not_in_the_nodelist(
    context: Context, corosync: Corosync, interfaces: Interfaces | Unknown, site: Site
) -> Repairs:
    addresses = () if isinstance(interfaces, Unknown) else interfaces.addresses
    own = [local.literal for local in addresses if not local.literal.loopback]
    if all(isinstance(one.finding.data, Strange) for one in context.found):
        yield context.procedure(
            "make this host match an entry in the nodelist",
            "hadoctor cannot know which node this host should be",
            "$ hostname",
            "$ ip -brief address",
            f"$ grep -e name: -e ring._addr {CONF}",
            f"Addresses of this host: {', '.join(map(str, own[:8])) or 'none'}",
            f"If the host has the wrong name or address, correct the host, not {CONF}.",
            *(
                ["If this is a new node, add it with: pvecm add ADDRESS"]
                if site.proxmox
                else [
                    f"If {CONF} is outdated or from another cluster, copy it from a cluster member.",
                    "If this is a new node, add it there on all nodes. Then, on one: corosync-cfgtool -R",
                ]
            ),
            "When they match:",
            f"  {site.start}",
        )
