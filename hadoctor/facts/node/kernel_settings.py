"""Defines the facts about the kernel settings that affect the cluster's addresses, and about the
restrictions on its daemons."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import Field, SymptomTopic, compared


@compared(
    topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES,
    values=Field("sysctl {}", may_be_incomplete=True),
)
class Sysctls(NamedTuple):
    """Kernel settings by their names in sysctl(8), where a dot in an interface's name is written as a
    slash."""

    values: dict[str, str]

    def get(self, name: str) -> str | None:
        return self.values.get(name)

    def effective(self, interface: str, setting: str) -> str:
        """Returns the IPv4 setting that applies to an interface: the higher of its own value and that for
        `all`."""
        name = interface.replace(".", "/")
        return max(self.get(f"net.ipv4.conf.{scope}.{setting}") or "0" for scope in ("all", name))

    def has_strict_rp_filter(self, interface: str) -> bool:
        """Returns whether the kernel drops incoming packets whose reply would use another interface."""
        return self.effective(interface, "rp_filter") == "1"

    def promotes_secondaries(self, interface: str) -> bool | None:
        """Returns whether the secondary addresses of a network stay when the primary one is removed; None
        if unknown."""
        name = interface.replace(".", "/")
        values = [self.get(f"net.ipv4.conf.{scope}.promote_secondaries") for scope in ("all", name)]
        return None if None in values else "1" in values


@compared(
    topic=SymptomTopic.DAEMONS | SymptomTopic.RESOURCES,
    selinux="SELinux",
    apparmor="enforced AppArmor profile {}",
)
class Confinement(NamedTuple):
    """The security modules that restrict the cluster's daemons."""

    selinux: str = "none"
    """none, permissive or enforcing."""
    apparmor: tuple[str, ...] = ()
    """The enforced profiles for programs of the cluster."""
