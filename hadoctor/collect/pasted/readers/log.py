"""Reads pasted log lines: syslog, the formats of journalctl, pacemaker.log, corosync.log and dmesg.

A line may lack its time or host. Each line is assigned to a host, and rewritten in a form that
`facts/logs/records.py` reads."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache

from hadoctor.collect.inputs.restore import Alteration, restored_stream
from hadoctor.collect.pasted.part import Part, PartData, Reader
from hadoctor.facts.logs.catalogue import NODE_PLACEHOLDER, clues, search_keys
from hadoctor.facts.logs.events import (
    Complaint,
    NodeLog,
    failed_executions,
    find_complaints,
    is_understood,
    is_unrecognised,
    logged_values,
    read_action_in_text,
    read_events,
    with_action_logs,
)
from hadoctor.facts.logs.failures import (
    FAILED_RESULT,
    MAX_FAILURE_DELAY,
    SERVICE_STAMP,
    ActionLog,
    Execution,
    service_time,
)
from hadoctor.facts.logs.records import MONTH, Record, known_host, read_json_log, read_text_log
from hadoctor.facts.logs.scan import (
    BLOCK_SIZE,
    CLUE_MARK,
    SKIPPED,
    Scanner,
    has_times,
    with_numeric_pid,
)
from hadoctor.facts.logs.unread import TROUBLE_CLUES, is_from_cluster, trouble_in
from hadoctor.facts.node.cluster import (
    ClusterState,
    Failure,
    failed_action,
    with_action_log,
    without_instance_number,
)
from hadoctor.facts.node.log import Log
from hadoctor.host_name import short_name

ORIGIN = "the pasted log"
MAX_EXPLAINED_FAILURES = 20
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
_RELEVANT_PROGRAM = re.compile(
    rf"/?(?:{CLUSTER_PROGRAMS})|chronyd|audit|httpd|apache|nginx|rpc\.idmapd|{AGENT_LOG_TAG}: "
    "|emerg:|crit:|error:|warning:|notice:|Error:|ERROR:|Warning: Agent '"
    r"|\S+: (?:Failure|State change failed): \("
    rf"|\S+: (?:(?:{CLUSTER_PROGRAMS})[\w-]*\.service: |Failed to start|Dependency failed)"
)
"""The start of a line from a program that matters to the cluster. Other programs use some of the same
words."""
_PERSONAL = re.compile(
    r"\b(?:I|[Ww]e|[Mm]y|[Oo]ur|me|us|[Tt]hanks|anyone)\b(?![/=-])|[?:]$|^(?:#|Subject: )"
)
"""Matches what the author of a post has written: a sentence about themselves, a question, an introduction
or a heading."""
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
        logs.setdefault(known_host(host), []).append(f"{stamp} - {with_numeric_pid(line)}\n")
    for name, lines in logs.items():
        yield PartData(name, log="".join(lines))


def pasted_log(text: str, now: float, node: str = "") -> Log:
    """Returns the `Log` fact for all lines of one host. Times stay as the lines state them, whatever their
    zone.

    `node` is the name that findings use for the host."""
    all_records = pasted_records(text, {**dict.fromkeys(TROUBLE_CLUES, 0), **clues()}, now)
    records = [record for record in all_records if _is_relevant(record)]
    other_programs = [record for record in all_records if not _is_relevant(record)]
    log_events = tuple(read_events(ORIGIN, records, 0))
    end = max((record.time for record in records), default=0) or now
    log = Log(origins=(ORIGIN,), now=end, events=log_events, corosync_running=False, pasted=True)
    node_complaints = (
        complaint._replace(
            values={**complaint.values, NODE_PLACEHOLDER: _affected_node(complaint.line) or node}
        )
        for complaint in _with_service_errors(find_complaints(records, other_programs), text, now)
    )
    return log.summarized()._replace(complaints=tuple(node_complaints))


def _affected_node(line: str) -> str:
    """Returns the node on which the action in a line ran; empty if the line does not say. The scheduler and
    the controller also log the failures of other nodes."""
    named = re.search(
        r"\b(?:(?:start|stop|monitor|probe|promote|demote) of|operation for) [\w.:-]+ on (\w[\w.-]*)",
        line,
    )
    return named[1].rstrip(".") if named else ""


def _is_relevant(record: Record) -> bool:
    return not record.is_from_shared_log or bool(_RELEVANT_PROGRAM.match(record.line))


@lru_cache(maxsize=2)
def _all_records(text: str, now: float) -> list[Record]:
    """Returns a record for every line. A line that is copied from a service's own log file gets its time from
    the service's timestamp in it."""
    return [
        record._replace(time=service_time(record.line, now, 0) or record.time)
        for record in pasted_records(text, {" - ": 0}, now)
    ]


