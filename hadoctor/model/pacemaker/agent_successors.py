"""Deprecated and removed agents, and their successors.

From the deprecation notes and descriptions in the agents themselves (resource-agents 4.12 to 4.18) and the
change logs of Pacemaker.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import NamedTuple


class Retired(NamedTuple):
    why: str
    instead: str = ""
    """The full name of the successor."""
    gone: str = ""
    """The Pacemaker release that removed it; `0` if no current release has it."""
    shared: frozenset[str] = frozenset()
    """The parameters with the same meaning in the successor, if that only differs in its type."""


_IPADDR2 = "ocf:heartbeat:IPaddr2"
_EVMS = "EVMS is no longer maintained, and the agent may be removed"

RETIRED: Mapping[str, Retired] = MappingProxyType(
    {
        "ocf:heartbeat:IPaddr": Retired(
            "it relies on ifconfig and interface aliases",
            _IPADDR2,
            shared=frozenset({"ip", "nic", "cidr_netmask", "broadcast", "iflabel"}),
        ),
        "ocf:heartbeat:IPv6addr": Retired("IPaddr2 also supports IPv6", _IPADDR2),
        "ocf:heartbeat:LVM": Retired(
            "it cannot protect a volume group", "ocf:heartbeat:LVM-activate"
        ),
        "ocf:heartbeat:Raid1": Retired(
            "it was written for the old raidtools", "ocf:heartbeat:mdraid"
        ),
        "ocf:heartbeat:clvm": Retired("LVM 2.03 removed clvmd", "ocf:heartbeat:lvmlockd"),
        "ocf:lvm2:clvmd": Retired("LVM 2.03 removed clvmd", "ocf:heartbeat:lvmlockd", "0"),
        "ocf:heartbeat:EvmsSCC": Retired(_EVMS),
        "ocf:heartbeat:Evmsd": Retired(_EVMS),
        "ocf:heartbeat:LinuxSCSI": Retired(
            "SCSI reservations replaced it, and the agent may be removed"
        ),
        "ocf:heartbeat:pingd": Retired("it is deprecated and may be removed", "ocf:pacemaker:ping"),
        "ocf:pacemaker:pingd": Retired(
            "Pacemaker no longer includes it", "ocf:pacemaker:ping", "0"
        ),
        "ocf:heartbeat:drbd": Retired("it supported only DRBD 0.7 and 8.0", "ocf:linbit:drbd", "0"),
        "ocf:pacemaker:o2cb": Retired("Pacemaker 3.0 removed it", "", "3.0"),
        "ocf:heartbeat:rkt": Retired("rkt is no longer maintained", "ocf:heartbeat:podman"),
    }
)
