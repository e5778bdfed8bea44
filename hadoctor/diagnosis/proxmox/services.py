"""Says what /etc/pve and the HA guests of Proxmox VE do."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.proxmox import may_only_look_writable
from hadoctor.diagnosis.proxmox.nodes import PveNode, ha_status_of
from hadoctor.facts import Unknown
from hadoctor.facts.node.proxmox_ve import FolderState, HaService, HaStatus
from hadoctor.facts.node.running_corosync import RunningMap


class PveServices(NamedTuple):
    folders: Mapping[FolderState, tuple[str, ...]]
    """The nodes in each state, the worst first."""
    unshared: tuple[str, ...] = ()
    """The members that were not examined, and whose pmxcfs the others do not see."""
    unread: tuple[str, ...] = ()
    """The examined nodes whose /etc/pve could not be read."""
    is_confirmed: bool = True
    """False if /etc/pve may only look writable on a node."""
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
        is_confirmed=not any(may_only_look_writable(node.facts) for node in nodes),
        guests=status.services if isinstance(status, HaStatus) else (),
        are_guests_current=FolderState.WRITABLE in folders or FolderState.BLOCKED in folders,
        may_reset={node.name: guests for node in nodes if (guests := _guests_at_risk(node))},
    )


def _guests_at_risk(node: PveNode) -> tuple[str, ...]:
    """Returns the HA guests of a node that cannot write, if its local manager was last active.

    A manager without guests releases its watchdog, and one that is stopped freezes its guests."""
    status, running = node.facts.get(HaStatus), node.facts.get(RunningMap)
    if isinstance(status, Unknown) or status.fencing == "disarmed":
        return ()
    if node.folder not in (FolderState.READ_ONLY, FolderState.BLOCKED):
        return ()
    # After half a minute, the status hides the state of a manager. Then its guests show that it was active,
    # unless the node has been alone since its start.
    was_member = not isinstance(running, RunningMap) or len(running.members) > 1
    own = (part for part in status.managers if (part.kind, part.node) == ("lrm", node.name))
    if not any(part.holds_watchdog or (part.is_dead and was_member) for part in own):
        return ()
    # An active manager also keeps its watchdog for a stopped guest.
    guests = (guest for guest in status.services if guest.node == node.name)
    return tuple(guest.id for guest in guests if guest.state != "freeze" and not guest.is_ignored)
