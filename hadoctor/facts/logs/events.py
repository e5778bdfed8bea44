"""Turns the records of a log into events: the lines that match a known message, with their secrets masked."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.logs.catalogue import (
    MessageKind,
    Use,
    match_line,
    message_kinds,
)
from hadoctor.facts.logs.failures import (
    EXIT_REASON,
    HARMLESS,
    MAX_QUOTED_LINES,
    SYSTEM_ERROR,
    UNIT_STATES,
    ActionLog,
    AgentLine,
    Execution,
    FailedAction,
    LogRecords,
    executions,
    output_of_successes,
    parse_agent_line,
    rank_agent_lines,
    read_action,
    service_time,
)
from hadoctor.facts.logs.records import DAY, QUARTER_HOUR, Record, wall_time
from hadoctor.facts.logs.unread import Trouble, after_level, states_level, trouble_in
from hadoctor.facts.stored_names import stored_as
from hadoctor.host_name import short_name
from hadoctor.util.secrets import mask_secrets

LOOKBACK_SECONDS = 72 * 3600
"""How far back the logs are read, in seconds."""
SAME_EVENT_SECONDS = 3.0
"""Seconds within which several daemons, logs or nodes report the same event."""
MAX_KEPT_LENGTH = 300
"""The maximum length of a line that is kept."""
CONTEXT_LINES = 2
"""How many of corosync's lines are kept from before an event. The last one alone is often only a
consequence, such as "Can't initialize TOTEM layer"."""
SEARCHED_LINES = 6
"""How many of corosync's lines before an event are searched for an error of the system. Each layer of the
program repeats such an error in its own, vaguer words."""
STARTS_AND_EXITS = ("corosync", "stopped", "exited")
"""The kinds of events for a start, a normal stop and a failure of corosync."""
_COROSYNC_MESSAGE = re.compile(r"\[[A-Z]+ *\] (.*)")


@stored_as(lines_before="before", line_number="number")
class Event(NamedTuple):
    """A log line that matches a known message."""

    kind: str
    """The name of its entry in the catalogue."""
    time: float
    """Seconds since the epoch; 0 if the log has no times."""
    line: str
    origin: str
    """The command or file that the line comes from. Another log may have the same event."""
    values: Mapping[str, str] = {}
    """The named parts of the message."""
    lines_before: tuple[str, ...] = ()
    """The lines that corosync logged just before this one, if the catalogue asks for them."""
    line_number: int = 0
    """The line number in the file; 0 if it is not known."""
    program: str = ""
    """The program as the log names it: pacemaker-controld or crmd, corosync, kernel, pgsql(db)."""
    pid: str = ""


def read_events(
    origin: str, records: Iterable[Record], zone: int, *, history: bool = False
) -> Iterator[Event]:
    """Yields an event for each known message in the records.

    `zone` is the node's time zone in seconds east of UTC. If a message states an earlier time (the value
    `at`), its event gets that time. With `history`, an event has the time of its line and keeps the value
    `at`."""
    last_lines: deque[str] = deque(maxlen=SEARCHED_LINES)
    for when, line, program, pid, number, _ in records:
        before = tuple(last_lines)
        if corosync_line := _COROSYNC_MESSAGE.search(line):
            last_lines.append(corosync_line[1].strip())
        for kind, masked_line, matched in masked_matches(line, "history" if history else "node"):
            values = dict(matched)
            # The scheduler logs old failures again whenever it runs. Such a line states when the failure
            # happened, and that time is used, so that the failure does not look new.
            wall = wall_time(values.pop("at")) if "at" in values and not history else None
            yield Event(
                kind.event,
                wall - zone if wall and when - (wall - zone) > SAME_EVENT_SECONDS else when,
                masked_line.strip()[:MAX_KEPT_LENGTH],
                origin,
                {key: value[:MAX_KEPT_LENGTH] for key, value in values.items()},
                tuple(map(shorten_and_mask, _context(before))) if kind.context_lines else (),
                number,
                program,
                pid,
            )
            if kind.event in STARTS_AND_EXITS:
                last_lines.clear()


def _context(lines: tuple[str, ...]) -> tuple[str, ...]:
    """Returns the last lines, preceded by the last error of the system if that came earlier."""
    errors = [line for line in lines if SYSTEM_ERROR.search(line) and not HARMLESS.search(line)]
    last = lines[-CONTEXT_LINES:]
    return (*(line for line in errors[-1:] if line not in last), *last)


@lru_cache(maxsize=2048)
def masked_matches(line: str, use: Use) -> list[tuple[MessageKind, str, Mapping[str, str]]]:
    """Returns the kinds that match a line, each with the masked line and its values.

    The cache helps because, in the journal and in syslog, a repeated message is the same `line` each
    time."""
    # The values must come from the masked line. Masking is slow, and most lines do not match, so a line is
    # matched first, and matched again only if masking has changed it.
    matches = list(match_line(line, use))
    masked_line = _mask_secrets(line) if matches else line
    if masked_line != line:
        matches = list(match_line(masked_line, use))
    return [(kind, masked_line, values) for kind, values in matches]


def shorten_and_mask(line: str, limit: int = MAX_KEPT_LENGTH) -> str:
    """Returns text from an unknown program, shortened and with passwords masked."""
    return _mask_secrets(line)[:limit]


@lru_cache(maxsize=2048)
def _mask_secrets(line: str) -> str:
    return mask_secrets(line.encode("utf-8", "replace")).decode("utf-8", "replace")


RELATED_SECONDS = 60.0
"""Seconds within which two messages belong together."""
UNKNOWN_ERROR, UNKNOWN_AGENT_ERROR = "unknown-error", "unknown-agent-error"
"""The kinds for lines that look like trouble, but that the catalogue cannot explain."""
MAX_UNRECOGNISED_LINES = 5
MAX_UNRECOGNISED_PER_PROGRAM = 3
"""How many such lines are quoted, in all and of one program. The same limit applies to each agent."""
_NO_ERROR = r"\)(?:\[\d+\])?:\s.{0,30}?\b(?:DEBUG|INFO|NOTICE|WARNING): "
"""Matches an agent's message below the level ERROR. Agents use the same words when a missing device is
expected, as in a probe."""
_BLANKED_NAME = re.compile(r"(?i)[x*#?._-]{3,}|[<[].*[]>]")
_RESOURCE = (
    r"\b\w{1,40}\(([\w.-]{1,200})(?::\d+)?\)(?:\[\d+\])?:\s"
    r"|(?<![\w.-])([\w.-]{1,200})_(?:start|stop|monitor|promote|demote)_\d+(?::\d+:stderr|\[)"
    r"|\boperation for ([\w.-]{1,200})(?::\d+)? on "
    r"|\b(?:start|stop|monitor|probe|promote|demote) of ([\w.-]{1,200})(?::\d+)? on "
)
"""Matches the name of a resource in the log line of its agent, of the executor or of the controller. Each
alternative has one group."""


class Complaint(NamedTuple):
    """All occurrences of one kind of message, for one resource if the message names any."""

    kind: str
    line: str
    """The latest of these lines."""
    values: Mapping[str, str] = {}
    times: int = 1
    """How often the message was logged."""
    first: float = 0.0
    last: float = 0.0
    """Seconds since the epoch, as if the log were in UTC; 0 if it has no times."""


def find_complaints(
    records: Sequence[Record], foreign_records: Sequence[Record] = ()
) -> list[Complaint]:
    """Returns the problems that log lines report: the known ones in order of time, and then the lines that
    look like trouble, the most severe first. `foreign_records` are lines of programs that the catalogue does not
    cover."""
    catalogue = message_kinds()
    timeline = sorted(
        (
            event._replace(time=record.time, line_number=position)
            for position, record in enumerate(records)
            for event in _line_events(record.line)
        ),
        key=lambda event: event.time,
    )
    last_position = {event.kind: number for number, event in enumerate(timeline)}
    times: dict[str, list[float]] = {}
    for event in timeline:
        times.setdefault(event.kind, []).append(event.time)
    cancelled = set(_cancelled_positions(timeline, catalogue))
    groups: dict[tuple[str, str], list[Event]] = {}
    routine = frozenset(output_of_successes(records))
    accounted = set(routine)
    for number, event in enumerate(timeline):
        kind = catalogue[event.kind]
        resolved = any(last_position.get(name, -1) > number for name in kind.resolved_by.split())
        expected = event.line_number in routine or any(
            _was_logged(times, name, event.time - RELATED_SECONDS, event)
            for name in kind.harmless_with.split()
        )
        unconfirmed = kind.followed_by and not _was_logged(
            times, kind.followed_by, event.time, event
        )
        if kind.explanation or kind.harmless or resolved or expected:
            accounted.add(event.line_number)
        if kind.explanation and not (
            resolved or expected or unconfirmed or number in cancelled or _is_expected(event, kind)
        ):
            subject = event.values.get("resource") or event.values.get("target", "")
            groups.setdefault((event.kind, subject), []).append(event)
    unrecognised = [record for position, record in enumerate(records) if position not in accounted]
    unrecognised += (record for record in foreign_records if not _is_harmless(record.line))
    # Several lines repeat what an agent said, but only some of them name its resource. If a kind has a
    # group with a resource, its group without one is a duplicate, and is dropped.
    named = {name for name, subject in groups if subject}
    groups = {key: group for key, group in groups.items() if key[1] or key[0] not in named}
    summaries = (_summarize_events(catalogue[name], group) for (name, _), group in groups.items())
    known = [
        summary
        for summary in summaries
        if summary.times >= catalogue[summary.kind].min_pasted_count
    ]
    return [*known, *_unrecognised_complaints(unrecognised)]


def is_unrecognised(complaint: Complaint) -> bool:
    """Returns whether a complaint only quotes a line that looks like trouble, but that the catalogue cannot
    explain."""
    return complaint.kind in (UNKNOWN_ERROR, UNKNOWN_AGENT_ERROR)


def is_unrecognised_error(complaint: Complaint) -> bool:
    """Returns whether a complaint quotes an error that no entry of the catalogue matches, so that it may
    report anything."""
    line = complaint.line
    return (
        complaint.kind == UNKNOWN_ERROR
        and trouble_in(line) > Trouble.WARNING
        and not _line_events(line)
    )


def is_understood(line: str) -> bool:
    """Returns whether the catalogue knows a line, or its program says how severe it is."""
    return states_level(line) or bool(_line_events(line))


def _is_harmless(line: str) -> bool:
    return any(message_kinds()[event.kind].harmless for event in _line_events(line))


def _is_expected(event: Event, kind: MessageKind) -> bool:
    """Returns whether an agent logged this message below the level ERROR, where it is no sign of a problem
    for most kinds."""
    return (
        kind.use == "cause"
        and not kind.counts_as_warning
        and bool(re.search(_NO_ERROR, event.line))
    )


def _unrecognised_complaints(records: Sequence[Record]) -> list[Complaint]:
    """Returns the lines that look like trouble, the earliest of the most severe first. The lines of a
    resource's agent stay together, in the order of `rank_agent_lines`."""
    distinct: dict[str, Record] = {}
    for record in sorted(records, key=lambda record: record.time or float("inf")):
        distinct.setdefault(re.sub(r"\d+", "", record.line), record)
    runs: dict[tuple[str, str], dict[AgentLine, Record]] = {}
    suspects: list[tuple[Trouble, Record, list[Complaint]]] = []
    for record in distinct.values():
        trouble = trouble_in(record.line)
        if EXIT_REASON in record.line:
            trouble = Trouble.ERROR
        if output := parse_agent_line(record):
            # Agents print much that is harmless to standard error, so such a line counts only if its own text
            # looks like trouble.
            if output.is_reason or (trouble_in(output.text) if output.is_stderr else trouble):
                runs.setdefault((output.resource, output.pid), {})[output] = record
        elif trouble:
            suspects.append((trouble, record, []))
    worst_runs: dict[str, tuple[Trouble, Record, list[Complaint]]] = {}
    for (resource, _), run in runs.items():
        has_error = any(
            output.is_reason or (output.is_error and not output.is_stderr) for output in run
        )
        trouble = Trouble.ERROR if has_error else Trouble.WARNING
        if resource not in worst_runs or trouble > worst_runs[resource][0]:
            quotes = [
                _quote(UNKNOWN_AGENT_ERROR, run[output], output.text, resource)
                for output in rank_agent_lines(list(run))
            ]
            worst_runs[resource] = trouble, next(iter(run.values())), quotes
    order = {id(record): position for position, record in enumerate(distinct.values())}
    suspects = sorted(
        (*suspects, *worst_runs.values()), key=lambda suspect: (-suspect[0], order[id(suspect[1])])
    )
    quoted: Counter[str] = Counter()
    complaints: list[Complaint] = []
    for _, record, quotes in suspects:
        if quotes:
            complaints += quotes
        elif (
            quoted.total() < MAX_UNRECOGNISED_LINES
            and quoted[record.program] < MAX_UNRECOGNISED_PER_PROGRAM
        ):
            quoted[record.program] += 1
            complaints.append(
                _quote(UNKNOWN_ERROR, record, strip_log_prefix(after_level(record.line)))
            )
    return complaints[: MAX_UNRECOGNISED_LINES * MAX_QUOTED_LINES]


