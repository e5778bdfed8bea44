"""Merges statements into the objects that they extend: a `monitor` into its primitive, options into
the set of `property`, `rsc_defaults` or `op_defaults`, and a second `node` statement into the first."""

from __future__ import annotations

import re
from collections.abc import Container, Hashable, Iterator

from hadoctor.finding import Note
from hadoctor.model.crm.ids import IdRegistry
from hadoctor.model.crm.objects import (
    CONTAINERS,
    KINDS,
    MEMBERS,
    NVSETS,
    RESOURCES,
    CrmObject,
    CrmObjects,
    DefinedIds,
)
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.syntax.element import Element, ElementComment, Value
from hadoctor.target import Target

_PRIMITIVE_OR_GROUP = "a primitive or group"
_EXPECTED_MEMBERS = {
    "group": "primitives",
    "clone": _PRIMITIVE_OR_GROUP,
    "master": _PRIMITIVE_OR_GROUP,
    "bundle": "a primitive",
}


def adopt_members(
    container: CrmObject, objects: CrmObjects, defined_ids: DefinedIds
) -> Iterator[ConfigRefusal]:
    """Replaces the member names of a container by the members themselves, and yields the errors.

    Unknown names are reported and left out; the shell also leaves them out, and stores the rest.
    `objects` has the objects created so far, and `defined_ids` the ids that the whole text defines."""
    element = container.element
    kept: list[Element] = []
    for child in element.children:
        if child.tag != "crmsh-ref":
            kept.append(child)
            continue
        # A `<crmsh-ref>` is the placeholder that the statement reader creates for the name of a member.
        member = objects.non_node(child.id)
        if member is None:
            yield from _report_missing_member(container, child, defined_ids)
        elif member.tag not in MEMBERS:
            kept.append(member.element)
            yield _wrong_kind_error(container, child, member)
        elif member.parent is None or member.parent is container:
            kept.append(member.element)
            member.parent = container
        else:
            yield _already_member_error(container, child, member)
    element.children = _drop_repeated_members(kept)
    yield from _adopt_inline_members(container, objects)


def _drop_repeated_members(children: list[Element]) -> list[Element]:
    """Returns the children with only the last occurrence of each member. The shell allows wildcards in
    names, so `p1 p*` can name `p1` twice."""
    last = {child.id: index for index, child in enumerate(children) if child.tag in MEMBERS}
    return [
        child
        for index, child in enumerate(children)
        if child.tag not in MEMBERS or last[child.id] == index
    ]


def _adopt_inline_members(outer: CrmObject, objects: CrmObjects) -> Iterator[ConfigRefusal]:
    """Adopts the members that an `xml` statement defines inside their container, and yields the errors.

    Such a member also has a statement of its own. The definition inside the container replaces the element
    from that statement."""
    todo = [outer]
    while todo:
        container = todo.pop()
        container.element.children = _drop_repeated_members(container.element.children)
        for child in container.element.children:
            if child.tag not in MEMBERS:
                continue
            member = objects.non_node(child.id)
            if member is None or member.element is child:
                continue
            if member.parent is not None and member.parent is not container:
                yield _already_member_error(container, child, member)
            elif member.tag != child.tag:
                yield _member_error(
                    f"'{child.id}' is {KINDS[member.tag].with_article}, not {KINDS[child.tag].with_article}",
                    child,
                    member,
                )
            else:
                member.element = child
                member.parent = container
                member.changed()
                if member.tag in CONTAINERS:
                    todo.append(member)


def check_members(objects: CrmObjects) -> Iterator[ConfigRefusal]:
    """Checks the members of all containers once all objects are known. Each member needs its own statement
    and a valid kind, and may be listed only once."""
    for container in objects:
        if container.tag not in CONTAINERS:
            continue
        seen: set[str] = set()
        for child in container.element.children:
            if child.tag not in KINDS or child.tag == "op":
                continue
            member = objects.non_node(child.id)
            if member is None:
                yield ConfigRefusal(
                    RefusalStage.STRUCTURE,
                    f"'{child.id}' in {container.keyword} '{container.id}' also needs a statement of"
                    " its own",
                    child.span,
                    about=RefusalTopic.MEMBER,
                )
            # `adopt_members` has already reported the members of a wrong kind that it put here by name.
            # That leaves those in `xml` statements, and groups in groups.
            elif (member.tag not in MEMBERS and child is not member.element) or (
                container.tag == "group" and member.tag == "group"
            ):
                yield _wrong_kind_error(container, child, member)
            if child.id in seen:
                yield _member_error(
                    f"'{child.id}' is listed twice in {container.keyword} '{container.id}'",
                    child,
                    member,
                )
            seen.add(child.id)


