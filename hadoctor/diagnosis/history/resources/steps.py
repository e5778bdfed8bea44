"""The few steps that tell a chain."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Iterator, Sequence

from hadoctor.diagnosis.history.incident import Seen, Step
from hadoctor.diagnosis.history.resources.chains import Chain
from hadoctor.diagnosis.history.resources.changes import Change, Sort
from hadoctor.diagnosis.history.resources.evidence import Services, Witnesses
from hadoctor.diagnosis.history.resources.operations import (
    NOT_RUNNING,
    TIMED_OUT,
    Action,
    Operation,
    Plan,
)
from hadoctor.phrase import listed, quoted


def steps_of_chain(chain: Chain, services: Services, witnesses: Witnesses) -> list[Step]:
    """In order of time."""
    found = [
        step
        for one in (chain.root, *chain.changes)
        if isinstance(one, Change)
        for step in _changed(one, first=one is chain.root)
    ]
    for number, one in enumerate(chain.failures):
        first = not number and (one is chain.root or not chain.losses)
        found += _failed(one, witnesses, decisive=first or one.task == "stop")
    if banned := threshold(chain):
        limit = f" of {banned.get('threshold')}" if banned.get("threshold") else ""
        why = f"it reached its migration-threshold{limit}"
        if any(failure.task == "start" for failure in chain.failures):
            why = "its start failed"
        found.append(
            banned.step(f"'{banned.get('resource')}' is banned here: {why}", banned.get("where"))
        )
    told = set()
    for plan in chain.plans:
        # Only plans that were carried out count, and a lost node needs no plan to be understood.
        text = plan_wording(plan.actions, services.devices)
        wanted = any(action.disturbs for action in plan.actions) and not _after_loss(chain, plan)
        if (
            plan.seen
            and text
            and wanted
            and text not in told
            and (plan.operations or plan is chain.plans[-1])
        ):
            told.add(text)
            found.append(_planned(plan, plan.seen, text, decisive=chain.root is None))
    found += _outcomes(chain, services)
    for loss in chain.losses:
        # If a failure led to the fencing, what corosync logged then is only an effect.
        since = loss.ordered - 1 if loss.ordered and isinstance(chain.root, Operation) else 0
        found += [step for step in loss.incident.steps if step.time >= since and step not in found]
    return sorted(found, key=lambda one: one.time)


def threshold(chain: Chain) -> Seen | None:
    """The scheduler's first line about a ban that a failure in this chain has caused."""
    failed = {
        (failure.resource, failure.node) for failure in chain.failures if failure.task != "stop"
    }
    stuck = {
        (failure.resource, failure.node) for failure in chain.failures if failure.task == "stop"
    }
    for plan in chain.plans:
        for note in plan.notes:
            # For a clone, the line names the parent.
            names = {action.resource for action in plan.actions if action.clone}
            names = {name for name in names if name in note.get("resource")} | {
                note.get("resource")
            }
            if note.kind == "threshold" and {(name, note.get("where")) for name in names} & (
                failed - stuck
            ):
                return note
    return None


def _after_loss(chain: Chain, plan: Plan) -> bool:
    return any(
        action.source == loss.node for loss in chain.losses for action in plan.actions
    ) and not any(
        operation.task == "stop"
        for operation in plan.operations
        if isinstance(chain.root, Operation | Change)
    )


def _changed(change: Change, *, first: bool) -> Iterator[Step]:
    if change.command:
        yield change.command.step()
    # The steps of a loss tell that the node rejoined.
    if not change.seen or (change.sort is Sort.JOIN and not first):
        return
    text = change.text
    if change.sort is Sort.CONFIGURATION:
        details = [
            change.tool and f"with {change.tool}",
            change.version and f"CIB {change.version}.0",
        ]
        text = f"{'that command' if change.command and change.sure else 'someone'} {text}"
        text += f" ({', '.join(filter(None, details))})" if any(details) else ""
    lines = tuple(one.line for one in (*change.seen[:-1][:3], change.seen[-1]))
    yield Step(
        change.time, change.node or change.seen[0].node, "change", text, lines, decisive=True
    )


