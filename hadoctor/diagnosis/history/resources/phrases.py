"""Describes failures, changes, plans and their effects in words."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Sequence

from hadoctor.diagnosis.history.resources.chains import CausalChain
from hadoctor.diagnosis.history.resources.changes import LoggedChange, LoggedChangeKind
from hadoctor.diagnosis.history.resources.operations import NOT_RUNNING, TIMED_OUT, LoggedOperation
from hadoctor.diagnosis.history.resources.outages import ServiceTimeline
from hadoctor.diagnosis.history.resources.plans import SchedulerAction
from hadoctor.phrase import listed, quoted

_GENERIC_FAILURES = ("failed", "error", "unknown error", "error occurred")
_TASK_NOUNS = {
    "promote": "promotion",
    "demote": "demotion",
    "migrate_to": "live migration",
    "migrate_from": "live migration",
}
_START_VERBS = {"start": "started", "promote": "promoted", "migrate_from": "migrated"}
_PLAIN_VERBS = {"Recover": "Restart", "Re-promote": "Restart"}
"""The verbs of the scheduler that are reported as a restart."""


def describe_failure(operation: LoggedOperation, *, names_node: bool = True) -> str:
    """Returns a failure in words: `the monitor of 'db' on node2 timed out after 30 s`."""
    place = f" on {operation.node}" if names_node else ""
    if operation.task == "monitor" and operation.failure_text == NOT_RUNNING:
        return f"'{operation.resource}' was found not running{place}"
    subject = (
        f"the {_TASK_NOUNS.get(operation.task, operation.task)} of '{operation.resource}'{place}"
    )
    if operation.failure_text == TIMED_OUT:
        return f"{subject} timed out" + (
            f" after {operation.timeout:g} s" if operation.timeout else ""
        )
    return f"{subject} failed" + (
        "" if operation.failure_text in _GENERIC_FAILURES else f" ({operation.failure_text})"
    )


def describe_change(change: LoggedChange) -> str:
    """Returns a change as a clause that can follow "because"."""
    if change.command:
        return f"{change.command.user} ran `{change.command.text}` on {change.command.node}"
    if change.kind is not LoggedChangeKind.CONFIGURATION:
        return change.text
    return f"someone {change.text}" + (
        f" (with {change.tool} on {change.node})" if change.tool else ""
    )


def describe_effect(chain: CausalChain, services: ServiceTimeline) -> str:
    """Returns the effect of a chain in words: `'vip' and 'db' moved from node1 to node2`. The result is
    empty if the logs show no effect."""
    succeeded: dict[str, list[LoggedOperation]] = defaultdict(list)
    planned: dict[str, list[SchedulerAction]] = defaultdict(list)
    for operation in chain.operations:
        succeeded[operation.resource] += [operation] if operation.succeeded else []
    for action in chain.actions:
        # Re-insert the resource so that the dictionary ends up in the order of the last plan, which lists
        # the members of a group in their order.
        planned[action.resource] = planned.pop(action.resource, [])
        planned[action.resource].append(action)
    by_result: dict[tuple[str, str], list[str]] = defaultdict(list)
    for name, actions in planned.items():
        is_lost_instance = name in services.clones and bool(chain.losses)
        result = _promotion_phrase(actions, succeeded[name]) or (
            not is_lost_instance and _result_phrase(chain, actions, succeeded[name])
        )
        if result and name not in services.devices:
            by_result[result].append(name)
    failed = {failure.resource for failure in chain.failures}
    # Each result is a verb and a place. Only two are reported: those of failed resources first, then
    # promotions.
    ranked = sorted(
        by_result,
        key=lambda result: (not failed & {*by_result[result]}, result[0] != "was promoted"),
    )
    return ", and ".join(
        f"{quoted(names)} {verb.replace('was', 'were') if names[1:] else verb} {place}"
        for verb, place in ranked[:2]
        if (names := by_result[verb, place])
    )


def _promotion_phrase(
    actions: Sequence[SchedulerAction], succeeded: Sequence[LoggedOperation]
) -> tuple[str, str] | None:
    """Returns the verb and the rest of the sentence for a resource that was promoted, or else None."""
    before = next((action.source for action in actions if action.is_primary), "")
    after = next(
        (operation.node for operation in reversed(succeeded) if operation.task == "promote"), ""
    )
    instead = " again" if before == after else f" instead of {before}" if before else ""
    return ("was promoted", f"on {after}{instead}") if after else None


def _result_phrase(
    chain: CausalChain, actions: Sequence[SchedulerAction], succeeded: Sequence[LoggedOperation]
) -> tuple[str, str] | None:
    """Returns the verb and the rest of the sentence for what happened to a resource, or None if nothing
    did."""
    source = next((action.source for action in actions if action.source), "")
    starts = [operation for operation in succeeded if operation.task in _START_VERBS]
    stops = [operation for operation in succeeded if operation.task in ("stop", "demote")]
    moves = [start for start in starts if start.node != source]
    # A resource that was told to stop is reported as stopped even if it starts again, as that start has a
    # reason of its own.
    root = chain.root
    requested = root is None or (isinstance(root, LoggedChange) and "restart" not in root.words)
    intended = requested and actions[0].scheduler_event and actions[0].verb == "Stop"
    # Every start failed, and the scheduler's own line shows the last action. So the resource is not running
    # on a node whose log is missing.
    if (
        not starts
        and actions[-1].scheduler_event
        and any(failure.task == "start" for failure in chain.failures)
    ):
        return ("stayed", "stopped") if stops else None
    if stops and (
        intended
        or not starts
        or (succeeded[-1].task, succeeded[-1].node) == ("stop", starts[-1].node)
    ):
        return "was stopped" if stops[-1].task == "stop" else "was demoted", _on_nodes(stops)
    if not starts:
        return None
    if not source:
        return "started", _on_nodes(starts[-1:])
    if not moves or actions[0].is_clone_instance:
        return "was restarted", _on_nodes(starts)
    verb = "migrated live" if moves[-1].task == "migrate_from" else "moved"
    return (
        verb,
        f"from {source} to {moves[-1].node}{'' if starts[-1] is moves[-1] else ' and back'}",
    )


def _on_nodes(operations: Sequence[LoggedOperation]) -> str:
    return f"on {listed(dict.fromkeys(operation.node for operation in operations))}"


def describe_plan(actions: Sequence[SchedulerAction], devices: Container[str]) -> str:
    """Returns the actions of a plan in words: `move 'vip' and 'db' to node2`."""
    by_action: dict[tuple[str, str], list[str]] = defaultdict(list)
    dependents = []
    for action in actions:
        moves = action.source and action.target and action.source != action.target
        verb = (
            "Move"
            if moves and action.verb == "Recover"
            else _PLAIN_VERBS.get(action.verb, action.verb)
        )
        if action.verb == "Restart" and action.due_to.startswith("required"):
            dependents.append(action.resource)
        elif action.resource not in devices and not action.blocked:
            place = f"to {action.target}" if moves else f"on {action.target or action.source}"
            by_action[verb.lower(), place].append(action.resource)
    text = listed(
        (f"{verb} {quoted(names)} {place}" for (verb, place), names in by_action.items()), 3
    )
    if dependents and text:
        depend = "depend" if dependents[1:] else "depends"
        return f"{text}, and also {quoted(dependents)}, which {depend} on it"
    return text or (f"restart {quoted(dependents)}" if dependents else "")


def describe_success(task: str, resources: Sequence[str]) -> str:
    """Returns successful operations in words: `started 'vip' and 'db'`."""
    if task == "migrate_from":
        return f"took over {quoted(resources)} by live migration"
    verb = {"stop": "stopped", "demote": "demoted", **_START_VERBS}[task]
    return f"{verb} {quoted(resources, 4)}"
