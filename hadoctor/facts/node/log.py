"""Known messages that the cluster's daemons have logged recently: which ones, how often, and when."""

from __future__ import annotations

from typing import NamedTuple


class Symptom(NamedTuple):
    """`kind`: a name from hadoctor.model.symptoms."""

    kind: str
    times: int
    """How often it was logged."""
    line: str
    """The latest of these lines."""
    origin: str
    """The command or file that it comes from."""
    first: float | None = None
    last: float | None = None
    """Seconds since the epoch; None if the log has no times."""


class LinkDowns(NamedTuple):
    """Messages of knet about a link that went down: `link: host: 2 link: 0 is down`."""

    nodeid: int
    link: int
    times: int
    line: str
    """The latest of these lines."""
    origin: str
    last: float | None = None
    """When, in seconds since the epoch; None if the log has no times."""


class Stuck(NamedTuple):
    """The latest consecutive `Retransmit List:` lines that begin with the same message: the oldest
    one that a node is missing."""

    message: str
    """Its number, as corosync prints it."""
    times: int
    line: str
    origin: str
    first: float | None = None
    last: float | None = None


class FailedExit(NamedTuple):
    """What corosync logged last before it exited with an error."""

    lines: tuple[str, ...]
    origin: str
    last: float | None = None


class AgentError(NamedTuple):
    """What the agent of a resource last wrote to standard error on this node."""

    resource: str
    action: str
    line: str
    origin: str


class Log(NamedTuple):
    symptoms: tuple[Symptom, ...] = ()
    read: tuple[str, ...] = ()
    """The commands and files that were read."""
    since: float = 0.0
    """The start of the period: an hour ago, or the start of corosync if that was later."""
    now: float = 0.0
    cut: bool = False
    """Whether some of the log was not read because of its size."""
    downs: tuple[LinkDowns, ...] = ()
    """By link."""
    stuck: Stuck | None = None
    failed_exit: FailedExit | None = None
    """None if corosync runs, or exited normally."""
    agent_errors: tuple[AgentError, ...] = ()
    conf_written: float = 0.0
    """When corosync.conf was last changed, if corosync is not running."""

    def conf_changed_after(self, symptom: Symptom) -> bool:
        # The time of a log line is cut off after the seconds.
        return symptom.last is not None and self.conf_written > symptom.last + 1

    def down(self, nodeid: int, link: int) -> LinkDowns | None:
        return next((d for d in self.downs if (d.nodeid, d.link) == (nodeid, link)), None)


class LogStorage(NamedTuple):
    """Where the systemd journal is stored."""

    storage: str = "auto"
    """Storage of journald.conf: auto, persistent, volatile or none."""
    origin: str = ""
    """The file that sets it; empty if none does."""
    line: str = ""
    folder: bool = True
    """Whether /var/log/journal exists."""
    other: tuple[str, ...] = ()
    """Other persistent logs: rsyslogd, syslog-ng, or corosync's log file."""

    @property
    def lost(self) -> bool:
        """Whether a reboot deletes the journal."""
        return self.storage in ("volatile", "none") or (self.storage == "auto" and not self.folder)
