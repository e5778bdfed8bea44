"""Asks DRBD whether a secondary is current. Its agent only notices a change at the next monitor, and until
then offers a secondary with old data for promotion."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hadoctor.collect.probe.applications.drbd_status import drbd
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_status import DRBD_CLIENT, DrbdPeer, DrbdResource
from hadoctor.facts.node.replication import DISCONNECTED, CopyState, ReplicaReport
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text


def drbd_replica_reports(
    resource: Resource, primary: str, secondaries: Sequence[str], worlds: Mapping[str, World]
) -> Iterator[ReplicaReport]:
    """Yields a report for each secondary about which it or the primary can be asked."""
    name = setting_text(resource.param("drbd_resource"))
    for secondary in secondaries:
        asked, other = (secondary, primary) if secondary in worlds else (primary, secondary)
        status = drbd(worlds[asked]) if asked in worlds else None
        if status is None or isinstance(status, Unknown):
            continue
        for local in (local for local in status.resources if local.name == name):
            peer = _peer(local, other)
            if peer is None:
                continue
            disks = local.disks if asked == secondary else peer.disks
            if verdict := _verdict(peer, disks):
                line = f"{asked}: {name} {peer.connection}"
                yield ReplicaReport(resource.id, secondary, *verdict, status.command, line)


def is_drbd_primary(resource: Resource, world: World) -> bool | None:
    """Returns whether a node has the role Primary; None if DRBD does not show the resource there."""
    name, status = setting_text(resource.param("drbd_resource")), drbd(world)
    known = () if status is None or isinstance(status, Unknown) else status.resources
    return next((local.role == "Primary" for local in known if local.name == name), None)


def _peer(local: DrbdResource, node: str) -> DrbdPeer | None:
    """Returns the connection to a node. DRBD names its peers by their host names, which may differ from
    Pacemaker's names, and 8.4 does not name its only peer."""
    named = (peer for peer in local.peers if peer.name.lower() == node.lower())
    return next(named, local.peers[0] if len(local.peers) == 1 else None)


def _verdict(peer: DrbdPeer, disks: tuple[str, ...]) -> tuple[CopyState, str] | None:
    """Returns the state of a secondary that has these disks; None if it has none on purpose."""
    if not peer.is_connected:
        return CopyState.BROKEN, DISCONNECTED
    if not disks or DRBD_CLIENT in disks:
        return None
    stale = next((disk for disk in disks if disk != "UpToDate"), "")
    if not stale:
        return CopyState.FOLLOWS, ""
    is_broken = stale in ("Diskless", "Failed")
    return CopyState.BROKEN if is_broken else CopyState.CATCHING_UP, f"its disk is {stale}"
