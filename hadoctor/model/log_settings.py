"""The effective settings of the logging section of a corosync.conf."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import CorosyncFile

_SUBSYS = re.compile(r"logging\.logger_subsys\.([^.]+)\.subsys")
SUBSYS_MAX = 63
"""The maximum length of the name of a subsystem; corosync rejects longer names (rule COR042)."""
LOGGING_DEFAULTS = {"to_stderr": "yes", "to_syslog": "yes", "to_logfile": "no"}


def subsystems(corosync: CorosyncFile) -> Iterator[Entry]:
    """Yields the `subsys` keys that corosync reads. It ignores names with a dot."""
    for path, entry in corosync.cmap.entries.items():
        if path.startswith("logging.logger_subsys.") and _SUBSYS.fullmatch(path):
            yield entry


def logfiles(corosync: CorosyncFile) -> Iterator[Entry]:
    """Yields the log files that corosync opens when it starts: the main one, then those of the
    subsystems."""
    sections = [
        "logging",
        *(subsys.path.removesuffix(".subsys") for subsys in subsystems(corosync)),
    ]
    for section in sections:
        entry = corosync.entry(f"{section}.logfile")
        if entry is not None:
            yield entry


def logs_to(corosync: CorosyncFile, key: str) -> bool:
    """Returns whether a log destination is on: stderr, syslog or the log file. An unknown word does not
    mean off, because corosync rejects it.

    `to_file` does not count: corosync reads `to_logfile` after it, and uses the default if that is not
    set."""
    text = corosync.text(f"logging.{key}")
    return (LOGGING_DEFAULTS[key] if text is None else text) not in ("no", "off")
