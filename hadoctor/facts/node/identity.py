"""The identity of this host, and its installed releases."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.compared import VARYING, Field, Nature, Topic, compared

if TYPE_CHECKING:
    from hadoctor.model.distributions import Distribution


@compared(
    topic=Topic.DAEMONS | Topic.RESOURCES,
    hostname=Field("host name", Nature.OWN),
    stored_hostname=Field("/etc/hostname", Nature.OWN),
    machine=Field("machine ID", Nature.OWN),
    os_id=VARYING,
    os_version=VARYING,
    os_name="operating system",
    support_end=VARYING,
    os_like=VARYING,
    corosync="release of corosync",
    pacemaker="release of Pacemaker",
    crmsh=Field("release of crmsh", topic=Topic.NONE),
    packages="release of {}",
    initiator=Field("iSCSI initiator name", Nature.OWN),
    host_nqn=Field("NVMe host name", Nature.OWN),
    pcs=Field("pcs installed", topic=Topic.NONE),
)
class Identity(NamedTuple):
    hostname: str
    """The kernel's host name (`uname -n`)."""
    stored_hostname: str | None = None
    """The first line of /etc/hostname that is not a comment: the name after the next reboot."""
    machine: str | None = None
    """The beginning of the hash of /etc/machine-id, which shows whether two hosts are clones of one image."""
    os_id: str = ""
    """ID of /etc/os-release: debian, ubuntu, rhel, sles …"""
    os_version: str = ""
    """VERSION_ID of /etc/os-release."""
    os_name: str = ""
    """PRETTY_NAME of /etc/os-release."""
    support_end: str | None = None
    """SUPPORT_END in /etc/os-release, e.g. 2026-06-30."""
    kernel: str = ""
    virtualization: str = ""
    """The output of systemd-detect-virt: none, kvm, vmware, docker …; empty if unknown."""
    cloud: str = ""
    """aws, azure or gcp, according to the firmware; otherwise empty."""
    container: bool = False
    systemd: bool = True
    """Whether systemd is the first process."""
    corosync: str | None = None
    """The installed release, e.g. 3.1.7; None if it is not installed."""
    pacemaker: str | None = None
    crmsh: str | None = None
    packages: Mapping[str, str] = {}
    """The releases of other installed cluster packages, by name."""
    initiator: str | None = None
    """The host's name for iSCSI targets: InitiatorName in /etc/iscsi/initiatorname.iscsi."""
    host_nqn: str | None = None
    """The host's name for NVMe over a network: /etc/nvme/hostnqn."""
    taken: float = 0.0
    """The time of the probe in seconds since the epoch."""
    os_like: tuple[str, ...] = ()
    """ID_LIKE of /etc/os-release: the distributions that this one derives from."""
    pcs: bool | None = None
    """Whether pcs is installed; None in facts that an older hadoctor saved."""

    @property
    def distribution(self) -> Distribution | None:
        # A plain `check` imports this module, and has no use for the table.
        from hadoctor.model.distributions import distribution

        return distribution(self.os_id, *self.os_like)
