"""Merges statements into the objects that they refer to: members of groups, monitors, settings and
parameters."""

from __future__ import annotations

import re
from collections.abc import Container, Hashable, Iterator

from hadoctor.finding import Note
from hadoctor.model.crm.ids import Ids
from hadoctor.model.crm.objects import (
    CONTAINERS,
    KINDS,
    MEMBERS,
    NVSETS,
    RESOURCES,
    Names,
    Object,
    Objects,
)
from hadoctor.model.refusal import Refusal, Stage, Topic
from hadoctor.syntax.element import Comment, Element, Value
from hadoctor.target import Target

# Members of groups, clones and bundles, which move from the top level into their container.

_ANY = "a primitive or group"
_HOLDS = {"group": "primitives", "clone": _ANY, "master": _ANY, "bundle": "a primitive"}


def adopt(new: Object, objects: Objects, names: Names) -> Iterator[Refusal]:
    """Replace the member names of a container by the members themselves.

    Unknown names are reported and left out. The shell does the same and stores the rest.
    """
    element = new.element
    kept: list[Element] = []
    for child in element.children:
        if child.tag != "crmsh-ref":
            kept.append(child)
            continue
        member = objects.other(child.id)
        if member is None:
            yield from _missing(new, child, names)
        elif member.tag not in MEMBERS:
            kept.append(member.element)
            yield _unfit(new, child, member)
        elif member.parent is None or member.parent is new:
            kept.append(member.element)
            member.parent = new
        else:
            yield _taken(new, child, member)
    element.children = _last_ones(kept)
    yield from _inline(new, objects)


def _last_ones(children: list[Element]) -> list[Element]:
    """Keeps only the last occurrence of each member: `p1 p*` contains `p1` once."""
    last = {child.id: at for at, child in enumerate(children) if child.tag in MEMBERS}
    return [
        child
        for at, child in enumerate(children)
        if child.tag not in MEMBERS or last[child.id] == at
    ]


def _inline(new: Object, objects: Objects) -> Iterator[Refusal]:
    """Members defined inside an `xml` statement replace those of their own statements."""
    todo = [new]
    while todo:
        container = todo.pop()
        container.element.children = _last_ones(container.element.children)
        for child in container.element.children:
            if child.tag not in MEMBERS:
                continue
            member = objects.other(child.id)
            if member is None or member.element is child:
                continue
            if member.parent is not None and member.parent is not container:
                yield _taken(container, child, member)
            elif member.tag != child.tag:
                yield _refusal(
                    f"'{child.id}' is {KINDS[member.tag].spoken}, not {KINDS[child.tag].spoken}",
                    child,
                    member,
                )
            else:
                member.element = child
                member.parent = container
                member.changed()
                if member.tag in CONTAINERS:
                    todo.append(member)


def check(objects: Objects) -> Iterator[Refusal]:
    """Checks the members of a container once all are known: own statements, valid kind, no
    duplicates."""
    for container in objects:
        if container.tag not in CONTAINERS:
            continue
        seen: set[str] = set()
        for child in container.element.children:
            if child.tag not in KINDS or child.tag == "op":
                continue
            member = objects.other(child.id)
            if member is None:
                yield Refusal(
                    Stage.STRUCTURE,
                    f"'{child.id}' in {container.keyword} '{container.id}' also needs a statement of"
                    " its own",
                    child.span,
                    about=Topic.MEMBER,
                )
            elif (member.tag not in MEMBERS and child is not member.element) or (
                container.tag == "group" and member.tag == "group"
            ):
                yield _unfit(container, child, member)
            if child.id in seen:
                yield _refusal(
                    f"'{child.id}' is listed twice in {container.keyword} '{container.id}'",
                    child,
                    member,
                )
            seen.add(child.id)


def _missing(new: Object, child: Element, names: Names) -> Iterator[Refusal]:
    if names.unread(child.id):
        return
    lost = f"the crm shell drops '{child.id}' from {new.keyword} '{new.id}'"
    expected, near = _HOLDS.get(new.tag, "resources"), ""
    tag = names.tag(child.id)
    if child.id == new.id:
        message = f"{lost}, which cannot contain itself"
    elif tag in RESOURCES:
        message = f"{lost}: it is {KINDS[tag].spoken}, which the shell creates later"
    elif tag:
        message = f"{lost}: it is {KINDS[tag].spoken}"
    else:
        message, expected = f"{lost}: it does not exist", ""
        near = names.near(child.id) or ""
    yield Refusal(Stage.LOSS, message, child.place("id"), expected, near=near, missing=not tag)


