"""Defines the facts about the cluster's files and folders on a node, with their owners and permissions."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import (
    MODE,
    NOT_COMPARED,
    STATE,
    Field,
    SymptomTopic,
    compared,
    never_compared,
)
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.corosync import Corosync

AUTHKEY = "/etc/corosync/authkey"
REMOTE_KEY = "/etc/pacemaker/authkey"
"""The default key file of Pacemaker Remote, unless PCMK_authkey_location sets another one."""


@compared("{path}", kind="type", mode=MODE, size=NOT_COMPARED, digest="checksum")
class FileState(NamedTuple):
    path: str
    kind: str
    """file, folder, link or other."""
    mode: int
    """Permission bits."""
    owner: str
    group: str
    size: int = 0
    """In bytes."""
    digest: str | None = None
    """The beginning of the SHA-256 of its content, for files that are compared between nodes."""

    @property
    def permissions(self) -> str:
        """Returns the type and permissions as `ls -l` shows them: -r--------."""
        letters = "".join(
            letter if self.mode >> (8 - n) & 1 else "-" for n, letter in enumerate("rwxrwxrwx")
        )
        return {"folder": "d", "link": "l", "file": "-"}.get(self.kind, "?") + letters

    @property
    def ls_line(self) -> str:
        """Returns a line like that of `ls -ld`."""
        return f"{self.permissions} {self.owner} {self.group} {self.size} {self.path}"


@compared("/etc/pve", other_fields=STATE)
class Pmxcfs(NamedTuple):
    """The cluster file system of Proxmox VE, mounted on /etc/pve."""

    down: bool = False
    """Whether the file system is not available."""
    differs: bool = False
    """Whether the corosync.conf in /etc/corosync is not the one in /etc/pve."""
    version: int = 0
    """config_version in /etc/pve; 0 if there is none."""
    local_version: int | None = None
    """config_version in /etc/corosync; None without that file."""


@compared(
    topic=SymptomTopic.DAEMONS,
    files=Field(may_be_incomplete=True),
    missing=NOT_COMPARED,
    absent=NOT_COMPARED,
    accounts=NOT_COMPARED,
    remote_key="key of Pacemaker Remote",
)
@stored_as(shared_memory="shared", accounts="users")
class ClusterFiles(NamedTuple):
    """The cluster's files and folders. `files` has those that exist, and `missing` the paths that should
    exist but do not."""

    files: tuple[FileState, ...] = ()
    missing: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()
    """Paths that do not exist, including the folders of corosync's log files."""
    accounts: tuple[str, ...] = ()
    """The cluster's accounts that exist: `user hacluster`, `group haclient`."""
    remote_key: str = REMOTE_KEY
    """The expected path of the Pacemaker Remote key."""
    shared_memory: FileState | None = None
    """The folder /dev/shm, through whose shared memory the daemons and their clients communicate."""
    pmxcfs: Pmxcfs | None = None
    """The state of /etc/pve; None on hosts without Proxmox VE."""

    def get(self, path: str) -> FileState | None:
        return next((file for file in self.files if file.path == path), None)


@compared(
    topic=SymptomTopic.DAEMONS,
    distinct_bytes=NOT_COMPARED,
    is_printable=NOT_COMPARED,
    configured=NOT_COMPARED,
    etc_in_git=NOT_COMPARED,
)
@stored_as(distinct_bytes="distinct", is_printable="text", etc_in_git="beside_git")
class Authkey(NamedTuple):
    """The key file of corosync (totem.keyfile, by default /etc/corosync/authkey). The key itself is
    not kept."""

    file: FileState
    folder: FileState | None = None
    """The folder that contains the file."""
    distinct_bytes: int = 256
    """The number of different bytes in the part that is used (at most 4096 bytes)."""
    is_printable: bool = False
    """Whether it is entirely printable text."""
    configured: bool = False
    """Whether corosync.conf sets its path."""
    etc_in_git: bool = False
    """Whether /etc is a Git working tree (etckeeper)."""


PROXMOX_CONF = "/etc/pve/corosync.conf"
"""The file to edit, with an increased config_version. pmxcfs then replaces
/etc/corosync/corosync.conf on all nodes and reloads it."""
LOCAL_CONF = "/etc/corosync/corosync.conf"
"""The copy that corosync reads."""
QDEVICE_SETUP = "pvecm qdevice setup ADDRESS"
PAUSE_HA = "stop pve-ha-lrm on all nodes, then pve-ha-crm: otherwise the HA watchdog resets nodes"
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


@never_compared
class HaStatus(NamedTuple):
    """The output of `ha-manager status`; empty on hosts without Proxmox VE."""

    managers: tuple[HaManager, ...] = ()
    services: tuple[HaService, ...] = ()
