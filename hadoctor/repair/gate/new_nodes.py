"""Refuses to add a node to the cluster that no fence device can fence.

If such a node is lost, the cluster waits for a fencing that cannot happen, and recovers no resource."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hadoctor.host_name import short_name
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing import only_fenceable_nodes
from hadoctor.model.pacemaker.node_names import corosync_names
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.work.refusal import Unmet
from hadoctor.repair.work.step import Harm


def new_nodes(conf: Corosync, pacemaker: Pacemaker) -> dict[str, int | None]:
    """Returns the ID of each node in the nodelist that the CIB knows neither by its name nor by its ID."""
    ids = {member.id for member in pacemaker.members}
    names = {short_name(member.name).lower() for member in pacemaker.members}
    named, _ = corosync_names(conf)
    return {
        node.label: node.nodeid
        for name, node in named.items()
        if short_name(name) not in names and str(node.nodeid) not in ids
    }


def without_fence_device(
    added: Collection[str], pacemaker: Pacemaker, deadline: str = ""
) -> Iterator[Unmet | Risk]:
    """Judges the new nodes that a step adds. With a `deadline` for their devices, that is only a risk: in
    maintenance mode nothing is fenced, and a stopped cluster cannot be configured."""
    covered = only_fenceable_nodes(pacemaker)
    missing = [] if covered is None else [name for name in added if name.lower() not in covered]
    if not missing:
        return
    names = listed(missing)
    why = f"{names} would be new to the cluster, but no fence device can fence {names}"
    if deadline:
        text = f"{why}; add a device {deadline}"
        yield Risk(
            text, needs_person=True, harm=Harm.OUTAGE, subjects=tuple(missing), excuses="FEN009"
        )
    else:
        way_forward = (
            f"First add {names} to the pcmk_host_list or pcmk_host_map of a fence device, or create a"
            " new device. Then repair again.",
            "If Pacemaker is stopped on all nodes, hadoctor can only start it with SSH to all of them.",
        )
        yield Unmet(why, way_forward)
