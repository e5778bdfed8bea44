"""Defines the facts about the cluster's services according to the service manager: `systemctl show`, or
the links of old init scripts in /etc/rc?.d."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import (
    NOT_COMPARED,
    STATE,
    Field,
    Nature,
    SymptomTopic,
    compared,
    never_compared,
)
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.facts.stored_names import stored_as
from hadoctor.finding import Finding, Note


@compared("line '{line}' in {path}")
class Override(NamedTuple):
    """A setting in a drop-in."""

    path: str
    line: str
    """The line, such as `LimitNOFILE=12`. A value that may hold a secret is left out."""


@never_compared
class Blocker(NamedTuple):
    """A unit that keeps another one from starting."""

    unit: str
    state: str
    """failed, masked, not-found, bad-setting or inactive; for a queued job, its type: start, stop …"""
    ending: str = ""
    """How it ended, if it has failed: see `Service.ending`."""
    last_lines: tuple[str, ...] = ()


SYSTEMD_EXIT_CODES = {
    200: "its working directory does not exist",
    203: "systemd cannot execute its program",
    205: "systemd cannot set its resource limits",
    209: "systemd cannot open its standard output",
    214: "systemd cannot set its scheduling policy",
    216: "its group does not exist",
    217: "its user does not exist",
    219: "systemd cannot set up its control group",
    226: "systemd cannot set up its namespaces, e.g. for PrivateTmp or ReadWritePaths",
    233: "systemd cannot create its runtime directory",
}
"""The exit codes that systemd itself assigns, from systemd.exec(5)."""
UNIT_RESULTS = {
    "oom-kill": "the kernel killed it because memory ran out",
    "timeout": "it did not start or stop in time",
    "watchdog": "it stopped answering systemd's watchdog",
    "protocol": "it exited before it was ready",
    "resources": "systemd could not set up its process",
}
"""What the results of a unit mean, from systemd.exec(5)."""
_CRASH_SIGNALS = ("ILL", "TRAP", "ABRT", "BUS", "FPE", "SEGV")
_LIMIT_SIGNALS = {"XCPU": "LimitCPU", "XFSZ": "LimitFSIZE", "SYS": "SystemCallFilter"}


def _format_limit(value: float | None) -> str:
    return "no limit" if value is None else f"{value:.12g}"


def _permanent_drop_ins(drop_ins: tuple[str, ...]) -> tuple[str, ...]:
    """Returns the drop-ins without the one that Pacemaker adds to a unit while it runs the unit."""
    return tuple(path for path in drop_ins if not path.endswith("/50-pacemaker.conf"))


@compared(
    "unit {name}",
    other_fields=NOT_COMPARED,
    unit_file_state=Field("at boot", topic=SymptomTopic.NONE),
    active_state=Field("state", Nature.STATE),
    drop_ins=Field("drop-in {}", convert=_permanent_drop_ins),
    path="file",
    kill_mode="KillMode",
    send_sigkill="SendSIGKILL",
    stop_seconds=Field("TimeoutStopSec", convert=_format_limit),
    start_seconds=Field("TimeoutStartSec", convert=_format_limit),
    memory_max=Field("MemoryMax", convert=_format_limit),
    overrides=Field(),
)
@stored_as(
    sub_state="sub",
    unit_file_state="state",
    active_state="active",
    exit_status="status",
    needs_daemon_reload="stale",
    has_bad_setting="refused",
)
class Service(NamedTuple):
    """An installed unit. Without systemd, only `name`, `enabled` and `origin` are known."""

    name: str
    """E.g. corosync, without `.service`."""
    enabled: bool | None = None
    """Whether it starts at boot; None if unknown (static, generated …)."""
    unit_file_state: str = ""
    """UnitFileState: enabled, disabled, static, masked …"""
    active_state: str = ""
    """ActiveState: active, inactive, failed, activating …"""
    sub_state: str = ""
    """SubState: running, dead, auto-restart …"""
    result: str = ""
    """Why it is not active: success, exit-code, start-limit-hit …"""
    exit_status: int = 0
    """The exit code of its process (ExecMainStatus); 200 to 245 come from systemd itself."""
    restarts: int = 0
    """How often systemd has restarted it automatically."""
    drop_ins: tuple[str, ...] = ()
    """Drop-in files that change the unit."""
    path: str = ""
    """The unit's own file."""
    needs_daemon_reload: bool = False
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
    has_bad_setting: bool = False
    """Whether systemd found errors in its files, and so cannot start it."""
    overrides: tuple[Override, ...] = ()
    last_lines: tuple[str, ...] = ()
    """What its processes logged last, if it has failed or does not work."""
    loader_error: str = ""
    """Why its program cannot be loaded, such as a missing library."""
    unmet_condition: bool = False
    """Whether systemd skipped its last start because of a `Condition…` setting."""
    failed_requirements: tuple[str, ...] = ()
    """The required units that have failed. `blockers` has more details, but is missing from facts that
    hadoctor 0.2 saved."""
    signal: str = ""
    """The signal that ended its process, such as SEGV."""
    failed_command: str = ""
    """The program of an ExecStartPre or ExecStartPost that has failed. `exit_status` is then its exit code."""
    kernel_line: str = ""
    """What the kernel logged about the end of its process."""
    unmet_setting: str = ""
    """The `Condition…` or `Assert…` setting that was not met."""
    queued: bool = False
    """Whether its start job waits for the jobs of other units."""
    blockers: tuple[Blocker, ...] = ()
    """The unit that it waits for or requires, then the one that holds that up, and so on."""
    frozen: bool = False
    """Whether `systemctl freeze` has suspended its processes."""
    log_age: float | None = None
    """Seconds since the last of `last_lines`."""

    @property
    def ending(self) -> str:
        """Returns how its last run ended; empty if systemd only knows that it failed."""
        if self.failed_command:
            return f"its command {self.failed_command} ended with {self._exit_code}"
        if self.out_of_memory:
            return UNIT_RESULTS["oom-kill"]
        if self.result in UNIT_RESULTS:
            return UNIT_RESULTS[self.result]
        if self.signal in _CRASH_SIGNALS:
            return f"it crashed with signal {self.signal}"
        if self.signal in _LIMIT_SIGNALS:
            return f"{_LIMIT_SIGNALS[self.signal]} ended it with signal {self.signal}"
        if self.signal:
            return f"it was killed with signal {self.signal}"
        return self._exit_code if self.exit_status else ""

    @property
    def _exit_code(self) -> str:
        meaning = SYSTEMD_EXIT_CODES.get(self.exit_status)
        return f"exit code {self.exit_status}" + (f": {meaning}" if meaning else "")

    @property
    def out_of_memory(self) -> bool:
        return self.result == "oom-kill" or "Killed process" in self.kernel_line

    @property
    def crashed(self) -> bool:
        return self.signal in _CRASH_SIGNALS

    @property
    def blocker_phrase(self) -> str:
        """Returns which other unit keeps systemd from starting this one, as a phrase such as "requires X,
        which has failed"; empty if there is none."""
        if not self.blockers:
            failed = ", ".join(self.failed_requirements)
            return failed and f"requires {failed}, which has failed"
        *between, last = self.blockers
        through = f" (through {', '.join(step.unit for step in between)})" if between else ""
        if self.queued:
            doing = {"start": "starting", "stop": "stopping"}.get(last.state, "busy")
            return f"waits for {last.unit}{through}, which is still {doing}"
        state = {
            "failed": "has failed" + (f" ({last.ending})" if last.ending else ""),
            "masked": "is masked",
            "not-found": "is not installed",
            "inactive": "is missing" if last.unit.endswith(".device") else "is not active",
        }.get(last.state, "systemd cannot load")
        return f"requires {last.unit}{through}, which {state}"

    def is_blocked(self, also_started: Collection[str]) -> bool:
        """Returns whether its start would hang or fail, even if these units are started with it."""
        causes = [step.unit for step in self.blockers[-1:]] or self.failed_requirements
        return self.queued or any(unit not in also_started for unit in causes)

    @property
    def exited_fatally(self) -> bool:
        """Returns whether Pacemaker has exited with 100, as it does after a fatal error. Its unit treats
        that as a success, so that systemd does not restart it."""
        return (self.name, self.active_state, self.exit_status) == ("pacemaker", "inactive", 100)

    @property
    def masked(self) -> bool:
        """Returns whether somebody has masked it, so that it cannot be started."""
        return self.unit_file_state.startswith("masked")

    @property
    def repair_advice(self) -> str:
        """Returns the advice for a unit that systemd cannot load."""
        return sh(
            "systemd-analyze verify -- {}.service names the mistake; then systemctl daemon-reload",
            self.name,
        )


