"""Findings for what went wrong in pasted log lines."""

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
    for complaint in log.complaints:
        meant = explanation(complaint.kind, complaint.values, log.names)
        if meant and complaint.kind not in (LEAD, AGENT_LEAD):
            yield complaint, meant


def finding(one: Complaint, meant: Explanation, log: Log) -> Finding:
    """An error if the message gives a reason, a warning if it only reports a symptom or the resource
    has started since."""
    resource, target = one.values.get("resource"), one.values.get("target")
    state = meant.causes | meant.shows
    started = (event for event in log.events if event.kind == "started" and event.time > one.last)
    recovered = any(e.values.get("resource") == resource for e in started)
    return Finding(
        # Several nodes log the same failure, and the scheduler repeats it.
        meant.says + ("" if resource or target else _how_often(one)),
        at=quoted(one),
        notes=tuple(_own_words(resource, meant, log)),
        why=f"'{resource}' has started again since" if recovered else "",
        severity=Severity.ERROR if meant.causes and not recovered else Severity.WARNING,
        fix=guided(meant.do),
        about=(*(resources(resource) if resource else ()), *((node(target),) if target else ())),
        layer=next((layer for conditions, layer in LAYERS if conditions & state), "corosync"),
        causes=meant.causes,
        shows=state,
    )


def quoted(one: Complaint) -> Span:
    when = time.strftime(" at %b %d %H:%M:%S", time.gmtime(one.last)) if one.last else ""
    return evidence(f"the log{when}", one.line)


def _own_words(resource: str | None, meant: Explanation, log: Log) -> Iterator[Note]:
    """What the program that failed said last."""
    if meant.name == "exited" and log.failed_exit:
        yield from (
            Note(evidence("the log", line), "before that") for line in log.failed_exit.lines
        )
    for said in log.complaints:
        if said.kind == AGENT_LEAD and resource and said.values.get("resource") == resource:
            yield Note(quoted(said), f"its agent's last error: {said.values.get('text')}")
    for one in log.symptoms if meant.shows & Condition.FENCING_BROKEN else ():
        if one.kind == "fence-agent":
            yield Note(evidence("the log", one.line), "the message of the fence agent")


def _how_often(one: Complaint) -> str:
    seconds = one.last - one.first
    if one.times == 1 or (one.first and seconds < 5):
        return ""
    if not one.first:
        return f" (logged {one.times} times)"
    units = (("days", 86400), ("hours", 3600), ("min", 60), ("s", 1))
    unit, size = next(pair for pair in units if seconds >= 2 * pair[1])
    return f" (logged {one.times} times in {seconds / size:.0f} {unit})"
