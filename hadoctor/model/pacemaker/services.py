"""What resources use on their nodes: systemd units, files, mounts and storage."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.host_files import BootMount, is_same_device, is_same_directory
from hadoctor.model.pacemaker.agent_info import is_agent, is_passive, setting_text
from hadoctor.model.pacemaker.constraints import ConstraintMember
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import make_name_resolver
from hadoctor.model.pacemaker.resources import AgentSpec, Resource

# The systemd units that run the same service as a resource. If both start, the service runs twice, because
# OCF agents start the program themselves. The units have the names that the distributions use.

UNITS_BY_AGENT = {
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
"""The space-separated unit names by the type of an agent of the providers in `SERVICE_PROVIDERS`."""
UNIT_CLASSES = ("systemd", "service", "lsb")
"""The classes of resources that are units themselves."""
SERVICE_PROVIDERS = ("heartbeat", "percona")


def competing_units(resources: Iterable[Resource]) -> Iterator[tuple[Resource, str]]:
    """Yields each active resource that Pacemaker starts without systemd, with each unit that runs the same
    service."""
    for resource in resources:
        if (
            not resource.passive
            and resource.agent is not None
            and resource.agent.class_ in ("ocf", "lsb")
        ):
            yield from ((resource, unit) for unit in service_units(resource))


def service_units(resource: Resource) -> tuple[str, ...]:
    """Returns the names of the units for a resource's service, with a suffix such as `.service`; empty if
    they are unknown."""
    agent = resource.agent
    if agent is None:
        return ()
    if agent.class_ in UNIT_CLASSES:
        suffixes = (".service", ".socket", ".timer", ".path", ".mount", ".target")
        return (agent.type if agent.type.endswith(suffixes) else f"{agent.type}.service",)
    if agent.class_ == "ocf" and agent.provider in SERVICE_PROVIDERS:
        return tuple(f"{name}.service" for name in UNITS_BY_AGENT.get(agent.type, "").split())
    return ()


# The configuration files of a service on the nodes. They must be equal on all nodes that can run it.

CONFIG_FILES = {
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
# Other names of the services in `CONFIG_FILES`.
SERVICE_ALIASES = {
    "apache2": "apache",
    "booth": "booth-site",
    "drbd-promote": "drbd",
    "httpd": "apache",
    "nfs-kernel-server": "nfs-server",
}


def service_files(resource: Resource) -> Iterator[str]:
    """Yields the configuration files of a resource. A path that ends with a slash stands for all files in
    that folder."""
    agent = resource.agent
    if agent is None:
        return
    names = [agent.type] if agent.class_ == "ocf" else []
    # Drop the suffix and the instance of a unit: `booth@a.service` becomes `booth`.
    names += [unit.rpartition(".")[0].partition("@")[0] for unit in service_units(resource)]
    for name in dict.fromkeys(SERVICE_ALIASES.get(name, name) for name in names):
        yield from CONFIG_FILES.get(name, "").split()


# The paths that a resource needs on the node where it runs.

ABSOLUTE_PATH = re.compile(r"(?<![\w:/.])(?:/[\w.@+-]+){2,12}|^/[\w.@+-]+(?=/?$)")
"""Matches an absolute path in a value or a command line."""
_OUTPUT_PARAMETER = re.compile(
    r"pid|log(?!in)|state|status|sock|(?<!b)lock|te?mp(?!l)|(?<!r)out|err(?!i)|link", re.I
)
"""Matches the names of parameters for files that a service writes itself. The exceptions keep `login`,
`block`, `template`, `route` and words with `erri` from matching."""
_CONFIG_PARAMETER = re.compile(r"(?!.*pass).*(?:conf|cfg|script|bin)")
"""Matches the names of parameters for configuration files and programs, but not `passwd_script`, which
prints a secret."""


def input_paths(resource: Resource) -> list[str]:
    """Returns the path of the resource's agent, and the paths in its parameters that the service does not
    write itself."""
    paths = (
        path for name, path in _parameter_paths(resource) if not _OUTPUT_PARAMETER.search(name)
    )
    return [*_agent_path(resource.agent), *paths]


def used_paths(resource: Resource) -> dict[str, bool]:
    """Returns the paths that a resource uses, each with whether its content should be the same on all
    nodes.

    They are the files of its agent or unit, the paths in its parameters, and their parent folders."""
    must_match = dict.fromkeys(
        (*_agent_path(resource.agent), *_system_service_paths(resource.agent)), True
    )
    for name, path in _parameter_paths(resource):
        if not _OUTPUT_PARAMETER.search(name):
            must_match[path] = bool(_CONFIG_PARAMETER.match(name))
        folder = path
        while (folder := posixpath.dirname(folder)) != "/":
            must_match.setdefault(folder, False)
    return must_match


def _parameter_paths(resource: Resource) -> Iterator[tuple[str, str]]:
    """Yields each path in the resource's parameters, after the name of the parameter. Secrets are
    skipped."""
    for setting in resource.own_params.all:
        paths = () if setting.secret else ABSOLUTE_PATH.findall(setting.value or "")
        yield from ((setting.name, posixpath.normpath(path)) for path in paths)


def _agent_path(agent: AgentSpec | None) -> Iterator[str]:
    """Yields the usual path of an OCF, fence or LSB agent. It yields nothing for other classes, and for a
    name with a slash, such as stonith:external/sbd."""
    if agent and "/" not in agent.name:
        ocf = f"/usr/lib/ocf/resource.d/{agent.provider}"
        folder = {"ocf": ocf, "stonith": "/usr/sbin", "lsb": "/etc/init.d"}.get(agent.class_)
        yield from [f"{folder}/{agent.type}"] if folder else []


def _system_service_paths(agent: AgentSpec | None) -> Iterator[str]:
    """Yields the paths at which the init script, the defaults and the unit files of a system service can
    be."""
    if agent and "/" not in agent.name and agent.class_ not in ("ocf", "stonith"):
        name = agent.type.removesuffix(".service")
        yield from (f"/etc/{folder}/{name}" for folder in ("init.d", "default", "sysconfig"))
        for unit in (f"{prefix}/systemd/system/{name}.service" for prefix in ("/etc", "/usr/lib")):
            yield from (unit, f"{unit}.d/override.conf")


def parameter_values(pacemaker: Pacemaker, *names: str) -> set[str]:
    """Returns the values that these parameters have in any primitive."""
    settings = (primitive.param(name) for primitive in pacemaker.primitives for name in names)
    return {setting.value for setting in settings if setting and setting.value}


def mount_points(pacemaker: Pacemaker) -> set[str]:
    """Returns the directories of all Filesystem resources."""
    filesystems = (
        primitive
        for primitive in pacemaker.primitives
        if primitive.agent and primitive.agent.type == "Filesystem"
    )
    directories = (filesystem.param("directory") for filesystem in filesystems)
    return {
        posixpath.normpath(setting.value) for setting in directories if setting and setting.value
    }


# File systems that both the cluster and the host mount.

LOCAL_FILE_SYSTEMS = frozenset(
    "ext2 ext3 ext4 ext4dev xfs jfs reiserfs reiser4 btrfs vfat f2fs zfs".split()
)
"""The file systems that only one node may mount at a time."""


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


# Resources that build on each other: disks, volumes, file systems, and services with data on them.
#
# Determined by their agents, according to the descriptions in resource-agents 4.12 and drbd-utils.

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
        if upper.top is lower.top:
            return None
        user, disk = self._users.get(upper.id), self._volumes.get(lower.id)
        if disk is None and promoted:
            disk = self._mirrors.get(lower.id)
        return (user, disk) if user is not None and disk is not None else None


def _record_primitive(by_id: dict[str, Resource], primitive: Resource) -> None:
    """Records a primitive under its own id and the ids of the resources that contain it."""
    for resource in primitive.lineage:
        by_id.setdefault(resource.id, primitive)


def member_resources(pacemaker: Pacemaker, member: ConstraintMember) -> tuple[Resource, ...]:
    """Returns the resources that a member of a constraint refers to. A resource in a clone stands for the
    clone."""
    resolved = make_name_resolver(pacemaker)(member.name)
    return tuple(
        resource.clone if resource.clone is not None else resource for resource in resolved
    )


def _is_local_filesystem(filesystem: Resource) -> bool:
    """Returns whether the file system is certainly on a disk of the node."""
    if not is_agent(filesystem, "ocf:heartbeat:Filesystem"):
        return False
    device, fstype = filesystem.param("device"), filesystem.param("fstype")
    if any(
        resource.own_params.depends(name)
        for resource in filesystem.lineage
        for name in ("device", "fstype")
    ):
        return False
    path = (device.value if device is not None else None) or ""
    return (
        path.startswith("/dev/")
        and ((fstype.value if fstype else "") or "") not in _DISKLESS_FILE_SYSTEMS
    )
