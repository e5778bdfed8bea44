"""Free space on the file systems that the cluster writes to."""

from __future__ import annotations

from hadoctor.util.record import NamedTuple


class Room(NamedTuple):
    """The file system that contains a folder. In bytes; inodes are 0 if their number is not fixed."""

    path: str
    total: int
    free: int
    inodes: int = 0
    inodes_free: int = 0
    read_only: bool = False
    temporary: bool = False
    """Whether it is in memory (tmpfs)."""
    mount: str = ""
    """Its mount point."""


class Storage(NamedTuple):
    rooms: tuple[Room, ...]


class Memory(NamedTuple):
    """From /proc/meminfo, in bytes."""

    total: int
    available: int
    swap: int = 0
    swap_free: int = 0
