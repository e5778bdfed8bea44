"""Corrects the addresses of the nodes in /etc/hosts."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from functools import partial

from hadoctor.command import sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.correct_addresses import CorrectAddresses, is_host_name
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder, preferred_address
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Reported, Severity
from hadoctor.host_name import short_name
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.hosts_file import HostsPair, add_hosts_lines, host_name_forms, remove_host_names
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers, Peer
from hadoctor.repair.work.actions import CONF
from hadoctor.repair.work.procedure import stopping_corosync
from hadoctor.repair.work.step import Repair, WriteFile
from hadoctor.source import Source

HOSTS = "/etc/hosts"
_HOSTS_RISK = "only this node's file will be changed"


@repairs("NET004", "NET009", "NET010", "NET011", "NET012")
def correct_hosts_file(
    context: Context,
    corosync: Corosync,
    hosts: Hosts,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    running: RunningMap | Unknown,
    cluster: ClusterContext,
    cib: Pacemaker | Unknown,
    peers: HealthyPeers,
) -> Repairs:
    """Corrects the nodes' addresses in /etc/hosts, from the nodelist, corosync and the interfaces."""
    data = context.world.read(HOSTS)
    if isinstance(data, Unknown) or data != hosts.source.data:
        return
    entry = LocalNodeFinder(interfaces, identity, names).node(corosync)
    local = entry if isinstance(entry, NodelistNode) else None
    cmap = None if isinstance(running, Unknown) else running
    findings = tuple(item for item in context.findings if isinstance(item.finding.data, WrongHosts))
    strange = _strange_names(corosync, hosts, names, _names_in_use(identity, cmap, cib), peers)
    # The fault is in corosync.conf then, and the finding has the edit for it.
    findings = tuple(
        item
        for item in findings
        if not (_has_edit(item) and strange.intersection(_wrong_hosts(item).names))
    )
    if not findings:
        return
    correct = CorrectAddresses(corosync, hosts, interfaces, cmap, local)
    edit = _HostsEdit(findings, corosync, correct, strange)
    state = context.world.stat(HOSTS)
    is_link = not isinstance(state, Unknown) and state.kind == "link"
    after = hosts.source.text if is_link else edit.corrected(hosts.source.text)
    cured = tuple(edit.cured(Hosts(Source(HOSTS, after.encode("latin-1")))))
    if after != hosts.source.text and cured:
        managed = "cloud-init" in hosts.source.text or "manage_etc_hosts" in hosts.source.text
        yield context.repair(
            f"correct the addresses of the nodes in {HOSTS}",
            WriteFile(HOSTS, data, after.encode("latin-1")),
            cures=cured,
            may_disconnect=True,
            risk=_HOSTS_RISK + ("; cloud-init may overwrite the file at boot" if managed else ""),
        )
    unfixed = tuple(item for item in findings if item not in cured and edit.node_names((item,)))
    unsure = tuple(item for item in unfixed if _is_undecidable_conflict(item))
    for name in edit.node_names(unsure):
        yield context.procedure(
            f"find out which address {name} has",
            f"{HOSTS} and {CONF} have different ones, and either may be wrong",
            "The address that answers is right:",
            *(
                sh("ping -c 2 -- {}    # in {}", str(address), path)
                for address, path in edit.claims(name, hosts)
            ),
            stopping_corosync(
                f"Correct the wrong one: {HOSTS} on all nodes, or {cluster.conf_hint}, then restart corosync."
            ),
            cures=tuple(item for item in unsure if name in edit.node_names((item,))),
        )
    missing = tuple(item for item in unfixed if item not in unsure)
    if missing:
        needed = edit.node_names(missing)
        yield context.procedure(
            f"add the addresses of the nodes to {HOSTS}",
            f"{HOSTS} is a symbolic link"
            if is_link
            else "hadoctor cannot know the right addresses",
            f"{HOSTS} needs these lines on every node, with the node's address on that link:",
            *edit.lines(needed),
            *(sh("getent ahosts -- {}", name) for name in needed),
            cures=missing,
        )


def codes_cured_in_hosts_file(planned: Iterable[Repair]) -> set[str]:
    """Returns the rules about names that these repairs answer. Their findings also suggest an address for
    corosync.conf, which would only work around the fault."""
    codes = {symptom.code for repair in planned for symptom in repair.cures}
    return codes & {"NET004", "NET009"}


def _names_in_use(
    identity: Identity, running: RunningMap | None, cib: Pacemaker | Unknown
) -> set[str]:
    """Returns the short names by which this host, its corosync or the CIB knows a node."""
    names = [identity.hostname]
    if isinstance(cib, Pacemaker):
        names += [node.name for node in cib.members]
    if running:
        for node in running.nodes:
            names += [node.name, *running.addresses(node).values()]
    return {short_name(name) for name in names}


