"""Defines the facts about Proxmox VE, which stores corosync.conf in its own file system and copies it to
all nodes, and the advice that findings about it quote."""

from __future__ import annotations

import re
from collections.abc import Sequence
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.command import Instructions, instruction, sh
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import listed

PROXMOX_CONF = "/etc/pve/corosync.conf"
"""The file to edit, with an increased config_version. pmxcfs then replaces
/etc/corosync/corosync.conf on all nodes and reloads it."""
LOCAL_CONF = "/etc/corosync/corosync.conf"
"""The copy that corosync reads."""
PMXCFS = "/usr/bin/pmxcfs"
DATABASE = "/var/lib/pve-cluster/config.db"
NODES = "/etc/pve/nodes"
"""It has a directory for each node, with the configuration of that node's guests."""
MEMBERS = "/etc/pve/.members"
"""The file in which pmxcfs says whom it sees."""
NEW_CONF = f"{PROXMOX_CONF}.new"
"""Where a new file is prepared, because pmxcfs would pass on one that is half written."""
INSTALL_LOCAL_CONF = sh("cp {0} {1} && mv {1} {2}", LOCAL_CONF, NEW_CONF, PROXMOX_CONF)
"""Makes this node's copy that of the cluster. /etc/pve stays read-only for seconds after corosync starts."""
RELOAD_LOCAL_CONF = sh("{} && sleep 2 && corosync-cfgtool -R", INSTALL_LOCAL_CONF)
"""The same for a running corosync. pmxcfs does not reload it, as this node's copy does not change."""
RESTORE_LOCAL_CONF = sh("cp {} {}", PROXMOX_CONF, LOCAL_CONF)
SET_DATABASE_ASIDE = sh("mv --backup=numbered /var/lib/pve-cluster/config.db* /root/")
"""pmxcfs then creates an empty database, and gets the cluster's when it joins."""
DAEMONS = {
    "pvedaemon": "without it, the web interface and the API cannot manage this node's guests",
    "pveproxy": "without it, neither users nor the other nodes reach this node's API",
    "pvestatd": "without it, the status of this node, its guests and its storage is unknown",
    "pve-ha-lrm": "without it, this node's HA guests are neither started, stopped nor moved",
}
"""The daemons with which a node manages its guests, and why each matters."""
DAEMON_PORTS = {"pvedaemon": 85, "pveproxy": 8006}
QDEVICE_SETUP = sh("pvecm qdevice setup ADDRESS")
WHY_QDEVICE = (
    "the Proxmox VE HA manager has no fence device. With two_node: 1, both nodes will keep"
    " running after a split, and start each other's guests"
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


class FolderState(Enum):
    """What /etc/pve does on a node. The worst state comes first."""

    SEPARATE = auto()
    """It is the node's own. What is written there reaches no other node."""
    FROZEN = auto()
    DOWN = auto()
    BLOCKED = auto()
    """It can be read, and looks writable, but each write hangs."""
    READ_ONLY = auto()
    WRITABLE = auto()

    @staticmethod
    def of(files: ClusterFiles | Unknown) -> FolderState | None:
        """Returns None without Proxmox VE, and if the state could not be read."""
        if isinstance(files, Unknown) or files.pmxcfs is None:
            return None
        if files.pmxcfs.is_frozen or files.pmxcfs.down or files.pmxcfs.has_left_group:
            return FolderState.FROZEN if files.pmxcfs.is_frozen else FolderState.DOWN
        if files.pmxcfs.is_separate or PROXMOX_CONF in files.absent:
            return FolderState.SEPARATE
        if (shared := files.get(PROXMOX_CONF)) is None:
            return None
        if not accepts_writes(shared.mode):
            return FolderState.READ_ONLY
        last = files.pmxcfs.synchronisation
        return FolderState.BLOCKED if last and not last.is_finished else FolderState.WRITABLE


def restart_awaited(names: Sequence[str]) -> Instructions:
    """Returns the steps that end a synchronisation which one of these nodes holds up."""
    restart, where = sh("systemctl restart pve-cluster"), listed(names, len(names))
    how = "(the guests will keep running; SSH may hang, so use the console)"
    if len(names) == 1:
        return instruction(f"restart pmxcfs {how}", restart, node=where)
    return instruction(
        f"restart pmxcfs wherever it does not answer, or else on one node after the other {how}",
        sh("timeout -s KILL 5 cat {} || {}", MEMBERS, restart),
        node=where,
    )


def accepts_writes(mode: int) -> bool:
    """Returns whether a file in /etc/pve can be written. pmxcfs takes that bit away while it cannot."""
    return bool(mode & 0o200)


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

    @property
    def holds_watchdog(self) -> bool:
        return self.state.startswith(("active", "lost_", "maintenance"))


class HaService(NamedTuple):
    """A guest in `ha-manager status`. `id` is like vm:100 or ct:101."""

    id: str
    node: str
    state: str
    """started, stopped, error, fence, recovery, freeze …"""

    @property
    def is_stopped(self) -> bool:
        return self.state in ("stopped", "disabled", "ignored")

    @property
    def is_ignored(self) -> bool:
        return self.state in ("ignore", "ignored")


@ignored_when_comparing_snapshots
class HaStatus(NamedTuple):
    """The output of `ha-manager status`; empty on hosts without Proxmox VE."""

    managers: tuple[HaManager, ...] = ()
    services: tuple[HaService, ...] = ()
    fencing: str = ""
    """armed, standby, disarming or disarmed; empty before pve-ha-manager 5.1.3."""

    @property
    def is_in_use(self) -> bool:
        """Returns whether a guest has HA, or a manager still holds a watchdog."""
        return bool(self.services) or any(part.holds_watchdog for part in self.managers)

    def guests_on(self, node: str) -> tuple[str, ...]:
        """Returns the HA guests that are meant to run on a node."""
        own = (service for service in self.services if service.node == node)
        return tuple(service.id for service in own if not service.is_stopped)


def needed_daemons(node: str, status: HaStatus | Unknown) -> list[str]:
    """Returns the names in `DAEMONS` that a node needs. Without HA guests, it can do without pve-ha-lrm."""
    has_ha_guests = isinstance(status, HaStatus) and bool(status.guests_on(node))
    return [name for name in DAEMONS if name != "pve-ha-lrm" or has_ha_guests]


def may_use_ha(status: HaStatus | Unknown) -> bool:
    """Returns whether the watchdog of the HA manager may reset a node that loses its quorum."""
    return isinstance(status, Unknown) or status.is_in_use


def may_use_ha_on(facts: Facts) -> bool:
    """Returns whether a node has Proxmox VE, and `may_use_ha`."""
    return facts.get(Proxmox) == Proxmox(present=True) and may_use_ha(facts.get(HaStatus))
