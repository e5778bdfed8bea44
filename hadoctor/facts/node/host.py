"""Defines the inventory: how a host is set up. No rule reads it; it is only compared between nodes and
over time."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts.compared import (
    AT_BOOT,
    MODE,
    NOT_COMPARED,
    STATE,
    Field,
    SymptomTopic,
    compared,
    never_compared,
)
from hadoctor.facts.node.services import Service
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.host_files import BootMount


@compared("time service {kind}", enabled=AT_BOOT, conflicts=NOT_COMPARED, service=NOT_COMPARED)
@stored_as(config_error="refuses")
class TimeDaemon(NamedTuple):
    """A program that sets the clock. `kind` is chrony, ntp (ntpd of ntp and ntpsec), timesyncd or
    openntpd."""

    kind: str
    unit: str = ""
    """Its unit; empty without systemd, or if none is installed."""
    running: bool = False
    enabled: bool | None = None
    """Whether it starts at boot; None if unknown."""
    conflicts: tuple[str, ...] = ()
    """The units that conflict with its unit."""
    failed: bool = False
    """Whether it ended with an error, according to systemd."""
    config_error: str = ""
    """The error in its configuration because of which it refuses to start, if it has failed and reports
    one."""
    service: Service | None = None
    """What systemd and its log say, if it is down or does not synchronise the clock."""

    @property
    def label(self) -> str:
        return self.unit or self.kind


@never_compared
class TimeSource(NamedTuple):
    address: str
    answers: bool
    """Whether it gave a usable answer to one of the last eight requests."""
    mark: str = ""
    """The daemon's verdict: `*` selected, `x` disagrees with the others, `~` varies too much …"""
    synchronized: bool = True
    """False if it has answered that its own clock is not synchronised."""
    dispersion: float = 0.0
    """The error of its own clock in seconds, as it reports it."""


@compared("clock", other_fields=NOT_COMPARED, synchronized=STATE)
@stored_as(unselected_sources="unselected", unresolved_names="unresolved")
class Synchronization(NamedTuple):
    """The status that the time daemon reports. `command` is the command that queried it."""

    command: str
    line: str = ""
    """The decisive line of its output."""
    synchronized: bool = True
    source: str = ""
    """The source that it follows."""
    stratum: int | None = None
    offset: float | None = None
    """The offset of the clock in seconds: ahead (+) or behind (-)."""
    sources: int | None = None
    """The number of its sources."""
    reachable: int | None = None
    """The number of sources that have answered recently."""
    servers: tuple[str, ...] = ()
    """The addresses of its sources; a reference clock has a name instead."""
    unselected_sources: tuple[TimeSource, ...] = ()
    """The sources, if the daemon has selected none of them."""
    unresolved_names: tuple[str, ...] = ()
    """The names of the sources without an address, if there is no other source."""
    offline: bool = False
    """Whether chronyd has been told not to poll its sources."""

    @property
    def follows_source(self) -> bool:
        """Returns whether the clock follows a source; stratum 16 means that it does not."""
        return self.synchronized and (self.stratum or 0) < 16

    def with_sources(self, sources: list[TimeSource]) -> Synchronization:
        # `*` marks the selected source, and `o` a selected one with a pulse-per-second signal (ntpd).
        selected = any(source.mark in ("*", "o") for source in sources)
        return self._replace(
            sources=len(sources),
            reachable=sum(source.answers for source in sources),
            servers=tuple(source.address for source in sources),
            unselected_sources=() if selected else tuple(sources),
        )


@compared("{path}, line '{text}'", line=NOT_COMPARED, kind=NOT_COMPARED)
class ClockStep(NamedTuple):
    """A setting or job that can make the clock jump while the cluster runs."""

    path: str
    line: int
    text: str
    kind: str
    """makestep (without a limit), job (cron starts a program that sets the clock), panic (ntpd
    accepts any offset)."""


