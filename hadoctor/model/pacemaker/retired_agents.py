"""Deprecated and removed agents, and their successors.

From the deprecation notes and descriptions in the agents themselves (resource-agents 4.12 to 4.18) and
the change logs of Pacemaker."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import NamedTuple


class RetiredAgent(NamedTuple):
    """Why an agent is deprecated or removed, and what replaces it."""

    why: str
    successor: str = ""
    """The full name of the successor."""
    removed_in: str = ""
    """The Pacemaker release that removed the agent; `0` if no current release has it."""
    shared_parameters: frozenset[str] = frozenset()
    """The parameters that mean the same in the successor. Set only if changing the type is enough to
    switch."""


_IPADDR2 = "ocf:heartbeat:IPaddr2"
_EVMS_REASON = "EVMS is no longer maintained, and the agent may be removed"

RETIRED_AGENTS: Mapping[str, RetiredAgent] = MappingProxyType(
    {
        "ocf:heartbeat:IPaddr": RetiredAgent(
            "it relies on ifconfig and interface aliases",
            _IPADDR2,
            shared_parameters=frozenset({"ip", "nic", "cidr_netmask", "broadcast", "iflabel"}),
        ),
        "ocf:heartbeat:IPv6addr": RetiredAgent("IPaddr2 also supports IPv6", _IPADDR2),
        "ocf:heartbeat:LVM": RetiredAgent(
            "it cannot protect a volume group", "ocf:heartbeat:LVM-activate"
        ),
        "ocf:heartbeat:Raid1": RetiredAgent(
            "it was written for the old raidtools", "ocf:heartbeat:mdraid"
        ),
        "ocf:heartbeat:clvm": RetiredAgent("LVM 2.03 removed clvmd", "ocf:heartbeat:lvmlockd"),
        "ocf:lvm2:clvmd": RetiredAgent("LVM 2.03 removed clvmd", "ocf:heartbeat:lvmlockd", "0"),
        "ocf:heartbeat:EvmsSCC": RetiredAgent(_EVMS_REASON),
        "ocf:heartbeat:Evmsd": RetiredAgent(_EVMS_REASON),
        "ocf:heartbeat:LinuxSCSI": RetiredAgent(
            "SCSI reservations replaced it, and the agent may be removed"
        ),
        "ocf:heartbeat:pingd": RetiredAgent(
            "it is deprecated and may be removed", "ocf:pacemaker:ping"
        ),
        "ocf:pacemaker:pingd": RetiredAgent(
            "Pacemaker no longer includes it", "ocf:pacemaker:ping", "0"
        ),
        "ocf:heartbeat:drbd": RetiredAgent(
            "it supported only DRBD 0.7 and 8.0", "ocf:linbit:drbd", "0"
        ),
        "ocf:pacemaker:o2cb": RetiredAgent("Pacemaker 3.0 removed it", "", "3.0"),
        "ocf:heartbeat:rkt": RetiredAgent("rkt is no longer maintained", "ocf:heartbeat:podman"),
    }
)