def log_note(origin: str, line: str, otherwise: str = "before it exited") -> Note:
    """Returns a note with a log line of a daemon. The note's text is the meaning of the line if that is
    known, and else `otherwise`. `origin` is the command that shows the line."""
    from hadoctor.facts.logs.catalogue import explain_message
    from hadoctor.facts.logs.events import strip_log_prefix

    meaning = explain_message(line)
    return Note(
        evidence(origin, strip_log_prefix(line)),
        f"{meaning.sentence}; {meaning.next_step}" if meaning else otherwise,
    )


def log_notes(unit: Service) -> Iterator[Note]:
    """Yields what the kernel, the unit that holds this one up, and its own daemon logged last."""
    if unit.kernel_line:
        yield Note(evidence("journalctl -k", unit.kernel_line), "from the kernel")
    for blocker in unit.blockers[-1:]:
        for line in blocker.last_lines:
            yield log_note(sh("journalctl -u {}", blocker.unit), line, f"from {blocker.unit}")
    age = "" if unit.log_age is None else f", {ago(unit.log_age)}"
    exited = unit.active_state in ("failed", "inactive") or unit.sub_state == "auto-restart"
    for line in dict.fromkeys(unit.last_lines):
        when = "before it exited" if exited else f"among its last lines{age}"
        yield log_note(sh("journalctl -u {}", unit.name), line, when)


