"""Creates primitives, and moves resources into and out of groups and clones."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.pacemaker import agents
from hadoctor.model.pcs.arguments import (
    MADE_UP,
    NotUnderstoodError,
    implied,
    in_order,
    name_of,
    pairs,
    sections,
    spanning,
)
from hadoctor.model.pcs.cib import RESOURCES, Attributes, Cib, OldForm, stored_role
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
            found.operations.extend(written(keyword, rest))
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
    names = {operation.name.text for operation in wanted.operations}
    added = from_agent(cib, made, head, only_monitor="--no-default-ops" in given.options)
    every = [*wanted.operations, *(one for one in added if one.name.text not in names)]
    for one in sorted(every, key=lambda one: one.name.text):
        op = add(cib, made, one)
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


# The operations of a primitive: those that a command gives, and those that pcs takes from the agent.

CHECK_LEVEL = "OCF_CHECK_LEVEL"
_NEVER_ADDED = ("meta-data", "status", "validate-all")
_UNITS = {"": 1, "s": 1, "sec": 1, "m": 60, "min": 60, "h": 3600, "hr": 3600}
_SERVICES = ("systemd", "service", "lsb")


class Operation(NamedTuple):
    name: Word
    settings: dict[str, Pair]
    at: Span

    def get(self, name: str) -> str:
        return self.settings[name].value.text if name in self.settings else ""

    @property
    def interval(self) -> str:
        return self.get("interval") or ("60s" if self.name.text == "monitor" else "0s")


def written(keyword: Word | None, words: Sequence[Word]) -> list[Operation]:
    """The operations after one `op`: each word without `=` begins another."""
    found: list[tuple[Word, list[Word]]] = []
    for word in words:
        if "=" not in word.text:
            found.append((word, []))
        elif not found:
            raise NotUnderstoodError("the name of the operation is missing", word.at)
        else:
            found[-1][1].append(word)
    return [
        Operation(
            name,
            {one.name.text: one for one in pairs(rest)},
            spanning(keyword if keyword and name is words[0] else name, rest or [name]),
        )
        for name, rest in found
    ]


def seconds(interval: str) -> int | None:
    found = re.fullmatch(r"([0-9]{1,12})([a-z]*)", interval)
    return int(found[1]) * _UNITS[found[2]] if found and found[2] in _UNITS else None


def from_agent(
    cib: Cib, primitive: Element, at: Span, *, only_monitor: bool
) -> Iterator[Operation]:
    """What pcs adds. There is always a monitor, but its times are unknown if the agent is."""
    cls, provider, type_ = (primitive.get(name) or "" for name in ("class", "provider", "type"))
    only_monitor = only_monitor or cls == "stonith"
    actions = [
        one
        for one in _actions(cib, cls, provider, type_)
        if (one.name == "monitor" if only_monitor else one.name not in _NEVER_ADDED)
    ]
    if not any(action.name == "monitor" for action in actions):
        actions.append(agents.Action("monitor"))
    used: set[tuple[str, int | None]] = set()
    for action in actions:
        interval = action.interval or ("60s" if action.name == "monitor" else "0s")
        number = seconds(interval)
        while number is not None and (action.name, number) in used:
            number += 1
            interval = str(number)
        used.add((action.name, number))
        settings = {
            "interval": interval,
            "timeout": action.timeout,
            "role": action.role,
            "start-delay": action.start_delay,
            CHECK_LEVEL: "" if action.depth == "0" else action.depth,
        }
        made = {name: implied(name, value, at) for name, value in settings.items() if value}
        yield Operation(implied("name", action.name, at).value, made, at)


def _actions(cib: Cib, cls: str, provider: str, type_: str) -> Sequence[agents.Action]:
    if cls in _SERVICES:
        # Pacemaker makes up the meta-data of a service.
        unit = "s" if cib.targets.pacemaker.since("2.1.6") else ""
        time, every = (f"{number}{unit}" for number in ((15, 15) if cls == "lsb" else (100, 60)))
        names = ("start", "stop", *(("restart", "force-reload") if cls == "lsb" else ()))
        once = (agents.Action(name, time) for name in names)
        return [*once, agents.Action("monitor", time, every)]
    found = agents.releases(cls, provider, type_)
    return found[0].actions if found else ()


def add(cib: Cib, primitive: Element, operation: Operation, index: int | None = None) -> Element:
    """Without its check level, whose ids depend on the command."""
    name, settings, at = operation
    attributes: dict[str, Word | str] = {
        "id": cib.new_id(f"{primitive.id}-{name.text}-interval-{operation.interval}"),
        "name": name,
        "interval": operation.interval,
    }
    for key, (_, value, _) in settings.items():
        if key == "role" and value.text:
            attributes[key] = stored_role(cib, value)
        elif value.text and key != CHECK_LEVEL:
            attributes[key] = value
    whole = at._replace(end=at.start) if name.name_start == MADE_UP else at
    around = primitive.first("operations") or cib.add(primitive, "operations", whole)
    return cib.add(around, "op", whole, attributes, head_end=at.end, index=index)


def of(primitive: Element, name: str) -> list[Element]:
    every = (op for around in primitive.all("operations") for op in around.children)
    return [op for op in every if op.get("name") == name]


# What pcs removes along with a resource.

_MEMBERS = ("obj_ref", "resource_ref")


def delete(cib: Cib, resource: Element) -> None:
    """With the group or clone that would be empty, and with all references."""
    gone = outermost(cib, resource)
    for one in inside(gone):
        remove_references(cib, one.id)
        if cib.targets.pcs.before("0.12") and (node := _remote_node(one)):
            remove_locations(cib, node)
    cib.remove(gone)


def _remote_node(resource: Element) -> str | None:
    if is_remote_node(resource):
        return resource.id
    return setting(resource, META, "remote-node")


def remove_locations(cib: Cib, node: str) -> None:
    for one in cib.mentions(node):
        if one.tag == "rsc_location" and one.get("node") == node:
            cib.remove(one)


def remove_references(cib: Cib, id_: str) -> None:
    """In constraints, tags, fencing levels and permissions."""
    for one in cib.mentions(id_):
        if one.tag == "fencing-level":
            left = [name for name in (one.get("devices") or "").split(",") if name != id_]
            if left:
                cib.update(one, {"devices": Word(",".join(left), one.place("devices"))})
            else:
                cib.remove(one)
        elif one.tag in _MEMBERS:
            _remove_from_list(cib, one)
        elif id_ in map(one.get, ("rsc", "with-rsc", "first", "then", "reference")):
            cib.remove(one)


def _remove_from_list(cib: Cib, member: Element) -> None:
    """A tag, a set or a constraint goes with its last member."""
    parent = cib.parent(member)
    cib.remove(member)
    if parent.first(member.tag) is not None:
        return
    if parent.tag == "resource_set":
        _remove_from_list(cib, parent)
    else:
        cib.remove(parent)
        remove_references(cib, parent.id)