def _taken(new: Object, child: Element, member: Object) -> Refusal:
    holder = member.parent
    assert holder is not None
    return Refusal(
        Stage.STRUCTURE,
        f"'{member.id}' cannot be in {new.keyword} '{new.id}': it is already in {holder.keyword}"
        f" '{holder.id}'",
        child.place("id"),
        notes=(Note(holder.written.span, f"{holder.keyword} '{holder.id}'"),),
        about=Topic.MEMBER,
    )


def _unfit(new: Object, child: Element, member: Object) -> Refusal:
    return _refusal(
        f"{new.keyword} '{new.id}' cannot contain '{member.id}', which is {KINDS[member.tag].spoken}",
        child,
        member,
        _HOLDS.get(new.tag, "resources"),
    )


def _refusal(message: str, child: Element, member: Object | None, expected: str = "") -> Refusal:
    notes: tuple[Note, ...] = ()
    if member is not None and member.written.start != child.start:
        notes = (Note(member.written.span, f"{member.keyword} '{member.id}'"),)
    return Refusal(Stage.STRUCTURE, message, child.place("id"), expected, notes, Topic.MEMBER)


# The `monitor` statement: an operation for a primitive that is defined elsewhere.

_TIME = re.compile(r"\s*(\d+)\s*([a-zA-Z]+)?")
_MILLISECONDS = {
    "ms": (1, 1),
    "msec": (1, 1),
    "us": (1, 1000),
    "usec": (1, 1000),
    "": (1000, 1),
    "s": (1000, 1),
    "sec": (1000, 1),
    "m": (60_000, 1),
    "min": (60_000, 1),
    "h": (3_600_000, 1),
    "hr": (3_600_000, 1),
}
_DIGITS = 18
"""Longer numbers are compared as text, because converting them takes more than linear time."""


def shell_milliseconds(text: str | None) -> int | str:
    """A time as the shell reads it, which differs slightly from Pacemaker; -1 if it is invalid."""
    found = _TIME.match(text or "")
    if found is None:
        return -1
    unit = _MILLISECONDS.get((found[2] or "").lower())
    if unit is None:
        return -1
    if len(found[1]) > _DIGITS:
        return found[0]
    return int(found[1]) * unit[0] // unit[1]


def _operations(owner: Object) -> dict[Hashable, Element]:
    """The operations of a primitive by name and interval; of duplicates, the first."""
    if owner.index is None:
        owner.index = {}
        for operations in owner.element.all("operations"):
            for op in operations.all("op"):
                owner.index.setdefault(_key(op), op)
    return owner.index


def _key(op: Element) -> tuple[str | None, int | str]:
    return op.get("name"), shell_milliseconds(op.get("interval"))


def attach(op: Element, objects: Objects, names: Names) -> Iterator[Refusal]:
    """Add the operation to its primitive, or report why that is impossible."""
    name = op.get("rsc") or ""
    owner = objects.other(name)
    if owner is None:
        if not names.unread(name):
            yield Refusal(
                Stage.STRUCTURE,
                f"monitor for unknown resource '{name}'",
                op.place("rsc"),
                near=names.near(name) or "",
                missing=True,
            )
        return
    if owner.tag != "primitive":
        message = f"monitor for '{owner.id}', which is {KINDS[owner.tag].spoken}"
        yield Refusal(Stage.STRUCTURE, message, op.place("rsc"), "a primitive")
        return
    known = _operations(owner)
    same = known.get(_key(op))
    if same is not None:
        yield Refusal(
            Stage.STRUCTURE,
            f"'{owner.id}' already has a {op.get('name')} with interval {same.get('interval')}",
            op.place("interval"),
            "a different interval",
            (Note(same.span, "the first one"),),
        )
        return
    _append(owner.element, op)
    known[_key(op)] = op
    owner.grown(op)


def _append(primitive: Element, op: Element) -> None:
    """Append the operation; its comments go before those of the primitive."""
    op.attributes.pop("rsc", None)
    if op.comments:
        above = [Comment(comment.text, 0, comment.start, comment.end) for comment in op.comments]
        primitive.comments = [*above, *primitive.comments]
        op.comments = []
    operations = primitive.first("operations")
    if operations is None:
        operations = Element("operations", op.source, op.start, op.end)
        primitive.children.append(operations)
    operations.children.append(op)


# Lists of options: property, rsc_defaults, op_defaults, and repeated `node` statements.


