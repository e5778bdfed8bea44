"""Defines the facts about Proxmox VE, which stores corosync.conf in its own file system and copies it to
all nodes, and the advice that findings about it quote."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.model.corosync import Corosync

PROXMOX_CONF = "/etc/pve/corosync.conf"
"""The file to edit, with an increased config_version. pmxcfs then replaces
/etc/corosync/corosync.conf on all nodes and reloads it."""
LOCAL_CONF = "/etc/corosync/corosync.conf"
"""The copy that corosync reads."""
QDEVICE_SETUP = "pvecm qdevice setup ADDRESS"
PAUSE_HA = (
    "stop pve-ha-lrm on all nodes, then pve-ha-crm (since Proxmox VE 9.2, run 'ha-manager crm-command"
    " disarm-ha freeze' instead, and wait until it is disarmed): otherwise the HA watchdog resets nodes"
)
WHY_QDEVICE = (
    "the HA manager of Proxmox VE has no fencing device: with two_node: 1 both nodes keep running after a"
    " split, and start each other's guests"
)


class Proxmox(NamedTuple):
    present: bool = False
    """Whether this is a Proxmox VE node, or its corosync.conf."""

    @staticmethod
    def derived(facts: Facts) -> Proxmox:
        conf, files = facts.get(Corosync), facts.get(ClusterFiles)
        if isinstance(conf, Corosync) and f"/{conf.source.name}".endswith(PROXMOX_CONF):
            return Proxmox(True)
        if not isinstance(files, Unknown):
            return Proxmox(files.pmxcfs is not None or files.get(PROXMOX_CONF) is not None)
        return Proxmox(isinstance(conf, Corosync) and _written_by_pvecm(conf))


def _written_by_pvecm(conf: Corosync) -> bool:
    """Returns whether the file looks as if Proxmox VE wrote it.

    Proxmox VE sorts the sections and always writes these keys: see create_conf() and write_conf() in
    PVE/Corosync.pm. Neither pcs nor crmsh nor the packaged examples look like that."""
    sections = [conf.sections(name) for name in ("logging", "nodelist", "quorum", "totem")]
    starts = [section[0].start for section in sections if section]
    keys = ("logging.debug", "logging.to_syslog", "totem.ip_version", "totem.secauth")
    return (
        len(starts) == len(sections)
        and starts == sorted(starts)
        and all(map(conf.entry, keys))
        and bool(conf.sections("totem.interface"))
        and any(node.name and "quorum_votes" in node.keys for node in conf.nodes)
    )


def config_version(data: bytes) -> int:
    """Returns config_version as pmxcfs reads it: the first match, even in a comment; 0 if there is none."""
    match = re.search(rb"config_version\s*:\s*(\d{1,20})", data)
    return int(match[1]) if match else 0


class HaManager(NamedTuple):
    """A manager in `ha-manager status`. `kind` is master, or lrm for the local resource manager of a
    node."""

    kind: str
    node: str
    state: str
    """active, idle, maintenance mode, wait_for_agent_lock, `old timestamp - dead?` …"""

    @property
    def is_dead(self) -> bool:
        return self.state.startswith("old timestamp")


class HaService(NamedTuple):
    """A guest in `ha-manager status`. `id` is like vm:100 or ct:101."""

    id: str
    node: str
    state: str
    """started, stopped, error, fence, recovery, freeze …"""


@ignored_when_comparing_snapshots
class HaStatus(NamedTuple):
    """The output of `ha-manager status`; empty on hosts without Proxmox VE."""

    managers: tuple[HaManager, ...] = ()
    services: tuple[HaService, ...] = ()
    fencing: str = ""
    """armed, standby, disarming or disarmed; empty before pve-ha-manager 5.1.3."""
