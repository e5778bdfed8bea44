"""Defines the facts about what a node has stored for its next boot, and how that differs from what is in
effect."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import Field, compared, ignored_when_comparing_snapshots
from hadoctor.model.boot_mounts import BootMount


@compared(
    mounts=Field(
        "mount {} at boot", convert=lambda mounts: tuple(mount.directory for mount in mounts)
    )
)
class BootMounts(NamedTuple):
    """The file systems that the host mounts at boot, according to fstab and to systemd's enabled units."""

    mounts: tuple[BootMount, ...] = ()


@ignored_when_comparing_snapshots
class UnappliedAddress(NamedTuple):
    """An address of the nodelist that the host's network configuration has, but no interface."""

    address: str
    path: str
    interface: str = ""
    """The interface that the file names; empty if unknown."""
    unit: str = ""
    """The unit that applies the file; empty if unknown."""
    unit_state: str = ""
    """Its ActiveState; empty if unknown."""


@ignored_when_comparing_snapshots
class NextBoot(NamedTuple):
    """What is in effect now, but may be different after a reboot."""

    unstored_addresses: tuple[str, ...] | None = None
    """Corosync's fixed addresses that no network configuration has; None if that is unknown."""
    missing_devices: tuple[BootMount, ...] = ()
    """The lines of fstab that the boot insists on, although their device does not exist."""
    manual_mounts: tuple[str, ...] = ()
    """The folders that are mounted now, but not at boot."""
    new_key: str = ""
    """The path of the authkey, if it was written after corosync started."""
    edited_units: tuple[str, ...] = ()
    """The daemons with a drop-in that was written after they started."""
    joins_on_standby: bool = False
    unstored_sysctls: tuple[str, ...] = ()
    """Those of `net.ipv4.ip_nonlocal_bind` and its IPv6 form that are 1 now, but not in sysctl.d."""
    unapplied_addresses: tuple[UnappliedAddress, ...] = ()
