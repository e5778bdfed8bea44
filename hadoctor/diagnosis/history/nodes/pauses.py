"""Makes sure that every pause of corosync is in the steps and the advice of some incident.

The causes are decided before this. A pause that is added here is linked to its incident only by timing."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.history.merged_events import NodeEvent
from hadoctor.diagnosis.history.nodes.event_index import EventIndex
from hadoctor.diagnosis.history.nodes.near_misses import near_miss_incident
from hadoctor.diagnosis.history.nodes.splits import stated_seconds
from hadoctor.diagnosis.history.nodes.suspects import OVERLOAD_WINDOW, pause_advice
from hadoctor.diagnosis.history.phrases import format_duration
from hadoctor.facts.logs.incidents import Incident, Line, Step, Trigger


def with_all_pauses(index: EventIndex, incidents: Sequence[Incident]) -> list[Incident]:
    """Returns the incidents, with each pause that none of them quotes added to those near it. A pause that
    is near none becomes an incident of its own."""
    quoted = _quoted_lines(incidents)
    untold = [pause for pause in index.find("paused") if pause.line not in quoted]
    completed = [_with_advice(_with_steps(incident, untold)) for incident in incidents]
    quoted = _quoted_lines(completed)
    alone = [near_miss_incident(index, [pause]) for pause in untold if pause.line not in quoted]
    return completed + alone


def _quoted_lines(incidents: Sequence[Incident]) -> set[Line]:
    return {line for incident in incidents for step in incident.steps for line in step.lines}


def _is_near(pause: NodeEvent, incident: Incident) -> bool:
    # A pause is logged when it is over.
    began = pause.time - stated_seconds(pause)
    since = incident.start - OVERLOAD_WINDOW
    until = incident.end + OVERLOAD_WINDOW
    return since <= pause.time and began <= until


def _with_steps(incident: Incident, pauses: Sequence[NodeEvent]) -> Incident:
    """Returns the incident with a step for each node that has some of `pauses` near it."""
    by_node: dict[str, list[NodeEvent]] = {}
    for pause in pauses:
        if _is_near(pause, incident):
            by_node.setdefault(pause.node, []).append(pause)
    if not by_node:
        return incident
    steps = [*incident.steps, *map(_pause_step, by_node.values())]
    steps.sort(key=lambda step: step.time)
    return incident._replace(steps=tuple(steps), end=max(incident.end, steps[-1].time))


def _pause_step(pauses: Sequence[NodeEvent]) -> Step:
    """Returns one step for the pauses of a node, as an overloaded node can log hundreds."""
    longest = max(pauses, key=stated_seconds)
    text = f"corosync had stalled for {format_duration(stated_seconds(longest))}"
    if len(pauses) > 1:
        text += f" (the longest of {len(pauses)} stalls)"
    return longest.step(text)._replace(lines=tuple(pause.line for pause in pauses))


def _with_advice(incident: Incident) -> Incident:
    """Returns the incident with advice on each node whose pause is one of its steps."""
    nodes = {step.node for step in incident.steps if step.kind == "paused"}
    if incident.trigger is Trigger.STOOD_STILL and incident.advice:
        # The advice on the cause covers this node.
        nodes.discard(incident.node or "")
    for node in sorted(nodes):
        if pause_advice(node) not in incident.advice:
            incident = incident._replace(advice=(*incident.advice, pause_advice(node)))
        if incident.trigger is Trigger.UNKNOWN:
            question = f"whether the corosync stall on {node} played a part"
            incident = incident._replace(open_questions=(*incident.open_questions, question))
    return incident
