"""Says what a command does to the CIB, as a value that the simulation can follow.

This is closed by default: the gate refuses a command for Pacemaker that is not understood here."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.work.step import Argv, ClusterEvent, Repair, Run, Step
from hadoctor.scheduler import cib_xml
from hadoctor.target import Targets

_PACEMAKER_TOOLS = ("crm", "pcs", "cibadmin", "attrd_updater", "stonith_admin")
"""The prefixes of their names."""


class Patch(NamedTuple):
    xml: str


class Attribute(NamedTuple):
    """Sets a transient attribute of a node, or deletes it."""

    node: str
    name: str
    value: str | None


class Cleanup(NamedTuple):
    """Erases the history and the fail counts of a resource on one node."""

    resource: str
    node: str
    """Empty if the command is for all nodes."""


def cib_effect(command: Argv) -> Patch | Attribute | Cleanup | None:
    """Returns None unless every word of the command is understood."""
    match command:
        case "cibadmin", "--patch", "--xml-text", xml:
            return Patch(xml)
        case "crm_attribute", "--node", node, "--name", name, "--lifetime", "reboot", *change:
            if change == ["--delete"]:
                return Attribute(node, name, None)
            if len(change) == 2 and change[0] == "--update":
                return Attribute(node, name, change[1])
        case "crm_resource", "--cleanup", "--force", *options:
            return _cleanup(options)
        case "crm_resource", "--cleanup", *options:
            # `cleanup_commands` only leaves out --force where the command reaches no other resource.
            return _cleanup(options)
        case "crm_resource", "--refresh", "--force", resource, node:
            # It only chooses this where an action has failed, whose history a cleanup erases too.
            return _cleanup((resource, node))
    return None


def _cleanup(options: Sequence[str]) -> Cleanup | None:
    match [option.partition("=") for option in options]:
        case [("--resource", "=", resource), ("--node", "=", node)]:
            return Cleanup(without_instance_number(resource), node)
        case [("--resource", "=", resource)]:
            return Cleanup(without_instance_number(resource), "")
    return None


def after_edit(state: ResourceHealth, edit: Patch | Attribute, targets: Targets) -> ResourceHealth:
    if isinstance(edit, Patch):
        cib = cib_xml.patched(state.cib, edit.xml)
        model = pacemaker_of(NodeText("cib.xml", cib), targets)
        return state._replace(cib=cib, pacemaker=model or state.pacemaker)
    if edit.value is None:
        return state._replace(
            cib=cib_xml.without_attributes(state.cib, [edit.node], edit.name.__eq__)
        )
    return state._replace(cib=cib_xml.with_attribute(state.cib, edit.node, edit.name, edit.value))


def cleanups_of(work: object) -> tuple[Cleanup, ...]:
    """Returns one for each node whose failures are cleared."""
    if not isinstance(work, Repair):
        return ()
    effects = (cib_effect(step.do) for step in work.steps if isinstance(step, Run))
    return tuple(
        Cleanup(effect.resource, node)
        for effect in effects
        if isinstance(effect, Cleanup)
        for node in ((effect.node,) if effect.node else work.cleared_nodes)
    )


def unsimulated_commands(steps: Iterable[Step]) -> list[Argv]:
    """Returns the commands that may act on the CIB in a way that the simulation would not see."""
    unknown: list[Argv] = []
    for step in steps:
        if isinstance(step, Run):
            is_known = cib_effect if ClusterEvent.CIB_CHANGE in step.events else _leaves_cib_alone
            unknown += (
                command for command in (step.do, step.undo) if command and not is_known(command)
            )
    return unknown


def _leaves_cib_alone(command: Argv) -> bool:
    match command:
        case ("crm_resource", "--wait", _) | ("cibadmin", "--query", *_):
            return True
        case "stonith_admin", "--cleanup", history:
            # The fencer keeps that history, and the scheduler does not read it.
            return history.startswith("--history=")
    return not command[0].startswith(_PACEMAKER_TOOLS)
