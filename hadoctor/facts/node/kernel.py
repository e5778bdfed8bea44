"""Kernel settings that affect the cluster's addresses, and restrictions on its daemons."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import Field, Topic, compared


@compared(topic=Topic.NETWORK | Topic.RESOURCES, values=Field("sysctl {}", partial=True))
class Sysctls(NamedTuple):
    """By name as in sysctl(8), where a dot in an interface's name is written as a slash."""

    values: dict[str, str]

    def get(self, name: str) -> str | None:
        return self.values.get(name)

    def effective(self, interface: str, setting: str) -> str:
        """The higher one of the IPv4 settings for all interfaces and for this one."""
        name = interface.replace(".", "/")
        return max(self.get(f"net.ipv4.conf.{one}.{setting}") or "0" for one in ("all", name))

    def strict(self, interface: str) -> bool:
        """Whether the kernel drops incoming packets whose reply would use another interface."""
        return self.effective(interface, "rp_filter") == "1"

    def promotes(self, interface: str) -> bool | None:
        """Whether the secondary addresses of a network stay when the primary one is removed; None
        if unknown."""
        name = interface.replace(".", "/")
        found = [self.get(f"net.ipv4.conf.{one}.promote_secondaries") for one in ("all", name)]
        return None if None in found else "1" in found


@compared(
    topic=Topic.DAEMONS | Topic.RESOURCES,
    selinux="SELinux",
    apparmor="enforced AppArmor profile {}",
)
class Confinement(NamedTuple):
    selinux: str = "none"
    """none, permissive or enforcing."""
    apparmor: tuple[str, ...] = ()
    """The enforced profiles for programs of the cluster."""