def _report_missing_member(
    container: CrmObject, child: Element, defined_ids: DefinedIds
) -> Iterator[ConfigRefusal]:
    """Yields the error for a member that does not exist yet, unless its statement could not be read."""
    if defined_ids.is_unreadable(child.id):
        return
    dropped = f"the crm shell drops '{child.id}' from {container.keyword} '{container.id}'"
    expected, near = _EXPECTED_MEMBERS.get(container.tag, "resources"), ""
    tag = defined_ids.tag(child.id)
    if child.id == container.id:
        message = f"{dropped}, which cannot contain itself"
    elif tag in RESOURCES:
        message = f"{dropped}: it is {KINDS[tag].with_article}, which the shell creates later"
    elif tag:
        message = f"{dropped}: it is {KINDS[tag].with_article}"
    else:
        message, expected = f"{dropped}: it does not exist", ""
        near = defined_ids.similar_name(child.id) or ""
    yield ConfigRefusal(
        RefusalStage.LOSS,
        message,
        child.place("id"),
        expected,
        suggestion=near,
        is_undefined_name=not tag,
    )


def _already_member_error(container: CrmObject, child: Element, member: CrmObject) -> ConfigRefusal:
    owner = member.parent
    assert owner is not None
    return ConfigRefusal(
        RefusalStage.STRUCTURE,
        f"'{member.id}' cannot be in {container.keyword} '{container.id}': it is already in {owner.keyword}"
        f" '{owner.id}'",
        child.place("id"),
        notes=(Note(owner.statement_as_written.span, f"{owner.keyword} '{owner.id}'"),),
        about=RefusalTopic.MEMBER,
    )


def _wrong_kind_error(container: CrmObject, child: Element, member: CrmObject) -> ConfigRefusal:
    return _member_error(
        f"{container.keyword} '{container.id}' cannot contain '{member.id}',"
        f" which is {KINDS[member.tag].with_article}",
        child,
        member,
        _EXPECTED_MEMBERS.get(container.tag, "resources"),
    )


def _member_error(
    message: str, child: Element, member: CrmObject | None, expected: str = ""
) -> ConfigRefusal:
    notes: tuple[Note, ...] = ()
    if member is not None and member.statement_as_written.start != child.start:
        notes = (Note(member.statement_as_written.span, f"{member.keyword} '{member.id}'"),)
    return ConfigRefusal(
        RefusalStage.STRUCTURE, message, child.place("id"), expected, notes, RefusalTopic.MEMBER
    )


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
"""For each unit, the multiplier and the divisor that convert it to milliseconds."""
_MAX_DIGITS = 18
"""The maximum number of digits that are converted. Longer numbers are compared as text, because converting
them takes more than linear time."""


def shell_milliseconds(text: str | None) -> int | str:
    """Returns a duration in milliseconds, or -1 if it is invalid. The shell reads durations slightly
    differently from Pacemaker. A very long number is returned as text."""
    match = _TIME.match(text or "")
    if match is None:
        return -1
    unit = _MILLISECONDS.get((match[2] or "").lower())
    if unit is None:
        return -1
    if len(match[1]) > _MAX_DIGITS:
        return match[0]
    return int(match[1]) * unit[0] // unit[1]


def _operation_index(owner: CrmObject) -> dict[Hashable, Element]:
    """Returns the operations of a primitive by name and interval. If there are duplicates, the first is
    used."""
    if owner.index is None:
        owner.index = {}
        for operations in owner.element.all("operations"):
            for op in operations.all("op"):
                owner.index.setdefault(_operation_key(op), op)
    return owner.index


def _operation_key(op: Element) -> tuple[str | None, int | str]:
    return op.get("name"), shell_milliseconds(op.get("interval"))


def attach_operation(
    op: Element, objects: CrmObjects, defined_ids: DefinedIds
) -> Iterator[ConfigRefusal]:
    """Adds the operation of a `monitor` statement to its primitive, or yields the reason why that is
    impossible."""
    name = op.get("rsc") or ""
    owner = objects.non_node(name)
    if owner is None:
        if not defined_ids.is_unreadable(name):
            yield ConfigRefusal(
                RefusalStage.STRUCTURE,
                f"monitor for unknown resource '{name}'",
                op.place("rsc"),
                suggestion=defined_ids.similar_name(name) or "",
                is_undefined_name=True,
            )
        return
    if owner.tag != "primitive":
        message = f"monitor for '{owner.id}', which is {KINDS[owner.tag].with_article}"
        yield ConfigRefusal(RefusalStage.STRUCTURE, message, op.place("rsc"), "a primitive")
        return
    known = _operation_index(owner)
    duplicate = known.get(_operation_key(op))
    if duplicate is not None:
        yield ConfigRefusal(
            RefusalStage.STRUCTURE,
            f"'{owner.id}' already has a {op.get('name')} with interval {duplicate.get('interval')}",
            op.place("interval"),
            "a different interval",
            (Note(duplicate.span, "the first one"),),
        )
        return
    _append_operation(owner.element, op)
    known[_operation_key(op)] = op
    owner.note_added_child(op)


def _append_operation(primitive: Element, op: Element) -> None:
    """Appends an operation to a primitive. The operation's comments go before the comments of the
    primitive."""
    op.attributes.pop("rsc", None)
    if op.comments:
        above = [
            ElementComment(comment.text, 0, comment.start, comment.end) for comment in op.comments
        ]
        primitive.comments = [*above, *primitive.comments]
        op.comments = []
    operations = primitive.first("operations")
    if operations is None:
        operations = Element("operations", op.source, op.start, op.end)
        primitive.children.append(operations)
    operations.children.append(op)


