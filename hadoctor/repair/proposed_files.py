"""Proposes a corosync.conf from the live facts, where no node has the right one to copy."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from itertools import count
from typing import NamedTuple

from hadoctor.edit import apply, set_value
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.config_drift import running_configuration
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.traffic import Traffic
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Edit, Reported, Severity
from hadoctor.generate.corosync_conf import corosync_conf
from hadoctor.generate.description import Description, NodeSpec, transports
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.address_claims import derived_mcastaddr
from hadoctor.model.address_uses import is_bindnetaddr_overridden
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.key_edits import remove_keys, set_key, set_link_key
from hadoctor.model.networks import Network
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.repair.file_versions import LiveHost, are_one_cluster, conf_versions
from hadoctor.repair.lost_peers import has_sample_file
from hadoctor.repair.planners.conf_change import parse_conf
from hadoctor.repair.planners.corosync_conf import with_next_version
from hadoctor.target import DEFAULT_TARGETS

_NO_NODELIST_CODES = ("COR008", "COR021", "COR032", "RUN017", "RUN027")
_DEFAULT_NAME = "hacluster"
_Confs = Mapping[str, Corosync]


class ProposedFiles(NamedTuple):
    title: str
    cures: list[Reported]
    texts: dict[str, bytes]
    """The new corosync.conf of each node."""
    restart: tuple[str, ...] = ()
    """The nodes that must restart, although their running settings do not show it."""
    starts: bool = True
    """Whether the nodes that are down are started."""
    strangers: tuple[str, ...] = ()
    """The addresses of the hosts whose packets keep the ring from forming."""


def propose_files(hosts: Sequence[LiveHost], findings: Sequence[Reported]) -> ProposedFiles | None:
    """Returns the most urgent proposal for these findings. It needs the facts of all nodes."""
    if len(hosts) < 2:
        return None
    if all(map(_lacks_nodelist, hosts)):
        return _whole_file(hosts, findings)
    confs = {host.name: host.conf for host in hosts if isinstance(host.conf, Corosync)}
    names = {host.name for host in hosts}
    if confs.keys() != names or len(conf_versions(hosts)) != 1:
        return None
    if {node.label for node in confs[hosts[0].name].nodes} not in (names, set()):
        return None
    proposers = (_multicast_address, _two_node, _bindnetaddr)
    return next(filter(None, (propose(hosts, confs, findings) for propose in proposers)), None)


def _edited(confs: _Confs, edits_of: Callable[[Corosync], Collection[Edit]]) -> dict[str, bytes]:
    """Returns the file of each node with the same change, and with a higher config_version if it has one."""
    return {
        name: with_next_version(
            DEFAULT_TARGETS._replace(corosync=conf.target),
            conf.source.data,
            apply(conf.source.data, [*edits_of(conf)]),
        )
        for name, conf in confs.items()
    }


def _multicast_address(
    hosts: Sequence[LiveHost], confs: _Confs, findings: Sequence[Reported]
) -> ProposedFiles | None:
    """Replaces the multicast address of the first link, if it is invalid or another cluster uses it."""
    conf = confs[hosts[0].name]
    if conf.transport != "udp" or not conf.links or conf.links[0].broadcast:
        return None
    strangers = tuple(sorted({address for host in hosts for address in _strangers(host)}))
    shared = [finding for finding in findings if finding.code == "NET353"]
    if shared and (strangers or any(finding.severity is Severity.ERROR for finding in shared)):
        cures, address = shared, _free_group(hosts)
    else:
        cures = [finding for finding in findings if _rejects_mcastaddr(finding, confs)]
        in_use = {host.running.multicast_address for host in hosts} - {""}
        # If all nodes still run, the plan of each restores the value that they run with.
        if not cures or are_one_cluster(hosts):
            return None
        address = min(in_use) if in_use else _free_group(hosts)
    texts = _edited(confs, lambda conf: set_link_key(conf, 0, "mcastaddr", address))
    title = f"give the cluster the multicast address {address}"
    return ProposedFiles(title, cures, texts, strangers=strangers)


def _strangers(host: LiveHost) -> Iterator[str]:
    paths = host.facts.get(PacketPaths)
    flows = paths.foreign_flows if isinstance(paths, PacketPaths) else ()
    return (flow.source for flow in flows if flow.target == host.running.multicast_address)


def _rejects_mcastaddr(reported: Reported, confs: _Confs) -> bool:
    at, entries = (
        reported.finding.at,
        (conf.links[0].keys.get("mcastaddr") for conf in confs.values()),
    )
    return reported.finding.blocks is not None and any(
        entry.span.start == at.start and entry.span.source.data == at.source.data
        for entry in entries
        if entry
    )


def _free_group(hosts: Sequence[LiveHost]) -> str:
    """Returns a multicast address that no node uses or has seen. It is derived from the addresses of the
    nodes, so that a neighbour which is repaired in the same way gets another one."""
    used = {host.running.multicast_address for host in hosts}
    for host in hosts:
        if isinstance(traffic := host.facts.get(Traffic), Traffic):
            used.update(flow.target for flow in traffic.capture.flows)
    conf = hosts[0].conf
    assert isinstance(conf, Corosync)
    entries = (node.addresses[0] for node in conf.nodes if 0 in node.addresses)
    seed = min((entry.text for entry in entries if entry.text.isascii()), default="")
    literal = parse(seed)
    family = literal.family if isinstance(literal, IpLiteral) else conf.families[0]
    groups = (str(derived_mcastaddr(seed, offset, family)) for offset in count())
    return next(group for group in groups if group not in used)


def _two_node(
    hosts: Sequence[LiveHost], confs: _Confs, findings: Sequence[Reported]
) -> ProposedFiles | None:
    """Corrects two_node while a node is down, which may be on purpose. If all nodes are members, the plan
    of each node does it."""
    running = [host for host in hosts if not host.is_down]
    if (
        len(running) == len(hosts)
        or not are_one_cluster(running)
        or any(map(_would_fence, running))
    ):
        return None
    for finding in findings:
        fix = finding.finding.fix
        if finding.code == "QUO001" and fix and fix.edits:
            texts = _edited(confs, lambda conf: set_key(conf, "quorum.two_node", "1"))
            return ProposedFiles("set two_node: 1 on both nodes", [finding], texts, starts=False)
        if finding.code == "QUO002" and fix and fix.edits:
            texts = _edited(confs, lambda conf: remove_keys(conf, "quorum.two_node"))
            return ProposedFiles("remove two_node on all nodes", [finding], texts, starts=False)
    return None


def _would_fence(host: LiveHost) -> bool:
    """Returns whether a node would fence another one as soon as it has quorum."""
    state = host.facts.get(ClusterState)
    if not isinstance(state, ClusterState):
        return host.runs_pacemaker
    return state.fencing_enabled and (not state.dc or any(node.unclean for node in state.nodes))


def _bindnetaddr(
    hosts: Sequence[LiveHost], confs: _Confs, findings: Sequence[Reported]
) -> ProposedFiles | None:
    """Replaces a bindnetaddr that is in no network of its host. Only a node that uses it restarts."""
    cures = [finding for finding in findings if finding.code == "NET006"]
    texts, restart = {}, []
    for host in hosts:
        conf, edits = confs[host.name], []
        for link in host.foreign_bindnetaddrs:
            network = link_network(host, hosts, link)
            if network is None:
                return None
            edits.append(set_value(conf.interfaces[link]["bindnetaddr"].pair, str(network.first)))
            if not is_bindnetaddr_overridden(conf, link):
                restart.append(host.name)
        texts[host.name] = apply(conf.source.data, edits)
    changed = [name for name, text in texts.items() if text != confs[name].source.data]
    if not cures or not changed:
        return None
    title = f"correct bindnetaddr on {listed(changed)}"
    return ProposedFiles(title, cures, texts, tuple(restart), starts=bool(restart))


def link_network(host: LiveHost, hosts: Sequence[LiveHost], link: int) -> Network | None:
    """Returns the network of the host's address in the nodelist. Without one, it returns the network that
    a peer binds to, or the only one that all hosts share."""
    conf, interfaces = host.conf, host.facts.get(Interfaces)
    if not isinstance(conf, Corosync) or not isinstance(interfaces, Interfaces):
        return None
    for node in interfaces.nodes_here(conf):
        if link in node.addresses and (
            local := interfaces.find_address(parse(node.addresses[link].text))
        ):
            return local.network
    shared = _shared_networks(hosts)
    named = [network for network in shared if _is_bound(network, hosts, link)]
    return next(iter(named), shared[0] if len(shared) == 1 and link == 0 else None)


def _is_bound(network: Network, hosts: Sequence[LiveHost], link: int) -> bool:
    """Returns whether the bindnetaddr of any host names this network."""
    texts = (host.conf.text(f"totem.interface.{link}.bindnetaddr") for host in hosts if host.conf)
    binds = (parse(text) for text in texts if text)
    return any(isinstance(bind, IpLiteral) and network.holds(bind) for bind in binds)


def _shared_networks(hosts: Sequence[LiveHost]) -> list[Network]:
    """Returns the networks in which each host has an address of its own, unlike the bridge of containers."""
    addresses = [_address_by_network(host) for host in hosts]
    return [
        network
        for network in addresses[0]
        if len({known[network] for known in addresses if network in known}) == len(hosts)
    ]


def _address_by_network(host: LiveHost) -> dict[Network, IpLiteral]:
    """Returns the first address in each network; a floating IP comes later."""
    interfaces = host.facts.get(Interfaces)
    addresses = interfaces.addresses if isinstance(interfaces, Interfaces) else ()
    by_network: dict[Network, IpLiteral] = {}
    for local in addresses:
        if not (local.literal.loopback or local.literal.link_local):
            by_network.setdefault(local.network, local.literal)
    return by_network


def _lacks_nodelist(host: LiveHost) -> bool:
    conf = host.conf
    if conf is None:
        return host.lacks(CorosyncFile)
    # Corosync 2 can do without one.
    is_needed = host.release.since("3.0") or not conf.source.data.strip()
    return isinstance(conf, Corosync) and (
        has_sample_file(host.facts) or (is_needed and not conf.nodes)
    )


def _whole_file(hosts: Sequence[LiveHost], findings: Sequence[Reported]) -> ProposedFiles | None:
    """Writes down what the cluster runs with. If it does not run, it writes the file that `hadoctor
    generate` would write for these hosts."""
    cures = [finding for finding in findings if finding.code in _NO_NODELIST_CODES]
    description = _describe(hosts)
    if not cures or description is None:
        return None
    text, title = corosync_conf(description).encode(), "write a new corosync.conf for"
    template = parse_conf(text, description.targets)
    member = next((host for host in hosts if len(host.running.nodes) > 1), None)
    if member and template:
        sockets, quorum = member.facts.get(Sockets), member.facts.get(QuorumState)
        text = running_configuration(template, member.running, sockets, quorum).source.data
        title = "restore corosync.conf from the running settings on"
    names = sorted(host.name for host in hosts)
    return ProposedFiles(f"{title} {listed(names)}", cures, dict.fromkeys(names, text))


def _describe(hosts: Sequence[LiveHost]) -> Description | None:
    """Returns the cluster of these hosts, with one link in a network that they share."""
    shared = _shared_networks(hosts)
    # Pacemaker needs names in the nodelist.
    if not shared or any(isinstance(parse(host.name), IpLiteral) for host in hosts):
        return None
    network = max(shared, key=lambda network: _is_bound(network, hosts, 0))
    cibs = [host.facts.get(Pacemaker) for host in hosts]
    known_ids = {
        node.name: int(node.id)
        for cib in cibs
        if not isinstance(cib, Unknown)
        for node in cib.members
        if node.id.isdecimal()
    }
    ordered = sorted(hosts, key=lambda host: host.name)
    ids = [known_ids.get(host.name, 0) for host in ordered]
    if len({*ids} - {0}) < len(hosts):
        ids = list(range(1, len(hosts) + 1))
    nodes = tuple(
        NodeSpec(host.name, nodeid, (_address_by_network(host)[network],))
        for host, nodeid in zip(ordered, ids, strict=True)
    )
    own_files = (host.conf for host in hosts if host.conf and not has_sample_file(host.facts))
    names = (conf.text("totem.cluster_name") for conf in own_files)
    release = hosts[0].release
    return Description(
        next(filter(None, names), _DEFAULT_NAME),
        nodes,
        next(iter(transports(release))),
        targets=DEFAULT_TARGETS._replace(corosync=release),
    )
