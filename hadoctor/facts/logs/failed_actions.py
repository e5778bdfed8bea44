"""Describes an action of a resource that has failed, and what the logs say about it. This module also runs
under Python 3.6."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.facts.logs.records import Record

MAX_QUOTED_LINES = 3
MAX_FAILURE_DELAY = 300.0
"""The maximum seconds between the failure of a service and the time that Pacemaker records. A start takes a
while, and a monitor notices a failure late."""
FINAL_SECONDS = 5.0
"""A service logs why it gives up within this many seconds before it ends."""
SLACK_SECONDS = 1.0
"""Seconds by which the times of two logs may differ, as many have only whole seconds."""
UNIT_STATES = ("failed", "inactive")
"""The exit reasons of a systemd resource, which are only the state of its unit."""
STOPPED, CRASHED = "stopped", "crashed"
"""How a service that a monitor found missing had ended: it was told to stop, or it died."""


class FailedAction(NamedTuple):
    """An action that has failed on the node whose logs are read."""

    resource: str
    task: str
    time: float = 0.0
    """When it began or ended, in seconds since the epoch; 0 for the last such action in the logs."""
    exit_reason: str = ""
    timed_out: bool = False
    unit: str = ""
    """The unit, if the resource is one."""
    processes: tuple[str, ...] = ()
    """The names under which its service logs to the journal."""
    has_result: bool = True
    """False if Pacemaker has no result yet: for an action that hangs, or a service that is down although no
    monitor has failed."""
    running_seconds: float = 0.0
    """For how long an action that hangs has been running at `time`."""
    is_overwritten: bool = False
    """True to look for a failed monitor before `time`, from which the resource has not recovered. The status
    no longer shows it once an action of the recovery has failed too."""
    agent: str = ""
    """The agent of the resource, if it is known."""
    is_zone_known: bool = True
    """False if the times of the logs were read as UTC, although they may be local."""
    script: str = ""
    """The path of its agent, if the programs that it starts are not known."""
    parameters: tuple[str, ...] = ()
    """The names of the files in its parameters, which may be such programs."""


class LoggedLine(NamedTuple):
    """A message without its time and level, and the file or command that it comes from."""

    text: str
    origin: str
    time: float = 0.0


class ActionLog(NamedTuple):
    """What the logs of a node say about a failed action."""

    resource: str
    task: str
    time: float
    """When the action ended; 0 if the logs do not say."""
    lines: tuple[LoggedLine, ...] = ()
    """The lines that explain the failure. The first is the earliest error that is not just a consequence."""
    by_service: bool = False
    """Whether the first line comes from the service itself. It then outranks the exit code and the exit
    reason."""
    ending: str = ""
    """STOPPED or CRASHED, if the logs show it. With STOPPED, the first of `lines` is the request to stop."""
    node: str = ""
    """The node that Pacemaker names in its result."""
    last_line: str = ""
    """If there are no `lines`: what the agent logged last during the action, at whatever level."""


class LogRecords(NamedTuple):
    """Consecutive records of one log."""

    origin: str
    records: Sequence[Record]
