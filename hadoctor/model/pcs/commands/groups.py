"""The pcs commands for groups, clones, bundles, remote nodes and guest nodes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import (
    NotUnderstoodError,
    implied,
    in_order,
    name_of,
    needed,
    option,
    pairs,
    sections,
    spanning,
)
from hadoctor.model.pcs.cib import Attributes, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import CLONES, META, remove_references
from hadoctor.model.refusal import Topic
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair, Word

# Groups and clones.


@command("resource group add")
def add_to_group(cib: Cib, given: Invocation) -> None:
    needed(given, 1, "the resource")
    name, *names = given.words
    before, after = option(given, "--before"), option(given, "--after")
    new = [found for name in names if (found := resources.target(cib, given, name, "primitive"))]
    if new:
        resources.arrange(cib, resources.group_named(cib, name, given.at), new, before, after)


@command("resource group remove", "resource group delete", "resource ungroup")
def ungroup(cib: Cib, given: Invocation) -> None:
    group = cib.named(needed(given, 0, "the group"), "group")
    if group is None:
        return
    leaving = {} if given.words[1:] else dict.fromkeys(resources.members(group))
    for name in given.words[1:]:
        if (found := cib.named(name)) and cib.parent(found) is group:
            leaving[found] = None
        elif found:
            cib.refuse(f"'{name.text}' is not in group '{group.id}'", name.at, Topic.MEMBER)
    _take_out(cib, group, list(leaving))


def _take_out(cib: Cib, group: Element, leaving: list[Element]) -> None:
    """The only member of a cloned group takes its place in the clone."""
    alone = bool(leaving) and resources.outermost(cib, leaving[0]) is not leaving[0]
    parent = cib.parent(group) if alone else cib.section("resources")
    for one in leaving:
        cib.move(one, parent)
    if group.first("primitive") is None:
        cib.remove(resources.outermost(cib, group))
        remove_references(cib, group.id)


@command("resource clone", "resource promotable")
def clone(cib: Cib, given: Invocation) -> None:
    inside = needed(given, 0, "the resource")
    _clone(cib, given, inside, *resources.id_and_settings(given.words[1:]))


@command("resource master")
def master(cib: Cib, given: Invocation) -> None:
    """`[ID] RESOURCE [NAME=VALUE]...`"""
    first = needed(given, 0, "the resource")
    second, more = resources.id_and_settings(given.words[1:])
    name, inside = (first, second) if second else (None, first)
    last = second or first
    id_ = f"{inside.text}-master" if name is None else name.text
    new = f"promotable {inside.text} {id_}"
    at = last.at._replace(start=name_of(given)[1].at.start)
    cib.notices.old_forms.append(
        OldForm(
            at,
            "'pcs resource master'",
            "0.10",
            sh("pcs resource promotable {} {}", inside.text, id_),
            new,
        )
    )
    _clone(cib, given, inside, name, more)


def _clone(
    cib: Cib, given: Invocation, inside: Word, name: Word | None, more: resources.Settings
) -> None:
    if more.operations:
        raise NotUnderstoodError("a clone has no operations", more.operations[0].at)
    found = resources.target(cib, given, inside, "primitive", "group")
    if found is None:
        return
    meta = [*more.parameters, *more.meta]
    made = resources.new_clone(cib, found, name_of(given)[1], name, meta, given.at)
    for one in cib.mentions(found.id):
        if one.tag in ("rsc_location", "rsc_order", "rsc_colocation"):
            keys = _naming(one, found.id)
            cib.update(one, {key: Word(made.id, one.place(key)) for key in keys})


def _naming(constraint: Element, id_: str) -> Sequence[str]:
    return [key for key in ("rsc", "with-rsc", "first", "then") if constraint.get(key) == id_]


@command("resource unclone")
def unclone(cib: Cib, given: Invocation) -> None:
    found = cib.named(needed(given, 0, "the resource"))
    if found is None:
        return
    if found.tag in CLONES:
        found = next(iter(resources.members(found)), found)
    outer = resources.around(cib, found)
    if not outer or outer[-1].tag not in CLONES:
        return
    if resources.outermost(cib, found) is found:
        _take_out(cib, outer[0], [found])
    else:
        remove_references(cib, outer[-1].id)
        resources.move(cib, found, cib.section("resources"))


# Bundles: containers that the cluster runs.

_CONTAINERS = ("docker", "podman", "rkt")
_MAPS = {"port-map": ("network", "port-mapping"), "storage-map": ("storage", "storage-mapping")}


class _Part(NamedTuple):
    """A keyword with what follows it."""

    keyword: str
    words: list[Word]
    """The type of the container, or the ids of the mappings to remove."""
    values: list[Pair]
    at: Span


def _parts(words: Sequence[Word]) -> list[_Part]:
    found = []
    for keyword, rest in sections(words, "container", "network", *_MAPS, "meta"):
        if keyword is None:
            if rest:
                raise NotUnderstoodError("expected container, network or a map", rest[0].at)
            continue
        first = rest[0].text if rest else "="
        plain: list[Word] = []
        values = rest
        if keyword.text == "container" and "=" not in first:
            plain, values = rest[:1], rest[1:]
        elif keyword.text in _MAPS and first in ("delete", "remove"):
            plain, values = rest[1:], []
        elif keyword.text in _MAPS and first == "add":
            values = rest[1:]
        found.append(_Part(keyword.text, plain, pairs(values), spanning(keyword, rest)))
    # The order in which pcs creates their elements.
    return sorted(found, key=lambda one: (one.keyword == "storage-map", not one.words))


@command("resource bundle create")
def create(cib: Cib, given: Invocation) -> None:
    name = needed(given, 0, "the id")
    parts = _parts(given.words[1:])
    container = next((part for part in parts if part.keyword == "container"), None)
    if container is None:
        raise NotUnderstoodError("the container is missing", given.at)
    # Before pcs 0.9.159, the type could be left out.
    kind = container.words[0].text if container.words else "docker"
    if kind not in _CONTAINERS:
        raise NotUnderstoodError("expected docker, podman or rkt", container.words[0].at)
    if old := cib.find(name.text, "bundle"):
        cib.remove(old)
    bundle = cib.add(
        cib.section("resources"), "bundle", given.at, {"id": name}, head_end=name.at.end
    )
    cib.add(bundle, kind, container.at)
    _change(cib, given, bundle, parts, new=True)


@command("resource bundle update")
def update(cib: Cib, given: Invocation) -> None:
    parts = _parts(given.words[1:])
    if bundle := cib.named(needed(given, 0, "the id"), "bundle"):
        _change(cib, given, bundle, parts)


@command("resource bundle reset")
def reset(cib: Cib, given: Invocation) -> None:
    parts = _parts(given.words[1:])
    for kind in (word for part in parts if part.keyword == "container" for word in part.words):
        what = "the type of the container in 'pcs resource bundle reset'"
        cib.notices.old_forms.append(OldForm(kind.at, what, "0.10", "only its options"))
    bundle = cib.named(needed(given, 0, "the id"), "bundle")
    if bundle is None:
        return
    for part in bundle.all(*_CONTAINERS, "network", "storage", META):
        cib.update(part, dict.fromkeys(part.attributes.keys() - {"id", "image"}))
        for child in reversed(part.children):
            cib.remove(child)
    _change(cib, given, bundle, parts)


def _change(
    cib: Cib, given: Invocation, bundle: Element, parts: list[_Part], *, new: bool = False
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
        elif keyword in _MAPS:
            outer, tag = _MAPS[keyword]
            for word in words:
                if old := cib.find(word.text, tag):
                    cib.remove(old)
            if values:
                ports = [one.value.text for one in values if one.name.text in ("port", "range")]
                id_ = cib.new_id("-".join((bundle.id, keyword, *ports[:1])))
                cib.add(child(outer, at), tag, at, {"id": id_, **attributes})
    meta = in_order(pair for part in parts if part.keyword == "meta" for pair in part.values)
    cib.set_list(bundle, META, meta, first=not new)
    if "--disabled" in given.options:
        resources.set_meta(cib, bundle, "target-role", "Stopped", given.options["--disabled"].at)


# Remote nodes and guest nodes, which are resources in the configuration.

_GUEST = ("remote-node", "remote-addr", "remote-port", "remote-connect-timeout")


@command("cluster node add-remote")
def add_remote(cib: Cib, given: Invocation) -> None:
    """`NAME [ADDRESS]`, but `ADDRESS [NAME]` in pcs 0.9."""
    first = needed(given, 0, "the node")
    second, wanted = resources.id_and_settings(given.words[1:])
    name, address = first, second or first
    if cib.targets.pcs.before("0.10"):
        name, address = address, name
    wanted.parameters.append(implied("server", address.text, address.at))
    resources.new_primitive(cib, given, name, resources.REMOTE_AGENT, wanted, (second or first).at)


@command("cluster node add-guest")
def add_guest(cib: Cib, given: Invocation) -> None:
    resource, new = _guest(cib, given)
    if resource is not None:
        # pcs takes the address that the node was authenticated with, which is usually its name.
        node = given.words[0]
        usual = [implied("remote-addr", node.text, node.at)] * cib.targets.pcs.since("0.10")
        cib.set_list(resource, META, in_order([*usual, *new]), first=True)


@command("cluster remote-node add")
def add_old_guest(cib: Cib, given: Invocation) -> None:
    _note_old_form(cib, given, "add-guest")
    resource, new = _guest(cib, given)
    if resource is not None:
        cib.set_list(resource, META, new)


def _guest(cib: Cib, given: Invocation) -> tuple[Element | None, list[Pair]]:
    name, node = needed(given, 1, "the resource"), given.words[0]
    new = [implied("remote-node", node.text, node.at), *pairs(given.words[2:])]
    return cib.named(name, "primitive"), new


def _note_old_form(cib: Cib, given: Invocation, verb: str) -> None:
    at, new = spanning(name_of(given)[1], name_of(given)), f"node {verb}"
    old = OldForm(at, "'pcs cluster remote-node'", "0.10", sh("pcs cluster node {}", verb), new)
    cib.notices.old_forms.append(old)


@command("cluster node remove-remote", "cluster node delete-remote")
def remove_remote(cib: Cib, given: Invocation) -> None:
    for one in _meant(cib, needed(given, 0, "the node"), "server"):
        if resources.is_remote_node(one):
            resources.delete(cib, one)


@command("cluster node remove-guest", "cluster node delete-guest")
def remove_guest(cib: Cib, given: Invocation) -> None:
    node = needed(given, 0, "the node")
    for one in _meant(cib, node, "remote-node", "remote-addr"):
        cib.set_list(one, META, [implied(name, "", node.at) for name in _GUEST])


@command("cluster remote-node remove", "cluster remote-node delete")
def remove_old_guest(cib: Cib, given: Invocation) -> None:
    _note_old_form(cib, given, "remove-guest")
    remove_guest(cib, given)
    resources.remove_locations(cib, given.words[0].text)


def _meant(cib: Cib, node: Word, *settings: str) -> list[Element]:
    """The primitives with this id, or with this value of a setting."""
    naming = (one for one in cib.mentions(node.text) if one.get("name") in settings)
    owners = (cib.find(node.text), *(cib.parent(cib.parent(one)) for one in naming))
    found = list(dict.fromkeys(owner for owner in owners if owner and owner.tag == "primitive"))
    if not found:
        cib.notices.elsewhere.append(node.at)
    return found
