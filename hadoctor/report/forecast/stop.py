"""The part of a forecast that says whether nodes may be stopped."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import Command, instruction, mentioned, sh
from hadoctor.diagnosis.reboot import Reboot
from hadoctor.diagnosis.stop import ResourceChange, StopAnswer, StopCommand, StopPlan
from hadoctor.facts.node.plugs import PlugState
from hadoctor.phrase import FIX_COMMAND, listed, quoted
from hadoctor.report.command_rows import instruction_lines
from hadoctor.report.fencing import plugs_field
from hadoctor.report.forecast.markdown import code_span, table
from hadoctor.report.text import HANG, Piece, printable

MAX_LISTED = 5
"""How many reasons, or names in a row, are shown without -v."""
Row = tuple[str, str, str]
"""A label, a style and a text."""
_RETURN_CONDITION = instruction(
    "first start the node with",
    FIX_COMMAND,
    condition="if the network, a firewall, corosync's files or the stopped node's CIB have changed",
)
_RETURN_TITLE = f"after the work ({mentioned(_RETURN_CONDITION)}):"
_ACTIONS = {
    "move": ("move", "{} to {}"),
    "promote": ("promote", "{} on {}"),
    "restart": ("restart", "{} on {}"),
    "continue": ("still up", "{} on {}"),
    "down": ("down", "{}"),
    "unmanaged": ("not moved", "{}"),
}
"""The label of each action, and the template for the resources and the nodes."""
_STYLES = {True: "good", False: "error", None: "warning"}


def lines(plan: StopPlan, verbose: bool) -> Iterator[list[Piece]]:
    style = {StopAnswer.UNSAFE: "error", StopAnswer.UNKNOWN: "warning"}.get(plan.answer, "good")
    yield [HANG, (style, printable(_headline(plan)))]
    reasons = _reasons(plan)
    for reason in reasons if verbose else reasons[:MAX_LISTED]:
        yield [("", "  - "), HANG, ("", printable(reason))]
    if reasons[MAX_LISTED:] and not verbose:
        yield [("dim", f"  and {len(reasons) - MAX_LISTED} more (-v shows them)")]
    if rows := list(_rows(plan, verbose)):
        yield []
    for label, style, text in rows:
        yield [(style, f"  {label:13}"), HANG, ("", printable(text))]
    for title, commands in _procedures(plan):
        yield []
        yield [HANG, ("path", printable(title))]
        lines = list(map(_command_line, commands))
        # Without a `$`, they are not pasted together with the commands above them.
        must_wait = plan.guest_commands and commands is plan.stop_commands
        yield from instruction_lines([instruction("", *lines)] if must_wait else lines, indent=2)


def markdown(plan: StopPlan) -> Iterator[str]:
    yield from (code_span(_headline(plan)), "")
    yield from (f"* {code_span(reason)}" for reason in _reasons(plan))
    if rows := [(label, code_span(text)) for label, _, text in _rows(plan, verbose=True)]:
        yield from ("", *table(("", "prediction"), rows))
    for title, commands in _procedures(plan):
        yield from ("", title[0].upper() + title[1:], "")
        yield from (f"1. {code_span(_command_line(command))}" for command in commands)


def document(plan: StopPlan) -> dict[str, object]:
    return {
        "outcome": plan.outcome.word,
        "answer": plan.answer.name.lower(),
        "tried": plan.is_tried,
        "not_tried": plan.untried,
        "down_now": plan.down_now,
        "nodes": plan.nodes,
        "live": plan.live,
        "objections": [objection.text for objection in plan.objections],
        "unknown": plan.unknown,
        "quorum": plan.quorum.quorate if plan.quorum else None,
        "fencing": plan.can_fence,
        **plugs_field(plan.plugs),
        "resources": [
            {
                "resource": change.resource,
                "action": change.action,
                "nodes": change.nodes,
                "can_take_over": change.can_take_over,
                "replica_current": change.replica_current,
                "tried": change.is_tried,
            }
            for change in plan.changes
        ],
        "requests": [
            {
                "resource": result.resource,
                "node": result.node or None,
                "outcome": result.outcome.value,
                "status": result.status or None,
            }
            for result in plan.requests.of_clients
        ],
        "reboot": [
            {
                "node": reboot.node,
                "comes_back": reboot.comes_back,
                "obstacles": (*reboot.dangers, *reboot.obstacles),
                "doubts": reboot.doubts,
                "not_checked": reboot.unchecked,
            }
            for reboot in plan.reboots
        ],
        "moves_back": [move.resource for move in plan.moves_back],
        "restarts_on_return": plan.restarted_on_return,
        "notes": _notes(plan),
        "not_checked": plan.unchecked,
        "assumed": plan.assumed,
        "commands": {
            "stop": _command_objects(plan.unattended_stop_commands),
            "return": _command_objects(plan.return_commands),
        },
        "before_return": _RETURN_CONDITION
        if plan.return_commands and not plan.is_proxmox
        else None,
        "if_refused": _command_objects(plan.retreat_commands),
        "drill": _command_objects(plan.unattended_drills),
    }


def _command_objects(commands: Sequence[StopCommand]) -> list[dict[str, str | None]]:
    return [{"command": command, "node": node or None} for command, node in commands]


def _reasons(plan: StopPlan) -> Sequence[str]:
    if not plan.objections:
        return plan.unknown
    # A no needs no further examination, but a doubt about another resource remains when it is resolved.
    unseen = {why for change in plan.changes for why in change.unknown}
    settled = {why for change in plan.changes if change.obstacles for why in change.doubts}
    doubts = (f"in doubt: {why}" for why in plan.unknown if why not in unseen | settled)
    # One finding can be an obstacle for several resources.
    return [*dict.fromkeys(objection.text for objection in plan.objections), *doubts]


def _headline(plan: StopPlan) -> str:
    nodes = listed(plan.nodes)
    if plan.answer is StopAnswer.UNSAFE:
        return f"no: do not stop {nodes} now"
    if plan.answer is StopAnswer.UNKNOWN:
        return f"cannot tell whether it is safe to stop {nodes}"
    answer = _yes(plan) + ("" if plan.live else ", as far as the input shows")
    unseen = {node for change in plan.changes if change.unknown for node in change.nodes}
    if unseen and not plan.is_proxmox:
        answer += f" (not checked: {listed(sorted(unseen))})"
    return " ".join((f"{answer}.", _health_checks(plan), *_warnings(plan)))


def _yes(plan: StopPlan) -> str:
    nodes = listed(plan.nodes)
    if plan.is_proxmox and plan.changes:
        return f"yes: you can stop {nodes} once the HA guests have moved"
    if plan.is_proxmox:
        return f"yes: stopping {nodes} will not move any HA guest"
    if plan.answer is StopAnswer.MOVES:
        return f"yes: stopping {nodes} will cause the moves below"
    return f"yes: stopping {nodes} will not move any resource"


def _health_checks(plan: StopPlan) -> str:
    if plan.is_tried:
        return f"The health check passed for {quoted(plan.tried, MAX_LISTED)}."
    if plan.tried:
        return f"No health check was run for {quoted(plan.untried, MAX_LISTED)}."
    return f"No health check shows that the services will work without {listed(plan.nodes)}."


def _warnings(plan: StopPlan) -> Iterator[str]:
    if plan.down_now:
        yield f"Already down: {quoted(plan.down_now, MAX_LISTED)}."
    if stuck := [reboot.node for reboot in plan.reboots if reboot.comes_back is False]:
        yield f"After a reboot, {listed(stuck)} will need manual intervention."
    elif doubtful := [reboot.node for reboot in plan.reboots if reboot.doubts]:
        yield f"After a reboot, {listed(doubtful)} may need manual intervention."
    elif plan.restarted_on_return:
        yield f"Resources will restart when you bring {listed(plan.nodes)} back."


def _rows(plan: StopPlan, verbose: bool) -> Iterator[Row]:
    if plan.down_now:
        yield (
            "down now",
            "error",
            quoted(plan.down_now, len(plan.down_now) if verbose else MAX_LISTED),
        )
    # Without a prediction, there is no sentence about fencing either.
    if not (plan.fencing or plan.is_proxmox):
        return
    if plan.quorum is None:
        yield "quorum", _STYLES[None], "is unknown; the other rows assume that it holds"
    else:
        quorate, votes = plan.quorum
        text = "holds" if quorate else "is lost"
        if not quorate and plan.answer <= StopAnswer.MOVES:
            yield (
                "quorum",
                _STYLES[None],
                f"is not needed, because no-quorum-policy is ignore: {votes}",
            )
        else:
            yield "quorum", _STYLES[quorate], f"{text}: {votes}" if votes else text
    most = len(plan.changes) if verbose else MAX_LISTED
    if not plan.is_proxmox:
        yield from _fencing_rows(plan)
        yield from _resource_rows(plan.changes, most)
    elif guests := [change.resource for change in plan.changes]:
        yield "HA guests", "warning", f"{listed(guests, most)} must move first"
    for reboot in plan.reboots:
        yield from _reboot_rows(reboot)
    if plan.answer is not StopAnswer.UNSAFE:
        if names := [move.resource for move in plan.moves_back]:
            moved = plan.answer is StopAnswer.MOVES
            how = "back, with another" if moved else "then, with a"
            yield "on return", "warning", f"{quoted(names)} will move {how} short outage"
        if restarted := plan.restarted_on_return:
            yield "on return", "warning", f"{quoted(restarted)} will restart on the other nodes"
        yield from (("note", "note", note) for note in _notes(plan))
        yield from (("not checked", "warning", why) for why in plan.unchecked)
    yield from (("assumes", "dim", assumption) for assumption in plan.assumed)


def _fencing_rows(plan: StopPlan) -> Iterator[Row]:
    sentences = [verdict.sentence for verdict in plan.plugs]
    if not sentences or not (plan.can_fence or plan.fencing in sentences):
        yield "fencing", _STYLES[plan.can_fence], plan.fencing
    for verdict in plan.plugs:
        style = "good" if verdict.state is PlugState.ON else "warning"
        yield "fencing", "error" if verdict.is_broken else style, verdict.sentence


def _notes(plan: StopPlan) -> list[str]:
    at_boot = (f"{reboot.node}: {note}" for reboot in plan.reboots for note in reboot.notes)
    return [*plan.notes, *at_boot]


def _resource_rows(changes: Sequence[ResourceChange], most: int) -> Iterator[Row]:
    """Yields one row for all resources to which the same happens."""
    alike: dict[object, list[ResourceChange]] = {}
    for change in changes:
        key = change.action, change.nodes, change.can_take_over, _evidence(change)
        alike.setdefault(key, []).append(change)
    for group in alike.values():
        first = group[0]
        label, template = _ACTIONS[first.action]
        text = template.format(
            quoted([change.resource for change in group], most), listed(first.nodes)
        )
        yield label, _STYLES[first.can_take_over], text + _evidence(first)
    if not changes:
        yield "resources", "good", "nothing will move or stop"


def _evidence(change: ResourceChange) -> str:
    if change.obstacles:
        return ", but would not work" if change.action == "continue" else ", which cannot take over"
    if change.doubts:
        return ", where it may not work"
    if change.is_tried and not change.unknown:
        return ", where it has passed a health check"
    if change.action in ("down", "unmanaged", "continue"):
        return ""
    # What restarts in a guest is never checked.
    if change.unknown or (change.action == "restart" and change.unchecked):
        return " (not checked)"
    return (
        ", whose replica is current (no health check was run)"
        if change.replica_current
        else " (no health check was run)"
    )


def _reboot_rows(reboot: Reboot) -> Iterator[Row]:
    if reboot.comes_back:
        text = "will come back automatically (units, firewall, addresses, mounts, files)"
    elif reboot.comes_back is False:
        text = "will not come back in its current state"
    else:
        text = "may not come back automatically" if reboot.doubts else "was not fully checked"
    yield "reboot", _STYLES[reboot.comes_back], f"{reboot.node} {text}"
    yield from (("", "", f"- {why}") for why in (*reboot.obstacles, *reboot.doubts))
    prefix = "not checked: " if reboot.obstacles or reboot.doubts or reboot.dangers else ""
    yield from (("", "", f"- {prefix}{why}") for why in reboot.unchecked)


def _procedures(plan: StopPlan) -> Iterator[tuple[str, Sequence[StopCommand]]]:
    if plan.stop_commands:
        condition = " (stop if a command fails)" if plan.stop_commands[1:] else ""
        if plan.guest_commands:
            yield "before the work:", plan.guest_commands
        when = "only when no guest is left" if plan.guest_commands else "before the work"
        yield f"{when}{condition}:", plan.stop_commands
        yield "after the work:" if plan.is_proxmox else _RETURN_TITLE, plan.return_commands
    elif plan.next_command:
        yield "next:", [plan.next_command]


def _command_line(step: StopCommand) -> Command:
    return sh("{}    # on {}", step.command, step.node) if step.node else step.command