def _quote(kind: str, record: Record, text: str, resource: str = "") -> Complaint:
    values = {"text": shorten_and_mask(text), **({"resource": resource} if resource else {})}
    return Complaint(
        kind, shorten_and_mask(record.line.strip()), values, 1, record.time, record.time
    )


def _cancelled_positions(
    timeline: Sequence[Event], catalogue: Mapping[str, MessageKind]
) -> Iterator[int]:
    """Yields the positions of the events that a later message cancelled before their consequence was
    logged."""
    for kind in (entry for entry in catalogue.values() if entry.cancelled_by):
        pending: dict[frozenset[tuple[str, str]], list[int]] = {}
        for number, event in enumerate(timeline):
            if event.kind == kind.event:
                pending.setdefault(frozenset(event.values.items()), []).append(number)
            elif event.kind == kind.cancelled_by:
                yield from pending.pop(frozenset(event.values.items()), ())
            elif event.kind == kind.followed_by:
                pending.clear()


@lru_cache(maxsize=4096)
def _line_events(line: str) -> list[Event]:
    """Returns the events of a line without their time: the first cause that it names, and every other kind
    that it matches. Cached, as logs are repetitive."""
    events: dict[str, Event] = {}
    for kind, masked_line, values in masked_matches(line, "cause")[:1]:
        if named := re.search(_RESOURCE, masked_line):
            values = {"resource": named[named.lastindex or 0], **values}
        events[kind.event] = _short_event(kind, masked_line, values)
    for kind, masked_line, values in masked_matches(line, "history"):
        # A line has only one cause, which the loop above has chosen, so no further cause is added here.
        if "cause" not in kind.use or not kind.explanation:
            events.setdefault(kind.event, _short_event(kind, masked_line, values))
    # The kinds with the use "node" come first, as they are about the line as a whole.
    return sorted(events.values(), key=lambda event: event.kind not in message_kinds("node"))


