"""Finds the objects for which the crm shell refuses to commit a configuration, even if forced:
constraints on unknown resources and, in newer shells, misplaced remote resources and unsupported
operations."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.model.crm.object_kinds import CONSTRAINTS
from hadoctor.model.crm.objects import CrmObject, CrmObjects, DefinedIds
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_RESOURCE_ATTRIBUTES = {
    "rsc_location": (),
    "rsc_colocation": ("rsc", "with-rsc"),
    "rsc_order": ("first", "then"),
    "rsc_ticket": ("rsc",),
}


def constraint_resources(constraint: Element) -> Iterator[tuple[str, Span]]:
    """Yields the name and position of each resource in a constraint, as the shell looks them up."""
    if constraint.tag == "rsc_location" and constraint.get("rsc"):
        yield constraint.attributes["rsc"].text, constraint.place("rsc")
        return
    in_sets = [
        member
        for resource_set in constraint.all("resource_set")
        for member in resource_set.all("resource_ref")
    ]
    for member in in_sets:
        if "id" in member.attributes:
            yield member.id, member.place("id")
    if in_sets:
        return
    for name in _RESOURCE_ATTRIBUTES[constraint.tag]:
        if name in constraint.attributes:
            yield constraint.attributes[name].text, constraint.place(name)


def check_constraint_resources(objects: CrmObjects, names: DefinedIds) -> Iterator[ConfigRefusal]:
    """Yields an error for each unknown resource in a constraint. The shell accepts any object as a
    resource, even a template or another constraint."""
    for constraint in objects:
        if constraint.tag not in CONSTRAINTS:
            continue
        for name, place in constraint_resources(constraint.element):
            if objects.non_node(name) is not None or names.is_unreadable(name):
                continue
            yield ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"unknown resource '{name}' in {constraint.keyword} '{constraint.id}'",
                place,
                about=RefusalTopic.CONSTRAINT,
                suggestion=names.similar_name(name) or "",
                is_undefined_name=True,
            )


def check_fatal_errors(objects: CrmObjects, crmsh: Target) -> Iterator[ConfigRefusal]:
    """Yields the errors for misplaced remote resources and unsupported operations."""
    # crmsh 5.0.0 already checks remote resources, but the release candidate of 5.0.0 in Debian 13 does not.
    # So the check only applies from 5.0.1 on.
    checks_remote = crmsh.since("5.0.1")
    for obj in objects:
        if checks_remote and obj.tag == "group":
            yield from _check_remote_in_group(obj)
        elif checks_remote and obj.tag in {"rsc_colocation", "rsc_order"}:
            yield from _check_remote_in_constraint(obj, objects)
        elif obj.tag in {"primitive", "template"}:
            yield from _check_operations(obj, objects)


def _check_remote_in_group(group: CrmObject) -> Iterator[ConfigRefusal]:
    for member in group.element.all("primitive"):
        if _is_remote(member):
            message = f"the remote resource '{member.id}' cannot be in group '{group.id}'"
            yield ConfigRefusal(RefusalStage.STRUCTURE, message, group.statement_as_written.span)


def _check_remote_in_constraint(
    constraint: CrmObject, objects: CrmObjects
) -> Iterator[ConfigRefusal]:
    """Yields an error for each remote resource in a colocation or order constraint. The shell does not
    check resource sets."""
    if constraint.element.first("resource_set") is not None:
        return
    for name, place in constraint_resources(constraint.element):
        resource = objects.non_node(name)
        if resource is not None and _is_remote(resource.element):
            message = (
                f"the remote resource '{resource.id}' cannot be in {constraint.keyword}"
                f" '{constraint.id}'"
            )
            yield ConfigRefusal(RefusalStage.STRUCTURE, message, place)


def _check_operations(resource: CrmObject, objects: CrmObjects) -> Iterator[ConfigRefusal]:
    """Yields an error for each operation that the agent does not support. Unknown agents are not
    checked."""
    operations = [
        op for container in resource.element.all("operations") for op in container.all("op")
    ]
    names = {op.get("name") or "" for op in operations} - _ALWAYS_SUPPORTED
    if not names:
        return
    from hadoctor.model.pacemaker.agents import packaged_agent

    # The agent is named in the resource's template, or in the resource itself if it has none.
    template_id = resource.element.get("template")
    agent_owner = objects.find(template_id) if template_id else resource
    if agent_owner is None:
        return
    agent_class = agent_owner.element.get("class") or ""
    provider = (agent_owner.element.get("provider") or "") if agent_class == "ocf" else ""
    metadata = packaged_agent(agent_class, provider, agent_owner.element.get("type") or "")
    if metadata is None:
        return
    supported = {action.name for action in metadata.actions} - _NOT_OPERATIONS | _ALWAYS_SUPPORTED
    if agent_class == "stonith":
        supported |= {"start", "stop"}
    for op in operations:
        if (name := op.get("name") or "") not in supported:
            yield ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"{resource.keyword} '{resource.id}' has the operation '{name}', which"
                f" {metadata.name} does not support",
                op.place("name"),
                f"one of {', '.join(sorted(supported))}",
            )


_ALWAYS_SUPPORTED = frozenset({"monitor"})
_NOT_OPERATIONS = frozenset({"meta-data", "validate-all"})


def _is_remote(element: Element) -> bool:
    return element.get("class") == "ocf" and element.get("type") == "remote"
