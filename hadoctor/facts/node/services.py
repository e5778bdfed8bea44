"""Defines the facts about the cluster's services according to the service manager: `systemctl show`, or
the links of old init scripts in /etc/rc?.d."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.compared import (
    NOT_COMPARED,
    Field,
    Nature,
    SymptomTopic,
    compared,
    ignored_when_comparing_snapshots,
)
from hadoctor.facts.stored_names import stored_as


@compared("line '{line}' in {path}")
class Override(NamedTuple):
    """A setting in a drop-in."""

    path: str
    line: str
    """The line, such as `LimitNOFILE=12`. A value that may hold a secret is left out."""


@ignored_when_comparing_snapshots
class Blocker(NamedTuple):
    """A unit that keeps another one from starting."""

    unit: str
    state: str
    """failed, masked, not-found, bad-setting or inactive; for a queued job, its type: start, stop …"""
    ending: str = ""
    """How it ended, if it has failed: see `Service.ending`."""
    last_lines: tuple[str, ...] = ()


@ignored_when_comparing_snapshots
class Retest(NamedTuple):
    """Whether the reason that a daemon logged for its failed start still holds."""

    holds: bool | None
    """None if it could not be tested."""
    text: str
    """A clause on the present state, such as "'node2' resolves now", or on why that is unknown."""
    line: str = ""
    """The log line with the reason."""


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
    """The required units that have failed. It is only stored; use `blockers`."""
    signal: str = ""
    """The signal that ended its process, such as SEGV."""
    failed_command: str = ""
    """The program of an ExecStartPre or ExecStartPost that failed. `exit_status` is then its exit code."""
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
    logged_at: float = 0.0
    """The time of that line in seconds since the epoch; 0 if unknown."""
    retest: Retest | None = None
    """None if the log names no reason that can be tested, and in bundles."""

    @property
    def is_down(self) -> bool:
        return self.active_state in ("failed", "inactive") or self.sub_state == "auto-restart"

    @property
    def lasting_failure(self) -> str:
        """Returns why a start would fail as the last one did; empty if that reason is gone or untested."""
        return self.loader_error or (self.retest.text if self.retest and self.retest.holds else "")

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
            return ""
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
        return self.queued or any(step.unit not in also_started for step in self.blockers[-1:])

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
        verify = sh("systemd-analyze verify -- {}.service", self.name)
        return in_order(
            "find the mistake", verify, "correct it; then", sh("systemctl daemon-reload")
        )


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