def merge_options(target: CrmObject, source: Element, ids: IdRegistry) -> None:
    """Merges the pairs and rules of one statement into the set `target`, as the shell does.

    An existing name gets the new value and keeps its position and id. A pair without a value is appended as
    it is. A rule with a known id replaces the old rule."""
    option_set = target.element
    known = _option_index(target)
    seen = {comment.text for comment in option_set.comments}
    for comment in source.comments:
        if comment.text not in seen:
            seen.add(comment.text)
            option_set.add_comment(comment._replace(next_child_index=len(option_set.children)))
    for child in source.children:
        if child.tag == "nvpair" and "value" in child.attributes:
            existing = known.get(_name_key(child))
            if existing is not None:
                existing.attributes["value"] = child.attributes["value"]
                continue
            if "id" not in child.attributes:
                new_id = ids.make(child, option_set.get("id") or child.get("name") or "")
                child.attributes["id"] = Value(new_id)
        elif child.tag != "nvpair" and ("id", child.id) in known and child.id:
            position = option_set.children.index(known["id", child.id])
            option_set.children[position] = child
            known["id", child.id] = child
            continue
        option_set.children.append(child)
        _index_option(child, known)
        target.note_added_child(child)


def _option_index(target: CrmObject) -> dict[Hashable, Element]:
    """Returns the children of a set by name and by id. If there are duplicates, the first is used."""
    if target.index is None:
        target.index = {}
        for child in target.element.children:
            _index_option(child, target.index)
    return target.index


def _index_option(child: Element, known: dict[Hashable, Element]) -> None:
    known.setdefault(_name_key(child), child)
    if "id" in child.attributes:
        known.setdefault(("id", child.id), child)


def _name_key(child: Element) -> Hashable:
    return "name", child.get("name")


def merge_node(target: CrmObject, source: Element) -> None:
    """Merges the lists of a second `node` statement into the existing node."""
    node = target.element
    if target.index is None:
        target.index = {}
        for child in node.children:
            _index_list(child, target.index)
    added: list[Element] = []
    for child in source.children:
        if child.tag not in NVSETS:
            continue
        existing = target.index.get(child.tag)
        if existing is None:
            added.append(child)
            continue
        for pair in _merge_pairs(existing, child, target.index):
            target.note_added_child(pair)
    node.children.extend(added)
    for child in added:
        _index_list(child, target.index)
        target.note_added_child(child)


def _index_list(child: Element, index: dict[Hashable, Element]) -> None:
    """Adds a list and its pairs to the index, if it is the first list of its kind."""
    if child.tag in NVSETS and child.tag not in index:
        index[child.tag] = child
        for pair in child.all("nvpair"):
            index.setdefault((child.tag, pair.get("name")), pair)


def _merge_pairs(target: Element, source: Element, index: dict[Hashable, Element]) -> list[Element]:
    """Merges the pairs of `source` into `target`. Returns the pairs that were added."""
    added: list[Element] = []
    for child in source.all("nvpair"):
        existing = index.get((target.tag, child.get("name")))
        if existing is None:
            added.append(child)
            continue
        for name, value in child.attributes.items():
            if name != "id":
                existing.attributes[name] = value
    target.children.extend(added)
    for child in added:
        index.setdefault((target.tag, child.get("name")), child)
    return added


def correct_parameter_names(resource: Element, pacemaker: Target) -> None:
    """Replaces `-` by `_` in parameter names that the agent does not know, if the agent knows the result.

    The generated ids stay as they are. A primitive that takes its agent from a template is not changed."""
    if resource.get("template") and resource.tag == "primitive":
        return
    pairs = [
        pair
        for nvset in resource.all("instance_attributes")
        for pair in nvset.all("nvpair")
        if "-" in (pair.get("name") or "")
    ]
    if not pairs:
        return
    known = _known_parameters(resource, pacemaker)
    for pair in pairs:
        name = pair.attributes["name"]
        corrected = name.text.replace("-", "_")
        if name.text not in known and corrected in known:
            pair.attributes["name"] = name.with_text(corrected)


def _known_parameters(resource: Element, pacemaker: Target) -> Container[str]:
    """Returns the parameter names that the shell knows for the agent. For a fence device, they include the
    parameters of the fencer."""
    from hadoctor.model.pacemaker.agents import agent

    agent_class = resource.get("class") or ""
    provider = (resource.get("provider") or "") if agent_class == "ocf" else ""
    metadata = agent(agent_class, provider, resource.get("type") or "")
    if metadata is None:
        return ()
    if agent_class != "stonith":
        return metadata.parameters
    from hadoctor.model.pacemaker.option import Place
    from hadoctor.model.pacemaker.options import names

    return {*metadata.parameters, *names(Place.FENCE, pacemaker)}
