"""Judges by its level and its words whether a log line looks like trouble, and whether it comes from the
cluster. This module also runs under Python 3.6.

No catalogue can know every message. So "nothing is wrong" is said only if no line that the catalogue does
not explain looks like trouble."""

from __future__ import annotations

import re
from enum import IntEnum

from hadoctor.facts.logs.records import LINE_MAX


class Trouble(IntEnum):
    """How much a line looks like trouble."""

    NONE = 0
    NOTICE = 1
    """The line has the level notice, and contains one of FAILURE_WORDS."""
    WARNING = 2
    FAILURE = 3
    """The line states no level, and contains one of FAILURE_WORDS."""
    ERROR = 4
    CRITICAL = 5


FAILURE_WORDS = (
    "error|errors|fail|fails|failed|failing|failure|failures|fatal|panic|exception|traceback|unable|cannot"
    "|can't|can not|could not|couldn't|denied|refused|refusing|rejected|invalid|unauthorized|not permitted"
    "|timed out|timed-out|timeout expired|timeout reached|timeout waiting|timeout occurred|connect timeout"
    "|timeout on|timeout while|timeout after|timeout exceeded|giving up|gave up|lost|unreachable|no route"
    "|not reachable|not responding|unresponsive|not found|no such|does not exist|doesn't exist|missing"
    "|mismatch|no space|out of memory|oom-killer|segfault|segmentation fault|core dump|dumped core|crashed"
    "|killed|corrupt|corrupted|corruption|unclean|split-brain|split brain|is down|went down|link down"
    "|offline|faulty|degraded|aborting|aborted|hung|lockup|blocked for more|already in use|read-only"
    "|not running|not installed|not configured|no quorum|not quorate|inquorate|without quorum|fenced"
    "|to fence|requesting fencing|self-fence|-> no|-> down|-> diskless|-> outdated|-> standalone"
    "|is busy|no active links|-> networkfailure|-> brokenpipe|-> timeout|already exists"
).split("|")
_LEVELS = {
    **dict.fromkeys(("emerg", "alert", "crit", "critical", "fatal", "panic"), Trouble.CRITICAL),
    **dict.fromkeys(("err", "error", "severe"), Trouble.ERROR),
    **dict.fromkeys(("warn", "warning"), Trouble.WARNING),
    **dict.fromkeys(("notice", "note"), Trouble.NOTICE),
    **dict.fromkeys(("info", "debug", "trace"), Trouble.NONE),
}
TROUBLE_CLUES = (*FAILURE_WORDS, "emerg", "alert", "crit", "err", "severe", "warn", "exit-reason")
"""Every line that looks like trouble contains one of these texts. The scanner of large logs searches for
them, which is faster than calling `trouble_in` on each line."""
_LEVEL_NAMES = "|".join(_LEVELS)
_LEVEL = re.compile(
    # `error: `, `[ERROR]`, `<warn>` and `[core:error]`; then corosync's own log, and a level in capitals.
    rf"(?i:(?<![\w./=-])({_LEVEL_NAMES})(?::(?!\S)|[]>]))"
    rf"|(?:corosync ?|^)({_LEVEL_NAMES}) +\[[A-Z]|(?<![\w./=-])({_LEVEL_NAMES.upper()})(?= )"
)
_FAILURE_WORD = re.compile(
    # A word is not part of a name, a path or a setting. An exception is named like `AdalError`.
    rf"(?i:(?<![\w./=-])(?:{'|'.join(FAILURE_WORDS)})(?![\w/=-]|\.\w))|[a-z](?:Error|Exception)\b"
)
_NO_FAILURE = re.compile(
    r"(?i)\b(?:no|0|without(?: any)?|on) (?:errors?|fail\w{0,5})\b"
    r"|\b(?:errors?|fail\w{0,5})[: ] ?(?:0|none)(?![\w.])|\berror output\b"
)
"""Matches a phrase in which a failure word reports no failure, such as "0 errors" or the label "error
output"."""


def trouble_in(line: str) -> Trouble:
    """Returns how much a line looks like trouble. A line with the level info or debug never does."""
    line = _NO_FAILURE.sub("", line[:LINE_MAX])
    level = _stated_level(line)
    if level is not None and level is not Trouble.NOTICE:
        return level
    if not _FAILURE_WORD.search(line):
        return Trouble.NONE
    return Trouble.FAILURE if level is None else level


def states_level(line: str) -> bool:
    """Returns whether the program itself says how severe a line is."""
    return _stated_level(line[:LINE_MAX]) is not None


def after_level(line: str) -> str:
    """Returns what follows a level such as `error: `, or else the whole line."""
    match = _LEVEL.search(line[:LINE_MAX])
    # After a word of failure, `error:` is in the middle of the message.
    if not match or not match[0].endswith(":") or _FAILURE_WORD.search(line, 0, match.start()):
        return line
    return line[match.end() :].strip() or line


def _stated_level(line: str) -> Trouble | None:
    match = _LEVEL.search(line)
    return _LEVELS[match[match.lastindex or 0].lower()] if match else None


_CLUSTER_PROGRAMS = (
    "corosync|pacemaker|crmd|pengine|stonith|lrmd|cib|attrd|sbd|pmxcfs|pve-ha-|watchdog-mux|fence_"
    "|dlm_controld"
)
_CLUSTER_DRIVERS = "drbd|dlm:|gfs2:|ocfs2:"
CLUSTER_CLUES = [*f"{_CLUSTER_PROGRAMS}|{_CLUSTER_DRIVERS}".split("|"), ")[", "): "]
"""Every log line from the cluster's programs contains one of these texts, by which the scanner of large logs
narrows its search. The last two end the name of an agent, as in `pgsql(db)[123]`."""
_CLUSTER_LINE = re.compile(
    rf"/?(?:{_CLUSTER_PROGRAMS})|[\w.-]{{1,40}}\([\w.:-]{{1,200}}\): "
    rf"|kernel: .{{0,40}}?(?:{_CLUSTER_DRIVERS})|systemd: (?:{_CLUSTER_PROGRAMS})"
)


def is_from_cluster(line: str) -> bool:
    """Returns whether a line of the journal or of syslog, as `program: message`, comes from the cluster's
    daemons, agents or drivers."""
    return bool(_CLUSTER_LINE.match(line))
