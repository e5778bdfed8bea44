"""File systems that both the cluster and the host mount."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.fstab import BootMount, same_device, same_directory
from hadoctor.model.pacemaker.agent_info import is_agent, passive, plain
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource

LOCAL = frozenset("ext2 ext3 ext4 ext4dev xfs jfs reiserfs reiser4 btrfs vfat f2fs zfs".split())
"""File systems for one node at a time."""


class Twice(NamedTuple):
    """A file system of the cluster that the host also mounts at boot."""

    resource: Resource
    mount: BootMount
    message: str


def twice(pacemaker: Pacemaker, mounts: Iterable[BootMount]) -> Iterator[Twice]:
    """Resources of ocf:heartbeat:Filesystem whose directory or device the host mounts at boot.

    The agent considers anything that is mounted at its directory its own file system. If the device is
    mounted elsewhere, the agent mounts it a second time."""
    mounts = tuple(mounts)
    for one in pacemaker.services:
        if not is_agent(one, "ocf:heartbeat:Filesystem") or passive(one):
            continue
        device, directory = plain(one.param("device")), plain(one.param("directory"))
        kind = plain(one.param("fstype"))
        for mount in mounts:
            if same_directory(directory, mount.directory):
                said = f"'{directory}' is mounted at boot, although the cluster manages it as '{one.id}'"
                yield Twice(one, mount, said)
            elif same_device(device, mount.device) and LOCAL & {mount.kind, kind}:
                said = f"'{device}' is mounted at boot at '{mount.directory}', although the cluster"
                yield Twice(one, mount, f"{said} manages it as '{one.id}'")
