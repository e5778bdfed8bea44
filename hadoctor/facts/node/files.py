"""Defines the facts about the cluster's files and folders on a node, with their owners and permissions."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import (
    MODE,
    NOT_COMPARED,
    STATE,
    Field,
    SymptomTopic,
    compared,
)
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.stored_names import stored_as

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


class PmxcfsDatabase(NamedTuple):
    """The database behind /etc/pve. At a join, the one with the highest version replaces all others."""

    version: int
    """Each write raises it."""
    guests: int

    def yields_to(self, other: PmxcfsDatabase | None) -> bool:
        """Returns whether it is older than another one, and only that has guests, as after an empty start."""
        return (
            other is not None and self.version < other.version and self.guests == 0 < other.guests
        )

    def endangers(self, other: PmxcfsDatabase | None) -> bool:
        """Returns whether it would replace a database that is worth keeping."""
        return other is not None and self.version > other.version and not other.yields_to(self)


class Synchronisation(NamedTuple):
    """The last synchronisation of pmxcfs with the other members. All writes wait for its end."""

    is_finished: bool
    seconds: int = 0
    """How long an unfinished one has lasted."""
    awaited: tuple[str, ...] = ()
    """The members that may hold it up."""


class PveDaemon(NamedTuple):
    """A daemon with which a node of Proxmox VE manages its guests."""

    name: str
    state: str
    """The ActiveState of its unit, or `frozen` after `systemctl freeze`."""
    is_masked: bool = False
    is_frozen: bool = False
    """Whether a signal has stopped all its processes."""
    is_blocked: bool = False
    """Whether it keeps waiting for a disk or a mount."""
    listeners: tuple[Listener, ...] = ()
    """The sockets on its port."""

    @property
    def trouble(self) -> str:
        """Returns the words that follow its name if it certainly does not work; otherwise nothing."""
        if self.is_blocked:
            return "is blocked by a disk or a mount"
        if self.is_frozen or self.state == "frozen":
            return "is frozen"
        return {"failed": "has failed", "inactive": "is not running"}.get(self.state, "")


@compared(
    "/etc/pve",
    other_fields=STATE,
    database=NOT_COMPARED,
    has_left_group=NOT_COMPARED,
    has_peer_in_group=NOT_COMPARED,
    offline_guests=NOT_COMPARED,
    own_guests=NOT_COMPARED,
    is_database_damaged=NOT_COMPARED,
    synchronisation=NOT_COMPARED,
    daemons=NOT_COMPARED,
    orphaned_guests=NOT_COMPARED,
    wrong_name=NOT_COMPARED,
)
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
    is_frozen: bool = False
    """Whether it does not answer, so that each program that reads it hangs."""
    is_separate: bool = False
    """Whether it accepts writes and shares none, although the node has a corosync.conf."""
    is_cut_off: bool = False
    """Whether it stays read-only, although corosync has quorum."""
    silent_peers: tuple[str, ...] = ()
    """The members of corosync whose pmxcfs does not share /etc/pve with this one."""
    last_error: str = ""
    """The line of its log that says why it has not started."""
    database: PmxcfsDatabase | None = None
    """None if it cannot be read."""
    has_left_group: bool | None = None
    """Whether it has left the process group that shares the database, as it does after a failed write. The
    files then stay old, but look writable. None if that was not checked."""
    has_peer_in_group: bool = False
    """While it is down: whether corosync shows that another node has a working database."""
    stray_files: tuple[str, ...] = ()
    """While it is down: the names in the unmounted /etc/pve, which prevent the mount."""
    is_shared_conf_broken: bool = False
    """Whether the corosync.conf in /etc/pve differs from the local one, and cannot be parsed."""
    offline_guests: tuple[str, ...] | None = None
    """The guests of the offline nodes, such as n2/lxc/101.conf; None if they were not listed."""
    own_guests: tuple[str, ...] | None = None
    """On a host without a cluster: all guests in its /etc/pve, in the same form. A former member may still
    have the files of the other nodes' guests."""
    is_database_damaged: bool = False
    """While it is down: whether its log blames the content of the database, and not the disk."""
    synchronisation: Synchronisation | None = None
    """None if its log does not tell."""
    daemons: tuple[PveDaemon, ...] | None = None
    """The installed daemons that manage guests through it; None if they were not examined."""
    orphaned_guests: tuple[str, ...] | None = None
    """The guests of nodes that the cluster does not list, like `offline_guests`."""
    wrong_name: tuple[str, str] | None = None
    """The name that it uses for this node, and the one in the nodelist, if they differ."""


@compared(
    topic=SymptomTopic.DAEMONS,
    files=Field(may_be_incomplete=True),
    missing=NOT_COMPARED,
    absent=NOT_COMPARED,
    has_unused_authkey=NOT_COMPARED,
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
    has_unused_authkey: bool = False
    """Whether /etc/corosync/authkey exists, although totem.keyfile names another file."""

    def get(self, path: str) -> FileState | None:
        return next((file for file in self.files if file.path == path), None)


@compared(
    topic=SymptomTopic.DAEMONS,
    distinct_bytes=NOT_COMPARED,
    is_printable=NOT_COMPARED,
    configured=NOT_COMPARED,
    etc_in_git=NOT_COMPARED,
    is_from_repair=NOT_COMPARED,
    modified=NOT_COMPARED,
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

    @property
    def has_own_folder(self) -> bool:
        """Returns whether the folder is corosync's. Others, such as /tmp or a home, have further uses."""
        return self.folder is not None and "corosync" in self.folder.path.split("/")

    written_since_start: float = 0.0
    """The mtime of the file if it is later than the start of the running corosync; otherwise 0."""
    changed_since_start: float = 0.0
    """The same for its ctime."""
    is_from_repair: bool = False
    """Whether a repair by hadoctor has written it since that start."""
    modified: float = 0.0
    """The mtime of the file; 0 if it is not known."""
