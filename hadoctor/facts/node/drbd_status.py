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


@compared("DRBD resource {name}", role=NOT_COMPARED, disks="disk {}")
class DrbdResource(NamedTuple):
    name: str
    role: str
    """Primary or Secondary."""
    disks: tuple[str, ...] = ()
    """The state of the local disk for each volume."""
    peers: tuple[DrbdPeer, ...] = ()


@compared(topic=SymptomTopic.RESOURCES, command=NOT_COMPARED, other_fields=STATE)
class Drbd(NamedTuple):
    resources: tuple[DrbdResource, ...] = ()
    command: str = "drbdsetup status --json"
    """The command that shows this state."""
