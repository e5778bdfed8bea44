"""Turns the error messages in pasted log lines into findings."""

import time
from collections.abc import Iterator

from hadoctor.facts.logs.catalogue import Explanation, explanation
from hadoctor.facts.logs.events import AGENT_LEAD, LEAD, Complaint
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition
from hadoctor.source import Span
from hadoctor.thing import node, resources

LAYERS = (
    (Condition.RESOURCE_DOWN, "resources"),
    (Condition.FENCING_BROKEN | Condition.SBD_DOWN, "fencing"),
    (Condition.CUT_OFF, "network"),
    (Condition.NO_QUORUM | Condition.QDEVICE_LOST, "quorum"),
    (Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING | Condition.NOT_JOINED, "pacemaker"),
    (Condition.FENCED | Condition.NODE_UNCLEAN, "fencing"),
)


def understood(log: Log) -> Iterator[tuple[Complaint, Explanation]]:
    """Yields the error messages that hadoctor knows, each with its explanation. Skips mere hints."""
    for complaint in log.complaints:
        meaning = explanation(complaint.kind, complaint.values, log.names)
        if meaning and complaint.kind not in (LEAD, AGENT_LEAD):
            yield complaint, meaning


def finding(complaint: Complaint, meaning: Explanation, log: Log) -> Finding:
    """Returns the finding for a logged error message.

    It is an error if the message gives a reason, and a warning if it only reports a symptom or the resource
    has started since."""
    resource, target = complaint.values.get("resource"), complaint.values.get("target")
    conditions = meaning.causes | meaning.shows
    started = (
        event for event in log.events if event.kind == "started" and event.time > complaint.last
    )
    recovered = any(event.values.get("resource") == resource for event in started)
    return Finding(
        # Several nodes log the same failure, and the scheduler repeats it.
        meaning.says + ("" if resource or target else _how_often(complaint)),
        at=quoted(complaint),
        notes=tuple(_own_words(resource, meaning, log)),
        why=f"'{resource}' has started again since" if recovered else "",
        severity=Severity.ERROR if meaning.causes and not recovered else Severity.WARNING,
        fix=guided(meaning.do),
        about=(*(resources(resource) if resource else ()), *((node(target),) if target else ())),
        layer=next((layer for mask, layer in LAYERS if mask & conditions), "corosync"),
        causes=meaning.causes,
        shows=conditions,
    )


def quoted(complaint: Complaint) -> Span:
    """Returns the log line of a message as evidence."""
    when = (
        time.strftime(" at %b %d %H:%M:%S", time.gmtime(complaint.last)) if complaint.last else ""
    )
    return evidence(f"the log{when}", complaint.line)


def _own_words(resource: str | None, meaning: Explanation, log: Log) -> Iterator[Note]:
    """Yields the last messages of the program that failed."""
    if meaning.name == "exited" and log.failed_exit:
        yield from (
            Note(evidence("the log", line), "before that") for line in log.failed_exit.lines
        )
    for logged in log.complaints:
        if logged.kind == AGENT_LEAD and resource and logged.values.get("resource") == resource:
            yield Note(quoted(logged), f"its agent's last error: {logged.values.get('text')}")
    for symptom in log.symptoms if meaning.shows & Condition.FENCING_BROKEN else ():
        if symptom.kind == "fence-agent":
            yield Note(evidence("the log", symptom.line), "the message of the fence agent")


def _how_often(complaint: Complaint) -> str:
    seconds = complaint.last - complaint.first
    if complaint.times == 1 or (complaint.first and seconds < 5):
        return ""
    if not complaint.first:
        return f" (logged {complaint.times} times)"
    units = (("days", 86400), ("hours", 3600), ("min", 60), ("s", 1))
    unit, unit_seconds = next(pair for pair in units if seconds >= 2 * pair[1])
    return f" (logged {complaint.times} times in {seconds / unit_seconds:.0f} {unit})"
