"""Reads the kernel settings that affect the cluster's addresses, and the restrictions on its daemons."""

from __future__ import annotations

import re

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.kernel_settings import Confinement, Sysctls

NET_SYSCTLS = "/proc/sys/net"
GLOBAL_SYSCTLS = (
    "ipv4/ip_nonlocal_bind",
    "ipv6/ip_nonlocal_bind",
    "ipv4/ip_forward",
    "ipv4/tcp_timestamps",
    "ipv6/conf/all/disable_ipv6",
)
INTERFACE_SYSCTLS = ("promote_secondaries", "rp_filter", "arp_ignore", "arp_announce")
INTERFACES_MAX = 64
"""Maximum number of interfaces to check."""
APPARMOR_PROFILES = "/sys/kernel/security/apparmor/profiles"
_CLUSTER_PROFILE = re.compile(
    r"corosync|pacemaker|sbd\b|drbd|booth|fence|/usr/lib/ocf|haproxy|mysqld|mariadbd"
)


def sysctls(world: World) -> Sysctls | Unknown:
    interfaces = world.names(f"{NET_SYSCTLS}/ipv4/conf")
    if isinstance(interfaces, Unknown):
        return interfaces
    paths = [
        *GLOBAL_SYSCTLS,
        *(
            f"ipv4/conf/{interface}/{name}"
            for interface in interfaces[:INTERFACES_MAX]
            for name in INTERFACE_SYSCTLS
        ),
    ]
    values: dict[str, str] = {}
    for path, data in zip(
        paths, world.reads([f"{NET_SYSCTLS}/{path}" for path in paths], 64), strict=True
    ):
        values |= _sysctl_entry(path, data)
    return Sysctls(values)


def _sysctl_entry(path: str, data: bytes | Unknown) -> dict[str, str]:
    if isinstance(data, Unknown):
        return {}
    name = ".".join(part.replace(".", "/") for part in f"net/{path}".split("/"))
    return {name: data.decode("ascii", "replace").strip()}


def confinement(world: World) -> Confinement:
    enforcing = world.read("/sys/fs/selinux/enforce", 8)
    modes = {b"1": "enforcing", b"0": "permissive"}
    selinux = "none" if isinstance(enforcing, Unknown) else modes.get(enforcing.strip(), "none")
    profiles = [
        line.rpartition(" (")[0]
        for line in decode_lines(best_effort(world).read(APPARMOR_PROFILES))
        if line.endswith("(enforce)") and _CLUSTER_PROFILE.search(line)
    ]
    return Confinement(selinux, tuple(profiles[:50]))
