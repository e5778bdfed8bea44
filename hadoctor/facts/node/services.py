"""The services of a cluster according to the service manager: `systemctl show`, or the links of old
init scripts in /etc/rc?.d."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts.compared import VARYING, Field, Nature, Topic, compared


@compared("line '{line}' in {path}")
class Override(NamedTuple):
    """A setting in a drop-in."""

    path: str
    line: str
    """`LimitNOFILE=12`. A value that may hold a secret is left out."""


def _limit(value: float | None) -> str:
    return "no limit" if value is None else f"{value:.12g}"


def _lasting(drop_ins: tuple[str, ...]) -> tuple[str, ...]:
    """Pacemaker adds one to a unit while it runs it."""
    return tuple(path for path in drop_ins if not path.endswith("/50-pacemaker.conf"))


@compared(
    "unit {name}",
    whole=VARYING,
    state=Field("at boot", topic=Topic.NONE),
    active=Field("state", Nature.STATE),
    drop_ins=Field("drop-in {}", read=_lasting),
    path="file",
    kill_mode="KillMode",
    send_sigkill="SendSIGKILL",
    stop_seconds=Field("TimeoutStopSec", read=_limit),
    start_seconds=Field("TimeoutStartSec", read=_limit),
    memory_max=Field("MemoryMax", read=_limit),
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
    result: str = ""
    """Why it is not active: success, exit-code, start-limit-hit …"""
    status: int = 0
    """The exit code of its process (ExecMainStatus); 200 to 245 come from systemd itself."""
    restarts: int = 0
    drop_ins: tuple[str, ...] = ()
    """Drop-in files that change the unit."""
    path: str = ""
    """The unit's own file."""
    stale: bool = False
    """Whether its files have changed since systemd read them."""
    after: tuple[str, ...] = ()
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
    """The command or folder that it comes from."""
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
        """Pacemaker exits with 100 after a fatal error. Its unit calls that a success, so that systemd
        does not restart it."""
        return (self.name, self.active, self.status) == ("pacemaker", "inactive", 100)

    @property
    def masked(self) -> bool:
        """Whether somebody has masked it, so that it cannot be started."""
        return self.state.startswith("masked")

    @property
    def mending(self) -> str:
        """What to do if systemd cannot load it."""
        return sh(
            "systemd-analyze verify -- {}.service names the mistake; then systemctl daemon-reload",
            self.name,
        )


@compared(topic=Topic.DAEMONS, systemd=VARYING)
class Services(NamedTuple):
    services: tuple[Service, ...] = ()
    """The installed ones."""
    systemd: bool = True
    """Whether systemd runs the services."""

    def get(self, name: str) -> Service | None:
        return next((s for s in self.services if s.name == name), None)
