"""Defines the fact about where the logs of a node are stored, and whether they survive a reboot."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, compared
from hadoctor.facts.stored_names import stored_as


@compared(
    "journal",
    origin=NOT_COMPARED,
    line=NOT_COMPARED,
    has_folder="/var/log/journal exists",
    other_logs="other log {}",
)
@stored_as(other_logs="other", has_folder="folder")
class LogStorage(NamedTuple):
    """Where the systemd journal is stored."""

    storage: str = "auto"
    """Storage of journald.conf: auto, persistent, volatile or none."""
    origin: str = ""
    """The file that sets it; empty if none does."""
    line: str = ""
    """The line of that file."""
    has_folder: bool = True
    """Whether /var/log/journal exists."""
    other_logs: tuple[str, ...] = ()
    """Other persistent logs: rsyslogd, syslog-ng, or corosync's log file."""

    @property
    def is_lost_at_reboot(self) -> bool:
        """Returns whether a reboot deletes the journal."""
        return self.storage in ("volatile", "none") or (
            self.storage == "auto" and not self.has_folder
        )