def _strange_names(
    corosync: Corosync, hosts: Hosts, names: Names, in_use: Collection[str], peers: HealthyPeers
) -> set[str]:
    """Returns the ring addresses that nothing but this corosync.conf knows, such as a placeholder or a typo.
    They must not get into /etc/hosts."""
    resolvers = [names, *(peer.facts.get(Names) for peer in peers.peers)]
    strange = set()
    for node in corosync.nodes:
        for entry in filter(is_host_name, node.addresses.values()):
            if short_name(entry.text) in in_use or hosts.mappings(entry.text):
                continue
            if not any(_resolved(resolver, entry.text, corosync) for resolver in resolvers):
                strange.add(entry.text)
    return strange


def _has_edit(reported: Reported) -> bool:
    return bool(reported.finding.fix and reported.finding.fix.edits)


@repairs("NET004", "NET009", "NET010", "NET011", "NET031", "CLU010")
def use_addresses_of_peers(
    context: Context,
    corosync: Corosync,
    hosts: Hosts,
    interfaces: Interfaces,
    names: Names,
    cluster: ClusterContext,
    peers: HealthyPeers,
) -> Repairs:
    """Gives each name of a node the address that it has on the other nodes, if that node has the address."""
    state, data = context.world.stat(HOSTS), hosts.source.data
    if isinstance(state, Unknown) or state.kind != "file" or context.world.read(HOSTS) != data:
        return
    wanted: dict[str, IpLiteral] = {}
    shown_by: set[str] = set()
    is_incomplete = bool(context.with_code("NET011"))
    for node in corosync.nodes:
        owner = interfaces if node.label == cluster.local else _interfaces_of(node, peers)
        for entry in filter(is_host_name, (*node.addresses.values(), *filter(None, [node.name]))):
            agreed = peers.agreed(partial(_working_address, entry.text, corosync, owner))
            own = _resolved(names, entry.text, corosync)
            if agreed is None:
                continue
            address, sources = agreed
            # If both are addresses of that node, one peer is as likely to be wrong as this node.
            is_tied = owner is not None and owner.find_address(own) and not sources[1:]
            is_needed = entry in node.addresses.values() and not hosts.mappings(entry.text)
            if (own != address and not is_tied) or (own == address and is_needed and is_incomplete):
                wanted[entry.text] = address
                shown_by.update(sources)
    cures = tuple(item for item in context.findings if _is_cured_by(item, wanted))
    after = _with_addresses(hosts, wanted, f"hadoctor:{cures[0].code}") if cures else data
    if after != data:
        yield context.repair(
            f"resolve {listed(list(wanted))} as on {listed(sorted(shown_by))} ({HOSTS})",
            WriteFile(HOSTS, data, after),
            cures=cures,
            may_disconnect=True,
            risk="a running corosync keeps the old addresses until it restarts",
            is_proposed=True,
        )


def _interfaces_of(node: NodelistNode, peers: HealthyPeers) -> Interfaces | None:
    known = (peer.facts.get(Interfaces) for peer in peers.peers if peer.name == node.label)
    return next((interfaces for interfaces in known if isinstance(interfaces, Interfaces)), None)


def _resolved(names: Names | Unknown, name: str, corosync: Corosync) -> IpLiteral | None:
    answer = None if isinstance(names, Unknown) else names.of(name)
    literals = map(parse, answer.addresses if answer else ())
    usable = tuple(item for item in literals if isinstance(item, IpLiteral) and not item.loopback)
    return preferred_address(usable, corosync.families)


def _working_address(
    name: str, corosync: Corosync, owner: Interfaces | None, peer: Peer
) -> IpLiteral | None:
    """Returns a peer's address for a name, if the node of that name was seen to have it."""
    address = _resolved(peer.facts.get(Names), name, corosync)
    return address if owner is not None and owner.find_address(address) else None


def _is_cured_by(reported: Reported, wanted: dict[str, IpLiteral]) -> bool:
    fault = reported.finding.data
    return isinstance(fault, WrongHosts) and bool(fault.names) and wanted.keys() >= {*fault.names}


def _with_addresses(hosts: Hosts, wanted: dict[str, IpLiteral], tag: str) -> bytes:
    gone = [
        (line.address.text, name)
        for name, address in wanted.items()
        for line in hosts.mappings(name)
        if line.literal != address
        and (line.literal.family == address.family or line.literal.loopback)
    ]
    added = [
        (str(address), name)
        for name, address in wanted.items()
        if all(line.literal != address for line in hosts.mappings(name))
    ]
    text = add_hosts_lines(remove_host_names(hosts.source.text, gone, tag), added, tag)
    return text.encode("latin-1")


