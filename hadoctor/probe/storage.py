"""Free space on the file systems that the cluster writes to, and free memory."""

from __future__ import annotations

from collections.abc import Mapping

from hadoctor.facts import Unknown
from hadoctor.facts.node.storage import Memory, Room, Storage
from hadoctor.model.distributions import LOG_FOLDERS
from hadoctor.probe.files import log_folders
from hadoctor.probe.gather import Probe
from hadoctor.probe.watched import optional
from hadoctor.probe.world import Mounts, World

PATHS = (
    "/var/lib/pacemaker/cib",
    "/var/lib/corosync",
    "/var/log",
    "/var/log/pacemaker",
    *LOG_FOLDERS,
    "/dev/shm",
    "/run",
    "/tmp",
    "/",
)
"""The most important folder first: messages name it instead of its file system."""


def storage(world: World) -> Storage | Unknown:
    known = world.measure(Mounts)
    mounts = {} if isinstance(known, Unknown) else known.types
    paths = [*PATHS, *log_folders(world)]
    found: dict[str, Room] = {}
    for path, said in zip(paths, world.each(optional(world).space, paths), strict=True):
        if isinstance(said, Unknown) or not said.total:
            continue
        mount = mount_of(path, mounts)
        # One finding for each file system, with the first folder on it.
        found.setdefault(
            mount,
            Room(
                path,
                said.total,
                said.free,
                said.inodes,
                said.inodes_free,
                said.read_only,
                mounts.get(mount) in ("tmpfs", "ramfs", "devtmpfs"),
                mount,
            ),
        )
    return Storage(tuple(found.values())) if found else Unknown("no file system can be read")


def mount_of(path: str, mounts: Mapping[str, str]) -> str:
    """The mount point of a path."""
    fits = [m for m in mounts if path == m or path.startswith(m.rstrip("/") + "/")]
    return max(fits, key=len, default="/")


def memory(world: World) -> Memory | Unknown:
    return world.measure(Memory)


PROBES = (
    Probe(Storage, "disks", storage, in_bundle=True),
    Probe(Memory, "memory", memory, in_bundle=True),
)
