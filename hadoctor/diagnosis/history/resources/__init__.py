"""Explains why resources failed, stopped or moved, and describes that as incidents with advice.

* `operations` reads which operations the nodes ran, and `plans` what the scheduler planned.
* `changes` reads the changes that make the scheduler move healthy resources, and `change_index` finds the
  one behind a plan.
* `chains` links all these with the losses of nodes, and `incidents` turns each chain into an incident.
* `evidence` finds what was logged just before a failure, and `outages` how long services were down.
* `steps` builds the timeline of a chain, `phrases` words its summary, and `advice` says what to do.

The kinds of events, such as "too-active", are defined in facts/logs/messages/pacemaker.txt."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from hadoctor.command import Command, sh
from hadoctor.diagnosis.history.nodes import NodeLoss
from hadoctor.diagnosis.history.nodes.splits import format_duration
from hadoctor.diagnosis.history.resources.chains import CausalChain
from hadoctor.diagnosis.history.resources.changes import (
    LONG_DELAY,
    ChangeIndex,
    LoggedChange,
    LoggedChangeKind,
    moved_resource,
)
from hadoctor.diagnosis.history.resources.evidence import (
    FailureEvidence,
    ServiceTimeline,
    may_have_hung,
)
from hadoctor.diagnosis.history.resources.operations import NOT_RUNNING, TIMED_OUT, LoggedOperation
from hadoctor.diagnosis.history.resources.steps import (
    describe_change,
    describe_effect,
    describe_failure,
    find_threshold_ban,
    steps_of_chain,
)
from hadoctor.facts.logs.catalogue import explain_message
from hadoctor.facts.logs.events import quote_line, shorten_and_mask
from hadoctor.facts.logs.failures import advice_for_service_error
from hadoctor.facts.logs.incidents import Incident, Outage, Trigger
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
            unknown.append(f"the outage of {quoted(unknown_outages)}: the log of the DC is missing")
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
            Trigger.FAILURE,
            cause,
            node,
            time,
            time,
            (),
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
    """Returns the end of the incident's sentence if a further operation failed or a node was fenced, or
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
    text = f"; then {_failure_with_reason(worst)}" if worst else ""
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
        change = change._replace(text=f"put {standby} on standby")
    cause = (effect or _DEFAULT_EFFECT) + _because_clause(change)
    by_person = change.command or change.kind in _MANUAL_CHANGES or "standby" in change.names
    if logs_are_complete and by_person and not chain.failures:
        cause += "; nothing failed"
    start = change.command.time if change.command else change.time
    node = standby or (change.command.node if change.command else change.node)
    trigger = Trigger.COMMAND if by_person else Trigger.POLICY
    return Incident(trigger, cause, node or None, start, start, ())


def _unexplained_incident(chain: CausalChain, effect: str, logs_are_complete: bool) -> Incident:
    """Returns the incident for a chain without a known trigger. Only the scheduler's own messages can hint
    at the cause."""
    plan = chain.plans[0]
    effect = effect or _DEFAULT_EFFECT
    incident = Incident(Trigger.UNKNOWN, effect, None, plan.time, plan.time, ())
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
            unknown = ("who changed what; pacemaker.log has the changes to the CIB",)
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
        open_questions=("why Pacemaker did this: the reason is in the log of the DC",),
    )


_STICKINESS_ADVICE = (
    "to keep resources where they are, set resource-stickiness above their location scores"
)
_ADVICE_BY_CHANGE_KIND = {
    LoggedChangeKind.JOIN: _STICKINESS_ADVICE,
    LoggedChangeKind.EXPIRED: _STICKINESS_ADVICE,
    LoggedChangeKind.CLEANUP: _STICKINESS_ADVICE,
    LoggedChangeKind.TIMER: "look for rules with dates, moves with a lifetime, and failure-timeout",
    LoggedChangeKind.TICKET: "read the log of booth, or find out who ran crm_ticket",
}


def standby_node(change: LoggedChange, chain: CausalChain) -> str:
    """Returns the node that the change put on standby, or an empty string."""
    return next(
        (action.source for action in chain.actions if action.source and change.begins_standby), ""
    )


