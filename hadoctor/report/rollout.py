"""A rollout for people: numbered steps in plain words, with the differences of its files."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.phrase import either, listed
from hadoctor.repair.rollout.actions import (
    Action,
    Copied,
    Edited,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    Reload,
    Require,
    Rollout,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.report.difference import difference
from hadoctor.report.frame import HANG
from hadoctor.report.plan import Lines, colored_lines, command_line
from hadoctor.report.text import printable

_CHECKS = {
    Need.MEMBERS: "check that the cluster runs on {}",
    Need.DOWN: "check that corosync is stopped on {}",
    Need.OUTSIDE: "check that no other node is in one cluster with {}",
}


class Told(NamedTuple):
    text: str
    difference: Sequence[str] = ()


def document(rollout: Rollout) -> Lines:
    """Indented, to follow a title."""
    for number, step in enumerate(steps(rollout), 1):
        yield [("plain", f"   {number}. "), HANG, ("plain", step.text)]
        yield from colored_lines(step.difference)


def steps(rollout: Rollout) -> list[Told]:
    """Printable, and without secrets."""
    told = _steps(rollout.actions, rollout.nodes)
    return [one._replace(text=printable(one.text)) for one in told]


def _steps(actions: Iterable[Action], every: tuple[str, ...]) -> Iterator[Told]:
    for action in actions:
        if isinstance(action, InMaintenance):
            yield Told("turn on maintenance mode: resources keep running, but are not monitored")
            yield from _steps(action.actions, every)
            yield Told("set maintenance mode back to what it was")
        elif isinstance(action, OnStandby):
            yield Told(f"put {action.node} on standby, and wait until its resources have left")
            yield from _steps(action.actions, every)
            yield Told(f"set the standby of {action.node} back to what it was")
        elif isinstance(action, WhileStopped) and action.actions:
            yield Told(f"stop {_listed(action.units[::-1])} on {_place(action.nodes, every)}")
            yield from _steps([*action.actions, Start(action.nodes, action.units)], every)
        elif isinstance(action, Install):
            yield _file(action, _place(action.nodes, every))
        elif isinstance(action, Expect):
            result = f"shows {action.text}" if action.text else "succeeds"
            place = _place(action.nodes, every)
            yield Told(f"check on {place} that this {result}: {command_line(action.command)}")
        else:
            yield Told(_text(action, every))


def _text(
    action: Require | Reload | Start | SetProperty | Execute | WhileStopped, every: tuple[str, ...]
) -> str:
    if isinstance(action, Reload):
        return "make corosync reload its files on all nodes"
    if isinstance(action, SetProperty):
        name, value = action
        return (
            f"set the cluster property {name} to {value}"
            if value
            else f"delete the cluster property {name}"
        )
    place = _place(action.nodes, every)
    if isinstance(action, Require):
        return _CHECKS[action.need].format(place)
    if isinstance(action, Execute):
        return f"run on {place}: {command_line(action.do)}"
    if isinstance(action, Start):
        return f"start {_listed(action.units)} on {place}"
    return f"restart {_listed(action.units)} on {place}" + " at once" * (len(action.nodes) > 1)


def _file(file: Install, place: str) -> Told:
    content, path = file.content, printable(file.path)
    if isinstance(content, Copied):
        return Told(
            f"copy {path} to {place} from {either(content.sources)}, if corosync runs there"
        )
    if not isinstance(content, Edited):
        return Told(f"replace {path} on {place} with a new random key")
    if content.before == content.after:
        return Told(f"check that {path} is the same on {place}")
    verb = "create" if content.before is None else "change"
    return Told(
        f"{verb} {path} on {place}", difference(content.before or b"", content.after, path, path)
    )


def _place(nodes: tuple[str, ...], every: tuple[str, ...]) -> str:
    return "all nodes" if nodes == every and nodes[1:] else _listed(nodes)


def _listed(names: Sequence[str]) -> str:
    return listed(names, len(names))