def _short_event(kind: MessageKind, masked_line: str, values: Mapping[str, str]) -> Event:
    known = {
        key: value[:MAX_KEPT_LENGTH]
        for key, value in values.items()
        # "where" is the name of a node. It is dropped if somebody has blanked it out, as in `xxx`.
        if key != "where" or not _BLANKED_NAME.fullmatch(value)
    }
    return Event(kind.event, 0, masked_line.strip()[:MAX_KEPT_LENGTH], "", known)


def _was_logged(
    times: Mapping[str, Sequence[float]], kind: str, since: float, event: Event
) -> bool:
    """Returns whether a message of `kind` was logged between `since` and shortly after `event`."""
    kind_times = times.get(kind, ())
    at = bisect_left(kind_times, since)
    return at < len(kind_times) and kind_times[at] - event.time <= RELATED_SECONDS


def _summarize_events(kind: MessageKind, group: Sequence[Event]) -> Complaint:
    shown = group[-1]
    # Each daemon logs different details of the same failure, so their values are combined.
    details = group if "resource" in shown.values else ()
    alike = (event for event in details if shown.time - event.time <= SAME_EVENT_SECONDS)
    values = {key: value for event in (*alike, shown) for key, value in event.values.items()}
    if kind.followed_by:
        # Such a kind lists the values of all lines from its last minute, at most eight for each name.
        together = [event for event in group if shown.time - event.time <= RELATED_SECONDS]
        for key in values:
            values[key] = " ".join(sorted({event.values[key] for event in together})[:8])
    # Several daemons and logs have the same event, so lines from the same second count once. A line without
    # a time gets a unique negative number instead. Of events that are counted separately, the highest
    # count is used.
    moments = {
        (int(event.time) or -number, *map(event.values.get, kind.counted_by.split()))
        for number, event in enumerate(group)
    }
    count = max(Counter(moment[1:] for moment in moments).values())
    if kind.followed_by:
        return Complaint(kind.event, shown.line, values, 1, shown.time, shown.time)
    return Complaint(kind.event, shown.line, values, count, group[0].time, shown.time)