def _is_undecidable_conflict(reported: Reported) -> bool:
    return (reported.code, reported.severity) == ("NET010", Severity.WARNING)


def _wrong_hosts(reported: Reported) -> WrongHosts:
    assert isinstance(reported.finding.data, WrongHosts)
    return reported.finding.data


class _HostsEdit:
    """Edits the text of /etc/hosts so that the names in some findings get their right addresses."""

    def __init__(
        self,
        cures: tuple[Reported, ...],
        corosync: Corosync,
        correct: CorrectAddresses,
        strange: Collection[str],
    ) -> None:
        self._findings = tuple(item for item in cures if not _is_undecidable_conflict(item))
        self._corosync = corosync
        self._correct = correct
        # For each name of a node: the node, and its right address if that is known.
        self._names = {
            name: (node, None if name in strange else address)
            for node in corosync.nodes
            for name, address in correct.of(node).items()
        }
        self._tag = f"hadoctor:{cures[0].code}"

    def node_names(self, findings: tuple[Reported, ...]) -> list[str]:
        names = dict.fromkeys(name for item in findings for name in _wrong_hosts(item).names)
        return [name for name in names if name in self._names]

    def lines(self, names: Iterable[str]) -> Iterator[str]:
        for name in names:
            yield f"  {self._names[name][1] or 'ADDRESS'} {name}"

    def claims(self, name: str, hosts: Hosts) -> Iterator[tuple[str, str]]:
        """Yields each address that /etc/hosts or corosync.conf gives a name, with the path of that file."""
        node, _ = self._names[name]
        yield from ((str(line.literal), HOSTS) for line in hosts.mappings(name))
        yield from (
            (entry.text, CONF) for entry in node.addresses.values() if not is_host_name(entry)
        )

    def corrected(self, text: str) -> str:
        gone: list[HostsPair] = []
        added: list[HostsPair] = []
        reported = self.node_names(self._findings)
        for name, (node, right_address) in self._names.items():
            if right_address is None:
                continue
            entries = [(line.address.text, line.literal) for line in self._correct.mappings(name)]
            wrong = [
                entry for entry in entries if self._is_wrong(name, node, entry[1], right_address)
            ]
            forms = {form: None for bad in wrong for form in host_name_forms(text, (bad[0], name))}
            # A short name stays on one line with the full name, as the host takes its domain from that line.
            shorter = [form for form in forms if name.lower().startswith(f"{form.lower()}.")]
            gone += [(bad[0], form) for bad in wrong for form in (name, *shorter)]
            needed = name in reported or wrong or name in self._link_names()
            # Also add a line if a short form of the name would otherwise no longer resolve.
            present = any(entry not in wrong and entry[1] == right_address for entry in entries)
            if needed and not (
                present and all(self._maps_to(form, right_address) for form in shorter)
            ):
                others = [form for form in forms if form.lower() != name.lower()]
                longer = [form for form in others if form not in shorter]
                added.append((str(right_address), " ".join((*longer, name, *shorter))))
        return add_hosts_lines(remove_host_names(text, gone, self._tag), added, self._tag)

    def _maps_to(self, name: str, address: IpLiteral) -> bool:
        return any(line.literal == address for line in self._correct.mappings(name))

    def _link_names(self) -> set[str]:
        nodes = self._corosync.nodes
        return {
            entry.text for node in nodes for entry in node.addresses.values() if is_host_name(entry)
        }

    def _is_wrong(
        self, name: str, node: NodelistNode, literal: IpLiteral, right_address: IpLiteral
    ) -> bool:
        if literal.loopback or self._correct.is_ruled_out(node, literal):
            return True
        owners = self._correct.owners().get(literal)
        if owners and node.position not in owners:
            return True
        faults = (_wrong_hosts(reported) for reported in self._findings)
        twice = any(fault.twice and name in fault.names for fault in faults)  # two addresses
        return twice and literal.family == right_address.family and literal != right_address

    def cured(self, hosts: Hosts) -> Iterator[Reported]:
        families = self._corosync.families
        resolved = {name: hosts.resolve(name, families) for name in self._names}
        for reported in self._findings:
            names = self.node_names((reported,))
            if reported.code == "NET004":
                fixed = bool(names) and not any(
                    line and line.literal.loopback for line in resolved.values()
                )
            elif reported.code == "NET011":
                fixed = all(resolved[name] for name in self._link_names())
            else:
                fixed = bool(names) and self._is_correct(hosts, names[0])
            if fixed:
                yield reported

    def _is_correct(self, hosts: Hosts, name: str) -> bool:
        node, right_address = self._names[name]
        ips = [line.literal for line in hosts.mappings(name)]
        return right_address in ips and not any(
            self._is_wrong(name, node, ip, right_address) for ip in ips
        )
