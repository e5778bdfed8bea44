"""Creates primitives, and moves resources into and out of groups and clones."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.pacemaker import agents
from hadoctor.model.pcs import operations
from hadoctor.model.pcs.arguments import (
    NotUnderstoodError,
    implied,
    in_order,
    name_of,
    pairs,
    sections,
)
from hadoctor.model.pcs.cib import RESOURCES, Attributes, Cib, OldForm
from hadoctor.model.pcs.operations import CHECK_LEVEL, Operation
from hadoctor.model.refusal import Topic
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair, Word

CLONES = ("clone", "master")
META = "meta_attributes"
PARAMETERS = "instance_attributes"
REMOTE_AGENT = {"class": "ocf", "provider": "pacemaker", "type": "remote"}
_AGENT = re.compile(r"(systemd|service)():([^:@]+@.*)|([^:]+)(?::([^:]+))?:([^:]+)", re.S)
_IN_BOTH_TOPICS = (
    *("update", "meta", "enable", "disable", "delete", "remove"),
    *("op add", "op delete", "op remove"),
)
_LOWER_CASE = ("on-fail", "record-pending", "enabled")


class Settings(NamedTuple):
    parameters: list[Pair]
    meta: list[Pair]
    operations: list[Operation]


def settings(words: Sequence[Word]) -> Settings:
    """`[NAME=VALUE]... [op ACTION NAME=VALUE...]... [meta NAME=VALUE...]...`"""
    found = Settings([], [], [])
    for keyword, rest in sections(words, "op", "meta"):
        if keyword is not None and keyword.text == "op":
            found.operations.extend(operations.written(keyword, rest))
        else:
            (found.parameters if keyword is None else found.meta).extend(pairs(rest))
    return found


def agent_named(word: Word) -> Attributes:
    """Class, provider and type. pcs looks for a type alone among the installed agents."""
    if ":" not in word.text:
        provider, type_ = ocf_agent(word.text)
        return {"class": "ocf", "provider": provider, "type": word.with_text(type_)}
    found = _AGENT.fullmatch(word.text)
    if found is None:
        raise NotUnderstoodError("expected CLASS:PROVIDER:TYPE or CLASS:TYPE", word.at)
    start, plain = word.value.start, word.value.end - word.value.start == len(word.text)

    def part(number: int) -> Word | None:
        first, end = found.span(number)
        at = word.at.source.span(start + first, start + end) if plain else word.at
        return Word(found[number], at) if found[number] else None

    first = 1 if found[1] else 4
    return {"class": part(first), "provider": part(first + 1), "type": part(first + 2)}


def ocf_agent(name: str) -> tuple[str, str]:
    """Provider and type for a type alone."""
    return _ocf_agents().get(name.lower(), ("heartbeat", name))


@cache
def _ocf_agents() -> dict[str, tuple[str, str]]:
    """Provider and type, by the type in lower case. Of several providers, heartbeat is the usual."""
    known = [name.split(":")[1:] for name in agents.names() if name.startswith("ocf:")]
    known.sort(key=lambda one: (one[0] == "heartbeat", one[0] == "pacemaker"))
    return {type_.lower(): (provider, type_) for provider, type_ in known}


def new_primitive(
    cib: Cib,
    given: Invocation,
    name: Word,
    agent: Attributes,
    wanted: Settings,
    head: Span,
    parent: Element | None = None,
) -> Element:
    """`head` is the last word of the head, and the place of the operations that pcs adds.

    A second definition of an id is an alternative in a guide, or another branch of a script. It
    replaces the first, and keeps its place in a group.
    """
    parent = parent or cib.section("resources")
    index = None
    if old := cib.find(name.text, "primitive"):
        if cib.parent(old) is parent and parent.tag != "resources":
            index = parent.children.index(old)
            cib.remove(old)
        else:
            cib.remove(outermost(cib, old))
    attributes = {"id": name, **agent}
    made = cib.add(parent, "primitive", given.at, attributes, head_end=head.end, index=index)
    for tag, values in ((PARAMETERS, wanted.parameters), (META, wanted.meta)):
        _refuse_contradictions(cib, values)
        cib.set_list(made, tag, in_order(values), empty=True)
    names = {one.name.text for one in wanted.operations}
    added = operations.from_agent(cib, made, head, only_monitor="--no-default-ops" in given.options)
    every = [*wanted.operations, *(one for one in added if one.name.text not in names)]
    for one in sorted(every, key=lambda one: one.name.text):
        op = operations.add(cib, made, one)
        for key in one.settings.keys() & _LOWER_CASE:
            value = one.settings[key].value
            cib.update(op, {key: value.with_text(value.text.lower()) if value.text else None})
        if CHECK_LEVEL in one.settings:
            cib.set_list(op, PARAMETERS, [one.settings[CHECK_LEVEL]])
    return made


def _refuse_contradictions(cib: Cib, given: Iterable[Pair]) -> None:
    seen: dict[str, str] = {}
    for name, value, at in given:
        if seen.setdefault(name.text, value.text) != value.text:
            message = f"'{name.text}' is given twice, with different values"
            cib.refuse(message, at, Topic.SYNTAX)


def is_device(resource: Element) -> bool:
    return resource.get("class") == "stonith"


def note_topic(cib: Cib, given: Invocation, resource: Element, at: Span) -> None:
    """pcs 0.12 has `resource` commands only for services, and `stonith` ones only for devices."""
    topic, *verb = (word.text for word in name_of(given))
    if is_device(resource) == (topic == "stonith"):
        return
    kind, other = ("fence device", "stonith") if topic == "resource" else ("service", "resource")
    what = f"'pcs {topic} {' '.join(verb)}' for a {kind}"
    if " ".join(verb) in _IN_BOTH_TOPICS:
        old = OldForm(name_of(given)[0].at, what, "0.12", f"pcs {other} {' '.join(verb)}", other)
    else:
        old = OldForm(at, what, "0.12", "a fence device on its own, with 'pcs stonith' commands")
    cib.notices.old_forms.append(old)


def target(cib: Cib, given: Invocation, name: Word, *tags: str) -> Element | None:
    """The resource that a `resource` or `stonith` command changes."""
    found = cib.named(name, *tags)
    if found is not None:
        note_topic(cib, given, found, name.at)
    elif not cib.find(name.text, *RESOURCES) and any(word.pair() for word in given.words):
        why = "the values for a resource that this file does not create"
        cib.notices.unchecked.append(Unchecked(why, given.at))
    return found


def set_meta(cib: Cib, resource: Element, name: str, value: str, at: Span) -> None:
    """Sets the meta attribute that a command such as `disable` implies."""
    cib.set_list(resource, META, [implied(name, value, at)], first=True)


def members(resource: Element) -> list[Element]:
    return list(resource.all(*RESOURCES))


def inside(resource: Element) -> list[Element]:
    """The resource and all those in it."""
    return [resource, *(one for member in members(resource) for one in inside(member))]


def around(cib: Cib, resource: Element) -> list[Element]:
    """The resources that contain it, from the inside out."""
    parent = cib.parent(resource)
    return [parent, *around(cib, parent)] if parent.tag in RESOURCES else []


def outermost(cib: Cib, resource: Element) -> Element:
    """The resource, or the group or clone around it that would be empty without it."""
    while (parent := cib.parent(resource)).tag in ("group", *CLONES):
        if any(one is not resource for one in parent.all(*RESOURCES)):
            break
        resource = parent
    return resource


def move(cib: Cib, resource: Element, parent: Element, index: int | None = None) -> None:
    """Also removes the group or clone that this leaves empty."""
    left = resource if cib.parent(resource) is parent else outermost(cib, resource)
    cib.move(resource, parent, index)
    if left is not resource:
        cib.remove(left)


def group_named(cib: Cib, name: Word, at: Span) -> Element:
    """The group, which is created if necessary."""
    return cib.find(name.text, "group") or cib.add(
        cib.section("resources"), "group", at, {"id": name}
    )


def arrange(
    cib: Cib, group: Element, new: Iterable[Element], before: Word | None, after: Word | None
) -> None:
    """Puts primitives into a group: next to one of its members, or at the end."""
    beside = before or after
    neighbour = None if beside is None else cib.named(beside)
    if beside and neighbour and cib.parent(neighbour) is not group:
        cib.refuse(f"'{beside.text}' is not in group '{group.id}'", beside.at, Topic.MEMBER)
        neighbour = None
    for one in new:
        if one is neighbour:
            continue
        move(cib, one, group)
        if neighbour is not None:
            cib.move(one, group, group.children.index(neighbour) + (before is None))
            neighbour = one if before is None else neighbour


def new_clone(
    cib: Cib, resource: Element, keyword: Word, name: Word | None, meta: list[Pair], at: Span
) -> Element:
    """`keyword` is clone, promotable or master. A clone that the resource already has is replaced."""
    kind = keyword.text.lstrip("-")
    tag = "master" if kind == "master" and cib.targets.pcs.before("0.10") else "clone"
    if kind != "clone" and tag == "clone":
        meta = [*meta, implied("promotable", "true", keyword.at)]
    if cib.parent(resource).tag in CLONES:
        move(cib, resource, cib.section("resources"))
    if name and (old := cib.find(name.text, *CLONES)):
        cib.remove(old)
    id_ = name or cib.new_id(f"{resource.id}-{'master' if kind == 'master' else 'clone'}")
    clone = cib.add(cib.section("resources"), tag, at, {"id": id_})
    move(cib, resource, clone)
    cib.set_list(clone, META, in_order(meta))
    return clone


def id_and_settings(words: Sequence[Word]) -> tuple[Word | None, Settings]:
    """An optional word, such as the id of a clone, and the settings after it."""
    if words and "=" not in words[0].text and words[0].text not in ("op", "meta"):
        return words[0], settings(words[1:])
    return None, settings(words)


def is_remote_node(resource: Element) -> bool:
    return all(resource.get(name) == value for name, value in REMOTE_AGENT.items())


def setting(resource: Element, tag: str, name: str) -> str | None:
    every = (pair for found in resource.all(tag) for pair in found.children)
    return next((pair.get("value") for pair in every if pair.get("name") == name), None)
