"""Says what /etc/pve and the HA guests of Proxmox VE do."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.proxmox.nodes import PveNode, ha_status_of
from hadoctor.facts.node.proxmox_ve import FolderState, HaService, HaStatus
from hadoctor.facts.node.running_corosync import RunningMap


class PveServices(NamedTuple):
    folders: Mapping[FolderState, tuple[str, ...]]
    """The nodes in each state, the worst first."""
    unshared: tuple[str, ...] = ()
    """The members that were not examined, and whose pmxcfs the others do not see."""
    unread: tuple[str, ...] = ()
    """The examined nodes whose /etc/pve could not be read."""
    guests: tuple[HaService, ...] = ()
    are_guests_current: bool = True
    """False if only a node without quorum has told where they are."""
    may_reset: Mapping[str, tuple[str, ...]] = {}
    """The nodes that their watchdog may reset, each with its HA guests."""

    @property
    def has_outage(self) -> bool:
        return bool(self.unshared) or any(
            state is not FolderState.WRITABLE for state in self.folders
        )


def pve_services(nodes: Sequence[PveNode]) -> PveServices:
    folders = {
        state: names
        for state in FolderState
        if (names := tuple(node.name for node in nodes if node.folder is state))
    }
    silent = {name for node in nodes for name in node.pmxcfs.silent_peers}
    status = ha_status_of(nodes)
    return PveServices(
        folders,
        unshared=tuple(sorted(silent - {node.name for node in nodes if node.folder})),
        unread=tuple(
            node.name for node in nodes if node.folder is None and node.name not in silent
        ),
        guests=status.services if isinstance(status, HaStatus) else (),
        are_guests_current=FolderState.WRITABLE in folders,
        may_reset={
            node.name: own.guests_on(node.name)
            for node in nodes
            if isinstance(own := node.facts.get(HaStatus), HaStatus) and _may_reset(node, own)
        },
    )


def _may_reset(node: PveNode, status: HaStatus) -> bool:
    """Returns whether a node has no quorum, and its own manager was last active."""
    if node.folder is not FolderState.READ_ONLY or status.fencing == "disarmed":
        return False
    managers = [manager for manager in status.managers if manager.node == node.name]
    if any(manager.holds_watchdog for manager in managers):
        return True
    # After half a minute, the status hides the state of a manager. Then its guests show that it was active,
    # unless the node has been alone since its start.
    running = node.facts.get(RunningMap)
    was_member = not isinstance(running, RunningMap) or len(running.members) > 1
    is_hidden = any(manager.is_dead for manager in managers)
    # A manager that is stopped in order freezes its guests.
    own = (guest for guest in status.services if guest.node == node.name and not guest.is_stopped)
    return is_hidden and was_member and any(guest.state != "freeze" for guest in own)
