"""Describes planned work: the nodes that are out of service on purpose, and the result of `--wait`."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.diagnosis.health import HealthStatus, judge_health
from hadoctor.engine import PlannedState, Report, Wait
from hadoctor.hint import HintKind
from hadoctor.report.health import describe_ill_health, describe_unexamined, describe_verdict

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


def _describe_ready_cluster(report: Report) -> str:
    """Returns the state of a cluster that is ready. It need not be healthy: a node on standby is a warning,
    but nothing to wait for."""
    verdict, state = judge_health(report), "idle, and no running replica is behind"
    if verdict.status is HealthStatus.HEALTHY:
        state = f"healthy and {state}"
    elif verdict.status is HealthStatus.NOT_HEALTHY:
        state += f"; {describe_ill_health(verdict)} (see -v)"
    else:
        state += f"; {describe_verdict(verdict)[1]}"
    return "; ".join(filter(None, (state, describe_unexamined(verdict))))


def wait_lines(report: Report, wait: Wait) -> Iterator[str]:
    """Yields the result of --wait for people."""
    if wait.missing:
        yield f"not ready after {wait.seconds:.0f} s:"
        # A stopped daemon hides several invariants for the same reason.
        yield from dict.fromkeys(f"  {unmet.text}" for unmet in wait.missing)
    else:
        yield f"ready after {wait.seconds:.0f} s: {_describe_ready_cluster(report)}"
        yield from (f"  not checked: {text}" for text in wait.unchecked)
    yield from (f"  {clause}" for clause in planned_clauses(report.planned))
