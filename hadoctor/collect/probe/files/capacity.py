"""Measures the free space on the file systems that the cluster writes to, and the free memory."""

from __future__ import annotations

from collections.abc import Mapping

from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.files.permissions import log_folders
from hadoctor.collect.probe.world import Mounts, World
from hadoctor.facts import Unknown
from hadoctor.facts.node.capacity import Memory, Room, Storage
from hadoctor.model.distributions import LOG_FOLDERS

STORAGE_PATHS = (
    "/var/lib/pacemaker/cib",
    "/var/lib/corosync",
    "/var/lib/pve-cluster",
    "/var/log",
    "/var/log/pacemaker",
    *LOG_FOLDERS,
    "/dev/shm",
    "/run",
    "/tmp",
    "/",
)
"""The folders to check, the most important first. Messages name the first folder on a file system instead
of its mount point."""


def storage(world: World) -> Storage | Unknown:
    measured = world.measure(Mounts)
    mounts = {} if isinstance(measured, Unknown) else measured.types
    paths = [*STORAGE_PATHS, *log_folders(world)]
    by_mount: dict[str, Room] = {}
    for path, space in zip(paths, world.each(best_effort(world).space, paths), strict=True):
        if isinstance(space, Unknown) or not space.total:
            continue
        mount = mount_of(path, mounts)
        # One finding for each file system, with the first folder on it.
        by_mount.setdefault(
            mount,
            Room(
                path=path,
                total=space.total,
                free=space.free,
                inodes=space.inodes,
                inodes_free=space.inodes_free,
                read_only=space.read_only,
                in_memory=mounts.get(mount) in ("tmpfs", "ramfs", "devtmpfs"),
                mount=mount,
            ),
        )
    return Storage(tuple(by_mount.values())) if by_mount else Unknown("no file system can be read")


def mount_of(path: str, mounts: Mapping[str, str]) -> str:
    """Returns the mount point of the file system that contains `path`."""
    containing = [
        mount for mount in mounts if path == mount or path.startswith(mount.rstrip("/") + "/")
    ]
    return max(containing, key=len, default="/")


def memory(world: World) -> Memory | Unknown:
    return world.measure(Memory)
