"""Reads what `check` compares this node's corosync.conf with: its interfaces, key, firewall and clock.

It asks no name server and no daemon of the cluster, so it also works during a boot."""

from __future__ import annotations

from functools import partial

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld, SharedAnswers
from hadoctor.collect.probe.gather import gather
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.routes.ip_route import routes
from hadoctor.collect.probe.routes.names import resolve_names
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.subject import HOST, Subject
from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync


class MachineWithoutDns(Machine):
    """This machine, which only knows the names in its hosts file."""

    def __init__(self, hosts: Hosts | Unknown) -> None:
        super().__init__()
        self._hosts = hosts

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        unknown = Unknown(f"{name} is not in /etc/hosts, and check asks no DNS", Missing.NO_ANSWER)
        if isinstance(self._hosts, Unknown):
            return unknown
        mappings = [self._hosts.resolve(name, (family,)) for family in (4, 6)]
        return tuple(str(mapping.literal) for mapping in mappings if mapping) or unknown


def host_subject(conf: Subject) -> Subject | None:
    """Returns this machine's corosync.conf with the facts of the machine; None if it is not a node."""
    world = MachineWithoutDns(conf.facts.get(Hosts))
    corosync, hostname = conf.facts.get(Corosync), world.read("/proc/sys/kernel/hostname", 256)
    if isinstance(corosync, Unknown) or isinstance(hostname, Unknown):
        return None
    interfaces, names = own_interfaces(world), resolve_names(world)
    if isinstance(interfaces, Unknown) or isinstance(names, Unknown):
        return None
    identity = Identity(hostname.decode("utf-8", "replace").strip())
    if not is_in_nodelist(corosync, LocalNodeFinder(interfaces, identity, names)):
        return None
    known = {Interfaces: interfaces, Identity: identity, Names: names, **_probed_facts(world)}
    return conf._replace(scope=HOST, facts=conf.facts.with_(known), suppression_comments=())


def is_in_nodelist(corosync: Corosync, host: LocalNodeFinder) -> bool:
    """Returns whether the nodelist has the host's name, or an address of it that not every host has."""
    entries = (entry for node in corosync.nodes for entry in node.addresses.values())
    addresses = (host.address(entry, corosync.families) for entry in entries)
    return host.by_name(corosync) is not None or any(
        host.interfaces.find_address(address)
        for address in addresses
        if isinstance(address, IpLiteral) and not address.loopback
    )


def _probed_facts(world: World) -> dict[type, object]:
    from hadoctor.collect.probe.clock.time_services import clock
    from hadoctor.collect.probe.files.permissions import authkey
    from hadoctor.collect.probe.firewall import firewall
    from hadoctor.facts.node.files import Authkey
    from hadoctor.facts.node.firewall import Firewall
    from hadoctor.facts.node.routing import Routes
    from hadoctor.facts.node.time_sync import Clock

    shared = SharedAnswers()
    probes = (
        Probe(kind, kind.__name__, partial(FailureRecordingWorld(world, shared).run_probe, ask))
        for kind, ask in (
            (Routes, routes),
            (Authkey, authkey),
            (Firewall, firewall),
            (Clock, clock),
        )
    )
    return gather(world, probes).facts
