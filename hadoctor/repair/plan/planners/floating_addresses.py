"""Frees a floating address from an interface that no node has, as after the interfaces were renamed."""

from __future__ import annotations

from hadoctor.edit import apply
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.model.pacemaker.edits import remove_pair
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress, floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.status import why_busy
from hadoctor.repair.plan.cib_prediction import predict_cib
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.planners.cib import LIVE_SOURCE, NO_EFFECT
from hadoctor.repair.work.cib_patch import patch_steps
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler.history import without_failures
from hadoctor.thing import resources


@repairs("RES014")
def remove_missing_interface(
    context: Context,
    pacemaker: Pacemaker,
    state: ClusterState,
    interfaces: Interfaces,
    cluster: ClusterContext,
    peers: HealthyPeers,
) -> Repairs:
    """Removes `nic`, if the agent then finds the network on every node. Pacemaker forgets the failed starts
    by itself, because the parameters have changed."""
    if not {peer.name for peer in peers.peers} >= {*cluster.peers}:
        return
    hosts = [interfaces, *(peer.facts.get(Interfaces) for peer in peers.peers)]
    for address in floating_addresses(pacemaker):
        cures = context.about(*resources(address.resource.id))
        if not (cures and address.nic and all(_works_without_nic(address, host) for host in hosts)):
            continue
        source, edit = address.nic.at.source, remove_pair(address.nic)
        if not (edit and source.name.startswith(LIVE_SOURCE)) or why_busy(context.world, state):
            continue
        after = apply(source.data, [edit])
        # crm_simulate does not forget the failures, and would predict no start.
        cleared = after
        for resource in by_resource(state):
            if resource.id == address.resource.id:
                cleared = without_failures(after, resource, sorted(state.online_names))
        prediction = predict_cib(source.data, cleared, context.world)
        if isinstance(prediction, str) or prediction.disruption is Disruption.FENCE_RISK:
            continue
        yield context.repair(
            f"remove nic={setting_text(address.nic)} from '{address.resource.id}'",
            *patch_steps(source.data, after),
            cures=cures,
            disruption=max(prediction.disruption, Disruption.RESTART),
            preview=prediction.lines or (NO_EFFECT,),
            affected=prediction.affected,
            risk="no node has that interface, so the agent will use the one in the address's network",
            settle_seconds=20.0,
            is_proposed=True,
        )


def _works_without_nic(address: FloatingAddress, host: Interfaces | Unknown) -> bool:
    """Returns whether a host lacks the named interface, and has exactly one in the address's network."""
    if isinstance(host, Unknown) or address.literal is None:
        return False
    # A label after the colon would be lost, and a firewall may depend on it.
    name = setting_text(address.nic)
    if ":" in name or any(name in (nic.name, *nic.altnames) for nic in host.interfaces):
        return False
    devices = {
        own.interface
        for own in host.in_network_of(address.literal)
        if address.length is None or own.prefix_length <= address.length
    }
    return len(devices) == 1
