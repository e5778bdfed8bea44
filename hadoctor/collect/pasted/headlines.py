"""Adds the headline of each failed action to the complaints in pasted log lines."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Sequence

from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.complaints import Complaint, is_unrecognised
from hadoctor.facts.logs.executions import Execution
from hadoctor.facts.logs.failed_actions import ActionLog, FailedAction
from hadoctor.facts.logs.headline import Headline, choose_headline
from hadoctor.facts.logs.quoting import strip_log_prefix
from hadoctor.facts.logs.trouble import Trouble, is_from_cluster, trouble_in

MAX_HEADLINES = 20
_FAILED, _STOP_FAILED, _TIMED_OUT = "action-failed", "stop-failed", "action-timed-out"
_BANNED = "failure-limit"
_DENIAL = "selinux"
"""The kind of all denials of SELinux. It does not say whether one is a cause."""
_RESULT_KINDS = _STOP_FAILED, _TIMED_OUT, _FAILED, "agent-not-installed", "failed-by-hand"
"""The kinds of messages in which Pacemaker reports a failed action."""
_RECALLED_ACTION = re.compile(r"Unexpected result \([^:]{1,40}(?:: (.*))?\) was recorded for (\w+)")


def with_headlines(
    complaints: Sequence[Complaint],
    actions: Sequence[tuple[Execution, ActionLog]],
    read_action: Callable[[FailedAction], ActionLog],
) -> list[Complaint]:
    """Returns the complaints, in which one about each failed action has its headline in `values`. The
    complaints that only repeat that line are left out.

    `actions` are those whose result the text has. `read_action` searches the text for any other."""
    result = list(complaints)
    for (resource, is_stop), general in list(_by_action(complaints).items())[:MAX_HEADLINES]:
        lead = min(
            general,
            key=lambda complaint: (complaint.kind not in _RESULT_KINDS, complaint.kind == _BANNED),
        )
        logged = [
            (run.action(), log)
            for run, log in actions
            if run.resource == resource and (run.task == "stop") == is_stop
        ]
        if not logged:
            action = _recalled_action(lead, is_stop)
            logged = [(action, read_action(action))]
        # The service's own error explains the most. Otherwise the earliest failure counts.
        for action, log in sorted(logged, key=lambda pair: not pair[1].by_service):
            node = log.node or lead.values.get("where", "")
            lines = [line.text for line in log.lines]
            headline = choose_headline(
                lines,
                action.exit_reason,
                resource,
                node,
                by_service=log.by_service,
                ending=log.ending,
            )
            # If a monitor has found nothing running, its agent only says how it noticed that.
            is_missing = action.task == "monitor" and "not running" in lead.values.get("result", "")
            if not headline or not headline.is_specific:
                continue
            if log.by_service or not is_missing or _is_error_of_a_tool(headline.line):
                result = _with_headline(result, lead, headline, action, log._replace(node=node))
                break
    return result


def _is_error_of_a_tool(line: str) -> bool:
    """Returns whether a line of an agent is the error of a program that it ran. The level of the agent's own
    messages has been removed."""
    return trouble_in(line) >= Trouble.ERROR and "not running" not in line.lower()


def _by_action(complaints: Sequence[Complaint]) -> dict[tuple[str, bool], list[Complaint]]:
    """Returns the general complaints about resources, by the resource and whether its stop has failed."""
    by_resource: dict[str, list[Complaint]] = {}
    for complaint in complaints:
        kind = message_kinds().get(complaint.kind)
        if kind and kind.is_general and "resource" in complaint.values:
            by_resource.setdefault(complaint.values["resource"], []).append(complaint)
    groups: dict[tuple[str, bool], list[Complaint]] = {}
    for resource, general in by_resource.items():
        results = {complaint.kind for complaint in general}.intersection(_RESULT_KINDS)
        for complaint in general:
            is_stop = complaint.kind == _STOP_FAILED or results == {_STOP_FAILED}
            groups.setdefault((resource, is_stop), []).append(complaint)
    return groups


def _recalled_action(lead: Complaint, is_stop: bool) -> FailedAction:
    """Returns the action that a complaint is about, if the text lacks its result."""
    recalled = _RECALLED_ACTION.search(lead.line)
    task = "stop" if is_stop else recalled[2] if recalled else lead.values.get("task", "start")
    timed_out = lead.kind == _TIMED_OUT or "ms" in lead.values
    reason = recalled[1] if recalled and recalled[1] else ""
    return FailedAction(lead.values["resource"], task, 0.0, reason, timed_out)


def _with_headline(
    complaints: Sequence[Complaint],
    lead: Complaint,
    headline: Headline,
    action: FailedAction,
    log: ActionLog,
) -> list[Complaint]:
    """Returns the complaints with the headline of one action, whose main complaint is `lead`."""
    logged_at = next((line.time for line in log.lines if line.text == headline.line), 0.0)

    text = strip_log_prefix(headline.line)[:80]

    def has_line(complaint: Complaint) -> bool:
        return complaint is not lead and text in " ".join(complaint.line.split())

    def is_repetition(complaint: Complaint) -> bool:
        if is_unrecognised(complaint) and log.by_service and not is_from_cluster(complaint.line):
            # The service's further lines follow from its first error.
            return has_line(complaint) or bool(
                logged_at and logged_at - 1 <= complaint.last <= log.time
            )
        return has_line(complaint) and complaint.kind not in _RESULT_KINDS

    # A cause that the catalogue knows is reported in its own words.
    if headline.meaning and any(
        has_line(complaint)
        and not is_unrecognised(complaint)
        and complaint.kind not in (*_RESULT_KINDS, _DENIAL)
        for complaint in complaints
    ):
        return list(complaints)
    when = logged_at or log.time or lead.last
    values = {
        "logged": headline.line,
        "logged_at": time.strftime("%b %d %H:%M:%S", time.gmtime(when)) if when else "",
        "task": log.task if lead.kind in _RESULT_KINDS or log.time else "",
        "where": log.node,
        "timed_out": "yes" if action.timed_out else "",
        "ending": log.ending,
    }
    explained = lead._replace(values={**lead.values, **values})
    others = [
        complaint for complaint in complaints if complaint is lead or not is_repetition(complaint)
    ]
    if lead.kind == _BANNED:
        # The ban is a consequence with advice of its own.
        failed = explained._replace(kind=_FAILED, line="", first=when, last=when)
        return [failed, *others]
    return [explained if complaint is lead else complaint for complaint in others]
