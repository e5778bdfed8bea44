"""Reads pasted log lines: syslog, the formats of journalctl, pacemaker.log, corosync.log and dmesg.

A line may lack its time or host. Each line is assigned to a host, and rewritten in a form that
`facts/logs/records.py` reads."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator

from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.facts.logs.catalogue import match_line
from hadoctor.facts.logs.denials import AUDIT_RECORD, audit_records
from hadoctor.facts.logs.records import LINE_MAX, known_host, read_json_log
from hadoctor.facts.logs.scan import with_numeric_pid
from hadoctor.facts.logs.service_logs import SERVICE_STAMP
from hadoctor.facts.logs.timestamps import MONTH
from hadoctor.facts.logs.trouble import trouble_in

CLUSTER_PROGRAMS = (
    "corosync|pacemaker|crmd|pengine|stonith|lrmd|cib|attrd|sbd|pmxcfs|pve-ha-|watchdog-mux|fence_"
    "|dlm_controld|kernel"
)
AGENT_LOG_TAG = r"[\w.-]{1,40}\([\w.:-]{1,200}\)"
_CLOCK = r"\d\d:\d\d:\d\d"
_TIME = (
    rf"(?:[A-Z][a-z]{{2}} )?(?P<day>2\d{{3}}[-/]\d\d[-/]\d\d)[T _](?P<clock>{_CLOCK})[.,\d]{{0,10}}"
    r"(?:Z| ?[+-]\d\d:?\d\d| [A-Z]{3,4}(?= ))?"
    rf"|(?P<month>{MONTH})\.? {{1,5}}(?P<date>\d\d? {_CLOCK})(?:\.\d{{1,9}})?"
    r"|(?P<unix>\d{10})\.\d{6}"
    rf"|\[ {{0,8}}\d{{1,9}}\.\d{{6}}\]|\[\w{{3}} \w{{3}} [ \d]\d {_CLOCK} \d{{4}}\]"
)
_HOST = r"(?P<host>\w[\w.-]{0,252})"
_PID = r"\[[\w*#?.<>-]{0,12}\]"
"""A process ID, which may be blanked."""
_LINE = re.compile(
    # grep and editors put the name of the file, or the number of the line, in front.
    r"(?:[\w./-]{1,80}(?:log|messages)[\w.-]{0,20}:)?(?:\d{1,8}(?::|\s{1,8}))?"
    rf"(?:{_TIME})\s+(?P<rest>)"
    # Corosync's own log, and Pacemaker's up to 1.1, have the process ID before the host.
    rf"(?:(?:{_PID} )?(?!(?:corosync|kernel)\s){_HOST}\s+(?=(?:{CLUSTER_PROGRAMS})|[^\s:]{{1,250}}: ))?"
)
_UNTIMED_LINE = re.compile(
    rf"(?:{_PID} )?{_HOST} +(?=(?:{CLUSTER_PROGRAMS})[\w-]{{0,20}}(?::| +\w+ +\[)|[^\s:]{{1,250}}{_PID}: )"
)
_CUSTOM_PREFIX = re.compile(
    rf"(?=.{{0,60}}{_CLOCK}).{{1,160}}?[\s,|]"
    rf"(?=(?:(?:{CLUSTER_PROGRAMS})[\w-]{{0,20}}|{AGENT_LOG_TAG}){_PID}:)"
)
"""The prefix that a custom syslog template puts before the program. Its fields may be anything."""
_BARE_MESSAGE = (
    r"(?:\w{3,7} +)?\[(?:TOTEM|KNET|MAIN|QUORUM|VOTEQ|SERV|CMAP|CPG|CFG|QB|WD) {0,4}\] "
    rf"|(?:(?:{CLUSTER_PROGRAMS})[\w-]{{0,20}} {{0,12}}(?:{_PID})?|(?:systemd|{AGENT_LOG_TAG}){_PID}):\s"
    rf"|(?:{CLUSTER_PROGRAMS})[\w-]{{0,20}} {{1,20}}(?:{_PID} \(|\[[A-Z])|{AGENT_LOG_TAG}:\s"
    r"|(?:\(\w{1,60}(?:@[\w.:]{1,60})?\)\s{1,20})?(?:emerg|crit|error|warning|notice): "
    r"|\[(?:main|dcdb|confdb|database|quorum|status)\] (?:crit|notice): "
    r"|ocf-exit-reason:|(?:corosync|pacemaker|sbd)\.service: "
    # What pcs and crm_resource say about an agent.
    r"|(?:Error|Warning): Agent '|Operation \S{1,40} for \S{1,200} \(\S{1,200}\) returned [1-9]"
)
"""The start of a cluster's message that was pasted without its time and host."""
_JSON = r'\{ ?"(?:_|MESSAGE|SYSLOG_|PRIORITY|CODE_)'
_JOURNAL_MARKER = (
    r"-- (?:Boot|Reboot|Logs begin|Journal begins|No entries|Subject:|Unit |Defined-By|Support:)|░░"
)
_FORMS = (
    rf"{_LINE.pattern}\S",
    _UNTIMED_LINE.pattern,
    _BARE_MESSAGE,
    _JSON,
    _JOURNAL_MARKER,
    _CUSTOM_PREFIX.pattern,
    SERVICE_STAMP,
)
_FIRST_LINE = re.sub(r"\?P<\w+>", "?:", rf" {{0,12}}(?:{'|'.join(_FORMS)})")
PERSONAL = re.compile(
    r"\b(?:I|[Ww]e|[Mm]y|[Oo]ur|me|us|[Tt]hanks|anyone)\b(?![/=-])|[?:]$|^(?:#|Subject: )"
)
"""Matches what the author of a post has written: a sentence about themselves, a question, an introduction
or a heading."""
_VIEWER_ERROR = re.compile(r"(?:z?cat|less|more|head|tail|z?e?grep): ")
"""The error of a program that was to show a file. It tells nothing about the cluster."""
_NO_TIME = "00"
"""The timestamp of a line without a time. It has the place of a timestamp, but gives no date."""


