"""The daemons and systemd units of a node."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import STATE, VARYING, Field, Nature, SymptomTopic, compared, varying

# The services of a cluster according to the service manager: `systemctl show`, or the links of old
# init scripts in /etc/rc?.d.


@compared("line '{line}' in {path}")
class Override(NamedTuple):
    """A setting in a drop-in."""

    path: str
    line: str
    """The line, such as `LimitNOFILE=12`. A value that may hold a secret is left out."""


def _format_limit(value: float | None) -> str:
    return "no limit" if value is None else f"{value:.12g}"


def _permanent_drop_ins(drop_ins: tuple[str, ...]) -> tuple[str, ...]:
    """Returns the drop-ins without the one that Pacemaker adds to a unit while it runs the unit."""
    return tuple(path for path in drop_ins if not path.endswith("/50-pacemaker.conf"))


@compared(
    "unit {name}",
    whole=VARYING,
    state=Field("at boot", topic=SymptomTopic.NONE),
    active=Field("state", Nature.STATE),
    drop_ins=Field("drop-in {}", read=_permanent_drop_ins),
    path="file",
    kill_mode="KillMode",
    send_sigkill="SendSIGKILL",
    stop_seconds=Field("TimeoutStopSec", read=_format_limit),
    start_seconds=Field("TimeoutStartSec", read=_format_limit),
    memory_max=Field("MemoryMax", read=_format_limit),
    overrides=Field(),
)
class Service(NamedTuple):
    """An installed unit. Without systemd, only `name`, `enabled` and `origin` are known."""

    name: str
    """E.g. corosync, without `.service`."""
    enabled: bool | None = None
    """Whether it starts at boot; None if unknown (static, generated …)."""
    state: str = ""
    """UnitFileState: enabled, disabled, static, masked …"""
    active: str = ""
    """ActiveState: active, inactive, failed, activating …"""
    sub: str = ""
    """SubState: running, dead, auto-restart …"""
    result: str = ""
    """Why it is not active: success, exit-code, start-limit-hit …"""
    status: int = 0
    """The exit code of its process (ExecMainStatus); 200 to 245 come from systemd itself."""
    restarts: int = 0
    """How often systemd has restarted it automatically."""
    drop_ins: tuple[str, ...] = ()
    """Drop-in files that change the unit."""
    path: str = ""
    """The unit's own file."""
    stale: bool = False
    """Whether its files have changed since systemd read them."""
    after: tuple[str, ...] = ()
    """The units that it starts after (After)."""
    wants: tuple[str, ...] = ()
    """Wants and Requires."""
    kill_mode: str = ""
    send_sigkill: bool | None = None
    stop_seconds: float | None = None
    """TimeoutStopSec; None if infinite or unknown."""
    start_seconds: float | None = None
    """TimeoutStartSec; None if infinite or unknown."""
    memory_max: int | None = None
    """In bytes; None if there is no limit."""
    origin: str = ""
    """The command or folder that this information comes from."""
    refused: bool = False
    """Whether systemd found errors in its files, and so cannot start it."""
    overrides: tuple[Override, ...] = ()
    last_lines: tuple[str, ...] = ()
    """What its processes logged last, if it has failed."""
    loader_error: str = ""
    """Why its program cannot be loaded, such as a missing library."""
    unmet_condition: bool = False
    """Whether systemd skipped its last start because of a `Condition…` setting."""
    failed_requirements: tuple[str, ...] = ()
    """The units that it requires and that have failed, if it is inactive."""

    @property
    def gave_up(self) -> bool:
        """Returns whether Pacemaker has exited with 100, as it does after a fatal error. Its unit treats
        that as a success, so that systemd does not restart it."""
        return (self.name, self.active, self.status) == ("pacemaker", "inactive", 100)

    @property
    def masked(self) -> bool:
        """Returns whether somebody has masked it, so that it cannot be started."""
        return self.state.startswith("masked")

    @property
    def repair_advice(self) -> str:
        """Returns the advice for a unit that systemd cannot load."""
        return sh(
            "systemd-analyze verify -- {}.service names the mistake; then systemctl daemon-reload",
            self.name,
        )


@compared(topic=SymptomTopic.DAEMONS, systemd=VARYING)
class Services(NamedTuple):
    services: tuple[Service, ...] = ()
    """The installed services."""
    systemd: bool = True
    """Whether systemd runs the services."""

    def get(self, name: str) -> Service | None:
        return next((service for service in self.services if service.name == name), None)


# The running daemons of the cluster, according to the processes themselves, as a service manager only
# knows what it has started. Processes in containers and other process namespaces do not count.


@compared("process {name}", whole=STATE, pid=VARYING, state=VARYING)
class Process(NamedTuple):
    """A running daemon. `name` is the kernel's name for it, truncated to 15 characters
    (`pacemaker-contr`)."""

    name: str
    pid: int
    configuration: str = ""
    """The corosync.conf from its arguments or environment; empty for the default one."""
    state: str = ""
    """The kernel's process state, proc_pid_status(5): S (sleeping), R, D (waiting for a disk), T
    (stopped by a signal)."""

    @property
    def stopped(self) -> bool:
        """Returns whether a signal has suspended it: it exists, but does nothing."""
        return self.state == "T"

    @property
    def full_name(self) -> str:
        return DAEMONS.get(self.name) or TRUNCATED_NAMES.get(self.name, self.name)


