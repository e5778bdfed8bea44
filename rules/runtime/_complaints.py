"""Turns the error messages in pasted log lines into findings.

A `Complaint` stands for all occurrences of one kind of message. Its `values` are the parts of the message,
such as the name of a resource."""

import re
import time
from collections.abc import Iterator, Mapping

from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.complaints import (
    UNKNOWN_AGENT_ERROR,
    UNKNOWN_ERROR,
    Complaint,
    FencedNode,
    RejectedFile,
)
from hadoctor.facts.logs.denials import parse_denial
from hadoctor.facts.logs.explanations import NODE_PLACEHOLDER, MessageExplanation, explain_kind
from hadoctor.facts.logs.failed_actions import STOPPED
from hadoctor.facts.logs.headline import choose_headline, is_general
from hadoctor.facts.logs.quoting import strip_log_prefix
from hadoctor.facts.logs.remedies import system_error_in
from hadoctor.facts.logs.service_errors import has_error_words
from hadoctor.facts.logs.trouble import Trouble, trouble_in
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition
from hadoctor.source import Span
from hadoctor.thing import node, resources

_GIVE_UP_SECONDS = 120.0
"""How long after its error a program may give up. systemd waits 90 s for a daemon to start."""
_FENCE_AGENT = re.compile(r"^/?fence_\w+: |\bfence_\w+\[\d+\] (?:stderr:|error output)")
LAYERS = (
    (Condition.RESOURCE_DOWN | Condition.REQUEST_REFUSED, "resources"),
    (Condition.FENCING_BROKEN | Condition.SBD_DOWN, "fencing"),
    (Condition.CUT_OFF, "network"),
    (Condition.NO_QUORUM | Condition.QDEVICE_LOST, "quorum"),
    (Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING | Condition.NOT_JOINED, "pacemaker"),
    (Condition.FENCED | Condition.NODE_UNCLEAN, "fencing"),
)
"""The layer of a finding, by the conditions that its message causes or shows. The first match wins."""


def known_complaints(log: Log) -> Iterator[tuple[Complaint, MessageExplanation]]:
    """Yields the error messages that hadoctor knows, each with its explanation. Skips mere hints.

    A general message gives no reason if a specific error does: it then only shows what it would cause."""
    meanings = (
        (entry, explain_kind(entry.kind, entry.values, log.names)) for entry in log.complaints
    )
    known = [(complaint, meaning) for complaint, meaning in meanings if meaning]
    specific: dict[str, Condition] = {}
    for complaint, meaning in known:
        resource = complaint.values.get("resource", "")
        causes = Condition.NONE if _is_general(complaint) else meaning.causes
        if complaint.values.get("logged"):
            causes = Condition.RESOURCE_DOWN
        specific[resource] = specific.get(resource, Condition.NONE) | causes
    leads = [complaint for complaint in log.complaints if complaint.kind == UNKNOWN_ERROR]
    for complaint, meaning in known:
        if not _is_general(complaint):
            yield complaint, meaning
            continue
        resource = complaint.values.get("resource", "")
        explained = specific[resource] | specific.get("", Condition.NONE)
        if any(precedes(lead, complaint) for lead in leads):
            explained = meaning.causes
        shown = meaning.causes & explained
        yield (
            complaint,
            meaning._replace(causes=meaning.causes & ~shown, shows=meaning.shows | shown),
        )


def _is_general(complaint: Complaint) -> bool:
    """Returns whether a message only says that something has failed, and has no headline."""
    kind = message_kinds().get(complaint.kind)
    return bool(
        kind
        and kind.is_general
        and not complaint.values.get("logged")
        and not system_error_in(complaint.line)
    )


def precedes(lead: Complaint, complaint: Complaint) -> bool:
    """Returns whether an error that hadoctor does not know is the reason for a general message of a daemon:
    the same program, or the agent of the failed fencing, has logged it just before."""
    if "resource" in complaint.values or not _is_general(complaint):
        return False
    text = lead.values.get("text", "")
    if not 0 <= complaint.first - lead.last <= _GIVE_UP_SECONDS or is_general(text):
        return False
    if "target" in complaint.values:
        return bool(_FENCE_AGENT.search(lead.line)) and has_error_words(text)
    program = lead.line.partition(": ")[0]
    # systemd reports the failure of a daemon in a message whose kind is named after that daemon.
    is_same = complaint.line.startswith(f"{program}: ") or complaint.kind == f"{program}-failed"
    return is_same and trouble_in(lead.line) >= Trouble.FAILURE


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
    scope = message_kinds()[complaint.kind].rejected_scope
    fenced = FencedNode(target) if target and complaint.kind == "fenced" else None
    return Finding(
        # The message of a resource or fencing target gets no count, which would mislead: several nodes log
        # the same failure, and the scheduler repeats it.
        meaning.sentence + ("" if resource or target else _describe_repeats(complaint)),
        at=quote_complaint(complaint),
        notes=tuple(_last_messages(resource, meaning, log)),
        why=f"'{resource}' has started again since" if recovered else "",
        severity=Severity.ERROR if meaning.causes and not recovered else Severity.WARNING,
        fix=guided(meaning.next_step) if meaning.next_step else None,
        about=(*(resources(resource) if resource else ()), *((node(target),) if target else ())),
        data=RejectedFile(scope) if scope else fenced,
        layer=next((layer for mask, layer in LAYERS if mask & conditions), "corosync"),
        causes=meaning.causes,
        shows=conditions,
    )


def with_headline(
    meaning: MessageExplanation, values: Mapping[str, str], *, is_in_status: bool
) -> MessageExplanation:
    """Returns the explanation of a failed action by its headline, which `values` has as "logged".

    If the status lists the failure, the finding about the status quotes the same line, so a mere result
    stays its consequence."""
    resource, line, ending = values["resource"], values["logged"], values["ending"]
    where = values["where"] or values.get(NODE_PLACEHOLDER, "")
    place = f" on {where}" if where else ""
    action = f"the {values['task']} of '{resource}'" if values["task"] else f"'{resource}'"
    outcome = "timed out" if values.get("timed_out") else "failed"
    headline = choose_headline((line,), "", resource, where, by_service=True, ending=ending)
    sentence = f'{action} {outcome}{place}: "{strip_log_prefix(line)}"'
    # A record of the audit log is hard to read.
    if headline and headline.meaning and parse_denial(line):
        sentence = f"{action} {outcome}{place}: {headline.meaning.sentence}"
    causes = meaning.causes
    if ending == STOPPED:
        when = values["logged_at"] and f" at {values['logged_at']}"
        sentence = (
            f"someone stopped '{resource}'{place} outside the cluster{when}; it did not crash"
        )
    elif not is_in_status:
        causes |= Condition.RESOURCE_DOWN
    return meaning._replace(
        sentence=sentence,
        next_step=headline.advice if headline else "",
        causes=causes,
        shows=meaning.shows | Condition.RESOURCE_FAULTY,
    )


def quote_complaint(complaint: Complaint) -> Span:
    """Returns the log line of a message as evidence."""
    return evidence(origin_of(complaint), complaint.line)


def origin_of(complaint: Complaint) -> str:
    when = time.strftime(" at %b %d %H:%M:%S", time.gmtime(complaint.last))
    return f"the log{when}" if complaint.last else "the log"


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
            yield Note(quote_complaint(logged), "logged by its agent")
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