def read_log_lines(part: PastedPart) -> Iterator[PastedNodeData]:
    """Yields the log lines of each host. A line without a host belongs to that of the previous line, or of
    the prompt."""
    logs: dict[str, list[str]] = {}
    host, stamp = "", _NO_TIME
    for line in filter(None, map(_from_json, map(str.strip, part.text.split("\n")))):
        if "audit(" in line or line.startswith("avc: "):
            line = _from_audit_record(line)
            if not line:
                continue
        if (match := _LINE.match(line)) and (stamp := _normalize_timestamp(match)) == _NO_TIME:
            # The line has a timestamp of dmesg, which prints no host. Its first word is part of the
            # message.
            line, match = line[match.start("rest") :], None
        if match := match or _UNTIMED_LINE.match(line):
            host, line = match["host"] or host, line[match.end() :]
        elif custom_prefix := _CUSTOM_PREFIX.match(line):
            timed = re.search(_TIME, custom_prefix[0])
            stamp, line = (
                _normalize_timestamp(timed) if timed else stamp,
                line[custom_prefix.end() :],
            )
        # The `-` takes the place of the host in a syslog line.
        logs.setdefault(known_host(host), []).append(f"{stamp} - {with_numeric_pid(line)}\n")
    for name, lines in logs.items():
        yield PastedNodeData(name, log="".join(lines))


def read_stray_lines(part: PastedPart) -> Iterator[PastedNodeData]:
    """Yields the lines that no reader knows and that look like trouble, as log lines without a time."""
    lines = (line.strip() for line in part.text.split("\n"))
    stray = (
        line
        for line in lines
        if _is_complaint(line) and not PERSONAL.search(line) and not _VIEWER_ERROR.match(line)
    )
    if log := "".join(f"{_NO_TIME} - {line}\n" for line in stray):
        yield PastedNodeData(log=log)


def _is_complaint(line: str) -> bool:
    """Returns whether a line looks like trouble, or is a known reason that has no word of failure."""
    kinds = (kind for kind, _ in match_line(line[:LINE_MAX], "cause"))
    return bool(trouble_in(line)) or any(kind.causes for kind in kinds)


def _normalize_timestamp(match: re.Match[str]) -> str:
    if match["month"]:
        return f"{match['month']} {match['date']}"
    if match["unix"]:
        return time.strftime("%Y-%m-%dT%H:%M:%S+0000", time.gmtime(int(match["unix"])))
    return f"{match['day'].replace('/', '-')}T{match['clock']}+0000" if match["day"] else _NO_TIME


def _from_audit_record(line: str) -> str:
    """Converts a denial in the form of audit.log or dmesg to a line of syslog. The result is empty for
    the other records of audit.log, which are routine. Other lines stay unchanged."""
    stamped = _LINE.match(line)
    if stamped and _normalize_timestamp(stamped) != _NO_TIME:
        return line
    for record in audit_records(line, 0, 0):
        return f"{record.time:.6f} {record.host} {record.line}" if record.time else record.line
    return "" if re.match(AUDIT_RECORD, line) else line


def _from_json(line: str) -> str:
    """Converts a line of the journal's JSON format to a text line. Returns other lines unchanged."""
    if not line.startswith("{"):
        return line
    for record in read_json_log(line):
        host = re.search(r'"_HOSTNAME" ?: ?"([\w.-]{1,253})"', line)
        return f"{record.time:.6f} {host[1] if host else ''} {record.line}"
    return line


_COMMANDS = r"journalctl\b|dmesg\b|(?:cat|tail|less|z?e?grep) .{0,200}(?:/var/log/|\.log\b)"
LOG_READERS = (
    Reader(
        "log lines",
        first_line_pattern=_FIRST_LINE,
        later_line_pattern="-- ",
        read=read_log_lines,
        command_pattern=_COMMANDS,
    ),
)
# The pattern `(?!)` matches nothing.
STRAY_READER = Reader(
    "other lines", first_line_pattern=r"(?!)", later_line_pattern=r"(?!)", read=read_stray_lines
)
"""The reader for the lines that the others leave over."""


_TOOL_ERROR = (
    r"(?:Error|(?:TASK )?ERROR): \S|Call cib_\w{1,20} failed|command '[^']{1,300}' failed: "
    r"|[\w.-]{1,200}: (?:Failure|State change failed): \(-?\d"
)
TOOL_ERROR_READERS = (
    Reader(
        "error messages",
        first_line_pattern=_TOOL_ERROR,
        later_line_pattern=r"(?!)",
        read=read_log_lines,
    ),
)
"""The error messages of pcs, crm, cibadmin, drbdadm and pvecm are read like log lines. More specific readers
know some of them, and come earlier in `READERS`."""
