"""Says what SBD and DLM do when corosync stops on a node. The scheduler knows nothing of that."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import is_sbd_running
from hadoctor.scheduler.objection import Objection, Risk


class Daemons(NamedTuple):
    """The daemons of a node that depend on corosync's members."""

    node: str
    has_sbd_without_disk: bool = False
    """Whether SBD runs, and cannot use a majority of its disks or has none."""
    has_dlm: bool = False
    is_dlm_managed: bool = False


def is_dlm(resource: ResourceState) -> bool:
    return resource.agent.endswith(("controld", ":dlm"))


def manages_dlm(state: ClusterState, node: str) -> bool:
    return any(node in resource.nodes and is_dlm(resource) for resource in state.resources)


def daemons_of(node: str, facts: Facts, pacemaker: Pacemaker, state: ClusterState) -> Daemons:
    """Returns the daemons of a node according to its facts, or else to the configuration."""
    stack, disks = facts.get(Stack), facts.get(SbdDisks)
    if not (stack.sbd if isinstance(stack, Stack) else is_sbd_running(pacemaker)):
        lacks_disk = False
    elif isinstance(disks, SbdDisks):
        lacks_disk = not disks.has_usable_majority
    else:
        lacks_disk = not any(device.is_sbd for device in FencingPredictor(pacemaker, ()).devices)
    unit, is_managed = unit_of(facts.get(Services), "dlm"), manages_dlm(state, node)
    has_unit = unit is not None and unit.active_state == "active"
    return Daemons(node, lacks_disk, has_unit or is_managed, is_managed)


def harm_on_leaving_node(daemons: Daemons) -> Iterator[Objection]:
    """Yields what an orderly stop of corosync does to that node."""
    if daemons.has_dlm and not daemons.is_dlm_managed:
        why = f"DLM runs on {daemons.node} outside Pacemaker: stop it first, or the node is fenced"
        yield Objection(Risk.DLM, daemons.node, why)


def harm_on_staying_node(
    daemons: Daemons, *, two_node: bool, loses_quorum: bool = False
) -> Iterator[Objection]:
    """Yields what happens to a node when others go. Neither daemon heeds no-quorum-policy."""
    node = daemons.node
    # With two_node, sbd does not trust quorum, and needs its disks once the other node is gone.
    if daemons.has_sbd_without_disk and (two_node or loses_quorum):
        when = "without quorum" if loses_quorum else "once it is alone"
        why = f"the watchdog would reset {node} {when}: its SBD has no usable disk"
        yield Objection(Risk.WATCHDOG, node, why)
    if daemons.has_dlm and loses_quorum:
        yield Objection(Risk.DLM, node, f"DLM on {node} would grant no locks without quorum")
