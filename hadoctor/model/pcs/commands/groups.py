"""The pcs commands for groups and clones.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    implied_setting,
    option_value,
    parse_pairs,
    require_different,
    sorted_by_name,
    span_of_words,
    split_at_keywords,
)
from hadoctor.model.pcs.cib import Attributes, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import CLONES, META, remove_references
from hadoctor.model.refusal import RefusalTopic
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair, Word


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


_CONTAINERS = ("docker", "podman", "rkt")
_MAPPING_TAGS = {
    "port-map": ("network", "port-mapping"),
    "storage-map": ("storage", "storage-mapping"),
}
"""For each keyword of a mapping, the tag of its parent and its own tag."""


class _BundlePart(NamedTuple):
    """A keyword of a bundle command, with its arguments."""

    keyword: str
    words: list[Word]
    """The type of the container, or the ids of the mappings to remove."""
    values: list[PcsPair]
    """The `NAME=VALUE` arguments."""
    at: Span


def _parse_bundle_parts(words: Sequence[Word]) -> list[_BundlePart]:
    parts = []
    for keyword, arguments in split_at_keywords(
        words, "container", "network", *_MAPPING_TAGS, "meta"
    ):
        if keyword is None:
            continue
        # Without arguments, "=" makes the tests below find no positional word.
        first = arguments[0].text if arguments else "="
        positional: list[Word] = []
        values = arguments
        if keyword.text == "container" and "=" not in first:
            positional, values = arguments[:1], arguments[1:]
        elif keyword.text in _MAPPING_TAGS and first in ("delete", "remove"):
            positional, values = arguments[1:], []
        elif keyword.text in _MAPPING_TAGS and first == "add":
            values = arguments[1:]
        parts.append(
            _BundlePart(
                keyword.text, positional, parse_pairs(values), span_of_words(keyword, arguments)
            )
        )
    # pcs creates the elements in this order: the container, which has its type in `words`, comes first, and
    # storage last.
    return sorted(parts, key=lambda part: (part.keyword == "storage-map", not part.words))


@command("resource bundle create")
def create_bundle(cib: Cib, invocation: Invocation) -> None:
    name = invocation.words[0]
    parts = _parse_bundle_parts(invocation.words[1:])
    container = next((part for part in parts if part.keyword == "container"), None)
    if container is None:
        raise InvalidCommandError("the container is missing", invocation.at)
    # Before pcs 0.9.159, the type could be left out.
    kind = container.words[0].text if container.words else "docker"
    if old := cib.find(name.text, "bundle"):
        cib.remove(old)
    bundle = cib.add(
        cib.section("resources"), "bundle", invocation.at, {"id": name}, head_end=name.at.end
    )
    cib.add(bundle, kind, container.at)
    _change_bundle(cib, invocation, bundle, parts, new=True)


@command("resource bundle update")
def update_bundle(cib: Cib, invocation: Invocation) -> None:
    parts = _parse_bundle_parts(invocation.words[1:])
    if bundle := cib.resource_named(invocation.words[0], "bundle"):
        _change_bundle(cib, invocation, bundle, parts)


@command("resource bundle reset")
def reset_bundle(cib: Cib, invocation: Invocation) -> None:
    parts = _parse_bundle_parts(invocation.words[1:])
    for kind in (word for part in parts if part.keyword == "container" for word in part.words):
        what = "the type of the container in 'pcs resource bundle reset'"
        cib.notices.old_forms.append(OldForm(kind.at, what, "0.10", "only its options"))
    bundle = cib.resource_named(invocation.words[0], "bundle")
    if bundle is None:
        return
    for part in bundle.all(*_CONTAINERS, "network", "storage", META):
        cib.update(part, dict.fromkeys(part.attributes.keys() - {"id", "image"}))
        for child in reversed(part.children):
            cib.remove(child)
    _change_bundle(cib, invocation, bundle, parts)


def _change_bundle(
    cib: Cib,
    invocation: Invocation,
    bundle: Element,
    parts: list[_BundlePart],
    *,
    new: bool = False,
) -> None:
    def child(tag: str, at: Span) -> Element:
        return bundle.first(tag) or cib.add(bundle, tag, at)

    for keyword, words, values, at in parts:
        attributes: Attributes = {
            name.text: value if value.text else None for name, value, _ in values
        }
        if keyword == "container":
            cib.update(next(bundle.all(*_CONTAINERS)), attributes)
        elif keyword == "network" and (any(attributes.values()) or bundle.first(keyword)):
            cib.update(child(keyword, at), attributes)
        elif keyword in _MAPPING_TAGS:
            parent_tag, tag = _MAPPING_TAGS[keyword]
            for word in words:
                if old := cib.find(word.text, tag):
                    cib.remove(old)
            if values:
                ports = [pair.value.text for pair in values if pair.name.text in ("port", "range")]
                id_ = cib.new_id("-".join((bundle.id, keyword, *ports[:1])))
                cib.add(child(parent_tag, at), tag, at, {"id": id_, **attributes})
    meta = sorted_by_name(pair for part in parts if part.keyword == "meta" for pair in part.values)
    cib.set_list(bundle, META, meta, as_first_child=not new)
    if "--disabled" in invocation.options:
        resources.set_meta(
            cib, bundle, "target-role", "Stopped", invocation.options["--disabled"].at
        )


_GUEST_ATTRIBUTES = ("remote-node", "remote-addr", "remote-port", "remote-connect-timeout")


@command("cluster node add-remote")
def add_remote(cib: Cib, invocation: Invocation) -> None:
    """Handles `add-remote NAME [ADDRESS]`, which is `add-remote ADDRESS [NAME]` in pcs 0.9."""
    first = invocation.words[0]
    second, settings = resources.parse_id_and_settings(invocation.words[1:])
    name, address = first, second or first
    if cib.targets.pcs.before("0.10"):
        name, address = address, name
    settings.parameters.append(implied_setting("server", address.text, address.at))
    resources.new_primitive(
        cib, invocation, name, resources.REMOTE_AGENT, settings, (second or first).at
    )


@command("cluster node add-guest")
def add_guest(cib: Cib, invocation: Invocation) -> None:
    resource, meta = _parse_guest(cib, invocation)
    if resource is not None:
        # Since 0.10, pcs sets `remote-addr` by default. It takes the address that the node was
        # authenticated with, which is usually its name.
        node = invocation.words[0]
        address = implied_setting("remote-addr", node.text, node.at)
        defaults = [address] if cib.targets.pcs.since("0.10") else []
        cib.set_list(resource, META, sorted_by_name([*defaults, *meta]), as_first_child=True)


@command("cluster remote-node add")
def add_old_guest(cib: Cib, invocation: Invocation) -> None:
    _record_old_form(cib, invocation, "add-guest")
    resource, meta = _parse_guest(cib, invocation)
    if resource is not None:
        cib.set_list(resource, META, meta)


def _parse_guest(cib: Cib, invocation: Invocation) -> tuple[Element | None, list[PcsPair]]:
    """Parses `NODE RESOURCE [NAME=VALUE]...`. Returns the primitive and the meta attributes that make it a
    guest node."""
    name, node = invocation.words[1], invocation.words[0]
    meta = [implied_setting("remote-node", node.text, node.at), *parse_pairs(invocation.words[2:])]
    return cib.resource_named(name, "primitive"), meta


def _record_old_form(cib: Cib, invocation: Invocation, verb: str) -> None:
    at, replacement = (
        span_of_words(invocation.name[1], invocation.name),
        f"node {verb}",
    )
    old = OldForm(
        at, "'pcs cluster remote-node'", "0.10", sh("pcs cluster node {}", verb), replacement
    )
    cib.notices.old_forms.append(old)


@command("cluster node remove-remote", "cluster node delete-remote")
def remove_remote(cib: Cib, invocation: Invocation) -> None:
    for primitive in _find_node_resources(cib, invocation.words[0], "server"):
        if resources.is_remote_node(primitive):
            resources.delete(cib, primitive)


@command("cluster node remove-guest", "cluster node delete-guest")
def remove_guest(cib: Cib, invocation: Invocation) -> None:
    node = invocation.words[0]
    for primitive in _find_node_resources(cib, node, "remote-node", "remote-addr"):
        cib.set_list(
            primitive, META, [implied_setting(name, "", node.at) for name in _GUEST_ATTRIBUTES]
        )


@command("cluster remote-node remove", "cluster remote-node delete")
def remove_old_guest(cib: Cib, invocation: Invocation) -> None:
    _record_old_form(cib, invocation, "remove-guest")
    remove_guest(cib, invocation)
    resources.remove_locations(cib, invocation.words[0].text)


def _find_node_resources(cib: Cib, node: Word, *settings: str) -> list[Element]:
    """Returns the primitives that have the node's name as their id, or as the value of one of the
    `settings`."""
    nvpairs = (
        referrer for referrer in cib.references_to(node.text) if referrer.get("name") in settings
    )
    # The grandparent of an nvpair is the resource that owns its list.
    owners = (cib.find(node.text), *(cib.parent(cib.parent(nvpair)) for nvpair in nvpairs))
    primitives = list(
        dict.fromkeys(owner for owner in owners if owner and owner.tag == "primitive")
    )
    if not primitives:
        cib.notices.undefined_names.append(node.at)
    return primitives
