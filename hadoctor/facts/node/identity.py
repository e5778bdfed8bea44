"""Defines the identity of a host: its names, its operating system and its installed releases."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, Field, Nature, SymptomTopic, compared
from hadoctor.facts.stored_names import stored_as

if TYPE_CHECKING:
    from hadoctor.model.distributions import Distribution


@compared(
    topic=SymptomTopic.DAEMONS | SymptomTopic.RESOURCES,
    hostname=Field("host name", Nature.NODE_SPECIFIC),
    stored_hostname=Field("/etc/hostname", Nature.NODE_SPECIFIC),
    machine_id_hash=Field("machine ID", Nature.NODE_SPECIFIC),
    os_id=NOT_COMPARED,
    os_version=NOT_COMPARED,
    os_name="operating system",
    support_end=NOT_COMPARED,
    os_like=NOT_COMPARED,
    corosync="release of corosync",
    corosync_build="build options of corosync",
    pacemaker="release of Pacemaker",
    crmsh=Field("release of crmsh", topic=SymptomTopic.NONE),
    packages="release of {}",
    initiator=Field("iSCSI initiator name", Nature.NODE_SPECIFIC),
    host_nqn=Field("NVMe host name", Nature.NODE_SPECIFIC),
    pcs_knows_hosts=NOT_COMPARED,
    pcs=Field("pcs installed", topic=SymptomTopic.NONE),
)
@stored_as(machine_id_hash="machine", probed_at="taken")
class Identity(NamedTuple):
    hostname: str
    """The kernel's host name (`uname -n`)."""
    stored_hostname: str | None = None
    """The first line of /etc/hostname that is not a comment: the name after the next reboot."""
    machine_id_hash: str | None = None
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
    probed_at: float = 0.0
    """The time of the probe in seconds since the epoch."""
    os_like: tuple[str, ...] = ()
    """ID_LIKE of /etc/os-release: the distributions that this one derives from."""
    pcs: bool | None = None
    """Whether pcs is installed; None in facts that an older hadoctor saved."""
    pcs_knows_hosts: bool = False
    """Whether `pcs host auth` is known to have run, which is the first step of a setup with pcs."""
    corosync_build: tuple[str, ...] = ()
    """The `BUILD_FEATURES` of corosync 3.2 or later; empty if they are not known."""

    @property
    def distribution(self) -> Distribution | None:
        # Imported here, because `hadoctor check` on files also loads this module, but needs no
        # distributions.
        from hadoctor.model.distributions import find_distribution

        return find_distribution(self.os_id, *self.os_like)