@lru_cache(maxsize=2)
def _action_logs(text: str, now: float) -> list[tuple[Execution, ActionLog]]:
    """Returns each failed resource action whose result is logged in `text`, with the lines that explain
    it."""
    records = _all_records(text, now) if FAILED_RESULT.search(text.encode(errors="replace")) else []
    return [
        (run, read_action_in_text(run.action(), ORIGIN, records))
        for run in failed_executions(records)
    ]


_RESULT_KINDS = (
    "action-failed",
    "agent-not-installed",
    "action-timed-out",
    "mysql-not-started",
    "paf-not-started",
    "postgres-not-started",
)
"""The kinds of messages that only say that an action failed."""


def _with_service_errors(
    complaints: Sequence[Complaint], text: str, now: float
) -> Iterator[Complaint]:
    """Yields the complaints. If a service has logged why an action on it failed, that error is added to the
    `values` of the first complaint about the action, and the service's other lines of that time are left
    out."""
    # `by_service` means that the first explaining line was logged by the service itself.
    explained = [(run, log) for run, log in _action_logs(text, now) if log.by_service]
    unused = {
        run.resource: (run, log) for run, log in reversed(_action_logs(text, now)) if log.lines
    }
    unused |= {run.resource: (run, log) for run, log in reversed(explained)}
    for complaint in complaints:
        resource = complaint.values.get("resource", "")
        # Agents also return "not installed" for other reasons, so any message outranks that code.
        if resource in unused and complaint.kind in (
            _RESULT_KINDS if unused[resource][1].by_service else ("agent-not-installed",)
        ):
            run, log = unused.pop(resource)
            when = time.strftime("%b %d %H:%M:%S", time.gmtime(log.lines[0].time or log.time))
            action = {"task": run.task, "where": run.node, "logged_at": when}
            yield complaint._replace(values={**complaint.values, **action, **logged_values(log)})
        # An "unread" complaint only quotes a line that looks like trouble, but whose meaning is not known.
        elif not (
            is_unrecognised(complaint)
            and not is_from_cluster(complaint.line)
            and any(log.lines[0].time <= complaint.last <= run.ended for run, log in explained)
        ):
            yield complaint


def with_logged_lines(state: ClusterState, node: str, text: str, now: float) -> ClusterState:
    """Returns the cluster's status `state`, with the log lines from `text` that explain each failure on
    `node`."""
    agents = {without_instance_number(resource.id): resource.agent for resource in state.resources}

    def explained(failure: Failure) -> Failure:
        if node and short_name(failure.node) != node:
            return failure
        action, records = failed_action(failure), _all_records(text, now)
        if not any(abs(record.time - action.time) < MAX_FAILURE_DELAY for record in records):
            # The status and the log may be in different zones or years.
            action = action._replace(time=0.0)
        agent = agents.get(action.resource, "")
        return with_action_log(failure, read_action_in_text(action, ORIGIN, records, agent))

    first, others = state.failures[:MAX_EXPLAINED_FAILURES], state.failures[MAX_EXPLAINED_FAILURES:]
    return state._replace(failures=(*map(explained, first), *others))


def has_understood_line(text: str) -> bool:
    """Returns whether hadoctor knows the meaning of at least one line in the output of `read_log_lines`."""
    return any(is_understood(record.line) for record in pasted_records(text, {" - ": 0}, 0))


def read_stray_lines(part: Part) -> Iterator[PartData]:
    """Yields the lines that no reader knows and that look like trouble, as log lines without a time."""
    lines = (line.strip() for line in part.text.split("\n"))
    stray = (line for line in lines if trouble_in(line) and not _PERSONAL.search(line))
    if log := "".join(f"{_NO_TIME} - {line}\n" for line in stray):
        yield PartData(log=log)


def pasted_node_log(node: str, text: str, now: float) -> NodeLog:
    """Returns the log of a node for `hadoctor history`.

    People paste selected lines, so the log covers no time range in which silence would mean anything."""
    records = [record._replace(number=0) for record in pasted_records(text, clues("history"), now)]
    timed_events = (event for event in read_events(ORIGIN, records, 0, history=True) if event.time)
    log = NodeLog(node, tuple(sorted(timed_events, key=lambda event: event.time)))
    return with_action_logs(log, (action for _, action in _action_logs(text, now)))


