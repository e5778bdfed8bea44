"""Resources that build on each other: disks, volumes, file systems, and services with data on them.

The agent of a resource tells which of these it is, according to the descriptions in resource-agents
4.12 and drbd-utils."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from pathlib import PurePosixPath
from typing import NamedTuple

from hadoctor.model.pacemaker.agent_info import DATA_AGENTS, GUEST_AGENTS, is_agent
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.constraints import Colocation, Constraint
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import colocation_pairs, order_pairs
from hadoctor.model.pacemaker.resource_paths import input_paths
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import catalogue, service_of
from hadoctor.model.pacemaker.settings import setting_text

LOCAL_FILE_SYSTEMS = frozenset(
    "ext2 ext3 ext4 ext4dev xfs jfs reiserfs reiser4 btrfs vfat f2fs zfs".split()
)
"""The file systems that only one node may mount at a time."""


VOLUME_AGENTS = tuple(
    f"ocf:heartbeat:{name}" for name in ("LVM", "LVM-activate", "mdraid", "Raid1", "iscsi")
)
"""Agents that provide block devices on a node."""
DRBD_AGENT = "ocf:linbit:drbd"
"""This agent provides a device that is writable only where it is promoted."""
_DISK_USER_AGENTS = tuple(
    f"ocf:heartbeat:{name}" for name in ("LVM", "LVM-activate", "VirtualDomain", "Xen")
)
_DISKLESS_FILE_SYSTEMS = (
    "nfs",
    "nfs4",
    "cifs",
    "smbfs",
    "glusterfs",
    "ceph",
    "tmpfs",
    "none",
    "lustre",
)
"""File systems that are not on a disk of the node."""


class StorageStack:
    """Knows which resources provide a disk and which need one.

    Each table maps the id of a resource to the first primitive in it that is a volume, is a DRBD mirror, or
    uses a disk."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._volumes: dict[str, Resource] = {}
        self._mirrors: dict[str, Resource] = {}
        self._users: dict[str, Resource] = {}
        for primitive in pacemaker.services:
            if is_agent(primitive, *VOLUME_AGENTS):
                _record_primitive(self._volumes, primitive)
            if is_agent(primitive, DRBD_AGENT):
                _record_primitive(self._mirrors, primitive)
            if is_agent(primitive, *_DISK_USER_AGENTS) or _is_local_filesystem(primitive):
                _record_primitive(self._users, primitive)

    def disk_dependency(
        self, upper: Resource, lower: Resource, *, promoted: bool
    ) -> tuple[Resource, Resource] | None:
        """Returns the primitive in `upper` that needs a disk and the primitive in `lower` that provides
        one; None if there is no such pair.

        DRBD provides a disk only in the promoted role, so it counts only if `promoted` is true."""
        if upper.outermost is lower.outermost:
            return None
        user, disk = self._users.get(upper.id), self._volumes.get(lower.id)
        if disk is None and promoted:
            disk = self._mirrors.get(lower.id)
        return (user, disk) if user is not None and disk is not None else None


def _record_primitive(by_id: dict[str, Resource], primitive: Resource) -> None:
    """Records a primitive under its own id and the ids of the resources that contain it."""
    for resource in primitive.self_and_ancestors:
        by_id.setdefault(resource.id, primitive)


def provides_storage(resource: Resource) -> bool:
    """Returns whether a resource mounts a file system, or activates a volume."""
    return is_agent(resource, "ocf:heartbeat:Filesystem", *VOLUME_AGENTS)


def holds_data(resource: Resource) -> bool:
    """Returns whether a resource is promotable, storage or a database, also as a unit. A second or an
    outdated copy of those loses writes."""
    if resource.promotable or provides_storage(resource):
        return True
    if resource.agent and resource.agent.type in DATA_AGENTS - GUEST_AGENTS:
        return True
    units = set(service_of(resource).units)
    return any(entry.replication and units.intersection(entry.units) for entry in catalogue())


def _is_local_filesystem(filesystem: Resource) -> bool:
    """Returns whether the file system is certainly on a disk of the node."""
    if not is_agent(filesystem, "ocf:heartbeat:Filesystem"):
        return False
    device, fstype = filesystem.param("device"), filesystem.param("fstype")
    if any(
        resource.own_params.depends_on_rule(name)
        for resource in filesystem.self_and_ancestors
        for name in ("device", "fstype")
    ):
        return False
    path, kind = setting_text(device), setting_text(fstype)
    return kind in LOCAL_FILE_SYSTEMS or (
        path.startswith("/dev/") and kind not in _DISKLESS_FILE_SYSTEMS
    )


