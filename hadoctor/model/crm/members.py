"""Moves the members of groups, clones and bundles from the top level into their container."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.finding import Note
from hadoctor.model.crm.object_kinds import CONTAINERS, KINDS, MEMBERS, RESOURCES
from hadoctor.model.crm.objects import CrmObject, CrmObjects, DefinedIds
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.syntax.element import Element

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
        stage=RefusalStage.STRUCTURE,
        message=message,
        at=child.place("id"),
        expected=expected,
        notes=notes,
        about=RefusalTopic.MEMBER,
    )
