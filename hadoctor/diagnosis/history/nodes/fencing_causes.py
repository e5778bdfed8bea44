"""Explains an absence by fencing that was not a reaction to a lost node. The loss of the node is then
its effect."""

from __future__ import annotations

from hadoctor.diagnosis.correlation import COMMAND_DELAY, Effect, last_command
from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR
from hadoctor.diagnosis.history.nodes.absence_case import AbsenceCase, AbsenceCause, last_line_time
from hadoctor.diagnosis.history.nodes.splits import SAME_CHANGE_WINDOW
from hadoctor.facts.logs.incidents import Trigger

_STOP_TO_RESET = 60.0
"""Seconds from a failed stop to the end of the log, if the node is fenced for it."""


def explain_ordered_fencing(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by fencing that a failed resource, the start of the cluster or an explicit
    request triggered."""
    fencing, node, split = case.fencing, case.node, case.split
    time = fencing.ordered_at
    if time is None:
        return None
    if resource := fencing.reason_field("resource"):
        if not split or time < split.time - ROUNDING_ERROR:
            return AbsenceCause(Trigger.FAILURE, f"'{resource}' failed {case.where}", time)
    elif fencing.reason_field("unseen"):
        text = f"{case.name_or_it} was missing when the cluster started"
        advice = (f"start all nodes together, or find out why {node} did not join",)
        return AbsenceCause(
            trigger=Trigger.UNKNOWN,
            text=text,
            start=time,
            steps=(),
            open_questions=(f"why {node} was missing",),
            advice=advice,
        )
    elif fencing.reason_field("attribute"):
        return _describe_request(case, time, "its node attribute 'terminate' was set")
    elif fencing.client and not fencing.detail("fence-confirmed"):
        # Without the line of the request, `time` may be that of the result, which is announced together
        # with the loss of a running node. With that line, the request must come by the onset, and before
        # the loss was noticed. Otherwise it only reacts to the loss.
        latest = (
            split.onset + SAME_CHANGE_WINDOW
            if split and fencing.request
            else case.noticed_at + ROUNDING_ERROR
        )
        if time <= latest and not (split and fencing.request and time >= split.time):
            where = fencing.requester and f" on {fencing.requester}"
            what = "it" if case.name_or_it != node else f"the fencing of {node}"
            return _describe_request(case, time, f"{fencing.client}{where} requested {what}")
    return None


def _describe_request(case: AbsenceCase, time: float, text: str) -> AbsenceCause:
    """Describes an explicit request for fencing. `text` is used unless the sudo command behind it is
    found."""
    requester = case.fencing.requester if case.fencing.client else ""
    since = min(time, case.onset) - COMMAND_DELAY
    if command := last_command(
        case.events.commands(since, time + 1), Effect.FENCES_NODE, requester
    ):
        text = f"{command.user} ran '{command.text}' on {command.node}"
        return AbsenceCause(Trigger.COMMAND, text, command.time, (command.step(),))
    logs_wanted_from = () if requester in ("", *case.events.logs) else (requester,)
    unknown = ("which person or program was behind the request",)
    return AbsenceCause(
        trigger=Trigger.COMMAND,
        text=text,
        start=min(time, case.onset),
        steps=(),
        open_questions=unknown,
        advice=(),
        logs_wanted_from=logs_wanted_from,
    )


def explain_controller_exit(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by the exit of Pacemaker's controller, if that is the scheduler's reason for the
    fencing. This applies if the node's own log does not say more."""
    if not case.fencing.reason_field("controller") or case.fencing.ordered_at is None:
        return None
    text = f"Pacemaker's controller {case.where} exited unexpectedly"
    logs_wanted_from = () if case.node in case.events.logs else (case.node,)
    return AbsenceCause(
        trigger=Trigger.DAEMON_DIED,
        text=text,
        start=case.fencing.ordered_at,
        steps=(),
        open_questions=("why the controller exited",),
        advice=(),
        logs_wanted_from=logs_wanted_from,
    )


def explain_failed_stop(case: AbsenceCase) -> AbsenceCause | None:
    """Explains an absence by a failed stop at the end of the node's log. This applies if the log of the DC
    is missing."""
    if case.fencing.decision or not case.restart:
        return None
    end = min(last_line_time(case) or case.log_end, case.noticed_at)
    failures = case.events.find("failed", since=end - _STOP_TO_RESET, until=end + ROUNDING_ERROR)
    for failure in failures:
        if failure.get("task") == "stop" and failure.get("where") == case.node:
            resource = failure.get("resource")
            text = f"'{resource}' could not be stopped {case.where}"
            if not case.fencing.success:
                text = f"{case.node} was probably fenced because '{resource}' could not be stopped"
            step = failure.step(f"could not stop '{resource}'", case.node, decisive=True)
            cause = AbsenceCause(
                Trigger.FAILURE, text, failure.time, (step,), conjunction="probably because"
            )
            return cause._replace(fencing_reason=f"{resource} failed there")
    return None