MAX_EXPLAINED_ACTIONS = 20
_UNIT_OF_CLUSTER = re.compile(
    r"^systemd: (?:Start|Stopp)(?:ing|ed) (?:\S+ - )?Cluster Controlled ([\w@.-]*\w)"
)
_TAG_OF_AGENT = re.compile(r"(?:^|\s)([\w-]{1,40})\(([\w.-]{1,200})(?::\d+)?\)(?:\[\d+\])?:\s")


def with_service(action: FailedAction, agent: str) -> FailedAction:
    """Returns an action with the unit and the processes of its resource, which has this agent."""
    from hadoctor.model.pacemaker.services import catalogue_entry, unit_name

    entry, (class_, _, name) = catalogue_entry(agent), agent.partition(":")
    unit = unit_name(name) if class_ in ("systemd", "service") else ""
    return action._replace(unit=unit, processes=entry.processes if entry else ())


def masked_log(log: ActionLog) -> ActionLog:
    return log._replace(
        lines=tuple(line._replace(text=shorten_and_mask(line.text)) for line in log.lines)
    )


def failed_executions(records: Sequence[Record], node: str = "") -> list[Execution]:
    """Returns the latest actions that failed on a node, or on any."""
    failed = (run for run in executions(records) if run.failed)
    own = [run for run in failed if node in ("", short_name(run.node))]
    return own[-MAX_EXPLAINED_ACTIONS:]


