"""Reads pasted log lines: syslog, the formats of journalctl, pacemaker.log, corosync.log and dmesg.

A line may lack its time or host. Each line is assigned to a host, and rewritten in a form that
`facts/logs/records.py` reads."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Mapping

from hadoctor.collect.pasted.part import Part, PartData, Reader
from hadoctor.facts.logs.catalogue import NODE_PLACEHOLDER, cause_kinds, clues, message_kinds
from hadoctor.facts.logs.events import NodeLog, find_complaints, read_events
from hadoctor.facts.logs.records import Record, known_host, read_json_log, read_text_log
from hadoctor.facts.node.log import Log

ORIGIN = "the pasted log"
_PROGRAMS = (
    "corosync|pacemaker|crmd|pengine|stonith|lrmd|cib|attrd|sbd|pmxcfs|pve-ha-|watchdog-mux|fence_"
    "|dlm_controld|kernel"
)
_AGENT = r"[\w.-]{1,40}\([\w.:-]{1,200}\)"
_CLOCK = r"\d\d:\d\d:\d\d"
_TIME = (
    rf"(?:[A-Z][a-z]{{2}} )?(?P<day>2\d{{3}}[-/]\d\d[-/]\d\d)[T _](?P<clock>{_CLOCK})[.,\d]{{0,10}}"
    r"(?:Z| ?[+-]\d\d:?\d\d| [A-Z]{3,4}(?= ))?"
    rf"|(?P<month>[A-Za-zä-ü]{{3,5}}|\d\d?月)\.? {{1,2}}(?P<date>\d\d? {_CLOCK})(?:\.\d{{1,9}})?"
    r"|(?P<unix>\d{10})\.\d{6}"
    rf"|\[ {{0,8}}\d{{1,9}}\.\d{{6}}\]|\[\w{{3}} \w{{3}} [ \d]\d {_CLOCK} \d{{4}}\]"
)
_HOST = r"(?P<host>\w[\w.-]{0,252})"
_PID = r"\[\d{1,10}\]"
_LINE = re.compile(
    # grep and editors put the name of the file, or the number of the line, in front.
    r"(?:[\w./-]{1,80}(?:log|messages)[\w.-]{0,20}:)?(?:\d{1,8}(?::|\s{1,8}))?"
    rf"(?:{_TIME})\s+(?P<rest>)"
    # Corosync's own log, and Pacemaker's up to 1.1, have the process ID before the host.
    rf"(?:(?:{_PID} )?(?!(?:corosync|kernel)\s){_HOST}\s+(?=(?:{_PROGRAMS})|[^\s:]{{1,250}}: ))?"
)
_UNTIMED_LINE = re.compile(
    rf"(?:{_PID} )?{_HOST} +(?=(?:{_PROGRAMS})[\w-]{{0,20}}(?::| +\w+ +\[)|[^\s:]{{1,250}}{_PID}: )"
)
_CUSTOM_PREFIX = re.compile(
    rf"(?=.{{0,60}}{_CLOCK}).{{1,160}}?[\s,|]"
    rf"(?=(?:(?:{_PROGRAMS})[\w-]{{0,20}}|{_AGENT}){_PID}:)"
)
"""The prefix that a custom syslog template puts before the program. Its fields may be anything."""
_BARE_MESSAGE = (
    r"(?:\w{3,7} +)?\[(?:TOTEM|KNET|MAIN|QUORUM|VOTEQ|SERV|CMAP|CPG|CFG|QB|WD) {0,4}\] "
    rf"|(?:(?:{_PROGRAMS})[\w-]{{0,20}} {{0,12}}(?:{_PID})?|(?:systemd|{_AGENT}){_PID}):\s"
    rf"|(?:{_PROGRAMS})[\w-]{{0,20}} {{1,20}}(?:{_PID} \(|\[[A-Z])|{_AGENT}:\s"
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
)
_FIRST_LINE = re.sub(r"\?P<\w+>", "?:", rf" {{0,12}}(?:{'|'.join(_FORMS)})")
_RELEVANT_PROGRAM = re.compile(
    rf"/?(?:{_PROGRAMS})|chronyd|audit|httpd|apache|nginx|rpc\.idmapd|{_AGENT}: "
    "|emerg:|crit:|error:|warning:|notice:|Error:|ERROR:|Warning: Agent '"
    r"|\S+: (?:Failure|State change failed): \("
    rf"|\S+: (?:(?:{_PROGRAMS})[\w-]*\.service: |Failed to start|Dependency failed)"
)
"""The start of a line from a program that matters to the cluster. Other programs use some of the same
words."""
_MONTHS = {"Mär": "Mar", "Mai": "May", "Okt": "Oct", "Dez": "Dec", "Ene": "Jan", "Abr": "Apr"}
_NO_TIME = "00"
"""The timestamp of a line without a time. It has the place of a timestamp, but gives no date."""


def read_log_lines(part: Part) -> Iterator[PartData]:
    """Yields the log lines of each host. A line without a host belongs to that of the previous line, or of
    the prompt."""
    logs: dict[str, list[str]] = {}
    host, stamp = "", _NO_TIME
    for line in filter(None, map(_from_json, map(str.strip, part.text.split("\n")))):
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
        logs.setdefault(known_host(host), []).append(f"{stamp} - {line}\n")
    for name, lines in logs.items():
        yield PartData(name, log="".join(lines))


def pasted_log(text: str, now: float, node: str = "") -> Log:
    """Returns the `Log` fact for all lines of one host. Times stay as the lines state them, whatever their
    zone.

    `node` is the name that findings use for the host."""
    # The texts to search for, each with the number of preceding lines to keep.
    wanted = {wording.clue: 0 for kind in cause_kinds().values() for wording in kind.wordings}
    all_records = _records(text, {**wanted, **clues()}, now)
    records = [
        record
        for record in all_records
        if not record.shared or _RELEVANT_PROGRAM.match(record.line)
    ]
    log_events = tuple(read_events(ORIGIN, records, 0))
    end = max((record.time for record in records), default=0) or now
    log = Log(read=(ORIGIN,), now=end, events=log_events, running=False, pasted=True)
    node_complaints = (
        complaint._replace(values={**complaint.values, NODE_PLACEHOLDER: node})
        for complaint in find_complaints(records, log_events)
    )
    return log.summarized()._replace(complaints=tuple(node_complaints))


def pasted_node_log(node: str, text: str, now: float) -> NodeLog:
    """Returns the log of a node for `hadoctor history`.

    People paste selected lines, so the log covers no time range in which silence would mean anything."""
    wanted = {
        wording.clue: 0
        for kind in message_kinds(history=True).values()
        for wording in kind.wordings
    }
    records = [record._replace(number=0) for record in _records(text, wanted, now)]
    timed_events = (event for event in read_events(ORIGIN, records, 0, history=True) if event.time)
    return NodeLog(node, tuple(sorted(timed_events, key=lambda event: event.time)))


def _records(text: str, wanted: Mapping[str, int], now: float) -> list[Record]:
    """Parses the lines that contain a text in `wanted`, from the output of `read_log_lines`.

    A record that is not in the form of syslog holds its whole line, so the `TIME - ` that `read_log_lines`
    has added is removed from it."""
    return [
        record if record.shared else record._replace(line=record.line.partition(" - ")[2])
        for record in read_text_log(text, wanted, now, 0)
    ]


def _normalize_timestamp(match: re.Match[str]) -> str:
    if match["month"]:
        month = match["month"][:3].title()
        return f"{_MONTHS.get(month, month)} {match['date']}"
    if match["unix"]:
        return time.strftime("%Y-%m-%dT%H:%M:%S+0000", time.gmtime(int(match["unix"])))
    return f"{match['day'].replace('/', '-')}T{match['clock']}+0000" if match["day"] else _NO_TIME


def _from_json(line: str) -> str:
    """Converts a line of the journal's JSON format to a text line. Returns other lines unchanged."""
    for record in read_json_log(line) if line.startswith("{") else ():
        host = re.search(r'"_HOSTNAME" ?: ?"([\w.-]{1,253})"', line)
        return f"{record.time:.6f} {host[1] if host else ''} {record.line}"
    return line


_COMMANDS = r"journalctl\b|dmesg\b|(?:cat|tail|less|z?e?grep) .{0,200}(?:/var/log/|\.log\b)"
LOG_READERS = (Reader("log lines", _FIRST_LINE, "-- ", read_log_lines, _COMMANDS),)


# The error messages of pcs, crm, cibadmin, drbdadm and pvecm, which are read like log lines. More specific
# readers know some of them, and come earlier in `READERS`.

_ERROR = (
    r"(?:Error|(?:TASK )?ERROR): \S|Call cib_\w{1,20} failed|command '[^']{1,300}' failed: "
    r"|[\w.-]{1,200}: (?:Failure|State change failed): \(-?\d"
)
TOOL_ERROR_READERS = (Reader("error messages", _ERROR, r"(?!)", read_log_lines),)
