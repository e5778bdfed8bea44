"""Finds on the node the error that keeps a replica from following its primary. This module also runs under
Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from hadoctor.collect.probe.tasks.action_logs import ServiceLogs, read_service_logs
from hadoctor.collect.probe.world import World
from hadoctor.facts.logs.failed_actions import LoggedLine
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.service_errors import first_errors
from hadoctor.facts.logs.service_logs import message_of

REPLICATION_ERRORS = (
    "unable to auth to master",
    "master aborted replication",
    "error reply to ping from master",
    "unexpected reply to psync",
    "error condition on socket for sync",
    "timeout connecting to the master",
    "unable to connect to master",
    "database system identifier differs",
    "is not a child of this server",
    "forked off current database system",
    "is behind recovery timeline",
    "could not receive data from wal stream",
    "could not start wal streaming",
    "could not connect to the primary server",
)
"""Texts in the lines with which Redis and PostgreSQL explain a broken replication, the best first."""
RECENT_SECONDS = 120
RETRY_SECONDS = 10
"""A replica repeats its error within this time, unless it waits for a timeout."""
ATTEMPT_SECONDS = 2
"""The errors of one attempt to connect are this close together."""
_FRESH_START = re.compile(
    r"[Rr]eady to accept connections|Full resync from master|accepted a Partial Resynchronization"
    r"|starting PostgreSQL|entering standby mode|\bstarted streaming WAL"
)
"""Matches the start of a process or of its replication, which makes all earlier errors obsolete."""
_CLIENT_SESSION = re.compile(r"\S@\S* [A-Z]+:  |\b(?:ERROR|DETAIL|HINT):  |^\s")
"""Matches what PostgreSQL logs about its clients, which may have their data."""
_REDIS_TARGET = re.compile(r"\* (Connecting to MASTER \S+)")


def read_replication_error(world: World, places: dict[str, Any]) -> tuple[LoggedLine, ...]:
    """Returns the current error of the running replica, if any. `places` has the fields of `ServiceLogs`."""
    since = world.now() - RECENT_SECONDS
    for log in read_service_logs(world, ServiceLogs(**places), since):
        records = _since_fresh_start([record for record in log.records if record.time >= since])
        error = _latest_error(records)
        if error:
            text = message_of(error.line) + _describe_target(records)
            return (LoggedLine(text, log.origin, error.time),)
    return ()


def is_replication_error(line: str) -> bool:
    return any(text in line.lower() for text in REPLICATION_ERRORS)


def _since_fresh_start(records: Sequence[Record]) -> Sequence[Record]:
    starts = (number for number, record in enumerate(records) if _FRESH_START.search(record.line))
    return records[max(starts, default=0) :]


def _latest_error(records: Sequence[Record]) -> Record | None:
    """Returns the best line of the latest attempt to connect, unless an unknown error has succeeded it."""
    known = [record for record in reversed(records) if is_replication_error(record.line)]
    own = (record for record in reversed(records) if not _CLIENT_SESSION.search(record.line))
    latest = next((record for record in own if first_errors([record.line])), None)
    if not known or (latest and latest.time > known[0].time + RETRY_SECONDS):
        return latest
    attempt = [record for record in known if record.time >= known[0].time - ATTEMPT_SECONDS]
    return next(
        record for text in REPLICATION_ERRORS for record in attempt if text in record.line.lower()
    )


def _describe_target(records: Sequence[Record]) -> str:
    """The errors of Redis do not name the server that it has tried."""
    matches = (_REDIS_TARGET.search(record.line) for record in reversed(records))
    return next((f" ({match[1]})" for match in matches if match), "")