def read_action_in_text(
    action: FailedAction, origin: str, records: Sequence[Record], agent: str = ""
) -> ActionLog:
    """Returns why an action failed, from records in which the logs of one node are mixed. Without `agent`,
    the records tell which agent the resource has."""
    action = with_service(action, agent or _agent_in_log(action, records))
    stem = action.unit.removesuffix(".service")
    names = {stem.partition("@")[0], f"({stem})", action.resource, *action.processes}
    unit = re.compile(
        rf"(?<![\w@.-])(?:{re.escape(action.unit)}|Controlled {re.escape(stem)})(?![\w@-])"
    )
    journal = [
        record
        for record in records
        if record.is_from_shared_log
        and (
            record.program in names
            or (stem and record.program == "systemd" and unit.search(record.line))
        )
    ]
    files = [
        record._replace(
            time=service_time(record.line, record.time or action.time, 0) or record.time
        )
        for record in records
        if not (record.is_from_shared_log or _is_cluster_record(record))
    ]
    logs = LogRecords(origin, records), LogRecords(origin, journal)
    return masked_log(read_action(action, *logs, [LogRecords(origin, files)]))


def _is_cluster_record(record: Record) -> bool:
    head = record.line[:120]
    return bool(_TAG_OF_AGENT.search(head) or _CLUSTER_DAEMON.search(head))


_CLUSTER_DAEMON = re.compile(
    r"\b(?:pacemaker|corosync|crmd|pengine|lrmd|cib|attrd|stonith|sbd|kernel|fence_)"
    r"|\[(?:TOTEM|KNET|MAIN|QUORUM|VOTEQ|SERV|CMAP|CPG|CFG|QB|WD) *\]"
    r"|^(?:\(\w+\)\s+)?(?:error|crit|warning|notice|info): "
)


def _agent_in_log(action: FailedAction, records: Sequence[Record]) -> str:
    """Returns the agent of a resource, as far as its log lines show it."""
    units = {}
    for record in records:
        tag = _TAG_OF_AGENT.search(record.line[:300]) if action.resource in record.line else None
        if tag and tag[2] == action.resource:
            return f"ocf:heartbeat:{tag[1]}"
        if record.program == "systemd" and (named := _UNIT_OF_CLUSTER.match(record.line)):
            units[named[1]] = record.time
    # The logs do not say which unit a resource manages: it has a similar name, or is the only one.
    alike = [unit for unit in units if unit.partition("@")[0].lower() in action.resource.lower()]
    # Without a similar name, a unit is only guessed if the exit reason is the state of a unit.
    guesses = alike
    if not alike and action.exit_reason in UNIT_STATES:
        guesses = [*units] if len(units) == 1 else [action.resource]
    return f"systemd:{guesses[0]}" if guesses else ""


def logged_values(log: ActionLog) -> dict[str, str]:
    """Returns the best line about an action as values for an event or a complaint. `logged` is its text,
    `log` its origin, and `logged_before` the seconds until the result. `by_service` is "yes" if the service
    itself wrote it. `ending` is "stopped" or "crashed" if the logs show how the service ended."""
    line = log.lines[0]
    return {
        "logged": line.text,
        "log": line.origin,
        "logged_before": f"{max(log.time - line.time, 0) if line.time else 0:.3f}",
        "by_service": "yes" if log.by_service else "",
        "ending": log.ending,
    }


