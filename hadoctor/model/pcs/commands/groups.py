"""The pcs commands for groups and clones.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import sh
from hadoctor.model.pcs import next_forms, resources
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    option_value,
    require_different,
)
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import CLONES, remove_references
from hadoctor.model.refusal import RefusalTopic
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word


@command("resource group add")
def add_to_group(cib: Cib, invocation: Invocation) -> None:
    group_name, *member_names = invocation.words
    require_different(member_names)
    before, after = option_value(invocation, "--before"), option_value(invocation, "--after")
    members = [
        member
        for name in member_names
        if (member := resources.require_resource(cib, invocation, name, "primitive"))
    ]
    if members:
        resources.place_in_group(
            cib, resources.ensure_group(cib, group_name, invocation.at), members, before, after
        )


@command("resource group remove", "resource group delete", "resource ungroup")
def ungroup(cib: Cib, invocation: Invocation) -> None:
    group = cib.resource_named(invocation.words[0], "group")
    if group is None:
        return
    # A command that names no members removes all of them. The dict is an ordered set.
    leaving = {} if invocation.words[1:] else dict.fromkeys(resources.members(group))
    for name in invocation.words[1:]:
        if (member := cib.resource_named(name)) and cib.parent(member) is group:
            leaving[member] = None
        elif member:
            cib.refuse(f"'{name.text}' is not in group '{group.id}'", name.at, RefusalTopic.MEMBER)
    _remove_from_group(cib, group, list(leaving))


def _remove_from_group(cib: Cib, group: Element, leaving: list[Element]) -> None:
    """Moves members out of a group, and removes the group if it is left empty. The only member of a cloned
    group takes the group's place in the clone."""
    is_only_member = (
        bool(leaving) and resources.outermost_wrapper(cib, leaving[0]) is not leaving[0]
    )
    parent = cib.parent(group) if is_only_member else cib.section("resources")
    for member in leaving:
        cib.move(member, parent)
    if group.first("primitive") is None:
        cib.remove(resources.outermost_wrapper(cib, group))
        remove_references(cib, group.id)


@command("resource clone", "resource promotable")
def clone_resource(cib: Cib, invocation: Invocation) -> None:
    resource = invocation.words[0]
    clone_id, settings = resources.parse_id_and_settings(invocation.words[1:])
    # `resource master` and the crm shell have the opposite order. Even if the cluster has a resource of the
    # first name, the second is taken.
    if clone_id and not cib.find(resource.text) and cib.find(clone_id.text, "primitive", "group"):
        message = (
            f"'{clone_id.text}' already exists: the resource comes first, then the id of its clone"
        )
        raise InvalidCommandError(message, clone_id.at)
    next_forms.record_clone_settings(cib, invocation.words[1:])
    _wrap_in_clone(cib, invocation, resource, clone_id, settings)


@command("resource master")
def create_master(cib: Cib, invocation: Invocation) -> None:
    """Handles `resource master [ID] RESOURCE [NAME=VALUE]...` of pcs 0.9."""
    first = invocation.words[0]
    second, settings = resources.parse_id_and_settings(invocation.words[1:])
    name, resource = (first, second) if second else (None, first)
    last = second or first
    id_ = f"{resource.text}-master" if name is None else name.text
    replacement = f"promotable {resource.text} {id_}"
    at = last.at._replace(start=invocation.name[1].at.start)
    cib.notices.old_forms.append(
        OldForm(
            at,
            "'pcs resource master'",
            "0.10",
            sh("pcs resource promotable {} {}", resource.text, id_),
            replacement,
        )
    )
    _wrap_in_clone(cib, invocation, resource, name, settings)


def _wrap_in_clone(
    cib: Cib,
    invocation: Invocation,
    resource_name: Word,
    clone_id: Word | None,
    settings: resources.ResourceSettings,
) -> None:
    resource = resources.require_resource(cib, invocation, resource_name, "primitive", "group")
    if resource is None:
        return
    meta = [*settings.parameters, *settings.meta]
    new_clone = resources.new_clone(
        cib, resource, invocation.name[1], clone_id, meta, invocation.at
    )
    for referrer in cib.references_to(resource.id):
        if referrer.tag in ("rsc_location", "rsc_order", "rsc_colocation"):
            keys = _attributes_naming(referrer, resource.id)
            cib.update(referrer, {key: Word(new_clone.id, referrer.place(key)) for key in keys})


def _attributes_naming(constraint: Element, id_: str) -> Sequence[str]:
    """Returns the attributes of a constraint that name this resource."""
    return [key for key in ("rsc", "with-rsc", "first", "then") if constraint.get(key) == id_]


@command("resource unclone")
def unclone(cib: Cib, invocation: Invocation) -> None:
    resource = cib.resource_named(invocation.words[0])
    if resource is None:
        return
    if resource.tag in CLONES:
        resource = next(iter(resources.members(resource)), resource)
    ancestors = resources.enclosing_resources(cib, resource)
    if not ancestors or ancestors[-1].tag not in CLONES:
        return
    # A member of a cloned group with other members only leaves that group. Otherwise the clone is removed.
    if resources.outermost_wrapper(cib, resource) is resource:
        _remove_from_group(cib, ancestors[0], [resource])
    else:
        remove_references(cib, ancestors[-1].id)
        resources.move(cib, resource, cib.section("resources"))