@compared(
    other_setters="program {} that sets the clock",
    why_no_state=NOT_COMPARED,
    virtual="virtual machine",
)
@stored_as(other_setters="helpers", why_no_state="why", daemon_age="age")
class Clock(NamedTuple):
    """How the clock of this node is set, and whether it is synchronized."""

    daemons: tuple[TimeDaemon, ...] = ()
    """The time daemons that are installed or running."""
    other_setters: tuple[str, ...] = ()
    """Other running programs that may set the clock: ptp4l, phc2sys, vmtoolsd …"""
    state: Synchronization | None = None
    """None if no daemon could be asked."""
    why_no_state: str = ""
    """Why no daemon could be asked."""
    steps: tuple[ClockStep, ...] = ()
    daemon_age: float | None = None
    """Seconds since the start of the daemon that was asked; None if unknown."""
    container: bool = False
    """Whether the node shares the clock of another host."""
    virtual: bool = False
    """Whether the node is a virtual machine."""

    @property
    def running(self) -> tuple[TimeDaemon, ...]:
        return tuple(daemon for daemon in self.daemons if daemon.running)


@never_compared
class ClockOffset(NamedTuple):
    """The offset between a node's clock and that of the computer that queried all nodes."""

    seconds: float
    """Positive if the node's clock is ahead."""
    error: float
    """The true offset is within this many seconds: half of the fastest round trip."""
    reference: str = ""
    """Identifies the run. Offsets from different runs cannot be compared."""


@compared("CPU quota of {group}", other_fields=NOT_COMPARED, share=Field("processors", convert=str))
@stored_as(throttled_periods="held", throttled_seconds="held_seconds", recently_throttled="new")
class Quota(NamedTuple):
    """A control group (v2) with a limit on CPU time."""

    group: str
    """E.g. /system.slice/corosync.service."""
    share: float
    """The limit in processors: 0.2 for `cpu.max` with 20000 100000."""
    throttled_periods: int
    """The number of periods in which the group was throttled since it was created."""
    throttled_seconds: float
    """The total time for which it was throttled."""
    recently_throttled: int = 0
    """The number of such periods within the last `CpuTime.seconds`."""


@compared(
    topic=SymptomTopic.DAEMONS,
    policy=Field("scheduling policy of corosync", convert=lambda policy: policy or None),
    memory_locked=NOT_COMPARED,
)
@stored_as(memory_locked="locked")
class CpuTime(NamedTuple):
    """The CPU load of the host, and the scheduling of the corosync process if it runs."""

    seconds: float = 0.0
    """The time between both measurements."""
    stolen: float = 0.0
    """The share of CPU time that the hypervisor gave to others meanwhile (steal)."""
    idle: float = 1.0
    """The share of CPU time that was idle meanwhile."""
    waiting: float | None = None
    """The share of the last minute in which something waited for a processor (`some avg60` in
    /proc/pressure/cpu), 0 to 1."""
    policy: str = ""
    """The scheduling policy of corosync: SCHED_RR, which it sets itself, or SCHED_OTHER, the
    default; empty if unknown."""
    memory_locked: bool = True
    """Whether corosync's memory is locked, so that it cannot be swapped out."""
    quotas: tuple[Quota, ...] = ()
    """The limits of corosync's control group and of its parent groups."""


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


@compared(
    "file system of {path}", other_fields=NOT_COMPARED, read_only="read-only", in_memory="in memory"
)
@stored_as(in_memory="temporary")
class Room(NamedTuple):
    """The capacity of the file system that contains the folder `path`. Sizes are in bytes. The inode counts
    are 0 if their number is not fixed."""

    path: str
    total: int
    free: int
    inodes: int = 0
    inodes_free: int = 0
    read_only: bool = False
    in_memory: bool = False
    """Whether it is in memory (tmpfs)."""
    mount: str = ""
    """Its mount point."""


@compared(
    topic=SymptomTopic.DAEMONS | SymptomTopic.RESOURCES, file_systems=Field(may_be_incomplete=True)
)
@stored_as(file_systems="rooms")
class Storage(NamedTuple):
    """The free space on the file systems that the cluster writes to."""

    file_systems: tuple[Room, ...]
    """The capacity of each file system."""