def _failed(one: Operation, witnesses: Witnesses, *, decisive: bool) -> Iterator[Step]:
    yield from (testimony.step for testimony in witnesses.of_host(one))
    text, lines = failure(one, where=False), [one.evidence.line]
    said = witnesses.of_agent(one)
    if one.count.isdigit() and 1 < int(one.count) < 1000000:
        text += f" (fail count {one.count})"
    # How the agent noticed that a process was gone explains nothing.
    if reason := one.reason or (said and one.failure != NOT_RUNNING and said.get("text")):
        text += f'; the agent said "{reason}"'
    if said:
        lines.append(said.line)
    yield Step(one.done, one.node, "failed", text, tuple(lines), decisive)


def _planned(plan: Plan, calculated: Seen, text: str, *, decisive: bool) -> Step:
    names = ", ".join(
        filter(None, (f"transition {calculated.get('number')}", calculated.get("file")))
    )
    lines = (*(action.seen.line for action in plan.actions[:8] if action.seen), calculated.line)
    return Step(
        plan.time, calculated.node, "planned", f"planned to {text} ({names})", lines, decisive
    )


def _outcomes(chain: Chain, services: Services) -> Iterator[Step]:
    """One step for what a node did in a row. Stops are told only if nothing followed them."""
    done = [
        operation
        for operation in chain.operations
        if operation.succeeded and operation.resource not in services.devices
    ]
    last = {one.resource: one for one in done}
    rows: dict[tuple[str, str, object], list[Operation]] = defaultdict(list)
    failures = iter(failure.done for failure in chain.failures)
    next_failure = next(failures, None)
    for one in sorted(done, key=lambda one: one.done):
        while next_failure and next_failure < one.done:
            next_failure = next(failures, None)
        if one.task != "migrate_to" and (
            one.task not in ("stop", "demote") or last[one.resource] is one
        ):
            rows[one.task, one.node, one.plan.time if one.plan else next_failure].append(one)
    migrated = {one.resource for one in done if one.task == "migrate_from"}
    for (task, node, _), row in rows.items():
        names = list(
            dict.fromkeys(o.resource for o in row if task != "stop" or o.resource not in migrated)
        )
        if names:
            lines = tuple(one.evidence.line for one in row[:8])
            yield Step(
                row[-1].done,
                node,
                task,
                outcome(task, names),
                lines,
                not chain.root and not row[0].plan,
            )


# Failures, changes and their effects in words.

_VAGUE = ("failed", "error", "unknown error", "error occurred")
_TASKS = {
    "promote": "promotion",
    "demote": "demotion",
    "migrate_to": "live migration",
    "migrate_from": "live migration",
}
_ARRIVALS = {"start": "started", "promote": "promoted", "migrate_from": "migrated"}
_PLANNED = {"Recover": "Restart", "Re-promote": "Restart"}


def failure(one: Operation, *, where: bool = True) -> str:
    """`the monitor of 'db' on node2 timed out after 30 s`"""
    place = f" on {one.node}" if where else ""
    if one.task == "monitor" and one.failure == NOT_RUNNING:
        return f"'{one.resource}' was found not running{place}"
    subject = f"the {_TASKS.get(one.task, one.task)} of '{one.resource}'{place}"
    if one.failure == TIMED_OUT:
        return f"{subject} timed out" + (f" after {one.timeout:g} s" if one.timeout else "")
    return f"{subject} failed" + ("" if one.failure in _VAGUE else f" ({one.failure})")


def change(one: Change) -> str:
    """Follows "because"."""
    if one.command:
        return f"{one.command.user} ran `{one.command.text}` on {one.command.node}"
    if one.sort is not Sort.CONFIGURATION:
        return one.text
    return f"someone {one.text}" + (f" (with {one.tool} on {one.node})" if one.tool else "")