class StorageNeed(NamedTuple):
    """A primitive, and the primitive that provides its disk or file system."""

    user: Resource
    storage: Resource
    path: str = ""
    """The path by which the user's parameters name the storage; empty if only a constraint relates them."""
    constraint: Constraint | None = None
    """A mandatory constraint between the two, if there is one."""


def storage_needs(pacemaker: Pacemaker) -> list[StorageNeed]:
    """Returns which active resources need which storage. Call it through `pacemaker.cached`."""
    needs = {(need.user, need.storage): need for need in _needs_by_path(pacemaker)}
    with_known_disk = {user for (user, _), need in needs.items() if need.path.startswith("/dev/")}
    # A path such as /dev/disk/by-id/... does not say which resource provides it, but a constraint does.
    stack = StorageStack(pacemaker)
    for pair in (*pacemaker.cached(colocation_pairs), *pacemaker.cached(order_pairs)):
        constraint, ends = pair.constraint, [(pair.follower, pair.leader, pair.leader_member.role)]
        if isinstance(constraint, Colocation):
            ends.append((pair.leader, pair.follower, pair.follower_member.role))
        if not constraint.is_mandatory:
            continue
        for upper, lower, role in ends:
            found = stack.disk_dependency(
                upper, lower, promoted=role == "promote" or is_promoted(role)
            )
            if not found or found[0].agent == found[1].agent:
                continue
            if found in needs or found[0] not in with_known_disk:
                need = needs.get(found) or StorageNeed(*found)
                needs[found] = need._replace(constraint=need.constraint or constraint)
    return [need for need in needs.values() if not need.user.is_left_inactive]


def needs_storage(pacemaker: Pacemaker, user: Resource, storage: Resource) -> bool:
    """Returns whether `user` or a resource in it needs what `storage` or a resource in it provides."""
    return any(
        user in need.user.self_and_ancestors and storage in need.storage.self_and_ancestors
        for need in pacemaker.cached(storage_needs)
    )


def _needs_by_path(pacemaker: Pacemaker) -> Iterator[StorageNeed]:
    """Yields the resources that use a path below the mount point or the device of exactly one other
    resource."""
    providers: dict[str, list[Resource]] = {}
    for service in pacemaker.services:
        for path in _provided_paths(service):
            providers.setdefault(path.rstrip("/"), []).append(service)
    if not providers:
        return
    agents = Counter(service.agent for service in pacemaker.services)
    for user in pacemaker.services:
        # A symbolic link can be made before its target exists.
        if is_agent(user, "ocf:heartbeat:symlink"):
            continue
        for path in _needed_paths(user, is_only_one=agents[user.agent] == 1):
            device = re.sub(r"^/dev/mapper/(\w+)-(?!-)", r"/dev/\1/", path)
            usual = PurePosixPath(re.sub(r"^/dev/drbd\d+$", "/dev/drbd/by-minor", device)[:1000])
            # The nearest folder counts. A file system does not need what is mounted at its own mount point.
            for folder in map(str, (usual, *usual.parents)):
                if (found := providers.get(folder)) and user not in found:
                    if len(found) == 1 and (found[0].clone or not user.clone):
                        yield StorageNeed(user, found[0], path)
                    break


def _provided_paths(resource: Resource) -> Iterator[str]:
    """Yields the mount point of a file system, or the folders with the devices of a disk."""

    def text(name: str) -> str:
        return setting_text(resource.param(name))

    if is_agent(resource, "ocf:heartbeat:Filesystem"):
        yield text("directory")
    elif is_agent(resource, DRBD_AGENT):
        # Only DRBD's own configuration has the minor numbers, so any DRBD resource may provide /dev/drbd0.
        yield from (f"/dev/drbd/by-res/{text('drbd_resource')}", "/dev/drbd/by-minor")
    elif is_agent(resource, *VOLUME_AGENTS) and (group := text("vgname") or text("volgrpname")):
        yield f"/dev/{group}/{text('lvname')}"


_USUAL_DATA = {"Apache": "/var/www/html", "PostgreSQL": "/var/lib/postgresql"}
"""Where distributions keep the data of services whose resources need not name it."""


def _needed_paths(resource: Resource, *, is_only_one: bool) -> Iterator[str]:
    """Yields the paths that a resource uses. The usual data folder of its service counts only if no other
    resource has the same agent, which `is_only_one` says."""
    service = service_of(resource)
    yield from (*input_paths(resource), *service.data)
    if is_only_one and service.name in _USUAL_DATA:
        yield _USUAL_DATA[service.name]
    # The instance EN2_ASCS00_host runs from /usr/sap/EN2/ASCS00.
    if parts := re.match(r"([^_]+)_([^_]+)_", setting_text(resource.param("InstanceName"))):
        yield f"/usr/sap/{parts[1]}/{parts[2]}"
