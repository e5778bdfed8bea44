"""Shows a rollout as numbered steps in plain words, with the diffs of its files."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.phrase import either, listed
from hadoctor.repair.work.actions import (
    Action,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    PeerCopy,
    Reload,
    Require,
    Rollout,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.report.repairs import colored_lines, command_line
from hadoctor.report.text import HANG, Lines, difference, printable

_REQUIREMENT_TEXTS = {
    Need.MEMBERS: "check that the cluster is running on {}",
    Need.DOWN: "check that corosync is stopped on {}",
    Need.OUTSIDE: "check that no other node is in the same cluster as {}",
}


class StepDescription(NamedTuple):
    """The description of one step of a rollout."""

    text: str
    difference: Sequence[str] = ()
    """The lines of the diff, if the step changes a file."""
    only_checks: bool = False
    has_command: bool = False


def rollout_document(rollout: Rollout) -> Lines:
    """Yields the numbered steps, indented to follow a title."""
    for number, step in enumerate(rollout_steps(rollout), 1):
        yield [("plain", f"   {number}. "), HANG, ("plain", step.text)]
        yield from colored_lines(step.difference)


def rollout_steps(rollout: Rollout) -> list[StepDescription]:
    """Returns the steps of a rollout, printable and without secrets."""
    descriptions = _steps(rollout.actions, rollout.nodes)
    return [step._replace(text=printable(step.text)) for step in descriptions]


def _steps(actions: Iterable[Action], all_nodes: tuple[str, ...]) -> Iterator[StepDescription]:
    for action in actions:
        if isinstance(action, InMaintenance):
            yield StepDescription(
                "enable maintenance mode (resources keep running, but are not monitored)"
            )
            yield from _steps(action.actions, all_nodes)
            yield StepDescription("restore the previous maintenance mode")
        elif isinstance(action, OnStandby):
            yield StepDescription(
                f"put {action.node} in standby, and wait until its resources have moved"
            )
            yield from _steps(action.actions, all_nodes)
            yield StepDescription(f"restore {action.node}'s previous standby setting")
        elif isinstance(action, WhileStopped) and action.actions:
            yield StepDescription(
                f"stop {_join_names(action.units[::-1])} on {_format_nodes(action.nodes, all_nodes)}"
            )
            yield from _steps([*action.actions, Start(action.nodes, action.units)], all_nodes)
        elif isinstance(action, Install):
            yield _describe_install(action, _format_nodes(action.nodes, all_nodes))
        elif isinstance(action, Expect):
            result = f"shows {action.text}" if action.text else "succeeds"
            place = _format_nodes(action.nodes, all_nodes)
            yield StepDescription(
                f"check on {place} that this {result}: {command_line(action.command)}",
                only_checks=True,
            )
        else:
            text = _rollout_text(action, all_nodes)
            yield StepDescription(
                text,
                only_checks=isinstance(action, Require),
                has_command=isinstance(action, Execute),
            )


def _rollout_text(
    action: Require | Reload | Start | SetProperty | Execute | WhileStopped,
    all_nodes: tuple[str, ...],
) -> str:
    if isinstance(action, Reload):
        return "make corosync reload its files on all members"
    if isinstance(action, SetProperty):
        name, value = action
        return (
            f"set the cluster property {name} to {value}"
            if value
            else f"delete the cluster property {name}"
        )
    place = _format_nodes(action.nodes, all_nodes)
    if isinstance(action, Require):
        return _REQUIREMENT_TEXTS[action.need].format(place)
    if isinstance(action, Execute):
        return f"run on {place}: {command_line(action.do)}"
    if isinstance(action, Start):
        return f"start {_join_names(action.units)} on {place}"
    at_once = " at once" if len(action.nodes) > 1 else ""
    return f"restart {_join_names(action.units)} on {place}{at_once}"


def _describe_install(file: Install, place: str) -> StepDescription:
    content, path = file.content, printable(file.path)
    if isinstance(content, PeerCopy):
        return StepDescription(
            f"copy {path} to {place} from {either(content.sources)}, if corosync is running there"
        )
    if not isinstance(content, TextEdit):
        return StepDescription(f"replace {path} on {place} with a new random key")
    if content.before == content.after:
        return StepDescription(f"check that {path} is the same on {place}", only_checks=True)
    verb = "create" if content.before is None else "change"
    return StepDescription(
        f"{verb} {path} on {place}",
        difference(content.before or b"", content.after, path, path, is_own_edit=True),
    )


def _format_nodes(nodes: tuple[str, ...], all_nodes: tuple[str, ...]) -> str:
    return "all nodes" if nodes == all_nodes and nodes[1:] else _join_names(nodes)


def _join_names(names: Sequence[str]) -> str:
    return listed(names, len(names))
