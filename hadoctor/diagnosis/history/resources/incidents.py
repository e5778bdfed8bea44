"""Turns each causal chain into an incident."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from hadoctor.diagnosis.history.nodes.losses import NodeLoss
from hadoctor.diagnosis.history.phrases import format_duration
from hadoctor.diagnosis.history.resources.advice import Adviser, standby_node
from hadoctor.diagnosis.history.resources.chains import CausalChain
from hadoctor.diagnosis.history.resources.changes import LONG_DELAY, LoggedChange, LoggedChangeKind
from hadoctor.diagnosis.history.resources.evidence import FailureEvidence
from hadoctor.diagnosis.history.resources.operations import LoggedOperation
from hadoctor.diagnosis.history.resources.outages import ServiceTimeline
from hadoctor.diagnosis.history.resources.phrases import (
    describe_change,
    describe_effect,
    describe_failure,
)
from hadoctor.diagnosis.history.resources.steps import find_threshold_ban, steps_of_chain
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.incidents import Incident, Outage, Trigger
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.phrase import listed, quoted

_MANUAL_CHANGES = (
    LoggedChangeKind.CONFIGURATION,
    LoggedChangeKind.COMMAND,
    LoggedChangeKind.CLEANUP,
)
_DEFAULT_EFFECT = "resources were to be stopped"
"""The effect to report if the logs show a plan, but not its result."""


@dataclass
class IncidentFormatter:
    """Turns a causal chain into an incident."""

    services: ServiceTimeline
    failure_evidence: FailureEvidence
    adviser: Adviser
    groups: dict[str, str]
    """The group or clone of each resource, where the logs name it."""
    nodes_with_logs: frozenset[str]
    logs_are_complete: bool
    """Whether the logs are complete, so that a failure that they do not show did not happen."""

    def to_incident(self, chain: CausalChain) -> Incident | None:
        """Returns the incident for a chain, or None if nothing failed and its plans had no effect."""
        root, effect = chain.root, describe_effect(chain, self.services)
        if not (chain.losses or chain.failures or effect):
            return None
        timeline = steps_of_chain(chain, self.services, self.failure_evidence)
        outages, unknown_outages = self.services.outages(chain)
        effect = effect and _downtime_clause(chain, outages) + effect
        if isinstance(root, NodeLoss):
            # Resources are expected to move after a fencing, so that is only mentioned if a later change
            # moved them again.
            moved = f"; {effect}" if effect and (chain.changes or not root.incident.fenced) else ""
            incident = root.incident._replace(
                cause=root.incident.cause + _later_failure_clause(chain) + moved
            )
        elif isinstance(root, LoggedOperation):
            incident = self._incident_of_failure(root, chain, effect)
        elif root:
            incident = _incident_of_change(root, chain, effect, self.logs_are_complete)
        else:
            incident = _unexplained_incident(chain, effect, self.logs_are_complete)
        if not isinstance(root, NodeLoss | LoggedOperation):
            incident = _with_later_failures(incident, chain)
        losses = [loss.incident for loss in chain.losses]
        unknown = [*incident.open_questions, *self.adviser.open_questions(chain)]
        if unknown_outages:
            unknown.append(f"the outage of {quoted(unknown_outages)}: the DC's log is missing")
        unfinished = any(plan.dc_announcement and not plan.finished_at for plan in chain.plans[-1:])
        if unfinished and any(outage.end is None for outage in outages):
            unknown.append("how it ended: the logs stop during the recovery")
        advice = [*self.adviser.advice(chain)]
        node_advice = [text for loss in losses for text in loss.advice]
        return incident._replace(
            end=max(
                incident.end, *(step.time for step in timeline), *(loss.end for loss in losses)
            ),
            steps=tuple(timeline),
            outages=(*incident.outages, *sorted(outages, key=lambda outage: outage.earliest_start)),
            open_questions=tuple(dict.fromkeys(unknown)),
            advice=tuple(
                dict.fromkeys(
                    node_advice + advice if isinstance(root, NodeLoss) else advice + node_advice
                )
            ),
            fenced=tuple(dict.fromkeys(node for loss in losses for node in loss.fenced)),
            lost=tuple(dict.fromkeys(node for loss in losses for node in loss.lost)),
            absent=tuple(dict.fromkeys(node for loss in losses for node in loss.absent)),
            resources=tuple(
                dict.fromkeys((*incident.resources, *self._affected_resources(chain, outages)))
            ),
        )

    def _incident_of_failure(
        self, first: LoggedOperation, chain: CausalChain, effect: str
    ) -> Incident:
        """Returns the incident, still without steps, for a chain that began with the failure `first`."""
        repeats = [
            failure
            for failure in chain.failures
            if (failure.resource, failure.task) == (first.resource, first.task)
        ]
        count_on_node = sum(failure.node == first.node for failure in repeats)
        other_nodes = dict.fromkeys(
            failure.node for failure in repeats if failure.node != first.node
        )
        nodes = {action.source for action in chain.actions} | {loss.node for loss in chain.losses}
        node, cause = first.node, _failure_with_reason(first)
        # The connection to a remote node is a resource with the name of that node.
        if first.resource in nodes:
            node, cause = (
                first.resource,
                f"the connection to the remote node {first.resource} failed",
            )
        cause += f" ({count_on_node} times)" if count_on_node > 1 else ""
        cause += f", and then on {listed(other_nodes)}" if other_nodes else ""
        # The input may only have the log of a node on which it failed later.
        if not first.best_reason and (
            later := next((op for op in repeats if op.best_reason), None)
        ):
            cause += f" ({later.node}: {quote_line(shorten_and_mask(later.best_reason))})"
        clues = [clue for clue in self.failure_evidence.preceding_events(first) if clue.cause_text]
        if clues:
            cause += f", probably because {clues[0].cause_text}"
        cause += _later_failure_clause(chain)
        banned = find_threshold_ban(chain)
        # By default one failed start bans a resource, although the scheduler's message blames
        # migration-threshold.
        if banned and not any(failure.task == "start" for failure in chain.failures):
            cause += f"; '{banned.get('resource')}' reached its migration-threshold"
            cause += f", so {effect}" if effect else ""
        elif effect and not chain.losses:
            cause += f"; {effect}"
        wanted = () if node in self.nodes_with_logs else (node,)
        time, suspect = first.end_time, clues[0].cause_text if clues else ""
        return Incident(
            trigger=Trigger.FAILURE,
            cause=cause,
            node=node,
            start=time,
            end=time,
            steps=(),
            logs_wanted_from=wanted,
            probable_reason=suspect,
        )

    def _affected_resources(self, chain: CausalChain, outages: list[Outage]) -> Iterator[str]:
        """Yields the resources of an incident: the failed ones, the others that were affected, and then
        their groups and clones."""
        root = chain.root
        touched = [operation.resource for operation in (*chain.failures, *chain.operations)]
        touched += [outage.resource for outage in outages]
        named = root.names if isinstance(root, LoggedChange) else frozenset()
        yield from (failure.resource for failure in chain.failures)
        services = (name for name in touched if name not in self.services.devices)
        yield from sorted(services, key=lambda name: name not in named)
        yield from (self.groups[name] for name in touched if name in self.groups)
        if isinstance(root, LoggedChange):
            yield from filter(None, (event.get("resource") for event in root.events))


def _downtime_clause(chain: CausalChain, outages: list[Outage]) -> str:
    """Returns the words to put before the effect of a chain in which starts failed and left a resource down
    for long. Otherwise the effect would read like an ordinary move."""
    failed_starts = {failure.resource for failure in chain.failures if failure.task == "start"}
    lengths = (
        outage.end - outage.latest_start
        for outage in outages
        if outage.end and outage.resource in failed_starts
    )
    longest = max(lengths, default=0.0)
    return f"after {format_duration(longest)} without service, " if longest > LONG_DELAY / 2 else ""


def _failure_with_reason(operation: LoggedOperation) -> str:
    text, reason = describe_failure(operation), operation.best_reason
    if operation.stopped_by_hand:
        return f"{text}: someone had stopped it outside the cluster, and it did not crash"
    return f"{text}: {quote_line(shorten_and_mask(reason))}" if reason else text


def _later_failure_clause(chain: CausalChain) -> str:
    """Returns the end of the incident's cause if a further operation failed or a node was fenced, or
    else an empty string."""
    root = chain.root
    task = root.task if isinstance(root, LoggedOperation) else ""
    # Leave out monitors and repeats of the first failure. Leave out demotions too: a primary that has died
    # cannot be demoted, which does no further harm.
    later = [
        failure for failure in chain.failures if failure.task not in ("monitor", "demote", task)
    ]
    worst = next(
        (failure for failure in later if failure.task == "stop"), later[0] if later else None
    )
    text = f". Then {_failure_with_reason(worst)}" if worst else ""
    fenced = [node for loss in chain.losses if loss is not root for node in loss.incident.fenced]
    if isinstance(root, NodeLoss):
        fenced = [node for node in fenced if node not in root.incident.fenced]
    if fenced:
        return f"{text}, so {listed(dict.fromkeys(fenced))} was fenced"
    ordered = [
        loss.node
        for loss in chain.losses
        if loss.fencing_ordered_at and not isinstance(root, NodeLoss)
    ]
    return text + (f", so the fencing of {ordered[0]} was ordered" if ordered else "")


def _with_later_failures(incident: Incident, chain: CausalChain) -> Incident:
    """Returns the incident of a change with the failures that followed. A failed stop replaces the cause,
    because it matters more than why the stop was planned."""
    stop = next((failure for failure in chain.failures if failure.task == "stop"), None)
    if not stop:
        return incident._replace(cause=incident.cause + _later_failure_clause(chain))
    cause = _failure_with_reason(stop)
    if any(stop.node in loss.incident.fenced for loss in chain.losses):
        cause = f"{stop.node} was fenced because {cause}"
    if isinstance(chain.root, LoggedChange):
        cause += f"; it was being stopped{_because_clause(chain.root)}"
    return incident._replace(trigger=Trigger.FAILURE, cause=cause, node=stop.node)


def _because_clause(change: LoggedChange) -> str:
    return f"{'' if change.is_certain_cause else ', probably'} because {describe_change(change)}"


def _incident_of_change(
    change: LoggedChange, chain: CausalChain, effect: str, logs_are_complete: bool
) -> Incident:
    """Returns the incident, still without steps, for a chain that began with a change."""
    standby = standby_node(change, chain)
    if standby and change.kind is LoggedChangeKind.CONFIGURATION:
        change = change._replace(text=f"put {standby} in standby")
    cause = (effect or _DEFAULT_EFFECT) + _because_clause(change)
    by_person = change.command or change.kind in _MANUAL_CHANGES or "standby" in change.names
    if logs_are_complete and by_person and not chain.failures:
        cause += "; nothing failed"
    start = change.command.time if change.command else change.time
    node = standby or (change.command.node if change.command else change.node)
    trigger = Trigger.COMMAND if by_person else Trigger.POLICY
    return Incident(
        trigger=trigger, cause=cause, node=node or None, start=start, end=start, steps=()
    )


def _unexplained_incident(chain: CausalChain, effect: str, logs_are_complete: bool) -> Incident:
    """Returns the incident for a chain without a known trigger. Only the scheduler's own messages can hint
    at the cause."""
    plan = chain.plans[0]
    effect = effect or _DEFAULT_EFFECT
    incident = Incident(
        trigger=Trigger.UNKNOWN, cause=effect, node=None, start=plan.time, end=plan.time, steps=()
    )
    disturbed = {action.resource: action for action in plan.actions if action.interrupts_service}
    notes = (note for later in chain.plans for note in later.notes)
    for note in (note for note in notes if note.get("resource") in disturbed):
        resource, node = note.get("resource"), note.get("where")
        if note.kind == "too-active":
            cause = f"{effect} because '{resource}' was found running on {note.get('count')} nodes"
            advice = (
                f"make sure that only the cluster starts '{resource}', and not systemd at boot",
            )
            return incident._replace(trigger=Trigger.FAILURE, cause=cause, advice=advice)
        # "recalled" is the scheduler's reminder of an earlier failure, whose own lines are not in these
        # logs.
        if note.kind == "recalled" and disturbed[resource].verb == "Recover":
            cause = f"'{resource}' failed on {node} ({note.get('task')}: {note.get('result')}); {effect}"
            return incident._replace(
                trigger=Trigger.FAILURE, cause=cause, node=node, logs_wanted_from=(node,)
            )
    for action in disturbed.values():
        if action.due_to == "resource definition change":
            cause = f"{effect} because someone changed the definition of '{action.resource}'"
            unknown = ("who changed what (pacemaker.log records changes to the CIB)",)
            return incident._replace(trigger=Trigger.COMMAND, cause=cause, open_questions=unknown)
        if action.due_to == "no quorum":
            return incident._replace(cause=f"{effect} because the cluster had no quorum")
    if plan.dc_announcement:
        dc = plan.dc_announcement.node
        where = f"pacemaker.log on {dc} shows whether someone changed the configuration"
        no_failure = "nothing failed, and " if logs_are_complete and not chain.failures else ""
        return incident._replace(
            cause=f"{effect}; {no_failure}these logs do not show who or what requested it",
            open_questions=(f"why Pacemaker did this: {where}",),
        )
    return incident._replace(
        cause=f"{effect}; these logs do not show why",
        open_questions=("why Pacemaker did this: the reason is in the DC's log",),
    )
