"""Groups and clones."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import sh
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import NotUnderstoodError, name_of, needed, option
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.removal import remove_references
from hadoctor.model.pcs.resources import CLONES
from hadoctor.model.refusal import Topic
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word


@command("resource group add")
def add_to_group(cib: Cib, given: Invocation) -> None:
    needed(given, 1, "the resource")
    name, *names = given.words
    before, after = option(given, "--before"), option(given, "--after")
    new = [found for one in names if (found := resources.target(cib, given, one, "primitive"))]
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
