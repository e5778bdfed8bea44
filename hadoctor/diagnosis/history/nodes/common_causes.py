"""Joins the absences that have a common cause into one incident: a split, a power cut, or a stop of the
whole cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.history.nodes.absence_incident import ExplainedAbsence
from hadoctor.diagnosis.history.nodes.absences import START_KINDS
from hadoctor.diagnosis.history.nodes.fencing import failure_clause, format_delay
from hadoctor.diagnosis.history.nodes.splits import FENCING_WINDOW
from hadoctor.diagnosis.history.phrases import format_nodes
from hadoctor.facts.logs.incidents import Incident, Trigger
from hadoctor.phrase import listed

JOINT_SHUTDOWN_WINDOW = 60.0
"""The maximum seconds between the shutdowns of two nodes that count as one incident."""


def merge_common_causes(
    explained: Sequence[ExplainedAbsence],
) -> Iterator[tuple[ExplainedAbsence, Incident]]:
    """Yields each absence with its final incident, which absences with a common cause share."""
    groups: list[list[ExplainedAbsence]] = []
    for item in explained:
        # Only the last three groups are tried, the newest first.
        group = next((recent for recent in groups[:-4:-1] if _has_same_cause(recent, item)), None)
        if group:
            group.append(item)
        else:
            groups.append([item])
    for group in groups:
        incident = _joint_incident(group) if len(group) > 1 else _with_fence_race(group[0])
        yield from ((item, incident) for item in group)


def _has_same_cause(group: Sequence[ExplainedAbsence], candidate: ExplainedAbsence) -> bool:
    """Returns whether `candidate` has the same cause as the absences in `group`."""
    first, case = group[0], candidate.case
    if first.cause.trigger is not candidate.cause.trigger or any(
        item.case.node == case.node for item in group
    ):
        return False
    if case.split and case.split is first.case.split:
        return True
    if candidate.cause.trigger is Trigger.SHUT_DOWN:
        rejoin = first.case.absence.rejoin
        near = (
            case.absence.marks[0].time - group[-1].case.absence.marks[0].time
            < JOINT_SHUTDOWN_WINDOW
        )
        return near and not (rejoin and rejoin.time < case.absence.marks[0].time)
    # Nodes that went down together had no time to miss each other.
    return (
        candidate.cause.trigger is Trigger.WENT_SILENT
        and not (case.split or first.case.split)
        # Each node was down from its last line to its restart, and these periods overlap.
        and max(first.cause.start, candidate.cause.start) <= min(first.case.log_end, case.log_end)
    )


def _joint_incident(group: Sequence[ExplainedAbsence]) -> Incident:
    """Returns one incident for several absences with a common cause."""
    incidents = [item.incident for item in group]
    names = format_nodes(sorted(item.case.node for item in group))
    trigger, first = incidents[0].trigger, group[0]
    fenced = tuple(node for incident in incidents for node in incident.fenced)
    unknown = tuple(
        dict.fromkeys(text for incident in incidents for text in incident.open_questions)
    )
    advice = tuple(dict.fromkeys(text for incident in incidents for text in incident.advice))
    steps = sorted(
        dict.fromkeys(step for incident in incidents for step in incident.steps),
        key=lambda step: step.time,
    )
    start, node = min(incident.start for incident in incidents), None
    if trigger is Trigger.CUT_OFF:
        cause, node = _describe_split(group, names)
        if len(group) == 2 and all(item.case.fencing.ordered_at for item in group):
            advice = ("give one node a head start in fencing, with pcmk_delay_base", *advice)
        if node is None and len(group) > 2:
            advice = ("check what the nodes share: a switch, a VLAN or a busy network", *advice)
    elif trigger is Trigger.SHUT_DOWN:
        cause, advice = f"the cluster was stopped on {names} in an orderly way", ()
        if command := next((step for step in steps if step.kind == "command"), None):
            cause, unknown = f"{cause}, after {command.text}", ()
    elif trigger is Trigger.WENT_SILENT:
        cause = f"{names} stopped at the same time, and their logs end without a reason"
        advice = ("check what these nodes share: power, a hypervisor or storage",)
        start = max(incident.start for incident in incidents)
    elif trigger is Trigger.UNKNOWN:
        cause = f"{names} dropped out of the cluster; these logs do not show why"
        # The scheduler's reason for each fencing was that the node "has not been seen".
        if all(item.case.fencing.reason_field("unseen") for item in group):
            cause = f"{names} were missing when the cluster started"
    else:
        cause = "; ".join(incident.cause for incident in incidents)
    if trigger in (Trigger.CUT_OFF, Trigger.WENT_SILENT, Trigger.UNKNOWN):
        cause += _describe_consequence(group, fenced) + failure_clause(first.case.fencing)
    return Incident(
        trigger=trigger,
        cause=cause,
        node=node,
        start=start,
        end=max(incident.end for incident in incidents),
        steps=tuple(steps),
        outages=tuple(outage for incident in incidents for outage in incident.outages),
        open_questions=unknown,
        logs_wanted_from=tuple(
            dict.fromkeys(wanted for incident in incidents for wanted in incident.logs_wanted_from)
        ),
        advice=advice,
        fenced=fenced,
        resources=tuple(resource for incident in incidents for resource in incident.resources),
        lost=tuple(node for incident in incidents for node in incident.lost),
        absent=tuple(node for incident in incidents for node in incident.absent),
    )


def _describe_split(group: Sequence[ExplainedAbsence], names: str) -> tuple[str, str | None]:
    """Returns the sentence for a network split, and the node on which it probably began, if known."""
    split, nodes = group[0].case.split, {item.case.node for item in group}
    views = [view for view in split.views if view.node in nodes] if split else []
    lost = {node for view in views for node in view.lost}
    if lost & nodes:
        text = f"{names} lost contact with each other over the network while they were running"
    else:
        text = f"{names} lost contact with {format_nodes(sorted(lost)) or 'the others'}"
    suspects = {item.cause.suspect for item in group if item.cause.suspect}
    if len(suspects) == 1:
        (suspect,) = suspects
        return f"{text}. The problem probably began when {suspect.text}", suspect.node
    return text, None


def _describe_consequence(group: Sequence[ExplainedAbsence], fenced: Sequence[str]) -> str:
    """Returns the end of the sentence for a common incident: what happened to quorum, and which nodes were
    fenced."""
    reset = [item.case.node for item in group if item.case.absence.first("watchdog-reset")]
    split = group[0].case.split
    text = "; quorum was lost" if split and all(view.quorum_loss for view in split.views) else ""
    if reset:
        return f"{text}; the watchdog reset {listed(reset)}"
    if fenced:
        return f"{text}; {listed(fenced)} {'was' if len(fenced) == 1 else 'were'} fenced"
    # Every node that logged the split was itself lost by another one, and not all of them lost quorum.
    if not text and split and {view.node for view in split.views} <= split.lost:
        if all(item.case.absence.first(*START_KINDS) for item in group):
            return "; all of them were then reset, so they probably fenced each other"
        # That a side kept quorum is known only from the lack of a message.
        if not group[0].case.events.has_all_lines:
            return ""
        if any(item.case.fencing.ordered_at for item in group):
            return "; both sides kept quorum and ordered fencing, but the logs show no success"
        return "; both sides kept quorum, and neither was fenced (split brain)"
    return text


def _with_fence_race(explained: ExplainedAbsence) -> Incident:
    """Returns the incident of an absence, reworded if the node lost a fence race.

    Two nodes that both keep quorum try to fence each other, and the healthy one may lose."""
    case, incident = explained.case, explained.incident
    view = case.split.view(case.node) if case.split else None
    if not view or view.quorum_loss or incident.trigger is not Trigger.CUT_OFF:
        return incident
    until = min(case.log_end, view.event.time + FENCING_WINDOW)
    kinds = ("decided", "fence-requested", "fence-delayed")
    attempts = case.events.find(*kinds, on=case.node, since=view.event.time, until=until)
    attempts = [attempt for attempt in attempts if attempt.get("target") in view.lost]
    if not attempts or not (incident.fenced or case.restart):
        return incident
    node, opponent = case.node, attempts[0].get("target")
    delay = next((attempt for attempt in attempts if attempt.kind == "fence-delayed"), None)
    text = f"tried to fence {opponent}" + (
        f", with a delay of {format_delay(delay)}" if delay else ""
    )
    steps = sorted((*incident.steps, (delay or attempts[0]).step(text)), key=lambda step: step.time)
    cause = (
        f"{node} was fenced because it lost the fence race against {opponent}: "
        "the nodes lost contact with each other over the network while both were running"
        if incident.fenced
        else f"{node} lost contact with {opponent} and probably lost the fence race: "
        f"it was reset while it tried to fence {opponent}"
    )
    if suspect := explained.cause.suspect:
        cause += f". The problem probably began when {suspect.text}"
    return incident._replace(cause=cause, steps=tuple(steps))
