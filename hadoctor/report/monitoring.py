"""`--format nagios` writes the status line of a monitoring plugin, and decides its state."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterator, Mapping
from enum import IntEnum
from typing import TextIO

from hadoctor.engine import PlannedState, Report, Wait
from hadoctor.finding import HintKind, Severity
from hadoctor.report.gaps import gaps, unchecked_by_node, uncounted_total
from hadoctor.report.text import plural, printable

_PLANNED_PHRASES = {
    "maintenance": "was put in maintenance",
    "standby": "was put in standby",
    "stopped": "was stopped in an orderly way",
}


def planned_clauses(states: tuple[PlannedState, ...]) -> Iterator[str]:
    """Yields a clause for the nodes of each state and age."""
    from hadoctor.facts.node.wording import ago
    from hadoctor.phrase import listed

    nodes: dict[str, list[str]] = {}
    for planned in states:
        when = "at an unknown time"
        if planned.age is not None:
            when = ago(planned.age) + ("" if planned.exact else " or earlier")
        nodes.setdefault(f"{_PLANNED_PHRASES[planned.state]} {when}", []).append(planned.node)
    for phrase, names in nodes.items():
        yield f"{listed(names)} {phrase.replace('was', 'were', 1) if names[1:] else phrase}"


def with_origins_in_messages(report: Report) -> Report:
    """Returns the report for a format that shows no hints. The message of a cause then says since when its
    deliberate states have been in effect, unless it has an incident, whose age it gives already."""
    origins = {
        id(cause.finding): [hint.text for hint in cause.leads if hint.kind is HintKind.ORIGIN]
        for cause in report.causes
        if not cause.incident
    }
    findings = []
    for reported in report.findings:
        message = "; ".join((reported.finding.message, *origins.get(id(reported), ())))
        findings.append(reported._replace(finding=reported.finding._replace(message=message)))
    return report._replace(findings=tuple(findings))


def wait_lines(report: Report, wait: Wait) -> Iterator[str]:
    """Yields the result of --wait for people."""
    if wait.missing:
        yield f"not ready after {wait.seconds:.0f} s:"
        # A stopped daemon hides several invariants for the same reason.
        yield from dict.fromkeys(f"  {unmet.text}" for unmet in wait.missing)
    else:
        yield f"ready after {wait.seconds:.0f} s: healthy and idle, and no running replica is behind"
        yield from (f"  not checked: {text}" for text in wait.unchecked)
        if count := report.count(Severity.ERROR) + report.count(Severity.WARNING):
            yield f"  not waited for: {plural(count, 'finding')} (see -v)"
    yield from (f"  {clause}" for clause in planned_clauses(report.planned))


MAX_MESSAGE_LENGTH = 300
"""The maximum length of the message. Old agents cut the line off at 1024 bytes, and the performance data is
at its end."""


class PluginState(IntEnum):
    OK = 0
    WARNING = 1
    CRITICAL = 2
    UNKNOWN = 3


def plugin_state(report: Report) -> PluginState:
    """Returns the plugin state. UNKNOWN outranks WARNING, as a warning must not hide that the cluster could
    not be checked. With --wait, only what is missing counts."""
    if report.wait:
        if any(unmet.was_checked for unmet in report.wait.missing):
            return PluginState.CRITICAL
        return PluginState.UNKNOWN if report.wait.missing else PluginState.OK
    if report.count(Severity.ERROR):
        return PluginState.CRITICAL
    if _gaps(report):
        return PluginState.UNKNOWN
    return PluginState.WARNING if report.count(Severity.WARNING) else PluginState.OK


def render_nagios(report: Report, stream: TextIO) -> None:
    status = plugin_state(report)
    # The performance data has the form `label=value;warning;critical;minimum`.
    data = " ".join(f"{level.word}s={report.count(level)};;;0" for level in reversed(Severity))
    stream.write(f"{plugin_line(status, _status_text(report, status))} | {data}\n")


def plugin_line(status: PluginState, text: str) -> str:
    """Returns the status line. A `|` in the text is replaced, as it would begin the performance data."""
    return f"HADOCTOR {status.name} - {printable(text).replace('|', '/')[:MAX_MESSAGE_LENGTH]}"


def _status_text(report: Report, status: PluginState) -> str:
    if report.wait:
        head, *details = map(str.strip, wait_lines(report, report.wait))
        return f"{head} {'; '.join(details)}" if report.wait.missing else head
    planned = "; ".join(planned_clauses(report.planned))
    if status is PluginState.OK:
        parts = "no errors or warnings", planned, report.account.headline, report.account.recent
        return "; ".join(filter(None, (*parts, uncounted_total(report))))
    if status is PluginState.UNKNOWN:
        return "; ".join(filter(None, (planned, _gaps(report)[0])))
    levels = (Severity.ERROR, Severity.WARNING)
    counts = ", ".join(
        plural(report.count(level), level.word) for level in levels if report.count(level)
    )
    worst = max(
        report.findings,
        key=lambda reported: (reported.severity, reported.finding.blocks is not None),
    )
    # The likeliest cause is named instead, if it or a consequence of it is as severe as the worst finding.
    first = report.causes[0].findings if report.causes else ()
    named = first[0] if any(reported.severity is worst.severity for reported in first) else worst
    text = f"{counts}: " + "; ".join(filter(None, (report.account.headline, str(named))))
    # The finding about an orderly stop gives its age itself.
    incident = report.causes[0].incident if first and named is first[0] else None
    dated = {(node, "stopped") for node in incident.absent} if incident else set()
    undated = tuple(item for item in report.planned if (item.node, item.state) not in dated)
    planned = "; ".join(planned_clauses(undated))
    # A long finding must not push the planned work out of the line.
    ending = f"; {planned}"[: MAX_MESSAGE_LENGTH // 2] if planned else ""
    return text[: MAX_MESSAGE_LENGTH - len(ending)] + ending


def _gaps(report: Report) -> list[str]:
    """Returns a sentence for each input, rule or part of a node's state that could not be checked."""
    return [*(f"{gap.path}: {gap.text}" for gap in gaps(report)), *unchecked_by_node(report.unseen)]