@dataclass
class Adviser:
    """Says what to do after an incident, and what its logs cannot show."""

    changes: ChangeIndex
    failure_evidence: FailureEvidence
    shell: str
    """`pcs` or `crm`, if the logs show which one people use."""

    def advice(self, chain: CausalChain) -> Iterator[str]:
        """Yields the advice for a chain: on its first three distinct failures, on the fail counts, and on
        its changes."""
        latest_failures = {
            (failure.resource, failure.node, failure.task): failure for failure in chain.failures
        }
        for failure in list(latest_failures.values())[:3]:
            yield from self._advice_on_failure(failure)
        yield from self._advice_on_fail_counts(chain)
        for change in (chain.root, *chain.changes):
            # A change that preceded the chain's first failure has only let the resource start.
            if isinstance(change, LoggedChange) and not (
                isinstance(chain.root, LoggedOperation) and change.time <= chain.root.time
            ):
                yield from self._advice_on_change(change, chain)

    def open_questions(self, chain: CausalChain) -> Iterator[str]:
        """Yields what the logs cannot show about the trigger of a chain."""
        root = chain.root
        if isinstance(root, LoggedOperation):
            agent_message = (
                root.reason or root.explaining_line or self.failure_evidence.agent_error(root)
            )
            if any(clue.cause_text for clue in self.failure_evidence.preceding_events(root)):
                yield "only the timing links the failure to what happened just before it"
            elif root.stopped_by_hand:
                yield f"who stopped '{root.resource}': no sudo line matches it"
            # The service itself has logged why it failed, so no question is open.
            elif root.explaining_line and root.explaining_line.get("by_service"):
                pass
            elif root.failure_text == TIMED_OUT:
                yield f"why '{root.resource}' did not answer"
            elif root.failure_text == NOT_RUNNING:
                yield f"why '{root.resource}' was gone: it may have crashed, or someone stopped or removed it"
            elif not agent_message:
                yield f"why '{root.resource}' failed: these logs have no message from its agent"
            if root.task == "monitor" and (not root.interval or may_have_hung(root)):
                setting = "timeout" if root.interval else "interval"
                yield f"the {setting} of the monitor; the outage assumes at most {LONG_DELAY:g} s"
        elif isinstance(root, LoggedChange) and root.kind is LoggedChangeKind.COMMAND:
            yield "what the command changed; only pacemaker.log has the changes to the CIB"
        elif (
            isinstance(root, LoggedChange)
            and root.kind is LoggedChangeKind.CONFIGURATION
            and not root.command
        ):
            remark = "; pcs and crm also appear as cibadmin" if root.tool == "cibadmin" else ""
            yield f"who made the change: no sudo line matches it{remark}"

    def _advice_on_failure(self, failure: LoggedOperation) -> Iterator[str]:
        agent_message = self.failure_evidence.agent_error(failure)
        logged = failure.explaining_line
        service_error = logged.get("logged") if logged and logged.get("by_service") else ""
        said = (
            failure.reason,
            logged and logged.get("logged"),
            agent_message and agent_message.get("text"),
        )
        texts = [service_error] if service_error else filter(None, said)
        explanation = next(
            filter(None, (explain_message(text, failure.resource, failure.node) for text in texts)),
            None,
        )
        if explanation and explanation.next_step:
            yield advice_for_service_error(service_error, "", failure.node, explanation.next_step)
        elif any(
            clue.step.kind == "oom-kill" for clue in self.failure_evidence.preceding_events(failure)
        ):
            yield f"find out what used the memory of {failure.node}: journalctl -k | grep -A 40 oom-killer"
        elif failure.stopped_by_hand or any(
            clue.by_person for clue in self.failure_evidence.preceding_events(failure)
        ):
            yield f"put '{failure.resource}' into maintenance before you stop or change it by hand"
        elif logged and service_error:
            # "ending" is how the service's process ended: "stopped", "crashed", or empty if unknown.
            yield advice_for_service_error(service_error, logged.get("ending"), failure.node)
        elif failure.failure_text == TIMED_OUT and failure.task != "monitor":
            limit = f" (now {failure.timeout:g} s)" if failure.timeout else ""
            warning = "; a failed stop gets the node fenced" if failure.task == "stop" else ""
            yield f"if '{failure.resource}' was only slow, raise its {failure.task} timeout{limit}{warning}"
        elif failure.failure_text == TIMED_OUT:
            yield (
                f"find out why '{failure.resource}' hung: "
                f"check its log, and load and storage on {failure.node}"
            )
        else:
            yield (
                f"find out why '{failure.resource}' failed: "
                f"read its own log and the system log of {failure.node}"
            )

    def _advice_on_fail_counts(self, chain: CausalChain) -> Iterator[str]:
        banned = find_threshold_ban(chain)
        # A node that leaves loses its fail counts, so those need no cleanup.
        lost_nodes = {loss.node for loss in chain.losses}
        latest_failures = {
            (failure.resource, failure.node): failure
            for failure in chain.failures
            if failure.node not in lost_nodes
        }
        for (resource, node), failure in list(latest_failures.items())[:3]:
            if self.changes.was_undone(resource, node, after=failure.end_time):
                continue
            cleanup = self._cleanup_command(resource, node)
            if failure.task == "stop":
                yield f"without fencing, '{resource}' is blocked: stop it by hand, then run: {cleanup}"
            elif (banned and banned.get("where") == node) or failure.fail_count == "INFINITY":
                yield f"'{resource}' stays banned from {node} unless it has a failure-timeout; run: {cleanup}"
            else:
                yield f"then reset the fail count: {cleanup}"

    def _advice_on_change(self, change: LoggedChange, chain: CausalChain) -> Iterator[str]:
        words = change.words
        # The resource is the word after the verb, as in `pcs resource move db`.
        moved = [after for word, after in pairwise(words) if word in ("move", "ban", "migrate")]
        if change.constraints:
            for name in change.constraints:
                if not self.changes.was_undone(name, after=change.time):
                    clear = self._clear_command(moved_resource(name))
                    yield f"the constraint '{name}' is still in place; to remove it: {clear}"
        elif moved:
            yield (
                "a move or ban can leave a constraint behind; "
                f"to remove it: {self._clear_command(moved[0])}"
            )
        elif any(action.due_to == "resource definition change" for action in chain.actions):
            yield "preview changes of parameters with hadoctor plan, and make them in a maintenance window"
        elif node := standby_node(change, chain):
            yield f"if {node} is still on standby, bring it back with: {self._online_command(node)}"
        elif "standby" in change.names or {"unstandby", "online"} & set(words):
            yield _STICKINESS_ADVICE
        elif "target-role" in change.names or {"disable", "stop"} & set(words):
            starts = any(operation.task == "start" for operation in chain.operations)
            if not (starts or self.changes.undoing_change(change)):
                yield "if it should run again, remove its target-role=Stopped"
        elif change.kind is LoggedChangeKind.ATTRIBUTE:
            # The only name in such a change is that of the attribute.
            yield f"find out why {min(change.names)} changed on {change.node}: read the log of its agent"
        elif change.kind in _ADVICE_BY_CHANGE_KIND:
            yield _ADVICE_BY_CHANGE_KIND[change.kind]

    def _cleanup_command(self, resource: str, node: str) -> Command:
        if self.shell == "pcs":
            return sh("pcs resource cleanup {} node={}", resource, node)
        if self.shell == "crm":
            return sh("crm resource cleanup {} {}", resource, node)
        return sh("crm_resource --cleanup --resource={} --node={}", resource, node)

    def _clear_command(self, resource: str) -> Command:
        if self.shell:
            return sh("{} resource clear {}", self.shell, resource)
        return sh("crm_resource --clear --resource={}", resource)

    def _online_command(self, node: str) -> Command:
        if self.shell == "pcs":
            return sh("pcs node unstandby {}", node)
        if self.shell == "crm":
            return sh("crm node online {}", node)
        return sh("crm_standby --delete --node={}", node)
