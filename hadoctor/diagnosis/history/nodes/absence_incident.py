"""Turns one absence of a node into an incident, with its cause, timeline and advice.

The event "fenced-alive" is Pacemaker's message "We were allegedly just fenced", from a node that is
still or again running."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import instruction
from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR, NodeEvent
from hadoctor.diagnosis.history.nodes.absence_case import AbsenceCase, AbsenceCause
from hadoctor.diagnosis.history.nodes.absences import START_KINDS, Absence
from hadoctor.diagnosis.history.nodes.causes import (
    explain_by_last_messages,
    explain_crash,
    explain_hang,
    explain_network_failure,
    explain_pause,
    explain_silence,
    explain_watchdog_reset,
    unknown_cause,
)
from hadoctor.diagnosis.history.nodes.event_index import EventIndex
from hadoctor.diagnosis.history.nodes.fencing import (
    failure_advice,
    failure_clause,
    fencing_steps,
    read_fencing,
)
from hadoctor.diagnosis.history.nodes.fencing_causes import (
    explain_controller_exit,
    explain_failed_stop,
    explain_ordered_fencing,
)
from hadoctor.diagnosis.history.nodes.proxmox_guests import with_guests
from hadoctor.diagnosis.history.nodes.splits import find_qdevice_loss, stated_seconds
from hadoctor.diagnosis.history.nodes.stop_causes import explain_stop_or_death
from hadoctor.diagnosis.history.phrases import format_duration
from hadoctor.facts.logs.incidents import Incident, Step, Trigger
from hadoctor.phrase import FIX_COMMAND, listed

_EXPLAINERS = (
    explain_ordered_fencing,
    explain_stop_or_death,
    explain_crash,
    explain_pause,
    explain_network_failure,
    explain_failed_stop,
    explain_watchdog_reset,
    explain_controller_exit,
    explain_hang,
    explain_by_last_messages,
    explain_silence,
)
"""The functions that try to explain an absence. The first result that is not None is used."""


def explain_absence(index: EventIndex, absence: Absence) -> ExplainedAbsence:
    """Returns an absence with its cause, and an incident that describes it."""
    node, record = absence.node, read_fencing(index, absence)
    case = AbsenceCase(index, absence, record, node)
    cause = _find_cause(case)
    if opening := _opening_clause(case, cause):
        # The opening names the node, so the cause is worded again with "it" for the node.
        case = case._replace(name_or_it="it")
        cause = _find_cause(case)
    steps = [
        *cause.steps,
        *_loss_steps(case, cause),
        *fencing_steps(record),
        *_return_steps(case),
    ]
    steps.sort(key=lambda step: (step.time, step.kind != "command"))
    # If no step shows the cause, the first three serve as the evidence.
    if steps and not any(step.shows_cause for step in steps):
        steps = [
            step._replace(shows_cause=True) if step.lines else step for step in steps[:3]
        ] + steps[3:]
    sentence = f"{opening} {cause.conjunction} {cause.text}" if opening else cause.text
    incident = Incident(
        trigger=cause.trigger,
        cause=sentence + failure_clause(record) + _closing_clause(case, cause),
        node=None if cause.node_at_fault is None else cause.node_at_fault or node,
        start=cause.start,
        end=max([absence.end, *(step.time for step in steps)]),
        steps=tuple(steps),
        open_questions=cause.open_questions,
        logs_wanted_from=cause.logs_wanted_from,
        advice=(
            *failure_advice(record, is_lost=not case.is_only_requested),
            *_fencing_setup_advice(case, cause),
            *cause.advice,
        ),
        fenced=(node,) if _is_fenced(case, cause) else (),
        lost=() if case.is_only_requested else (node,),
        absent=(node,) if _stays_out(case, cause) else (),
    )
    return ExplainedAbsence(
        case, cause, with_guests(index, absence, incident, certainly_down_by(case, cause))
    )


def _find_cause(case: AbsenceCase) -> AbsenceCause:
    """Returns the first explanation that applies to an absence."""
    return next(
        filter(None, (explanation(case) for explanation in _EXPLAINERS)), None
    ) or unknown_cause(case)


def _opening_clause(case: AbsenceCase, cause: AbsenceCause) -> str:
    """Returns the beginning of the incident's sentence if the node was fenced or reset, or else an empty
    string."""
    absence, node = case.absence, case.node
    if case.is_self_fenced:
        if case.fencing.success:
            return f"{node} was fenced by its watchdog"
        probably = "" if absence.first("watchdog-reset") else "probably "
        return f"{node} was {probably}reset by its watchdog"
    # The sentence for a reset by sbd or the watchdog already says how the node went down.
    if cause.trigger is Trigger.CRASHED and not absence.first("kernel-panic"):
        return ""
    return f"{node} was fenced" if _is_fenced(case, cause) else ""


def _is_fenced(case: AbsenceCase, cause: AbsenceCause) -> bool:
    """Returns whether fencing took the node down, or was reported to have done so."""
    # A manual confirmation fences nothing. Proxmox VE logs "ha-fenced" when it takes over the HA lock of a
    # node, which it also does after an orderly shutdown.
    if case.fencing.detail("fence-confirmed") or (
        cause.trigger is Trigger.SHUT_DOWN and case.absence.first("ha-fenced")
    ):
        return False
    return bool(case.fencing.success or case.absence.first("sbd", "fenced-alive"))


def _stays_out(case: AbsenceCase, cause: AbsenceCause) -> bool:
    """Returns whether the absence lasts to the end of the logs, without any attempt to start the node's
    cluster software again."""
    absence = case.absence
    if case.is_only_requested:
        return False
    # Pacemaker starts its other daemons again by itself.
    if all(
        mark.kind == "daemon-died"
        and not mark.event.get("fatal")
        and mark.event.get("daemon") not in ("pacemaker", "pacemakerd")
        for mark in absence.marks
    ):
        return False
    # A node that hears of its own fencing has rejoined, but stops Pacemaker.
    alive = absence.first("fenced-alive")
    if cause.trigger is Trigger.CUT_OFF and not alive:
        # A network fault outlasts a restart.
        return not absence.rejoin
    since = alive.time if alive else certainly_down_by(case, cause)
    if cause.trigger in (Trigger.SHUT_DOWN, Trigger.DAEMON_DIED) and not alive:
        # The daemon may have been started again before the other nodes noticed anything.
        since = min(since, absence.marks[0].time)
    starts = "corosync", "start-refused", "pacemakerd"
    if case.events.first(*starts, on=case.node, since=since):
        return False
    return bool(alive) or not absence.rejoin


def certainly_down_by(case: AbsenceCase, cause: AbsenceCause) -> float:
    """Returns the time by which the node was certainly down."""
    reset = case.absence.first("watchdog-reset", "sbd")
    times = [event.time for event in (case.fencing.success, _find_boot(case)) if event]
    # sbd resets the node at once. Proxmox VE only stops updating the hardware watchdog, which is assumed to
    # expire 10 seconds later.
    times += [reset.time + (0 if reset.get("sbd") else 10)] if reset else []
    return max(cause.start, cause.down_at or min(times, default=case.noticed_at))


def _find_boot(case: AbsenceCase) -> NodeEvent | None:
    """Returns the boot of the node during its absence, if there was one."""
    until = min(case.absence.next_absence_at, max(case.log_end, case.absence.end))
    return case.events.first("boot", on=case.node, since=case.onset, until=until)


def _loss_steps(case: AbsenceCase, cause: AbsenceCause) -> Iterator[Step]:
    """Yields the steps that show how the node was lost: the token timeout, the new ring, and any reset."""
    node, split = case.node, case.split
    ordered_at = case.fencing.ordered_at
    # If the fencing came first, the token timeout and the new ring are only its effects, and are left out.
    is_effect = cause.trigger is Trigger.FAILURE or (
        split and ordered_at and ordered_at < split.time - ROUNDING_ERROR
    )
    if split and not is_effect:
        token = split.token_event
        if token and token.kind == "token" and cause.trigger is not Trigger.SHUT_DOWN:
            after = (
                f" after {format_duration(stated_seconds(token))}" if stated_seconds(token) else ""
            )
            yield token.step(f"the token timed out{after}")
        view = next((view for view in split.views if node in view.lost), None)
        # Show the loss as a peer logged it, unless that peer lost quorum and the lost node logged the split
        # too.
        if view and not (view.quorum_loss and split.view(node)):
            verb = "saw {} leave" if cause.trigger is Trigger.SHUT_DOWN else "lost contact with {}"
            text = verb.format(node) + (", and lost quorum" if view.quorum_loss else "")
            yield view.event.step(text, decisive=cause.trigger is Trigger.WENT_SILENT)
    for event in case.events.find("ha-lockless", on=node, since=case.onset, until=case.log_end)[:1]:
        yield event.step("lost its HA lock, and stopped updating the watchdog")
    if poison_pill := case.absence.first("sbd"):
        text = f"sbd received '{poison_pill.get('action')}' from {poison_pill.get('by')}"
        yield poison_pill.step(text, decisive=True)
    elif reset := case.absence.first("watchdog-reset"):
        text = "sbd reset the node" if reset.get("sbd") else "the watchdog expired"
        yield reset.step(text, decisive=True)


def _return_steps(case: AbsenceCase) -> Iterator[Step]:
    """Yields the steps that show how the node restarted and rejoined."""
    absence, node, success = case.absence, case.node, case.fencing.announcement
    if success and case.split and case.fencing.ordered_at:
        # Look for a rejoin between the order to fence and the announcement of its result. If the node
        # restarted, only a rejoin before that restart counts.
        is_alive = absence.first("fenced-alive") or not case.restart
        until = success.time if is_alive else min(case.log_end, success.time)
        early = case.events.find(
            "ring", "joined", since=max(case.noticed_at, case.fencing.ordered_at), until=until
        )
        for event in early:
            if (
                node in (event.get("peer"), *case.events.node_names(event.get("joined")))
                and event.node != node
            ):
                yield event.step("rejoined, but its fencing was still in progress", node)
                break
    if boot := _find_boot(case):
        # With rounded times, a boot can seem to come before the fencing that caused it.
        fenced_at = case.fencing.success.time if case.fencing.success else boot.time
        yield boot.step("booted")._replace(
            time=fenced_at if 0 < fenced_at - boot.time < ROUNDING_ERROR else boot.time
        )
    elif case.restart and not absence.rejoin:
        yield case.restart.step("started its cluster services")
    if alive := absence.first("fenced-alive"):
        yield alive.step("was notified of its own fencing, and stopped Pacemaker", decisive=True)
    if absence.rejoin and not alive:
        yield absence.rejoin.step("rejoined", node)


def _count_losses(case: AbsenceCase) -> int:
    """Returns how often the node was lost, not counting the losses that its fencing caused."""
    if ordered_at := case.fencing.ordered_at:
        return sum(split.time <= ordered_at + ROUNDING_ERROR for split in case.absence.splits)
    # A restart without an orderly stop is probably a fencing that was not logged, and accounts for one of
    # the splits.
    return len(case.absence.splits) - bool(case.absence.first(*START_KINDS))


def _closing_clause(case: AbsenceCase, cause: AbsenceCause) -> str:
    """Returns the end of the incident's sentence, which says what followed the loss. It may be empty."""
    if case.absence.first("fenced-alive"):
        if case.restart:
            return "; it was back before the fencing was reported, and stopped Pacemaker again"
        return "; it was still running when the fencing was reported, and stopped Pacemaker"
    text = f"; it was lost {_count_losses(case)} times" if _count_losses(case) > 1 else ""
    is_alive = cause.trigger in (Trigger.CUT_OFF, Trigger.STOOD_STILL)
    if is_alive and case.name_or_it == case.node and case.absence.first(*START_KINDS):
        return f"{text}; {case.node} was then reset, probably by fencing"
    # Mention quorum if all the peers that logged the split lost it together with this node.
    views = case.split.views if case.split else ()
    inquorate = sorted(view.node for view in views if view.quorum_loss and case.node in view.lost)
    if inquorate and len(inquorate) == len([view for view in views if view.node != case.node]):
        qdevice_lost = any(
            view.quorum_loss and find_qdevice_loss(case.events, view.quorum_loss) for view in views
        )
        why = ", because the quorum device was unreachable" if qdevice_lost else ""
        return f"{text}; {listed(inquorate)} lost quorum{why}"
    if case.fencing.ordered_at and not (case.fencing.success or case.fencing.failures):
        return f"{text}; its fencing was ordered, but the logs show no result"
    return (
        f"{text}; the cluster continued without fencing it" if _is_unfenced(case, cause) else text
    )


