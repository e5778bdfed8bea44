"""`--format prometheus` writes metrics for the textfile collector of node_exporter."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import TextIO

from hadoctor.diagnosis.health import HealthStatus, judge_health
from hadoctor.engine import Report
from hadoctor.finding import Severity
from hadoctor.report.text import printable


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
    if report.coverage:
        verdict = judge_health(report)
        states = {_labels(status=item.value): int(item is verdict.status) for item in HealthStatus}
        yield "health", "1 for the verdict on the cluster's health.", states
        unexamined = {
            _labels(node=node.name, service=service): 1
            for node in verdict.unexamined
            for service in node.services or ("",)
        }
        yield "not_examined", "1 for a node or service that the verdict does not cover.", unexamined
    if health := report.health:
        from hadoctor.facts.invariants import Health, Invariant, Status

        # A node that was stopped on purpose cannot observe anything, so the other nodes decide.
        stopped = tuple(f":{item.node}" for item in report.planned if item.state == "stopped")
        seen = Health(
            tuple(
                item
                for item in health.observations
                if item.status is not Status.NOT_SEEN or not item.node.endswith(stopped)
            )
        )
        statuses = {
            _labels(invariant=item.name.lower()): seen.status(item)
            for item in Invariant
            # Most runs send no request, which must not look like an invariant that does not hold.
            if item is not Invariant.REQUESTS or seen.status(item) is not Status.OFF
        }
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
    complete = not judge_health(report).has_gaps
    gauge("findings", "Findings by severity.", by_severity)
    gauge("rule_findings", "Findings by rule.", by_rule)
    if report.uncounted:
        number = len(report.uncounted.findings)
        gauge("uncounted_findings", "Findings without effect on the exit code.", {"": number})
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
