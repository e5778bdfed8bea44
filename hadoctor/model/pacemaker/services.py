"""What resources use on their nodes: systemd units, files, mounts and storage."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.host_files import BootMount, same_device, same_directory
from hadoctor.model.pacemaker.agent_info import is_agent, passive, plain
from hadoctor.model.pacemaker.constraints import Member
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import few
from hadoctor.model.pacemaker.resources import Agent, Resource

# The systemd unit that runs the same service as a resource. If both start, the service runs twice.
#
# OCF agents start the program themselves. The unit has the name of the service in the distributions.

SERVICES = {
    "apache": "apache2 httpd",
    "asterisk": "asterisk",
    "dhcpd": "isc-dhcp-server dhcpd",
    "dovecot": "dovecot",
    "galera": "mariadb mysql mysqld",
    "haproxy": "haproxy",
    "jboss": "jboss wildfly",
    "kamailio": "kamailio",
    "mariadb": "mariadb mysql mysqld",
    "mysql": "mariadb mysql mysqld",
    "named": "named bind9",
    "nfsserver": "nfs-server nfs-kernel-server",
    "nginx": "nginx",
    "openldap": "slapd",
    "pgsql": "postgresql",
    "pgsqlms": "postgresql",
    "postfix": "postfix",
    "proftpd": "proftpd",
    "rabbitmq-cluster": "rabbitmq-server",
    "redis": "redis redis-server",
    "slapd": "slapd",
    "squid": "squid",
    "tomcat": "tomcat tomcat9 tomcat10 tomcat8",
    "vsftpd": "vsftpd",
}
"""The units by the type of an agent of the providers below."""
CLASSES = ("systemd", "service", "lsb")
"""The classes of resources that are units themselves."""
PROVIDERS = ("heartbeat", "percona")


def beside(resources: Iterable[Resource]) -> Iterator[tuple[Resource, str]]:
    """Resources that Pacemaker runs without systemd, and the units of the same service."""
    for resource in resources:
        if (
            not resource.passive
            and resource.agent is not None
            and resource.agent.class_ in ("ocf", "lsb")
        ):
            yield from ((resource, unit) for unit in units(resource))


def units(resource: Resource) -> tuple[str, ...]:
    """The names of the units, with `.service`; none if unknown."""
    agent = resource.agent
    if agent is None:
        return ()
    if agent.class_ in CLASSES:
        kinds = (".service", ".socket", ".timer", ".path", ".mount", ".target")
        return (agent.type if agent.type.endswith(kinds) else f"{agent.type}.service",)
    if agent.class_ == "ocf" and agent.provider in PROVIDERS:
        return tuple(f"{name}.service" for name in SERVICES.get(agent.type, "").split())
    return ()


# The configuration files of a service on the nodes. They must be equal on all nodes that can run it.

FILES = {
    "apache": "/etc/apache2/apache2.conf /etc/apache2/ports.conf /etc/httpd/conf/httpd.conf",
    "booth-site": "/etc/booth/",
    "controld": "/etc/dlm/dlm.conf",
    "dnsmasq": "/etc/dnsmasq.conf",
    "drbd": "/etc/drbd.conf /etc/drbd.d/",
    "exportfs": "/etc/nfs.conf",
    "haproxy": "/etc/haproxy/haproxy.cfg",
    "nfs-server": "/etc/exports /etc/exports.d/ /etc/nfs.conf",
    "nfsserver": "/etc/exports /etc/exports.d/ /etc/nfs.conf",
    "nginx": "/etc/nginx/nginx.conf",
    "squid": "/etc/squid/squid.conf",
    "vsftpd": "/etc/vsftpd.conf /etc/vsftpd/vsftpd.conf",
}
"""The files by the type of the agent or the name of the unit. A folder ends with a slash. Files that
differ on purpose are not included: the server-id of a database, the system_id of LVM."""
ALIASES = {
    "apache2": "apache",
    "booth": "booth-site",
    "drbd-promote": "drbd",
    "httpd": "apache",
    "nfs-kernel-server": "nfs-server",
}


def service_files(resource: Resource) -> Iterator[str]:
    """The configuration files of a resource, and the folders of which all files count."""
    agent = resource.agent
    if agent is None:
        return
    names = [agent.type] if agent.class_ == "ocf" else []
    names += [unit.rpartition(".")[0].partition("@")[0] for unit in units(resource)]
    for name in dict.fromkeys(ALIASES.get(name, name) for name in names):
        yield from FILES.get(name, "").split()


# The files that a resource depends on, and what it brings to the node where it runs.

PATH = re.compile(r"(?<![\w:/.])(?:/[\w.@+-]+){2,12}|^/[\w.@+-]+(?=/?$)")
"""In a value or a command line."""
_WRITTEN = re.compile(
    r"pid|log(?!in)|state|status|sock|(?<!b)lock|te?mp(?!l)|(?<!r)out|err(?!i)|link", re.I
)
"""The names of parameters for files that a service writes itself."""
_CONFIGURATION = re.compile(r"(?!.*pass).*(?:conf|cfg|script|bin)")
"""Not `passwd_script`, which prints a secret."""


def read_paths(resource: Resource) -> list[str]:
    """Its agent, and the paths in its parameters that it does not write itself."""
    named = (path for name, path in _named(resource) if not _WRITTEN.search(name))
    return [*_program(resource.agent), *named]


def used_paths(resource: Resource) -> dict[str, bool]:
    """Its agent or unit, the paths in its parameters and the folders above them; each with whether
    its content should be the same on all nodes."""
    found = dict.fromkeys((*_program(resource.agent), *_of_service(resource.agent)), True)
    for name, path in _named(resource):
        if not _WRITTEN.search(name):
            found[path] = bool(_CONFIGURATION.match(name))
        folder = path
        while (folder := posixpath.dirname(folder)) != "/":
            found.setdefault(folder, False)
    return found


def _named(resource: Resource) -> Iterator[tuple[str, str]]:
    for one in resource.own_params.all:
        paths = () if one.secret else PATH.findall(one.value or "")
        yield from ((one.name, posixpath.normpath(path)) for path in paths)


def _program(agent: Agent | None) -> Iterator[str]:
    if agent and "/" not in agent.name:
        ocf = f"/usr/lib/ocf/resource.d/{agent.provider}"
        folder = {"ocf": ocf, "stonith": "/usr/sbin", "lsb": "/etc/init.d"}.get(agent.class_)
        yield from [f"{folder}/{agent.type}"] if folder else []


def _of_service(agent: Agent | None) -> Iterator[str]:
    if agent and "/" not in agent.name and agent.class_ not in ("ocf", "stonith"):
        name = agent.type.removesuffix(".service")
        yield from (f"/etc/{folder}/{name}" for folder in ("init.d", "default", "sysconfig"))
        for unit in (f"{top}/systemd/system/{name}.service" for top in ("/etc", "/usr/lib")):
            yield from (unit, f"{unit}.d/override.conf")


def values_of(pacemaker: Pacemaker, *names: str) -> set[str]:
    """The values of these parameters in all resources."""
    found = (primitive.param(name) for primitive in pacemaker.primitives for name in names)
    return {one.value for one in found if one and one.value}


def mount_points(pacemaker: Pacemaker) -> set[str]:
    mounting = (
        primitive
        for primitive in pacemaker.primitives
        if primitive.agent and primitive.agent.type == "Filesystem"
    )
    found = (one.param("directory") for one in mounting)
    return {posixpath.normpath(one.value) for one in found if one and one.value}


# File systems that both the cluster and the host mount.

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
    for service in pacemaker.services:
        if not is_agent(service, "ocf:heartbeat:Filesystem") or passive(service):
            continue
        device, directory = plain(service.param("device")), plain(service.param("directory"))
        kind = plain(service.param("fstype"))
        for mount in mounts:
            if same_directory(directory, mount.directory):
                said = f"'{directory}' is mounted at boot, although the cluster manages it as '{service.id}'"
                yield Twice(service, mount, said)
            elif same_device(device, mount.device) and LOCAL & {mount.kind, kind}:
                said = f"'{device}' is mounted at boot at '{mount.directory}', although the cluster"
                yield Twice(service, mount, f"{said} manages it as '{service.id}'")


# Resources that build on each other: disks, volumes, file systems, and services with data on them.
#
# Determined by their agents, according to the descriptions in resource-agents 4.12 and drbd-utils.

VOLUMES = tuple(f"ocf:heartbeat:{t}" for t in ("LVM", "LVM-activate", "mdraid", "Raid1", "iscsi"))
"""Agents that provide block devices on a node."""
DRBD = "ocf:linbit:drbd"
"""This agent provides a device that is writable only where it is promoted."""
_USERS = tuple(f"ocf:heartbeat:{t}" for t in ("LVM", "LVM-activate", "VirtualDomain", "Xen"))
_FOREIGN = ("nfs", "nfs4", "cifs", "smbfs", "glusterfs", "ceph", "tmpfs", "none", "lustre")
"""File systems that are not on a disk of the node."""


class Stack:
    """The resources that provide a disk, and those that need one."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._volumes: dict[str, Resource] = {}
        self._mirrors: dict[str, Resource] = {}
        self._users: dict[str, Resource] = {}
        for primitive in pacemaker.services:
            if is_agent(primitive, *VOLUMES):
                _note(self._volumes, primitive)
            if is_agent(primitive, DRBD):
                _note(self._mirrors, primitive)
            if is_agent(primitive, *_USERS) or _local_filesystem(primitive):
                _note(self._users, primitive)

    def stands_on(
        self, upper: Resource, lower: Resource, *, promoted: bool
    ) -> tuple[Resource, Resource] | None:
        """The resource that needs a disk and the one that provides it. DRBD provides one only in the
        promoted role."""
        if upper.top is lower.top:
            return None
        user, disk = self._users.get(upper.id), self._volumes.get(lower.id)
        if disk is None and promoted:
            disk = self._mirrors.get(lower.id)
        return (user, disk) if user is not None and disk is not None else None


def _note(found: dict[str, Resource], primitive: Resource) -> None:
    for one in primitive.lineage:
        found.setdefault(one.id, primitive)


def resources(pacemaker: Pacemaker, member: Member) -> tuple[Resource, ...]:
    """The resources that a constraint refers to; a member of a clone means the clone."""
    named = few(pacemaker)(member.name)
    return tuple(one.clone if one.clone is not None else one for one in named)


def _local_filesystem(filesystem: Resource) -> bool:
    """Returns whether the file system is certainly on a disk of the node."""
    if not is_agent(filesystem, "ocf:heartbeat:Filesystem"):
        return False
    device, kind = filesystem.param("device"), filesystem.param("fstype")
    if any(one.own_params.depends(n) for one in filesystem.lineage for n in ("device", "fstype")):
        return False
    path = (device.value if device is not None else None) or ""
    return path.startswith("/dev/") and ((kind.value if kind else "") or "") not in _FOREIGN