@compared(topic=SymptomTopic.DAEMONS, whole=VARYING, processes=STATE)
class Stack(NamedTuple):
    """The running daemons of the cluster stack, and those of other cluster software such as keepalived."""

    processes: tuple[Process, ...] = ()
    configured: bool = True
    """Whether /etc/corosync/corosync.conf exists, or may exist."""
    pacemaker_installed: bool = True
    pacemaker_used: bool = True
    """Whether Pacemaker has stored a CIB, and so has run here before."""
    device_certified: bool = True
    """Whether there are certificates for the connection to the quorum device's server."""

    def process(self, *names: str) -> Process | None:
        """Returns the first process with one of these names."""
        return next((process for process in self.processes if process.name in names), None)

    @property
    def corosync(self) -> Process | None:
        return self.process("corosync")

    @property
    def pacemaker(self) -> Process | None:
        """Returns pacemakerd, the parent of Pacemaker's daemons."""
        return self.process("pacemakerd")

    @property
    def sbd(self) -> Process | None:
        return self.process("sbd")

    @property
    def missing(self) -> tuple[str, ...]:
        """Returns the daemons that pacemakerd should have started but that are not running. It works only
        for Pacemaker 2 and later, as the daemons of 1.1 have other names."""
        running = {process.name for process in self.processes}
        if self.pacemaker is None or not running & set(DAEMONS):
            return ()
        return tuple(full for name, full in DAEMONS.items() if name not in running)


CONF = "/etc/corosync/corosync.conf"
NSSDB = "/etc/corosync/qdevice/net/nssdb"
"""The folder with corosync-qdevice's certificates."""
DAEMONS = {
    "pacemaker-based": "pacemaker-based",
    "pacemaker-fence": "pacemaker-fenced",
    "pacemaker-execd": "pacemaker-execd",
    "pacemaker-attrd": "pacemaker-attrd",
    "pacemaker-sched": "pacemaker-schedulerd",
    "pacemaker-contr": "pacemaker-controld",
}
"""The kernel's names of pacemakerd's daemons, and their full names."""
TRUNCATED_NAMES = {"corosync-qdevic": "corosync-qdevice"}
"""The full names of other daemons, by the kernel's names for them."""
OTHER_CLUSTER_PROGRAMS = {
    "heartbeat": "Heartbeat",
    "keepalived": "keepalived",
    "ucarp": "ucarp",
    "rgmanager": "rgmanager",
    "cman": "cman",
}
"""Other programs that move addresses between hosts or form a cluster."""


# Which daemons are down, even if the list of processes is unknown.


class Unreachable(NamedTuple):
    """A tool could not connect to the daemon of this unit."""

    unit: str
    command: str
    line: str
    """The error message of `command`."""


class Daemons(NamedTuple):
    """What is known about the cluster's daemons. Unlike in `Services`, a unit that is not listed may still
    be installed."""

    stack: Stack | None = None
    units: tuple[Service, ...] = ()
    unreachable: tuple[Unreachable, ...] = ()

    @staticmethod
    def derived(facts: Facts) -> Daemons | Unknown:
        stack, services = facts.get(Stack), facts.get(Services)
        if isinstance(stack, Unknown):
            return stack
        return Daemons(stack, () if isinstance(services, Unknown) else services.services)

    def merged(self, later: Daemons) -> Daemons:
        """Returns the units and errors of two pasted texts combined; those of the later one win. The result
        has no list of processes."""
        units = {unit.name: unit for unit in (*self.units, *later.units)}
        errors = {error.unit: error for error in (*self.unreachable, *later.unreachable)}
        return Daemons(None, tuple(units.values()), tuple(errors.values()))

    @property
    def services(self) -> Services:
        return Services(self.units)

    def complaint(self, name: str) -> Unreachable | None:
        """Returns the error of a tool that could not connect to the daemon of this unit."""
        return next((error for error in self.unreachable if error.unit == name), None)

    def failed(self, name: str) -> bool:
        """Returns whether a daemon should run, but does not. The state in systemd takes precedence over a
        tool's error."""
        unit = self.services.get(name)
        if unit is None:
            return self.complaint(name) is not None
        return unit.active == "failed" or unit.sub == "auto-restart"

    def stopped(self, name: str) -> bool:
        """Returns whether a daemon has failed, or was not started."""
        unit = self.services.get(name)
        return self.failed(name) or (unit is not None and unit.active == "inactive")


# The units that start at boot: `systemctl list-unit-files`.

UNIT_TYPES = ("service", "socket", "timer", "path")
"""Kinds of units that start a service: the service itself, or another unit with its name."""


@compared(
    topic=SymptomTopic.RESOURCES, states=Field("unit {}, at boot", partial=True), active=VARYING
)
class UnitFiles(NamedTuple):
    """Services, sockets, timers and paths that may belong to a resource, with their states in
    systemd: enabled, disabled, static, masked, alias, generated …"""

    states: dict[str, str]
    active: tuple[str, ...] = ()
    """The services that the CIB names and that are active now."""

    def at_boot(self, unit: str) -> tuple[str, ...]:
        """Returns the enabled units that start this unit: the unit itself, or the socket, timer or path
        with its name."""
        stem = unit.removesuffix(".service")
        names = [f"{stem}.{kind}" for kind in UNIT_TYPES]
        return tuple(
            name for name in names if self.states.get(name) in ("enabled", "enabled-runtime")
        )


# The running units of clustered services, and whether systemd restarts them automatically.


class Restarting(NamedTuple):
    """A unit that systemd restarts automatically."""

    unit: str
    """The name of the unit, including `.service`."""
    restart: str
    """Restart=: always, on-failure …; never `no`."""
    path: str = ""
    """The unit's own file."""


@varying
class Restarts(NamedTuple):
    units: tuple[Restarting, ...] = ()
    """The units that are running."""

    def get(self, unit: str) -> Restarting | None:
        return next((entry for entry in self.units if entry.unit == unit), None)
