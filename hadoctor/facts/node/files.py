"""Owners and permissions of the cluster's files and folders."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import MODE, STATE, VARYING, Field, Topic, compared

AUTHKEY = "/etc/corosync/authkey"
REMOTE_KEY = "/etc/pacemaker/authkey"
"""The default key file of Pacemaker Remote, unless PCMK_authkey_location sets another one."""


@compared("{path}", kind="type", mode=MODE, size=VARYING, digest="checksum")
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
        """As in `ls -l`: -r--------."""
        letters = "".join(
            letter if self.mode >> (8 - n) & 1 else "-" for n, letter in enumerate("rwxrwxrwx")
        )
        return {"folder": "d", "link": "l", "file": "-"}.get(self.kind, "?") + letters

    @property
    def listed(self) -> str:
        """A line as in `ls -ld`."""
        return f"{self.permissions} {self.owner} {self.group} {self.size} {self.path}"


@compared("/etc/pve", whole=STATE)
class Pmxcfs(NamedTuple):
    """The cluster file system of Proxmox VE, mounted on /etc/pve."""

    down: bool = False
    differs: bool = False
    """Whether the corosync.conf in /etc/corosync is not the one in /etc/pve."""
    version: int = 0
    """config_version in /etc/pve; 0 if there is none."""
    local_version: int | None = None
    """The same in /etc/corosync; None without that file."""


@compared(
    topic=Topic.DAEMONS,
    files=Field(partial=True),
    missing=VARYING,
    absent=VARYING,
    users=VARYING,
    remote_key="key of Pacemaker Remote",
)
class ClusterFiles(NamedTuple):
    """The existing files and folders; `missing`: those that should exist."""

    files: tuple[FileState, ...] = ()
    missing: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()
    """Paths that do not exist, including the folders of corosync's log files."""
    users: tuple[str, ...] = ()
    """Which of user and group exist: `user hacluster`, `group haclient`."""
    remote_key: str = REMOTE_KEY
    """The expected path of the Pacemaker Remote key."""
    shared: FileState | None = None
    """/dev/shm, which daemons and programs use to communicate."""
    pmxcfs: Pmxcfs | None = None
    """Only on Proxmox VE."""

    def get(self, path: str) -> FileState | None:
        return next((f for f in self.files if f.path == path), None)


@compared(
    topic=Topic.DAEMONS, distinct=VARYING, text=VARYING, configured=VARYING, beside_git=VARYING
)
class Authkey(NamedTuple):
    """The key file of corosync (totem.keyfile, by default /etc/corosync/authkey). The key itself is
    not kept."""

    file: FileState
    folder: FileState | None = None
    """Its folder."""
    distinct: int = 256
    """The number of different bytes in the part that is used (at most 4096 bytes)."""
    text: bool = False
    """Whether it is entirely printable text."""
    configured: bool = False
    """Whether corosync.conf sets its path."""
    beside_git: bool = False
    """Whether /etc is a Git working tree (etckeeper)."""