def pasted_records(text: str, wanted: Mapping[str, int], now: float) -> list[Record]:
    """Parses the lines that contain a text in `wanted`, from the output of `read_log_lines`. `wanted` maps
    each text to the number of lines before a match that are parsed too. The text ` - ` is in every line.

    A record that is not in the form of syslog holds its whole line, so the `TIME - ` that `read_log_lines`
    has added is removed from it."""
    return [
        record
        if record.is_from_shared_log
        else record._replace(line=record.line.partition(" - ")[2])
        for record in read_text_log(text, wanted, now, 0)
    ]


def _normalize_timestamp(match: re.Match[str]) -> str:
    if match["month"]:
        return f"{match['month']} {match['date']}"
    if match["unix"]:
        return time.strftime("%Y-%m-%dT%H:%M:%S+0000", time.gmtime(int(match["unix"])))
    return f"{match['day'].replace('/', '-')}T{match['clock']}+0000" if match["day"] else _NO_TIME


def _from_json(line: str) -> str:
    """Converts a line of the journal's JSON format to a text line. Returns other lines unchanged."""
    if not line.startswith("{"):
        return line
    for record in read_json_log(line):
        host = re.search(r'"_HOSTNAME" ?: ?"([\w.-]{1,253})"', line)
        return f"{record.time:.6f} {host[1] if host else ''} {record.line}"
    return line


_COMMANDS = r"journalctl\b|dmesg\b|(?:cat|tail|less|z?e?grep) .{0,200}(?:/var/log/|\.log\b)"
LOG_READERS = (Reader("log lines", _FIRST_LINE, "-- ", read_log_lines, _COMMANDS),)
# The pattern `(?!)` matches nothing.
STRAY_READER = Reader("other lines", r"(?!)", r"(?!)", read_stray_lines)
"""The reader for the lines that the others leave over."""


LARGE_LOG_BYTES = 2 * 1024 * 1024
_UNTIMED = re.compile(rb"\n(?!2\d{3}-\d\d-\d\d[T ]\d|[A-Z][a-z]{2} [ \d]\d \d\d:)([^\n]*)")
_KEPT_HEAD_BYTES = 16 * 1024


def condense_log(data: bytes) -> tuple[bytes, bool]:
    """Returns a large log without its routine lines, and whether other lines are lost too. It uses the
    scanner of `hadoctor history`. Any other text is returned unchanged."""
    if len(data) < LARGE_LOG_BYTES or not has_times(data[:BLOCK_SIZE]):
        return data, False
    starts = range(0, len(data), BLOCK_SIZE)
    chunks, alterations = restored_stream(data[at : at + BLOCK_SIZE] for at in starts)
    text = b"".join(chunks) if alterations else data
    begin = text.find(b"\n", _KEPT_HEAD_BYTES) + 1
    # The lines without a time may be a status or a configuration, so all of them stay.
    untimed = b"\n".join(match[1] for match in _UNTIMED.finditer(text, max(begin - 1, 0)))
    if len(untimed) > len(text) // 2:
        return data, False
    scanner = Scanner(search_keys(pasted=True), (0, 0), time.time())
    starts = range(begin, len(text), BLOCK_SIZE)
    scanner.add(ORIGIN, (text[at : at + BLOCK_SIZE] for at in starts))
    # Each line of the scanner's text is a line number, a mark and the log line. CLUE_MARK marks a line that
    # matched a search key, and SKIPPED marks the edge of a part that the scanner had to drop.
    kept = re.findall(r"(?m)^\d+(.)(.*\n)", scanner.scans()[0].text.decode())
    lines = "".join(line for mark, line in kept if mark == CLUE_MARK).encode()
    lost = Alteration.CUT in alterations or any(mark == SKIPPED for mark, _ in kept)
    return b"".join((text[:begin], lines, b"\n", untimed)), lost


_TOOL_ERROR = (
    r"(?:Error|(?:TASK )?ERROR): \S|Call cib_\w{1,20} failed|command '[^']{1,300}' failed: "
    r"|[\w.-]{1,200}: (?:Failure|State change failed): \(-?\d"
)
TOOL_ERROR_READERS = (Reader("error messages", _TOOL_ERROR, r"(?!)", read_log_lines),)
"""The error messages of pcs, crm, cibadmin, drbdadm and pvecm are read like log lines. More specific readers
know some of them, and come earlier in `READERS`."""
