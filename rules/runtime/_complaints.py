"""Turns the error messages in pasted log lines into findings.

A `Complaint` stands for all occurrences of one kind of message. Its `values` are the parts of the message,
such as the name of a resource."""

import time
from collections.abc import Iterator, Mapping

from hadoctor.facts.logs.complaints import UNKNOWN_AGENT_ERROR, Complaint
from hadoctor.facts.logs.explanations import (
    MessageExplanation,
    advice_for_service_error,
    explain_kind,
    explain_message,
)
from hadoctor.facts.logs.failed_actions import STOPPED
from hadoctor.facts.logs.quoting import quote_line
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
"""The layer of a finding, by the conditions that its message causes or shows. The first match wins."""


def known_complaints(log: Log) -> Iterator[tuple[Complaint, MessageExplanation]]:
    """Yields the error messages that hadoctor knows, each with its explanation. Skips mere hints."""
    for complaint in log.complaints:
        meaning = explain_kind(complaint.kind, complaint.values, log.names)
        if meaning:
            yield complaint, meaning


def complaint_finding(complaint: Complaint, meaning: MessageExplanation, log: Log) -> Finding:
    """Returns the finding for a logged error message.

    It is an error if the message gives a reason, and a warning if it only reports a symptom or the resource
    has started since."""
    resource, target = complaint.values.get("resource"), complaint.values.get("target")
    conditions = meaning.causes | meaning.shows
    started = (
        event for event in log.events if event.kind == "started" and event.time > complaint.last
    )
    recovered = any(event.values.get("resource") == resource for event in started)
    finding = Finding(
        # The message of a resource or fencing target gets no count, which would mislead: several nodes log
        # the same failure, and the scheduler repeats it.
        meaning.sentence + ("" if resource or target else _describe_repeats(complaint)),
        at=quote_complaint(complaint),
        notes=tuple(_last_messages(resource, meaning, log)),
        why=f"'{resource}' has started again since" if recovered else "",
        severity=Severity.ERROR if meaning.causes and not recovered else Severity.WARNING,
        fix=guided(meaning.next_step),
        about=(*(resources(resource) if resource else ()), *((node(target),) if target else ())),
        layer=next((layer for mask, layer in LAYERS if mask & conditions), "corosync"),
        causes=meaning.causes,
        shows=conditions,
    )
    return _with_service_error(finding, complaint.values)


def _with_service_error(finding: Finding, values: Mapping[str, str]) -> Finding:
    """Returns the finding about a failed action with what its service has logged, which outranks the exit
    code and the exit reason.

    In `values`, "logged" is the line of the service, "where" the node, and "ending" says whether the service
    was stopped or has crashed."""
    if not values.get("logged") or explain_message(values["logged"], values["resource"]):
        return finding
    resource, where, line = values["resource"], values["where"], values["logged"]
    message = f"the {values['task']} of '{resource}' failed on {where}: {quote_line(line)}"
    if values["ending"] == STOPPED:
        message = (
            f"someone stopped '{resource}' on {where} outside the cluster at {values['logged_at']};"
            " it did not crash"
        )
    return finding._replace(
        message=message,
        at=evidence(f"the log at {values['logged_at']}", line),
        notes=(Note(finding.at, "the result"),),
        fix=guided(advice_for_service_error(line, values["ending"], where)),
    )


def quote_complaint(complaint: Complaint) -> Span:
    """Returns the log line of a message as evidence."""
    when = (
        time.strftime(" at %b %d %H:%M:%S", time.gmtime(complaint.last)) if complaint.last else ""
    )
    return evidence(f"the log{when}", complaint.line)


def _last_messages(resource: str | None, meaning: MessageExplanation, log: Log) -> Iterator[Note]:
    """Yields the last messages of the program that failed."""
    if meaning.name == "exited" and log.failed_exit:
        yield from (
            Note(evidence("the log", line), "before that") for line in log.failed_exit.lines
        )
    for logged in log.complaints:
        if (
            logged.kind == UNKNOWN_AGENT_ERROR
            and resource
            and logged.values.get("resource") == resource
        ):
            yield Note(quote_complaint(logged), f"its agent logged: {logged.values.get('text')}")
    if meaning.shows & Condition.FENCING_BROKEN:
        for symptom in log.symptoms:
            if symptom.kind == "fence-agent":
                yield Note(evidence("the log", symptom.line), "the message of the fence agent")


def _describe_repeats(complaint: Complaint) -> str:
    """Returns how often and over which time a message was logged, as text to append. Repeats within five
    seconds are not mentioned."""
    seconds = complaint.last - complaint.first
    if complaint.times == 1 or (complaint.first and seconds < 5):
        return ""
    if not complaint.first:
        return f" (logged {complaint.times} times)"
    units = (("days", 86400), ("hours", 3600), ("min", 60), ("s", 1))
    # The largest unit of which there are at least two.
    unit, unit_seconds = next(pair for pair in units if seconds >= 2 * pair[1])
    return f" (logged {complaint.times} times in {seconds / unit_seconds:.0f} {unit})"