def with_last_lines(finding: Finding, unit: Service | None) -> Finding:
    """Returns a finding about a daemon that runs but does not work, with its last log lines."""
    return finding._replace(notes=(*log_notes(unit), *finding.notes)) if unit else finding


def unit_of(services: Services | Unknown, name: str) -> Service | None:
    return None if isinstance(services, Unknown) else services.get(name)


@compared(topic=SymptomTopic.DAEMONS, systemd=NOT_COMPARED)
class Services(NamedTuple):
    services: tuple[Service, ...] = ()
    """The installed services."""
    systemd: bool = True
    """Whether systemd runs the services."""

    def get(self, name: str) -> Service | None:
        return next((service for service in self.services if service.name == name), None)


@compared("process {name}", other_fields=STATE, pid=NOT_COMPARED, state=NOT_COMPARED)
@stored_as(config_path="configuration")
class Process(NamedTuple):
    """A running daemon. `name` is the kernel's name for it, truncated to 15 characters
    (`pacemaker-contr`)."""

    name: str
    pid: int
    config_path: str = ""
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
        return PACEMAKER_DAEMONS.get(self.name) or TRUNCATED_NAMES.get(self.name, self.name)


@compared(topic=SymptomTopic.DAEMONS, other_fields=NOT_COMPARED, processes=STATE)
@stored_as(has_corosync_conf="configured", has_qdevice_certificates="device_certified")
class Stack(NamedTuple):
    """The running daemons of the cluster stack, and those of other cluster software such as keepalived."""

    processes: tuple[Process, ...] = ()
    has_corosync_conf: bool = True
    """Whether /etc/corosync/corosync.conf exists, or may exist."""
    pacemaker_installed: bool = True
    pacemaker_used: bool = True
    """Whether Pacemaker has stored a CIB, and so has run here before."""
    has_qdevice_certificates: bool = True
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
    def missing_daemons(self) -> tuple[str, ...]:
        """Returns the daemons that pacemakerd should have started but that are not running. It works only
        for Pacemaker 2 and later, as the daemons of 1.1 have other names."""
        running = {process.name for process in self.processes}
        if self.pacemaker is None or not running & set(PACEMAKER_DAEMONS):
            return ()
        return tuple(full for name, full in PACEMAKER_DAEMONS.items() if name not in running)


COROSYNC_CONF = "/etc/corosync/corosync.conf"
NSSDB = "/etc/corosync/qdevice/net/nssdb"
"""The folder with corosync-qdevice's certificates."""
PACEMAKER_DAEMONS = {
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

    def tool_error(self, name: str) -> Unreachable | None:
        """Returns the error of a tool that could not connect to the daemon of this unit."""
        return next((error for error in self.unreachable if error.unit == name), None)

    def failed(self, name: str) -> bool:
        """Returns whether a daemon should run, but does not. The state in systemd takes precedence over a
        tool's error."""
        unit = self.services.get(name)
        if unit is None:
            return self.tool_error(name) is not None
        return unit.active_state == "failed" or unit.sub_state == "auto-restart"

    def stopped(self, name: str) -> bool:
        """Returns whether a daemon has failed, or was not started."""
        unit = self.services.get(name)
        return self.failed(name) or (unit is not None and unit.active_state == "inactive")


UNIT_TYPES = ("service", "socket", "timer", "path")
"""Kinds of units that start a service: the service itself, or another unit with its name."""


@compared(
    topic=SymptomTopic.RESOURCES,
    states=Field("unit {}, at boot", may_be_incomplete=True),
    active=NOT_COMPARED,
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


class Restarting(NamedTuple):
    """A unit that systemd restarts automatically."""

    unit: str
    """The name of the unit, including `.service`."""
    restart: str
    """Restart=: always, on-failure …; never `no`."""
    path: str = ""
    """The unit's own file."""


@never_compared
class Restarts(NamedTuple):
    """The units of clustered services that systemd restarts automatically."""

    units: tuple[Restarting, ...] = ()
    """The units that are running."""

    def get(self, unit: str) -> Restarting | None:
        return next((entry for entry in self.units if entry.unit == unit), None)
