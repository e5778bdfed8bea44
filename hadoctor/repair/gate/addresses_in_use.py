"""Refuses to start a virtual IP that another host already answers for.

hadoctor cannot search a node that it has not read. But ARP probes show whether any host in the network has
an address, and they change no neighbour table (RFC 5227)."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.world import CommandResult, World
from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import FIX_COMMAND, either
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.refusal import WITH_SSH, Unmet

_CONTROLLER_GROUP = "crmd"
"""The corosync process group that each running Pacemaker joins."""


class AddressInUse(NamedTuple):
    resource: str
    address: str
    mac: str

    def __str__(self) -> str:
        return f"{self.address} is already in use on another host (MAC address {self.mac})"


def addresses_in_use(
    access: NodeAccess, status: ClusterStatus, pacemaker: Pacemaker, starting: Collection[str]
) -> list[AddressInUse]:
    """Returns the `starting` virtual IPs for which a host answers that was not read."""
    virtual_ips = [
        address
        for address in floating_addresses(pacemaker)
        if address.resource.id in starting
        if not (address.resource.clone or address.is_lvs_real_server)
    ]
    if not virtual_ips:
        return []
    by_node = {name: own_interfaces(access.world(name)) for name in status.nodes}
    known = {name: host for name, host in by_node.items() if isinstance(host, Interfaces)}
    if not known:
        return []
    sender = min(known)
    probes: dict[str, tuple[str, HostAddress]] = {}
    for address in virtual_ips:
        ip = address.literal
        if ip is None or ip.family != 4 or any(host.find_address(ip) for host in known.values()):
            continue
        if neighbours := known[sender].in_network_of(ip):
            probes[str(ip)] = address.resource.id, neighbours[0]
    own_macs = {interface.mac for host in known.values() for interface in host.interfaces}
    return list(_answers(access.world(sender), probes, own_macs))


def _answers(
    world: World, probes: dict[str, tuple[str, HostAddress]], own_macs: Collection[str | None]
) -> Iterator[AddressInUse]:
    """Also probes the sender's own address: a router that answers even for that one answers for all."""
    targets = {
        (own.interface, address)
        for ip, (_, own) in probes.items()
        for address in (ip, str(own.literal))
    }
    replies = world.send([], sorted(targets)) if targets else Unknown("there is nothing to probe")
    if isinstance(replies, Unknown):
        return
    proxies = {answer.mac for answer in replies.answers if answer.address not in probes}
    macs = {
        answer.address: answer.mac
        for answer in replies.answers
        if answer.mac not in own_macs and answer.mac not in proxies
    }
    yield from (AddressInUse(probes[ip][0], ip, mac) for ip, mac in macs.items())


def addresses_before_first_start(
    access: NodeAccess, status: ClusterStatus, pacemaker: Pacemaker, unread: Sequence[str]
) -> Iterator[Unmet]:
    """Judges the start of the first Pacemaker while the `unread` members stay without one. It starts the
    resources without a probe on those nodes."""
    if not _has_no_pacemaker_anywhere(access.world(min(status.nodes))):
        return
    starting = {service.id for service in pacemaker.services if not service.is_left_inactive}
    for used in addresses_in_use(access, status, pacemaker, starting):
        way_forward = (
            *WITH_SSH,
            instruction(
                f"If {either(unread)} has {used.address}, start Pacemaker on that node first",
                FIX_COMMAND,
            ),
        )
        why = f"{used}, and the first Pacemaker would start it a second time"
        yield Unmet(why, way_forward, needs_ssh=True)


def _has_no_pacemaker_anywhere(world: World) -> bool:
    """Returns whether corosync shows that none of its members is running Pacemaker."""
    groups = world.run("corosync-cpgtool", "-n")
    if not (isinstance(groups, CommandResult) and groups.ok):
        return False
    return not any(line.startswith(_CONTROLLER_GROUP) for line in groups.out.splitlines())


def addresses_before_edit(
    access: NodeAccess, status: ClusterStatus, pacemaker: Pacemaker, starting: Collection[str]
) -> Iterator[Unmet]:
    """Judges a change of the CIB that starts these resources while a node was not read."""
    for used in addresses_in_use(access, status, pacemaker, starting):
        way_forward = (
            instruction(
                "If that host is an online cluster node, let Pacemaker find the address",
                sh("crm_resource --refresh --force --resource={}", used.resource),
            ),
            f"Otherwise, remove {used.address} from that host. Then repair again.",
        )
        why = f"{used}, and Pacemaker would start it a second time"
        yield Unmet(why, way_forward, needs_ssh=True, resources=(used.resource,))
