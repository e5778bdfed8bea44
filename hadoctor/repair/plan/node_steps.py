"""Writes the actions of a rollout as steps for a person who goes from node to node, and so needs no ssh.

The commands have no `$`, as the person must check each condition above them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NoReturn

from hadoctor.command import Command, Instructions, instruction, sh
from hadoctor.engine.diff import masked_diff
from hadoctor.phrase import either, listed
from hadoctor.repair.work.actions import (
    COROSYNC,
    PACEMAKER,
    Action,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    NewKey,
    OnStandby,
    PeerCopy,
    Reload,
    Require,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.step import check_command

_WAIT_FOR_IDLE = instruction("", sh("crm_resource --wait"))
_WHEN_ONLINE = "Wait until 'crm_mon -1' shows all nodes again."


def steps_on_each_node(actions: Iterable[Action]) -> Iterator[str]:
    for action in actions:
        match action:
            case Require(Need.OUTSIDE, nodes):
                names = listed(nodes, len(nodes))
                yield f"Continue only if corosync on {names} has no other node as a member."
            case Require(Need.DOWN, [node]):
                yield f"Continue only if corosync is not running on {node}."
            case Require(need, nodes):
                yield f"Check {listed(nodes, len(nodes))}, and continue only if {need.value}."
            case Expect(nodes, command, text):
                yield _on(nodes, sh("{}", command))
                yield (
                    f"Continue only if that shows '{text}'."
                    if text
                    else "Continue only if that works."
                )
            case Install():
                yield from _install(action)
            case Reload(node):
                yield "Continue only if all members have the same corosync.conf and the same key."
                yield _on([node], sh("corosync-cfgtool -R"))
            case Start(nodes, units):
                yield from _start(nodes, units)
            case Execute(nodes, command):
                yield _on(nodes, sh("{}", command))
            case SetProperty(name, value):
                yield _set_property(name, value)
            case WhileStopped(nodes, units, inner):
                # Pacemaker must have left all nodes before any of them loses quorum.
                for unit in reversed(units):
                    yield _on(nodes, sh("systemctl stop -- {}", unit))
                yield from steps_on_each_node(inner)
                yield from _start(nodes, units)
            case InMaintenance(inner):
                yield from (_set_property("maintenance-mode", "true"), _WAIT_FOR_IDLE)
                yield from (*steps_on_each_node(inner), _WHEN_ONLINE)
                yield "If maintenance mode was already enabled, skip the next step."
                yield _set_property("maintenance-mode", "false")
            case OnStandby(node, inner):
                yield f"Continue only if the other nodes can take over from {node}, with current data."
                yield from (_on([node], sh("crm_standby --lifetime reboot -v on")), _WAIT_FOR_IDLE)
                yield from (*steps_on_each_node(inner), _WHEN_ONLINE)
                yield _on([node], sh("crm_standby --lifetime reboot --delete"))
            case _:
                # mypy rejects a kind of action that is missing above.
                _: NoReturn = action


def diff_lines(path: str, edit: TextEdit) -> list[str]:
    changes = masked_diff(edit.before or b"", edit.after, path, f"{path}.new", 1)
    return [f"  {line}" for line in changes]


def _on(nodes: Sequence[str], command: Command) -> Instructions:
    return instruction(f"On {listed(nodes, len(nodes))}", command)


def _set_property(name: str, value: str) -> Instructions:
    change = f"--update={value}" if value else "--delete"
    return instruction("On one node", sh("{}", ["crm_attribute", f"--name={name}", change]))


def _start(nodes: Sequence[str], units: Sequence[str]) -> Iterator[str]:
    for unit in units:
        if unit == PACEMAKER and COROSYNC in units:
            yield "Wait until 'corosync-quorumtool' lists all nodes, or Pacemaker may fence them."
        yield _on(nodes, sh("systemctl start -- {}", unit))


def _install(file: Install) -> Iterator[str]:
    nodes = listed(file.nodes, len(file.nodes))
    access = f"with owner {file.access.owner} and mode {file.access.mode:o}"
    match file.content:
        case PeerCopy(sources):
            yield f"Copy {file.path} from {either(sources)} to {nodes}, {access}."
        case NewKey(maker):
            yield _on([maker], sh("corosync-keygen -k {}", file.path))
            yield f"Copy that file to the other nodes, {access}."
        case TextEdit() if file.keeps_text:
            yield f"Check that {file.path} is the same on {nodes}."
        case TextEdit() as edit:
            yield f"On {nodes}, change {file.path}:"
            yield from diff_lines(file.path, edit)
    if file.check:
        yield _on(file.nodes, check_command(file.check, file.path))
