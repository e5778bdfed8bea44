"""Free space on the file systems that the cluster writes to."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Field, Topic, compared


@compared("file system of {path}", whole=VARYING, read_only="read-only", temporary="in memory")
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


@compared(topic=Topic.DAEMONS | Topic.RESOURCES, rooms=Field(partial=True))
class Storage(NamedTuple):
    rooms: tuple[Room, ...]


def _size(size: int) -> str:
    """Rounded, as the kernel keeps a little more or less for itself at each boot."""
    return f"{size / 2**30:.2g} GiB" if size < 100 * 2**30 else f"{size / 2**40:.2g} TiB"


@compared("memory", whole=VARYING, total=Field("size", read=_size), swap=Field("swap", read=_size))
class Memory(NamedTuple):
    """From /proc/meminfo, in bytes."""

    total: int
    available: int
    swap: int = 0
    swap_free: int = 0
