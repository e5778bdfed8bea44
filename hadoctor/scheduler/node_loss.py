"""Derives the state of the cluster right after the loss of a node."""

from __future__ import annotations

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.moves import guest_node_name


def state_after_loss(state: ClusterState, lost: str, pacemaker: Pacemaker) -> ClusterState:
    """Returns the state right after a node and all its guests are lost, before the cluster reacts."""
    lost_nodes = {lost}
    for instance in state.resources:
        if lost in instance.nodes:
            resource = pacemaker.resources.get(instance.id)
            guest = remote_name(resource) if resource else guest_node_name(instance)
            if guest and guest != instance.id:  # A remote node outlives its connection.
                lost_nodes.add(guest)
    return state._replace(
        nodes=tuple(
            node._replace(online=node.online and node.name not in lost_nodes)
            for node in state.nodes
        )
    )
