"""Corrects the interface of a floating IP, if no node has the one that it names."""

from __future__ import annotations

from functools import partial

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.finding import Applicability, Fix
from hadoctor.model.pacemaker.edits import set_value
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress, floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.repair.planners.cib import CIB_CODES, plan_fix
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.context import Context, Repairs, repairs
from hadoctor.repair.planners.sound_peers import Peer, SoundPeers
from hadoctor.repair.step import Disruption, Repair
from hadoctor.thing import resources


@repairs("RES014", *CIB_CODES)
def correct_interface(
    context: Context,
    pacemaker: Pacemaker,
    interfaces: Interfaces,
    state: ClusterState,
    cluster: ClusterContext,
    peers: SoundPeers,
) -> Repairs:
    """Needs the facts of all nodes. If any has the interface, the fault is that the others lack it."""
    if {peer.name for peer in peers.peers} != {*cluster.peers}:
        return
    active = {without_instance_number(item.id) for item in state.resources if item.nodes}
    for vip in floating_addresses(pacemaker):
        faults = context.about(*resources(vip.resource.id))
        fault = next((reported for reported in faults if reported.code == "RES014"), None)
        name = _replacement(vip, interfaces)
        if fault is None or vip.nic is None or not name or vip.resource.id in active:
            continue
        agreed = peers.agreed(partial(_replacement_on_peer, vip))
        edit = set_value(vip.nic.pair, "value", name)
        if edit is None or not agreed or agreed[0] != name:
            continue
        fix = Fix(f"set nic to '{name}'", (edit,), Applicability.UNSAFE)
        # The failed starts follow from the interface, and Pacemaker forgets them with the parameter.
        others = tuple(
            item for item in context.related if item is not fault and not item.follows_from
        )
        for work in plan_fix(
            context._replace(related=others),
            fault._replace(finding=fault.finding._replace(fix=fix)),
            state,
            cluster,
            Disruption.RESTART,
            f"each node has the network of {vip.text} on {name}",
        ):
            if isinstance(work, Repair):
                yield work._replace(needs_terminal=True)


def _replacement(vip: FloatingAddress, interfaces: Interfaces) -> str:
    """Returns the only interface in the network of the address; empty if the host has the named one."""
    nic = setting_text(vip.nic)
    known = {name for item in interfaces.interfaces for name in (item.name, *item.altnames)}
    # A colon begins a label, which would be lost.
    if vip.literal is None or nic in known or ":" in nic:
        return ""
    names = {address.interface for address in interfaces.in_network_of(vip.literal)}
    return names.pop() if len(names) == 1 else ""


def _replacement_on_peer(vip: FloatingAddress, peer: Peer) -> str:
    interfaces = peer.facts.get(Interfaces)
    return "" if isinstance(interfaces, Unknown) else _replacement(vip, interfaces)
