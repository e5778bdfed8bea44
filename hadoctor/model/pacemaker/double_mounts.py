"""File systems that both the cluster and the host mount."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.boot_mounts import BootMount, is_same_device, is_same_directory
from hadoctor.model.pacemaker.agent_info import is_agent, is_passive
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.storage import LOCAL_FILE_SYSTEMS


class DoubleMount(NamedTuple):
    """A file system of the cluster that the host also mounts at boot."""

    resource: Resource
    mount: BootMount
    message: str


def double_mounts(pacemaker: Pacemaker, mounts: Iterable[BootMount]) -> Iterator[DoubleMount]:
    """Yields the resources of ocf:heartbeat:Filesystem whose directory or device the host mounts at boot.

    The agent treats anything that is mounted at its directory as its own file system. If the device is
    mounted elsewhere, the agent mounts it a second time."""
    mounts = tuple(mounts)
    for service in pacemaker.services:
        if not is_agent(service, "ocf:heartbeat:Filesystem") or is_passive(service):
            continue
        device, directory = (
            setting_text(service.param("device")),
            setting_text(service.param("directory")),
        )
        fstype = setting_text(service.param("fstype"))
        for mount in mounts:
            if is_same_directory(directory, mount.directory):
                message = (
                    f"'{directory}' is mounted at boot, although the cluster"
                    f" manages it as '{service.id}'"
                )
                yield DoubleMount(service, mount, message)
            # Two mounts of one device count only for a local file system, according to the type in either
            # of them.
            elif is_same_device(device, mount.device) and LOCAL_FILE_SYSTEMS & {mount.kind, fstype}:
                message = (
                    f"'{device}' is mounted at boot at '{mount.directory}', although the cluster"
                )
                yield DoubleMount(service, mount, f"{message} manages it as '{service.id}'")
