"""Builds the timeline of a causal chain."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from hadoctor.diagnosis.history.merged_events import NodeEvent
from hadoctor.diagnosis.history.resources.chains import CausalChain
from hadoctor.diagnosis.history.resources.changes import LoggedChange, LoggedChangeKind
from hadoctor.diagnosis.history.resources.evidence import FailureEvidence
from hadoctor.diagnosis.history.resources.operations import LoggedOperation
from hadoctor.diagnosis.history.resources.outages import ServiceTimeline
from hadoctor.diagnosis.history.resources.phrases import (
    describe_failure,
    describe_plan,
    describe_success,
)
from hadoctor.diagnosis.history.resources.plans import SchedulerPlan
from hadoctor.facts.logs.denial_advice import describe_denial
from hadoctor.facts.logs.denials import parse_denial
from hadoctor.facts.logs.incidents import Step


def steps_of_chain(
    chain: CausalChain, services: ServiceTimeline, evidence: FailureEvidence
) -> list[Step]:
    """Returns the important steps of a chain, in order of time."""
    steps = [
        step
        for trigger in (chain.root, *chain.changes)
        if isinstance(trigger, LoggedChange)
        for step in _change_steps(trigger, began_chain=trigger is chain.root)
    ]
    for number, failed in enumerate(chain.failures):
        is_first_cause = not number and (failed is chain.root or not chain.losses)
        steps += _failure_steps(failed, evidence, decisive=is_first_cause or failed.task == "stop")
    if banned := find_threshold_ban(chain):
        limit = f" of {banned.get('threshold')}" if banned.get("threshold") else ""
        why = f"it reached its migration-threshold{limit}"
        if any(failure.task == "start" for failure in chain.failures):
            why = "its start failed"
        steps.append(
            banned.step(
                f"'{banned.get('resource')}' was banned from this node: {why}", banned.get("where")
            )
        )
    described = set()
    for plan in chain.plans:
        # Only plans that the DC logged are shown, and only if they were carried out or are the last one.
        # The recovery after a node loss is obvious without its plan.
        text = describe_plan(plan.actions, services.devices)
        worth_showing = any(
            action.interrupts_service for action in plan.actions
        ) and not _is_recovery_from_loss(chain, plan)
        if (
            plan.dc_announcement
            and text
            and worth_showing
            and text not in described
            and (plan.operations or plan is chain.plans[-1])
        ):
            described.add(text)
            steps.append(_plan_step(plan, plan.dc_announcement, text, decisive=chain.root is None))
    steps += _success_steps(chain, services)
    for loss in chain.losses:
        # If a failure led to the fencing, what corosync logged then is only an effect.
        since = (
            loss.fencing_ordered_at - 1
            if loss.fencing_ordered_at and isinstance(chain.root, LoggedOperation)
            else 0
        )
        steps += [step for step in loss.incident.steps if step.time >= since and step not in steps]
    return sorted(steps, key=lambda step: step.time)


def find_threshold_ban(chain: CausalChain) -> NodeEvent | None:
    """Returns the scheduler's first message that a failure in this chain has banned a resource from a
    node."""
    failed = {
        (failure.resource, failure.node) for failure in chain.failures if failure.task != "stop"
    }
    failed_stops = {
        (failure.resource, failure.node) for failure in chain.failures if failure.task == "stop"
    }
    for plan in chain.plans:
        for note in plan.notes:
            # For a clone, the line names the parent, whose name usually contains that of the primitive:
            # "db-clone" for "db".
            names = {action.resource for action in plan.actions if action.is_clone_instance}
            names = {name for name in names if name in note.get("resource")} | {
                note.get("resource")
            }
            # The scheduler logs a ban after a failed stop too, but that is left out here.
            if note.kind == "threshold" and {(name, note.get("where")) for name in names} & (
                failed - failed_stops
            ):
                return note
    return None


def _is_recovery_from_loss(chain: CausalChain, plan: SchedulerPlan) -> bool:
    """Returns whether a plan only recovers the resources of a lost node. If a failure or a change began the
    chain, a plan that also stopped something does more than that."""
    return any(
        action.source == loss.node for loss in chain.losses for action in plan.actions
    ) and not any(
        operation.task == "stop"
        for operation in plan.operations
        if isinstance(chain.root, LoggedOperation | LoggedChange)
    )


def _change_steps(change: LoggedChange, *, began_chain: bool) -> Iterator[Step]:
    """Yields the steps for a change and its command."""
    if change.command:
        yield change.command.step()
    # The steps of the node's loss already say that it rejoined.
    if not change.events or (change.kind is LoggedChangeKind.JOIN and not began_chain):
        return
    text = change.text
    if change.kind is LoggedChangeKind.CONFIGURATION:
        details = [
            change.tool and f"with {change.tool}",
            # The logged version is kept without its last number, which a change of the configuration resets
            # to 0.
            change.version and f"CIB {change.version}.0",
        ]
        text = (
            f"{'that command' if change.command and change.is_certain_cause else 'someone'} {text}"
        )
        text += f" ({', '.join(filter(None, details))})" if any(details) else ""
    # Quote the first three lines of the change, and the last one, which names the tool.
    lines = tuple(event.line for event in (*change.events[:-1][:3], change.events[-1]))
    yield Step(
        change.time, change.node or change.events[0].node, "change", text, lines, shows_cause=True
    )


def _failure_steps(
    operation: LoggedOperation, evidence: FailureEvidence, *, decisive: bool
) -> Iterator[Step]:
    """Yields the step for a failed operation, after those for what happened on its node just before."""
    yield from (clue.step for clue in evidence.preceding_events(operation))
    text, lines = describe_failure(operation, names_node=False), [operation.best_event.line]
    logged = operation.explaining_line
    if logged and logged.get("by_service"):
        denial = parse_denial(logged.get("logged"))
        said = describe_denial(denial) if denial else f'the service logged "{logged.get("logged")}"'
        by_hand = f"'{operation.resource}' was stopped outside the cluster"
        yield logged.step(by_hand if operation.stopped_by_hand else said, decisive=decisive)
    # 1000000 is Pacemaker's INFINITY, which is no real count.
    if operation.fail_count.isdigit() and 1 < int(operation.fail_count) < 1000000:
        text += f" (fail count {operation.fail_count})"
    reason = operation.reason if logged and logged.get("by_service") else operation.best_reason
    if reason:
        text += f'; the agent said "{reason}"'
    if logged and not logged.get("by_service"):
        lines.append(logged.line)
    elif operation.agent_messages and not logged:
        quoted = (message for message in operation.agent_messages if message.get("text") == reason)
        lines.append(next(quoted, operation.agent_messages[0]).line)
    yield Step(
        time=operation.end_time,
        node=operation.node,
        kind="failed",
        text=text,
        lines=tuple(lines),
        shows_cause=decisive,
    )


def _plan_step(plan: SchedulerPlan, calculated: NodeEvent, text: str, *, decisive: bool) -> Step:
    names = ", ".join(
        filter(None, (f"transition {calculated.get('number')}", calculated.get("file")))
    )
    lines = (
        *(action.scheduler_event.line for action in plan.actions[:8] if action.scheduler_event),
        calculated.line,
    )
    return Step(
        time=plan.time,
        node=calculated.node,
        kind="planned",
        text=f"planned to {text} ({names})",
        lines=lines,
        shows_cause=decisive,
    )


def _success_steps(chain: CausalChain, services: ServiceTimeline) -> Iterator[Step]:
    """Yields one step for each series of successful operations of one kind on one node. A stop is only
    shown if it was the last operation of its resource."""
    succeeded = [
        operation
        for operation in chain.operations
        if operation.succeeded and operation.resource not in services.devices
    ]
    last = {operation.resource: operation for operation in succeeded}
    # A series is keyed by task, node and plan. Without the DC's log there is no plan, and the time of the
    # next failure separates the series instead.
    series: dict[tuple[str, str, object], list[LoggedOperation]] = defaultdict(list)
    failures = iter(failure.end_time for failure in chain.failures)
    next_failure = next(failures, None)
    for operation in sorted(succeeded, key=lambda operation: operation.end_time):
        while next_failure and next_failure < operation.end_time:
            next_failure = next(failures, None)
        if operation.task != "migrate_to" and (
            operation.task not in ("stop", "demote") or last[operation.resource] is operation
        ):
            series[
                operation.task,
                operation.node,
                operation.plan_event.time if operation.plan_event else next_failure,
            ].append(operation)
    migrated = {operation.resource for operation in succeeded if operation.task == "migrate_from"}
    for (task, node, _), operations in series.items():
        names = list(
            dict.fromkeys(
                operation.resource
                for operation in operations
                if task != "stop" or operation.resource not in migrated
            )
        )
        if names:
            lines = tuple(operation.best_event.line for operation in operations[:8])
            yield Step(
                time=operations[-1].end_time,
                node=node,
                kind=task,
                text=describe_success(task, names),
                lines=lines,
                # The step is decisive if the chain has neither a trigger nor a plan to show.
                shows_cause=not chain.root and not operations[0].plan_event,
            )
