"""Finds what went wrong according to log lines that the user pasted. Nothing else shows the current state,
so every known message counts, unless a later one cancels it."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.logs.agent_output import (
    EXIT_REASON,
    AgentLine,
    output_of_successes,
    parse_agent_line,
    rank_agent_lines,
    relayed_output,
)
from hadoctor.facts.logs.catalogue import MessageKind, message_kinds
from hadoctor.facts.logs.events import (
    MAX_KEPT_LENGTH,
    SAME_EVENT_SECONDS,
    Event,
    masked_matches,
    shorten_and_mask,
)
from hadoctor.facts.logs.explanations import (
    NODE_PLACEHOLDER,
    MessageExplanation,
    explain_kind,
    with_system_error,
)
from hadoctor.facts.logs.failed_actions import MAX_QUOTED_LINES
from hadoctor.facts.logs.headline import choose_headline, is_general
from hadoctor.facts.logs.quoting import strip_log_prefix
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.service_errors import SYSTEM_ERROR
from hadoctor.facts.logs.service_logs import message_of, without_program
from hadoctor.facts.logs.trouble import (
    Trouble,
    after_level,
    is_from_cluster,
    states_level,
    trouble_in,
)

RELATED_SECONDS = 60.0
"""Seconds within which two messages belong together."""
UNKNOWN_ERROR, UNKNOWN_AGENT_ERROR = "unknown-error", "unknown-agent-error"
"""The kinds for lines that look like trouble, but that the catalogue cannot explain."""
MAX_UNRECOGNISED_LINES = 5
MAX_UNRECOGNISED_PER_PROGRAM = 3
"""How many such lines are quoted, in all and of one program. The same limit applies to each agent."""
_FAULTS = frozenset(
    "nic-down task-hung watchdog-reset watchdog-warning qdevice-lost ha-node-unknown ha-fencing ha-fenced"
    " ha-lockless".split()
)
"""The kinds that only `history` explains. They report a fault, even if their text does not say so."""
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


class RejectedFile(NamedTuple):
    """The data of a finding about a message which says that a configuration was rejected."""

    scope: str
    """The scope of the rules that check such a file."""


class FencedNode(NamedTuple):
    """The data of a finding about a message which says that a fencing has succeeded."""

    name: str


def find_complaints(
    records: Sequence[Record], foreign_records: Sequence[Record] = ()
) -> list[Complaint]:
    """Returns the problems that log lines report: the known ones in order of time, and then the lines that
    look like trouble, the most severe first. `foreign_records` are lines of programs that the catalogue does
    not cover."""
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
    unrecognised += (record for record in foreign_records if not is_harmless(record.line))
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


def has_unrecognised_error(records: Sequence[Record], events: Sequence[Event]) -> bool:
    """Returns whether one of the complaints of a log quotes an error that the catalogue does not know.
    `events` are those of the same log."""
    known = {event.line for event in events}
    # Most logs have no line that could be such a quote, which is far quicker to see than their complaints.
    quotes = (
        _quote(UNKNOWN_ERROR, record, "")
        for record in {record.line: record for record in records}.values()
        if record.line.strip() not in known
        if EXIT_REASON in record.line or trouble_in(record.line)
    )
    return any(map(is_unrecognised_error, quotes)) and any(
        map(is_unrecognised_error, find_complaints(records))
    )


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


def explain_complaint_line(line: str, node: str) -> MessageExplanation | None:
    """Returns the meaning of the line of a complaint on `node`; None unless it gives a reason."""
    for event in _line_events(line):
        meaning = explain_kind(event.kind, {**event.values, NODE_PLACEHOLDER: node})
        if meaning and meaning.causes and not _is_expected(event, message_kinds()[event.kind]):
            return with_system_error(meaning, event.kind, line)
    return None


def trouble_of(line: str) -> Trouble:
    """Returns how much a line looks like trouble, by its words or by its kind."""
    if EXIT_REASON in line:
        return Trouble.ERROR
    # `journalctl -x` adds such lines to repeat a message in other words.
    if line.startswith(("-- ", "░░")):
        return min(trouble_in(line), Trouble.NOTICE)
    if trouble := trouble_in(line):
        return trouble
    is_fault = any(event.kind in _FAULTS for event in _line_events(line))
    return Trouble.FAILURE if is_fault else Trouble.NONE


def is_harmless(line: str) -> bool:
    """Returns whether healthy clusters log such a line too."""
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
    resource's agent stay together, with their headline first."""
    distinct: dict[str, Record] = {}
    for record in sorted(records, key=lambda record: record.time or float("inf")):
        distinct.setdefault(re.sub(r"\d+", "", record.line), record)
    runs: dict[tuple[str, str], dict[AgentLine, Record]] = {}
    suspects: list[tuple[Trouble, Record, list[Complaint]]] = []
    for record in distinct.values():
        trouble = trouble_of(record.line)
        if output := parse_agent_line(record):
            # Agents print much that is harmless to standard error, so such a line counts only if its own text
            # looks like trouble.
            if output.is_reason or (trouble_in(output.text) if output.is_stderr else trouble):
                runs.setdefault((output.resource, output.pid), {})[output] = record
        elif errors := [line for line in relayed_output(record) if trouble_in(line.text)]:
            runs.setdefault((errors[0].resource, ""), {}).update(dict.fromkeys(errors, record))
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
                for output in _headline_first(rank_agent_lines(list(run)))
            ]
            worst_runs[resource] = trouble, next(iter(run.values())), quotes
    order = {id(record): position for position, record in enumerate(distinct.values())}
    suspects = sorted(
        (*suspects, *worst_runs.values()),
        key=lambda suspect: (-_weight(*suspect), order[id(suspect[1])]),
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


def _headline_first(lines: Sequence[AgentLine]) -> list[AgentLine]:
    reason = next((line.text for line in lines if line.is_reason), "")
    logged = [line.text for line in lines if line.text != reason]
    headline = choose_headline(logged, reason, lines[0].resource, "")
    return sorted(lines, key=lambda line: not headline or line.text != headline.line)


def _weight(trouble: Trouble, record: Record, quotes: Sequence[Complaint]) -> float:
    """Returns how good a lead a line is. One that names an error of the system counts as an error, whatever
    its level. One that only says that something has failed comes after all other errors."""
    if quotes or trouble < Trouble.WARNING:
        return trouble
    if is_general(_message(record)):
        return min(trouble, Trouble.FAILURE - 0.5)
    return max(trouble, Trouble.ERROR) if SYSTEM_ERROR.search(record.line) else trouble


def _message(record: Record) -> str:
    if record.is_from_shared_log and not is_from_cluster(record.line):
        return message_of(without_program(record))
    return strip_log_prefix(after_level(record.line))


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