def effect(chain: Chain, services: Services) -> str:
    """`'vip' and 'db' moved from node1 to node2`; empty if the logs show none."""
    done: dict[str, list[Operation]] = defaultdict(list)
    planned: dict[str, list[Action]] = defaultdict(list)
    for operation in chain.operations:
        done[operation.resource] += [operation] if operation.succeeded else []
    for action in chain.actions:
        # The last plan lists a group in its order.
        planned[action.resource] = planned.pop(action.resource, [])
        planned[action.resource].append(action)
    alike: dict[tuple[str, str], list[str]] = defaultdict(list)
    for name, actions in planned.items():
        lost = name in services.clones and bool(chain.losses)
        fate = _promotion(actions, done[name]) or (not lost and _fate(chain, actions, done[name]))
        if fate and name not in services.devices:
            alike[fate].append(name)
    failed = {failure.resource for failure in chain.failures}
    first = sorted(alike, key=lambda one: (not failed & {*alike[one]}, one[0] != "was promoted"))
    return ", and ".join(
        f"{quoted(names)} {verb.replace('was', 'were') if names[1:] else verb} {rest}"
        for verb, rest in first[:2]
        if (names := alike[verb, rest])
    )


def _promotion(actions: Sequence[Action], done: Sequence[Operation]) -> tuple[str, str] | None:
    before = next((action.source for action in actions if action.primary), "")
    after = next((one.node for one in reversed(done) if one.task == "promote"), "")
    instead = " again" if before == after else f" instead of {before}" if before else ""
    return ("was promoted", f"on {after}{instead}") if after else None


def _fate(
    chain: Chain, actions: Sequence[Action], done: Sequence[Operation]
) -> tuple[str, str] | None:
    """A verb, and the rest of the sentence."""
    source = next((action.source for action in actions if action.source), "")
    arrivals = [one for one in done if one.task in _ARRIVALS]
    ends = [one for one in done if one.task in ("stop", "demote")]
    away = [arrival for arrival in arrivals if arrival.node != source]
    # The start that follows an intended stop has a reason of its own.
    root = chain.root
    asked = root is None or (isinstance(root, Change) and "restart" not in root.words)
    intended = asked and actions[0].seen and actions[0].verb == "Stop"
    if (
        not arrivals
        and actions[-1].seen
        and any(failure.task == "start" for failure in chain.failures)
    ):
        return ("stayed", "stopped") if ends else None
    if ends and (
        intended or not arrivals or (done[-1].task, done[-1].node) == ("stop", arrivals[-1].node)
    ):
        return "was stopped" if ends[-1].task == "stop" else "was demoted", _on(ends)
    if not arrivals:
        return None
    if not source:
        return "started", _on(arrivals[-1:])
    if not away or actions[0].clone:
        return "was restarted", _on(arrivals)
    verb = "migrated live" if away[-1].task == "migrate_from" else "moved"
    return (
        verb,
        f"from {source} to {away[-1].node}{'' if arrivals[-1] is away[-1] else ' and back'}",
    )


def _on(operations: Sequence[Operation]) -> str:
    return f"on {listed(dict.fromkeys(operation.node for operation in operations))}"


def plan_wording(actions: Sequence[Action], devices: Container[str]) -> str:
    """`move 'vip' and 'db' to node2`"""
    alike: dict[tuple[str, str], list[str]] = defaultdict(list)
    following = []
    for action in actions:
        moves = action.source and action.target and action.source != action.target
        verb = (
            "Move" if moves and action.verb == "Recover" else _PLANNED.get(action.verb, action.verb)
        )
        if action.verb == "Restart" and action.due_to.startswith("required"):
            following.append(action.resource)
        elif action.resource not in devices and not action.blocked:
            place = f"to {action.target}" if moves else f"on {action.target or action.source}"
            alike[verb.lower(), place].append(action.resource)
    text = listed((f"{verb} {quoted(names)} {place}" for (verb, place), names in alike.items()), 3)
    if following and text:
        follow = "follow" if following[1:] else "follows"
        return f"{text}, and with it {quoted(following)}, which {follow} it"
    return text or (f"restart {quoted(following)}" if following else "")


def outcome(task: str, resources: Sequence[str]) -> str:
    """`started 'vip' and 'db'`"""
    if task == "migrate_from":
        return f"took over {quoted(resources)} by live migration"
    verb = {"stop": "stopped", "demote": "demoted", **_ARRIVALS}[task]
    return f"{verb} {quoted(resources, 4)}"
