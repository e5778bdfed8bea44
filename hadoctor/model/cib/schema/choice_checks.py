"""Checks the attributes and children that exclude or require each other."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor import phrase
from hadoctor.finding import Note
from hadoctor.model.cib.schema.shape import SchemaChoice, SchemaGroup
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Span
from hadoctor.syntax.element import Element


def check_choices(
    element: Element, present: set[str], choices: tuple[SchemaChoice, ...], *, lenient: bool
) -> Iterator[ConfigRefusal]:
    """Yields the errors of an element that does not satisfy all `choices`.

    `present` holds its attributes by name and its children as `<tag>`. If `lenient` is true, a choice that
    the element leaves out entirely is no error. That is for an element with an attribute or child of
    another schema version, which is reported already and may be the missing alternative."""
    reported: set[str] = set()
    for choice in choices:
        for refusal, name in _check_choice(element, present, choice, lenient):
            if name not in reported:
                reported.add(name)
                yield refusal


def _check_choice(
    element: Element, present: set[str], choice: SchemaChoice, lenient: bool
) -> Iterator[tuple[ConfigRefusal, str]]:
    """Yields the errors for one choice, each with the name that it is about, so that two choices do not
    report the same error."""
    members = {name for group in choice.groups for name in group.members}
    used = present & members
    if not used and (lenient or not choice.required):
        return
    if any(_matches_group(group, used) for group in choice.groups):
        return
    # No group matches, so report how the element differs from the closest group.
    closest = max(choice.groups, key=lambda candidate: _match_score(candidate, used))
    if not used.intersection(closest.identifying_members):
        about = " ".join(sorted(closest.needs))
        alternatives = phrase.either([_format_group(group) for group in choice.groups])
        message = f"<{element.tag}> without {alternatives}"
        yield ConfigRefusal(RefusalStage.SCHEMA, message, element.span), about
        return
    # The messages name this member as the one that shows which group the author chose.
    anchor = next(name for name in closest.identifying_members if name in used)
    extra = used.difference(closest.members)
    for name in (member for group in choice.groups for member in group.members if member in extra):
        extra.discard(name)
        message = f"{quote_member(name)} cannot be combined with {quote_member(anchor)}"
        note = Note(member_span(element, anchor), f"{quote_member(anchor)} is here")
        yield (
            ConfigRefusal(RefusalStage.SCHEMA, message, member_span(element, name), "", (note,)),
            name,
        )
    for name in closest.needs:
        if name not in used:
            message = f"{quote_member(anchor)} without {quote_member(name)}"
            if anchor == "id" or name == "id":
                message = f"<{element.tag}> without {quote_member(name)}"
            yield ConfigRefusal(RefusalStage.SCHEMA, message, element.span), name
    if closest.at_least_one_of and not used.intersection(closest.at_least_one_of):
        names = phrase.either([quote_member(name) for name in closest.at_least_one_of])
        yield (
            ConfigRefusal(RefusalStage.SCHEMA, f"<{element.tag}> without {names}", element.span),
            names,
        )


def _matches_group(group: SchemaGroup, used: set[str]) -> bool:
    return (
        used.issuperset(group.needs)
        and used.issubset(group.members)
        and (not group.at_least_one_of or not used.isdisjoint(group.at_least_one_of))
    )


def _match_score(group: SchemaGroup, used: set[str]) -> tuple[int, int]:
    """Returns a sort key that is highest for the group that the author most likely meant.

    Its first number is 3 if the element has all that the group needs, 1 if it has a part of that, and 0 if
    it has nothing. Its second number counts all members of the group that the element has."""
    needed = sum(name in used for name in group.needs)
    complete = needed == len(group.needs) and (
        not group.at_least_one_of or not used.isdisjoint(group.at_least_one_of)
    )
    completeness = 0 if not needed else 3 if complete else 1
    return completeness, sum(member in used for member in group.members)


def member_span(element: Element, name: str) -> Span:
    """Returns the span of an attribute, or of the first child if `name` is written `<tag>`."""
    if name.startswith("<"):
        child = element.first(name[1:-1])
        return element.span if child is None else child.span
    return element.place(name)


def quote_member(name: str) -> str:
    """Returns a name for a message: an attribute in quotes, a `<tag>` as it is."""
    return name if name.startswith("<") else f"'{name}'"


def _format_group(group: SchemaGroup) -> str:
    names = [quote_member(name) for name in group.needs]
    if group.at_least_one_of:
        names.append(phrase.either([quote_member(name) for name in group.at_least_one_of]))
    return " with ".join(names)
