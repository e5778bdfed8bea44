"""Defines the facts about DRBD on a node, from `drbdsetup status --json`, or /proc/drbd for 8.4."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, STATE, SymptomTopic, compared

DRBD_CLIENT = "Client"
"""The state of a volume that intentionally has no disk."""
_DOWN_STATES = (
    "StandAlone Disconnecting Unconnected Timeout BrokenPipe NetworkFailure ProtocolError TearDown"
    " Connecting WFConnection WFReportParams"
).split()
RESYNC_STATES = ("Sync", "PausedSync", "StartingSync", "WFBitMap", "WFSyncUUID", "Ahead", "Behind")
"""How the states begin in which a resynchronization runs, is paused, or is about to start."""


@compared("peer {name}", role=NOT_COMPARED, disks="disk {}")
class DrbdPeer(NamedTuple):
    name: str
    connection: str
    """Connected, Connecting (WFConnection), StandAlone …"""
    role: str = ""
    disks: tuple[str, ...] = ()
    """The state of the peer's disk for each volume: UpToDate, DUnknown …"""

    @property
    def is_connected(self) -> bool:
        return self.connection not in _DOWN_STATES

    @property
    def is_resyncing(self) -> bool:
        return self.connection.startswith(RESYNC_STATES)


@compared("DRBD resource {name}", role=NOT_COMPARED, disks="disk {}", minors=NOT_COMPARED)
class DrbdResource(NamedTuple):
    name: str
    role: str
    """Primary or Secondary."""
    disks: tuple[str, ...] = ()
    """The state of the local disk for each volume."""
    peers: tuple[DrbdPeer, ...] = ()
    minors: tuple[str, ...] = ()
    """The numbers of its devices, by which the log messages of DRBD 8.4 name it."""
    has_quorum: bool = True
    is_suspended: bool = False
    """Whether DRBD holds back all reads and writes."""

    @property
    def argument(self) -> str:
        """Returns its name for a printed command, or a placeholder if drbdadm would read it as options.
        A `--` is no help there, as drbdadm passes what follows it on to drbdsetup."""
        return "RESOURCE" if self.name.startswith("-") else self.name

    @property
    def is_in_sync(self) -> bool:
        """Returns whether all copies are known to be equal. The disk states alone do not show that: two
        disconnected nodes each call their own disk UpToDate."""
        return (
            {*self.disks} == {"UpToDate"}
            and bool(self.peers)
            and all(peer.is_connected and not peer.is_resyncing for peer in self.peers)
            and all({*peer.disks} in ({"UpToDate"}, {DRBD_CLIENT}) for peer in self.peers)
        )


class DrbdLink(NamedTuple):
    """A configured connection, as seen from one of its two ends."""

    resource: str
    """Empty if it is not known."""
    address: str
    port: int
    peer: str
    peer_address: str
    peer_port: int


@compared(
    topic=SymptomTopic.RESOURCES, command=NOT_COMPARED, links=NOT_COMPARED, other_fields=STATE
)
class Drbd(NamedTuple):
    resources: tuple[DrbdResource, ...] = ()
    """The resources that are up."""
    command: str = "drbdsetup status --json"
    """The command that shows this state."""
    links: tuple[DrbdLink, ...] | None = None
    """The connections between all nodes, also of resources that are down; None if they were not read."""

    def named(self, name: str) -> DrbdResource | None:
        return next((resource for resource in self.resources if resource.name == name), None)