def with_action_logs(node: NodeLog, logs: Iterable[ActionLog]) -> NodeLog:
    """Returns the log of a node with `logged_values` added to the results of these actions."""
    by_action: dict[tuple[str, str], list[ActionLog]] = {}
    for log in (log for log in logs if log.lines and log.time):
        by_action.setdefault((log.resource, log.task), []).append(log)

    def explained(event: Event) -> Event:
        if event.kind != "result":
            return event
        key = event.values.get("resource", ""), event.values.get("task", "")
        for log in by_action.get(key, ()):
            # The two times may have been read in different zones, which differ by quarter hours.
            offset = (event.time - log.time + QUARTER_HOUR / 2) % QUARTER_HOUR - QUARTER_HOUR / 2
            is_same = abs(offset) <= 1 and abs(event.time - log.time) < DAY
            if is_same and event.values.get("where") == log.node:
                return event._replace(values={**event.values, **logged_values(log)})
        return event

    return node._replace(events=tuple(map(explained, node.events))) if by_action else node


MAX_HEADLINE_QUOTE = 160
"""The maximum number of characters that a headline quotes."""
_ERROR_WORD = re.compile(
    r"error|crit|emerg|fatal|fail|unable|cannot|can't|could not|couldn't|denied|invalid", re.I
)
_ERROR_LEVEL = re.compile(r"\b(?:error|crit|emerg|fatal|panic): ", re.I)
_RELAYED_STDERR = re.compile(r"\] (?:stderr:|error output) \[ (.*?) ?\]?$")
_PREFIX = re.compile(
    r"(?:^|\s)\[[A-Z]{2,6} *\] |^(?:corosync|pacemaker|sbd)[\w-]*(?:\[\d+\])?:\s"
    r"|^(?:[\d :,-]{23} )?\s*(?:error|crit|emerg|warning|notice|ERROR|WARNING): "
)


def error_lines(lines: Iterable[str]) -> list[str]:
    """Returns the lines that report an error: those with an error level first, otherwise in their order.
    Later errors tend to be consequences of the first."""
    relevant = [line for line in dict.fromkeys(lines) if not HARMLESS.search(line)]
    errors = [line for line in relevant if _ERROR_WORD.search(line) or SYSTEM_ERROR.search(line)]
    return sorted(errors, key=lambda line: not _ERROR_LEVEL.search(line))


def quote_best_line(lines: Iterable[str]) -> str:
    """Returns the most informative line, in quotation marks; empty if there is none."""
    relevant = [line for line in lines if not HARMLESS.search(line)]
    best = [*filter(SYSTEM_ERROR.search, relevant), *error_lines(relevant), *relevant[-1:]]
    return quote_line(best[0]) if best else ""


def quote_line(line: str) -> str:
    """Returns the message of a line for a headline: shortened, and in quotation marks."""
    text = strip_log_prefix(line)
    if len(text) > MAX_HEADLINE_QUOTE:
        text = text[:MAX_HEADLINE_QUOTE].rsplit(" ", 1)[0] + " …"
    return f'"{text}"' if text else ""


def strip_log_prefix(line: str) -> str:
    """Returns the message of a line without the time, program, subsystem and level before it."""
    if relayed := _RELAYED_STDERR.search(line):
        line = relayed[1]
    while prefix := _PREFIX.search(line):
        line = line[prefix.end() :]
    return line.strip()


class CoveredPeriod(NamedTuple):
    """A period in which a log has lines of any kind. Between two such periods, the log is silent."""

    origin: str
    """The command or file that the log comes from."""
    first: float
    last: float


class NodeLog(NamedTuple):
    """The events in the logs of one node."""

    node: str
    events: tuple[Event, ...]
    """The events in order of time, by the node's own clock. Several logs may have the same event."""
    covered_periods: tuple[CoveredPeriod, ...] = ()
    zone: int | None = None
    """The time zone in seconds east of UTC. If it is unknown, times without a zone were read as UTC."""
    names: Mapping[str, str] = {}
    """The names of the nodes by ID, if a corosync.conf is at hand."""
    records: tuple[Record, ...] = ()
    """The lines of the cluster that were kept, from which `find_complaints` tells what else went wrong."""
