"""Defines the facts about what a node can run out of: disk space, memory and file descriptors."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.facts.compared import (
    NOT_COMPARED,
    Field,
    SymptomTopic,
    compared,
    ignored_when_comparing_snapshots,
)
from hadoctor.facts.stored_names import stored_as


@compared(
    "file system of {path}", other_fields=NOT_COMPARED, read_only="read-only", in_memory="in memory"
)
@stored_as(in_memory="temporary")
class Room(NamedTuple):
    """The capacity of the file system that contains the folder `path`. Sizes are in bytes. The inode counts
    are 0 if their number is not fixed."""

    path: str
    total: int
    free: int
    inodes: int = 0
    inodes_free: int = 0
    read_only: bool = False
    in_memory: bool = False
    """Whether it is in memory (tmpfs)."""
    mount: str = ""
    """Its mount point."""


@compared(
    topic=SymptomTopic.DAEMONS | SymptomTopic.RESOURCES, file_systems=Field(may_be_incomplete=True)
)
@stored_as(file_systems="rooms")
class Storage(NamedTuple):
    """The free space on the file systems that the cluster writes to."""

    file_systems: tuple[Room, ...]
    """The capacity of each file system."""


def largest_directories(mount: str, *, by_inodes: bool = False) -> Command:
    """Returns the command that shows what fills a file system."""
    options = ["--inodes"] if by_inodes else []
    return sh("du -xh {} --max-depth=3 -- {} | sort -h | tail -n 20", options, mount)


def _format_memory_size(size: int) -> str:
    """Formats a memory size. It is rounded, as the kernel reserves a slightly different amount at each
    boot."""
    return f"{size / 2**30:.2g} GiB" if size < 100 * 2**30 else f"{size / 2**40:.2g} TiB"


@compared(
    "memory",
    other_fields=NOT_COMPARED,
    total=Field("size", convert=_format_memory_size),
    swap=Field("swap", convert=_format_memory_size),
)
class Memory(NamedTuple):
    """The memory and swap space of the host in bytes, from /proc/meminfo."""

    total: int
    available: int
    swap: int = 0
    swap_free: int = 0


class FilesOfDaemon(NamedTuple):
    """The number of open files of a daemon (`used`), and the most that it may open (`limit`)."""

    name: str
    pid: int
    used: int
    limit: int


@ignored_when_comparing_snapshots
class OpenFiles(NamedTuple):
    """How many files the cluster's daemons have open, and their limits."""

    daemons: tuple[FilesOfDaemon, ...] = ()