def _format_memory_size(size: int) -> str:
    """Formats a memory size. It is rounded, as the kernel reserves a slightly different amount at each
    boot."""
    return f"{size / 2**30:.2g} GiB" if size < 100 * 2**30 else f"{size / 2**40:.2g} TiB"


@compared(
    "memory",
    other_fields=NOT_COMPARED,
    total=Field("size", convert=_format_memory_size),
    swap=Field("swap", convert=_format_memory_size),
)
class Memory(NamedTuple):
    """The memory and swap space of the host in bytes, from /proc/meminfo."""

    total: int
    available: int
    swap: int = 0
    swap_free: int = 0


class FilesOfDaemon(NamedTuple):
    """The number of open files of a daemon (`used`), and the most that it may open (`limit`)."""

    name: str
    pid: int
    used: int
    limit: int


@never_compared
class OpenFiles(NamedTuple):
    """How many files the cluster's daemons have open, and their limits."""

    daemons: tuple[FilesOfDaemon, ...] = ()


@compared(
    "automatic upgrades", other_fields=NOT_COMPARED, program="program", excluded="exception for {}"
)
class Upgrades(NamedTuple):
    program: str = ""
    """unattended-upgrades, dnf-automatic …; empty if there are none."""
    timer: str = ""
    """The timer or cron job that starts it."""
    origin: str = ""
    """The command or file that this information comes from."""
    line: str = ""
    """The line in `origin` that enables the upgrades."""
    excluded: tuple[str, ...] = ()
    """The cluster packages that are excluded from the upgrades."""
    packages: tuple[str, ...] = ()
    """The installed packages of the cluster."""


_DAEMONS_AND_RESOURCES = SymptomTopic.DAEMONS | SymptomTopic.RESOURCES


@compared("{path}", kind="type", mode=MODE, digest="checksum")
class UsedFile(NamedTuple):
    """A file or folder that the daemons or resources depend on. A field is None if it is unknown or not
    comparable."""

    path: str
    kind: str
    """file, folder, other or missing; links are followed."""
    mode: int | None = None
    owner: str | None = None
    group: str | None = None
    digest: str | None = None
    """The checksum of a program or configuration file, without comments and secrets; None for other
    files."""


@compared(
    network=Field(
        "sysctl {}", topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES, may_be_incomplete=True
    ),
    kernel=Field("sysctl {}", topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    boot=Field("kernel option {}", topic=SymptomTopic.DAEMONS),
    routing=Field(
        "{}", topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES, moves_with_resources=True
    ),
    mounts=Field("mount {}", topic=_DAEMONS_AND_RESOURCES, moves_with_resources=True),
    limits=Field("{}", topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    accounts=Field("{}", topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    settings=Field("{}", topic=_DAEMONS_AND_RESOURCES),
    files=Field(topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    packages="package {}",
)
class Inventory(NamedTuple):
    """The setup of the host. A field is None if it could not be read."""

    network: Mapping[str, str] | None = None
    """The sysctls below `net`."""
    kernel: Mapping[str, str] | None = None
    """Other sysctls."""
    boot: Mapping[str, str] | None = None
    """The kernel's command line."""
    routing: tuple[str, ...] | None = None
    """Routes, routing rules and permanent neighbours."""
    mounts: Mapping[str, str] | None = None
    """The type and the restrictions of each file system, by its mount point."""
    limits: Mapping[str, str] | None = None
    """The resource limits of the running daemons."""
    accounts: Mapping[str, str] | None = None
    """The users and groups of the cluster and its resources."""
    settings: tuple[str, ...] | None = None
    """The lines of the host's small configuration files, each prefixed with the path of its file."""
    files: tuple[UsedFile, ...] | None = None
    packages: Mapping[str, str] | None = None


@compared(
    mounts=Field(
        "mount {} at boot", convert=lambda mounts: tuple(mount.directory for mount in mounts)
    )
)
class BootMounts(NamedTuple):
    """The file systems that the host mounts at boot, according to fstab and to systemd's enabled units."""

    mounts: tuple[BootMount, ...] = ()


@never_compared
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