def pour(target: Object, source: Element, ids: Ids) -> None:
    """Merge the pairs and rules of one statement into the set, as the shell does.

    An existing name gets the new value and keeps its position and id. A pair without value is
    appended as it is. A rule with a known id replaces the old one.
    """
    into = target.element
    known = _known(target)
    seen = {comment.text for comment in into.comments}
    for comment in source.comments:
        if comment.text not in seen:
            seen.add(comment.text)
            into.add_comment(comment._replace(before=len(into.children)))
    for child in source.children:
        if child.tag == "nvpair" and "value" in child.attributes:
            same = known.get(_name(child))
            if same is not None:
                same.attributes["value"] = child.attributes["value"]
                continue
            if "id" not in child.attributes:
                made = ids.make(child, into.get("id") or child.get("name") or "")
                child.attributes["id"] = Value(made)
        elif child.tag != "nvpair" and ("id", child.id) in known and child.id:
            at = into.children.index(known["id", child.id])
            into.children[at] = child
            known["id", child.id] = child
            continue
        into.children.append(child)
        _note(child, known)
        target.grown(child)


def _known(target: Object) -> dict[Hashable, Element]:
    """The children of a set by name and by id; of duplicates, the first."""
    if target.index is None:
        target.index = {}
        for child in target.element.children:
            _note(child, target.index)
    return target.index


def _note(child: Element, known: dict[Hashable, Element]) -> None:
    known.setdefault(_name(child), child)
    if "id" in child.attributes:
        known.setdefault(("id", child.id), child)


def _name(child: Element) -> Hashable:
    return "name", child.get("name")


def merge_node(target: Object, source: Element) -> None:
    """Merge the lists of a second `node` statement for the same node into the first."""
    into = target.element
    if target.index is None:
        target.index = {}
        for child in into.children:
            _note_list(child, target.index)
    new: list[Element] = []
    for child in source.children:
        if child.tag not in NVSETS:
            continue
        known = target.index.get(child.tag)
        if known is None:
            new.append(child)
            continue
        for pair in _merge_pairs(known, child, target.index):
            target.grown(pair)
    into.children.extend(new)
    for child in new:
        _note_list(child, target.index)
        target.grown(child)


def _note_list(child: Element, index: dict[Hashable, Element]) -> None:
    """Remember the first list of each kind, and its pairs by name."""
    if child.tag in NVSETS and child.tag not in index:
        index[child.tag] = child
        for pair in child.all("nvpair"):
            index.setdefault((child.tag, pair.get("name")), pair)


def _merge_pairs(into: Element, source: Element, index: dict[Hashable, Element]) -> list[Element]:
    """Merge the pairs of one list into another, with new ones added."""
    new: list[Element] = []
    for child in source.all("nvpair"):
        known = index.get((into.tag, child.get("name")))
        if known is None:
            new.append(child)
            continue
        for name, value in child.attributes.items():
            if name != "id":
                known.attributes[name] = value
    into.children.extend(new)
    for child in new:
        index.setdefault((into.tag, child.get("name")), child)
    return new


# Parameter names that the shell corrects: `cidr-netmask` becomes `cidr_netmask`.


def mend(resource: Element, pacemaker: Target) -> None:
    """Replace `-` by `_` in names that the agent does not know, if it knows the result.

    The generated ids stay as they are. Applies only to resources and templates with an agent of
    their own.
    """
    if resource.get("template") and resource.tag == "primitive":
        return
    pairs = [
        pair
        for each in resource.all("instance_attributes")
        for pair in each.all("nvpair")
        if "-" in (pair.get("name") or "")
    ]
    if not pairs:
        return
    known = _parameters(resource, pacemaker)
    for pair in pairs:
        name = pair.attributes["name"]
        mended = name.text.replace("-", "_")
        if name.text not in known and mended in known:
            pair.attributes["name"] = name.with_text(mended)


def _parameters(resource: Element, pacemaker: Target) -> Container[str]:
    """The parameters that the shell knows for the agent; for a fence device also those of the
    fencer."""
    from hadoctor.model.pacemaker.agents import agent

    cls = resource.get("class") or ""
    provider = (resource.get("provider") or "") if cls == "ocf" else ""
    facts = agent(cls, provider, resource.get("type") or "")
    if facts is None:
        return ()
    if cls != "stonith":
        return facts.parameters
    from hadoctor.model.pacemaker.option import Place
    from hadoctor.model.pacemaker.options import names

    return {*facts.parameters, *names(Place.FENCE, pacemaker)}