def _is_unfenced(case: AbsenceCase, cause: AbsenceCause) -> bool:
    """Returns whether Pacemaker went on without the node, and did not try to fence it."""
    split = case.split
    # If log lines may be missing, the lack of a fencing in them proves nothing.
    if not case.events.has_all_lines:
        return False
    if not split or case.fencing.ordered_at or cause.trigger is Trigger.SHUT_DOWN:
        return False
    survivors = {
        view.node for view in split.views if case.node in view.lost and not view.quorum_loss
    }
    # A survivor that plans or starts resources has gone on without the node. If the node never rejoins, the
    # first minute is searched.
    until = case.absence.rejoin.time if case.absence.rejoin else split.time + 60
    acted = case.events.find("calculated", "started", since=split.time, until=until)
    return any(event.node in survivors for event in acted) and not case.absence.first(
        "fenced-alive"
    )


def _fencing_setup_advice(case: AbsenceCase, cause: AbsenceCause) -> Iterator[str]:
    """Yields advice if the fencing did not keep the node down, or if the node was not fenced at all."""
    if case.absence.first("fenced-alive"):
        yield instruction(
            f"start the cluster on {case.node} with",
            FIX_COMMAND,
            condition="if you have not already done so",
        )
        if case.absence.first(*START_KINDS) or case.restart:
            yield "delay corosync's start at boot until fencing is over (with SBD: SBD_DELAY_START)"
        else:
            yield f"check that the fence device really powers off {case.node}"
    if _is_unfenced(case, cause):
        yield "set up or enable fencing. Without fencing, a resource can run on two nodes at once"


class ExplainedAbsence(NamedTuple):
    """An absence with its cause, and the incident that describes this absence alone."""

    case: AbsenceCase
    cause: AbsenceCause
    incident: Incident