def _labels(**values: str) -> str:
    """Returns a set of labels. The name of a node may contain any character."""
    escapes = str.maketrans({"\\": "\\\\", '"': '\\"'})
    pairs = (f'{name}="{printable(value).translate(escapes)}"' for name, value in values.items())
    return f"{{{','.join(pairs)}}}"


def _cluster_gauges(
    report: Report, survival: Mapping[str, bool | None]
) -> Iterator[tuple[str, str, dict[str, int]]]:
    """Yields the name, the meaning and the samples of each gauge about a running cluster. An answer that may
    be unknown has two gauges, for yes and for no, and an unknown answer is 1 in neither."""
    if health := report.health:
        from hadoctor.facts.invariants import Health, Invariant, Status

        # A node that was stopped on purpose cannot observe anything, so the other nodes decide.
        stopped = tuple(f":{item.node}" for item in report.planned if item.state == "stopped")
        seen = Health(
            tuple(
                item
                for item in health.observations
                if item.status is not Status.NOT_SEEN or not item.input_path.endswith(stopped)
            )
        )
        statuses = {_labels(invariant=item.name.lower()): seen.status(item) for item in Invariant}
        for name, meaning, wanted in (
            ("invariant_holds", "1 if the invariant of health was seen to hold.", Status.HOLDS),
            ("invariant_broken", "1 if the invariant was seen to be broken.", Status.BROKEN),
        ):
            yield name, meaning, {key: int(status is wanted) for key, status in statuses.items()}
    answers = {_labels(node=node): answer for node, answer in survival.items()}
    for name, meaning, survives in (
        ("survives_node_loss", "1 if the cluster is known to survive the node's loss.", True),
        ("outage_on_node_loss", "1 if the cluster is known not to survive it.", False),
    ):
        yield name, meaning, {key: int(answer is survives) for key, answer in answers.items()}
    since = {_labels(node=item.node, state=item.state): item.since for item in report.planned}
    yield "node_planned", "1 if the node is out of service on purpose.", dict.fromkeys(since, 1)
    known = {key: int(moment) for key, moment in since.items() if moment is not None}
    yield "node_planned_timestamp_seconds", "When the node was taken out of service.", known
    if health:
        missing = {_labels(node=node): 1 for node in health.missing_nodes}
        yield "node_missing", "1 if the node is not a member of the cluster.", missing


def render_prometheus(
    report: Report, stream: TextIO, survival: Mapping[str, bool | None] | None = None
) -> None:
    """Writes the metrics. `survival` says whether the cluster would survive the loss of each node."""

    def gauge(name: str, meaning: str, samples: Mapping[str, int]) -> None:
        stream.write(f"# HELP hadoctor_{name} {meaning}\n# TYPE hadoctor_{name} gauge\n")
        stream.writelines(f"hadoctor_{name}{labels} {n}\n" for labels, n in sorted(samples.items()))

    # These labels do not come from the input, so there is nothing to escape.
    by_severity = {f'{{severity="{level.word}"}}': report.count(level) for level in Severity}
    by_rule = Counter(
        f'{{code="{reported.code}",rule="{reported.name}",severity="{reported.severity.word}"}}'
        for reported in report.findings
    )
    complete = not (any(gaps(report)) or report.unseen)
    gauge("findings", "Findings by severity.", by_severity)
    gauge("rule_findings", "Findings by rule.", by_rule)
    if report.uncounted:
        number = len(report.uncounted.findings)
        gauge("uncounted_findings", "Findings in files that do not count.", {"": number})
    if report.causes:
        first = report.causes[0]
        trigger = first.incident.trigger.value if first.incident else ""
        labels = f'{{code="{first.finding.code}",trigger="{trigger}"}}'
        gauge("first_cause", "The likeliest cause, and what began its incident.", {labels: 1})
    if incident := report.account.incident:
        start = {f'{{trigger="{incident.trigger.value}"}}': int(incident.start)}
        gauge("incident_timestamp_seconds", "When the last incident began.", start)
    if report.account.headline:
        moves = {"": len(report.account.moves)}
        gauge("transition_actions", "Actions on services that are under way or planned.", moves)
    for name, meaning, samples in _cluster_gauges(report, survival or {}):
        if samples:
            gauge(name, meaning, samples)
    gauge("skipped_checks", "Checks that were skipped.", {"": len(report.skipped)})
    gauge("complete", "0 if an input, a rule or an essential probe failed.", {"": int(complete)})
    gauge("last_run_timestamp_seconds", "When this report was written.", {"": int(time.time())})
