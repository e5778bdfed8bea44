"""Writes a corosync.conf for hosts of which none has a nodelist. A file of their own only gets the nodelist
from it; see `missing_nodelist`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import count

from hadoctor.collect.probe.configuration import SAMPLE_NODE
from hadoctor.command import is_plain
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.config_drift import running_configuration
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.generate.corosync_conf import corosync_conf
from hadoctor.generate.description import Description, NodeSpec, transports
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.networks import Network
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.repair.choose.correction import readable
from hadoctor.repair.choose.lost_peers import has_sample_file
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.hosts import LiveHost, names_of
from hadoctor.target import DEFAULT_TARGETS

_DEFAULT_NAME, _SAMPLE_NAME = "hacluster", "debian"


def new_file(hosts: Sequence[LiveHost]) -> tuple[bytes, str] | None:
    """Returns the file, and what to call this repair. It has the settings that the cluster runs with, or
    else those that `hadoctor generate` would write."""
    description = _describe(hosts) if hosts[1:] and all(map(_lacks_nodelist, hosts)) else None
    if description is None:
        return None
    text, names = corosync_conf(description, syslog_only=True).encode(), listed(names_of(hosts))
    template = parse_conf(text, description.targets)
    member = next((host for host in hosts if host.running.nodes[1:]), None)
    if not (member and template):
        return text, f"write a new corosync.conf for {names}"
    sockets, quorum = member.facts.get(Sockets), member.facts.get(QuorumState)
    restored = running_configuration(template, member.running, sockets, quorum)
    return restored.source.data, f"restore corosync.conf from the running settings on {names}"


def _lacks_nodelist(host: LiveHost) -> bool:
    if host.conf is None:
        return host.lacks(CorosyncFile)
    # Corosync 2 can do without one.
    conf, is_needed = (
        readable(host.conf),
        host.release.since("3.0") or not host.conf.source.data.strip(),
    )
    return conf is not None and (has_sample_file(host.facts) or (is_needed and not conf.nodes))


def _describe(hosts: Sequence[LiveHost]) -> Description | None:
    """Returns the cluster of these hosts, with a link for each bindnetaddr, or else with one."""
    addresses = {host.name: _address_by_network(host) for host in hosts}
    # The bridge for containers has the same address on each host.
    shared = [
        network
        for network in addresses[hosts[0].name]
        if len({own[network] for own in addresses.values() if network in own}) == len(hosts)
    ]
    cibs = [cib for host in hosts if isinstance(cib := host.facts.get(Pacemaker), Pacemaker)]
    known = {node.name: node.id for cib in cibs for node in cib.members}
    names = names_of(hosts)
    is_complete = known.keys() <= {*names, SAMPLE_NODE["name"]}
    # Pacemaker needs names in the nodelist.
    if not (shared and is_complete) or any(isinstance(parse(name), IpLiteral) for name in names):
        return None
    networks = list(_bound_networks(shared, hosts)) or shared[:1]
    ids = [int(known[name]) for name in names if known.get(name, "").isdecimal()]
    numbers = ids if len({*ids} - {0}) == len(names) else range(1, len(names) + 1)
    return Description(
        next(filter(None, _cluster_names(hosts, cibs)), _DEFAULT_NAME),
        tuple(
            NodeSpec(name, number, tuple(addresses[name][network] for network in networks))
            for name, number in zip(names, numbers, strict=True)
        ),
        next(iter(transports(hosts[0].release))),
        targets=DEFAULT_TARGETS._replace(corosync=hosts[0].release),
    )


def _cluster_names(hosts: Sequence[LiveHost], cibs: Sequence[Pacemaker]) -> Iterator[str | None]:
    """GFS2 only mounts in a cluster with its old name."""
    for host in hosts:
        if host.conf and not has_sample_file(host.facts):
            yield (readable(host.conf) or host.conf).text("totem.cluster_name")
    # The package's sample leaves its name in the CIB of a node that has never met another.
    was_cluster = any(cib.members[1:] for cib in cibs)
    names = (setting.value for cib in cibs if (setting := cib.property("cluster-name")))
    usable = [name for name in names if name and is_plain(name)]
    yield from (name for name in usable if name != _SAMPLE_NAME)
    if was_cluster:
        yield from usable


def _bound_networks(shared: Sequence[Network], hosts: Sequence[LiveHost]) -> Iterator[Network]:
    for link in count():
        bound = [network for network in shared if _is_bound(network, link, hosts)]
        if not bound:
            return
        yield bound[0]


def _is_bound(network: Network, link: int, hosts: Sequence[LiveHost]) -> bool:
    """Returns whether the bindnetaddr of any host names this network."""
    texts = (host.conf.text(f"totem.interface.{link}.bindnetaddr") for host in hosts if host.conf)
    binds = (parse(text) for text in texts if text)
    return any(isinstance(bind, IpLiteral) and network.holds(bind) for bind in binds)


def _address_by_network(host: LiveHost) -> dict[Network, IpLiteral]:
    """Returns the first address in each network; a floating IP comes later."""
    interfaces = host.facts.get(Interfaces)
    addresses = interfaces.addresses if isinstance(interfaces, Interfaces) else ()
    by_network: dict[Network, IpLiteral] = {}
    for local in addresses:
        if not (local.literal.loopback or local.literal.link_local):
            by_network.setdefault(local.network, local.literal)
    return by_network
