"""Finds the fence devices that are to blame for what a pasted status shows."""

from __future__ import annotations

import re

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource

UNFENCING_AGENTS = ("stonith:fence_scsi", "stonith:fence_mpath")
MAX_LOST_NODES = 32
"""The number of unclean nodes for which a device to blame is searched. The limit bounds the time for a huge
pasted status."""


def unfenceable_nodes(cluster: ClusterState) -> dict[str, str]:
    """Returns the unclean nodes of a pasted status that cannot be fenced, each with the device to blame.

    A status does not show which device fences which node. So a failed device is only blamed if it is named
    after the node, or if no device works."""
    lost = [node.name for node in cluster.nodes if node.unclean]
    if not (cluster.is_pasted and cluster.quorate and lost):
        return {}
    online = cluster.online_names
    devices = [device for device in by_resource(cluster) if device.is_fencing]
    working = {
        device.id
        for device in devices
        for instance in device.instances
        if not instance.failed and online.intersection(instance.nodes)
    }
    failed = [
        device.id
        for device in devices
        if device.id not in working
        and (device.failures or any(instance.failed for instance in device.instances))
    ]
    blamed = {}
    for name in lost[:MAX_LOST_NODES]:
        # Matches the short name of the node where no letter or digit is next to it, as in "fence_node1".
        word = re.compile(rf"(?<![^\W_]){re.escape(name.partition('.')[0])}(?![^\W_])")
        if suspects := [*filter(word.search, failed)] or ([] if working else failed):
            blamed[name] = suspects[0]
    return blamed


def stopped_unfencing_device(cluster: ClusterState) -> str:
    """Returns the device that must unfence a node before anything starts there, if a pasted status shows
    that neither it nor any other resource runs. Otherwise returns an empty string."""
    statuses = by_resource(cluster)
    if not cluster.is_pasted or any(status.nodes for status in statuses):
        return ""
    return next((status.id for status in statuses if status.first.agent in UNFENCING_AGENTS), "")
