"""Creates, moves and deletes resources in the CIB, as pcs does."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.pacemaker import agents
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    implied_setting,
    parse_pairs,
    sorted_by_name,
    split_at_keywords,
)
from hadoctor.model.pcs.cib import RESOURCES, Attributes, Cib, OldForm
from hadoctor.model.pcs.operations import (
    CHECK_LEVEL,
    OperationSpec,
    add_op_element,
    default_operations,
    parse_operations,
)
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair, Word
from hadoctor.target import TWIN_AGENTS

CLONES = ("clone", "master")
META = "meta_attributes"
PARAMETERS = "instance_attributes"
REMOTE_AGENT = {"class": "ocf", "provider": "pacemaker", "type": "remote"}
_AGENT = re.compile(r"(systemd|service)():([^:@]+@.*)|([^:]+)(?::([^:]+))?:([^:]+)", re.S)
"""Class, provider and type: groups 1 to 3 for an instance of a unit, whose name may contain colons after
the `@`, and groups 4 to 6 for any other agent."""
_SHARED_SUBCOMMANDS = (
    *("update", "meta", "enable", "disable", "delete", "remove"),
    *("op add", "op delete", "op remove"),
)
"""The subcommands that both `pcs resource` and `pcs stonith` have."""
_LOWER_CASE_ATTRIBUTES = ("on-fail", "record-pending", "enabled")


class ResourceSettings(NamedTuple):
    """The parameters, meta attributes and operations that a command gives for a resource."""

    parameters: list[PcsPair]
    meta: list[PcsPair]
    operations: list[OperationSpec]


def parse_settings(words: Sequence[Word]) -> ResourceSettings:
    """Parses `[NAME=VALUE]... [op ACTION NAME=VALUE...]... [meta NAME=VALUE...]...`."""
    parsed = ResourceSettings([], [], [])
    for keyword, arguments in split_at_keywords(words, "op", "meta"):
        if keyword is not None and keyword.text == "op":
            parsed.operations.extend(parse_operations(keyword, arguments))
        else:
            (parsed.parameters if keyword is None else parsed.meta).extend(parse_pairs(arguments))
    return parsed


def parse_agent(word: Word) -> Attributes:
    """Returns the class, provider and type of an agent. If only the type is given, pcs searches the
    installed agents for it."""
    if ":" not in word.text:
        provider, type_ = ocf_agent(word.text)
        return {"class": "ocf", "provider": provider, "type": word.with_text(type_)}
    match = _AGENT.fullmatch(word.text)
    if match is None:
        raise InvalidCommandError(
            "invalid name of an agent", word.at, expected="CLASS:PROVIDER:TYPE or CLASS:TYPE"
        ).in_any_command()
    start, is_verbatim = word.value.start, word.value.end - word.value.start == len(word.text)

    def part(number: int) -> Word | None:
        first, end = match.span(number)
        at = word.at.source.span(start + first, start + end) if is_verbatim else word.at
        return Word(match[number], at) if match[number] else None

    class_group = 1 if match[1] else 4
    return {
        "class": part(class_group),
        "provider": part(class_group + 1),
        "type": part(class_group + 2),
    }


def refuse_ambiguous_agent(cib: Cib, word: Word) -> None:
    """Records an error if pcs finds two agents for a type that is given alone. The crm shell would take
    the one of heartbeat.

    RHEL leaves out all of heartbeat's twins except Dummy. So the others are only refused where they are known
    to be installed."""
    type_, pcs = ocf_agent(word.text)[1], cib.targets.pcs
    has_all = pcs.distribution.startswith(("debian", "ubuntu"))
    if type_ == "Dummy" or type_ in (TWIN_AGENTS if has_all else pcs.features):
        cib.notices.refusals.append(
            ConfigRefusal(
                RefusalStage.SYNTAX,
                f"pcs finds two agents named '{word.text}'",
                word.at,
                f"ocf:heartbeat:{type_} or ocf:pacemaker:{type_}",
                deciding_words=word.at,
            )
        )


def ocf_agent(name: str) -> tuple[str, str]:
    """Returns the provider and the correctly spelt type of an OCF agent that is given by its type alone."""
    return _ocf_agents().get(name.lower(), ("heartbeat", name))


@cache
def _ocf_agents() -> dict[str, tuple[str, str]]:
    """Returns the provider and type of each known OCF agent, by its type in lower case. If there are
    several providers, heartbeat is preferred."""
    known = [name.split(":")[1:] for name in agents.names() if name.startswith("ocf:")]
    # The last entry for a type wins, so the preferred providers are sorted to the end.
    known.sort(key=lambda agent: (agent[0] == "heartbeat", agent[0] == "pacemaker"))
    return {type_.lower(): (provider, type_) for provider, type_ in known}


def new_primitive(
    cib: Cib,
    invocation: Invocation,
    name: Word,
    agent: Attributes,
    requested: ResourceSettings,
    head: Span,
    parent: Element | None = None,
) -> Element:
    """Adds a primitive with its settings and operations, and returns it.

    A finding about the primitive marks the command up to the word at `head`. The operations that pcs adds by
    itself get the position of that word.

    A second definition of an id may be an alternative in a guide. It replaces the first definition and
    keeps its position in a group."""
    parent = parent or cib.section("resources")
    index = None
    if old := cib.find(name.text, "primitive"):
        if cib.parent(old) is parent and parent.tag != "resources":
            index = parent.children.index(old)
            cib.remove(old)
        else:
            cib.remove(outermost_wrapper(cib, old))
    _refuse_contradictions(cib, invocation)
    attributes = {"id": name, **agent}
    primitive = cib.add(
        parent, "primitive", invocation.at, attributes, head_end=head.end, index=index
    )
    if old:
        cib.replaced.append((f"'{name.text}'", primitive, old))
    for tag, values in ((PARAMETERS, requested.parameters), (META, requested.meta)):
        cib.set_list(primitive, tag, sorted_by_name(values), keep_empty=True)
    names = {operation.name.text for operation in requested.operations}
    added = default_operations(
        cib, primitive, head, only_monitor="--no-default-ops" in invocation.options
    )
    operations = [
        *requested.operations,
        *(default for default in added if default.name.text not in names),
    ]
    for operation in sorted(operations, key=lambda operation: operation.name.text):
        op = add_op_element(cib, primitive, operation)
        for key in operation.settings.keys() & _LOWER_CASE_ATTRIBUTES:
            value = operation.settings[key].value
            cib.update(op, {key: value.with_text(value.text.lower()) if value.text else None})
        if CHECK_LEVEL in operation.settings:
            cib.set_list(op, PARAMETERS, [operation.settings[CHECK_LEVEL]])
    return primitive


def _refuse_contradictions(cib: Cib, invocation: Invocation) -> None:
    """Records an error for a name with two values in one list. Any word without `=` ends a list, and so does
    an option such as `--clone`."""
    words = (*invocation.words, *(option.name for option in invocation.options.values()))
    seen: dict[str, str] = {}
    for word in sorted(words, key=lambda word: word.at.start):
        name, equals, value = word.text.partition("=")
        if not equals:
            seen.clear()
        elif name != "--cloneopt" and seen.setdefault(name, value) != value:
            cib.refuse(
                f"'{name}' is given twice, with different values", word.at, RefusalTopic.SYNTAX
            )


def is_fence_device(resource: Element) -> bool:
    return resource.get("class") == "stonith"


def check_command_fits(cib: Cib, invocation: Invocation, resource: Element, at: Span) -> None:
    """Records outdated syntax (an `OldForm`) if a `resource` command is used for a fence device, or a
    `stonith` command for another resource. pcs 0.12 rejects both."""
    topic, *verb = (word.text for word in invocation.name)
    if is_fence_device(resource) == (topic == "stonith"):
        return
    kind, other_topic = (
        ("fence device", "stonith") if topic == "resource" else ("service", "resource")
    )
    what = f"'pcs {topic} {' '.join(verb)}' for a {kind}"
    if " ".join(verb) in _SHARED_SUBCOMMANDS:
        old = OldForm(
            invocation.name[0].at,
            what,
            "0.12",
            f"pcs {other_topic} {' '.join(verb)}",
            other_topic,
        )
    else:
        old = OldForm(at, what, "0.12", "a fence device on its own, with 'pcs stonith' commands")
    cib.notices.old_forms.append(old)


def require_resource(cib: Cib, invocation: Invocation, name: Word, *tags: str) -> Element | None:
    """Returns the resource that a `resource` or `stonith` command changes. Records an error and returns
    None if the text does not define it, or if it has none of the given `tags`."""
    resource = cib.resource_named(name, *tags)
    if resource is not None:
        check_command_fits(cib, invocation, resource, name.at)
    elif not cib.find(name.text, *RESOURCES) and any(word.pair() for word in invocation.words):
        why = "the values for a resource that this file does not create"
        cib.notices.unchecked.append(Unchecked(why, invocation.at))
    return resource


def set_meta(cib: Cib, resource: Element, name: str, value: str, at: Span) -> None:
    """Sets the meta attribute that a command such as `disable` implies."""
    cib.set_list(resource, META, [implied_setting(name, value, at)], as_first_child=True)


def members(resource: Element) -> list[Element]:
    return list(resource.all(*RESOURCES))


def with_descendants(resource: Element) -> list[Element]:
    """Returns the resource and all resources nested in it."""
    return [
        resource,
        *(nested for member in members(resource) for nested in with_descendants(member)),
    ]


def enclosing_resources(cib: Cib, resource: Element) -> list[Element]:
    """Returns the resources that contain this resource, innermost first."""
    parent = cib.parent(resource)
    return [parent, *enclosing_resources(cib, parent)] if parent.tag in RESOURCES else []


def outermost_wrapper(cib: Cib, resource: Element) -> Element:
    """Returns the outermost group or clone that would be empty without this resource, or else the resource
    itself."""
    while (parent := cib.parent(resource)).tag in ("group", *CLONES):
        if any(member is not resource for member in parent.all(*RESOURCES)):
            break
        resource = parent
    return resource


def move(cib: Cib, resource: Element, parent: Element, index: int | None = None) -> None:
    """Moves a resource into `parent`, and removes the group or clone that this leaves empty."""
    emptied = resource if cib.parent(resource) is parent else outermost_wrapper(cib, resource)
    cib.move(resource, parent, index)
    if emptied is not resource:
        cib.remove(emptied)


def ensure_group(cib: Cib, name: Word, at: Span) -> Element:
    """Returns the group with this name, and creates it if necessary."""
    return cib.find(name.text, "group") or cib.add(
        cib.section("resources"), "group", at, {"id": name}
    )


def place_in_group(
    cib: Cib, group: Element, primitives: Iterable[Element], before: Word | None, after: Word | None
) -> None:
    """Puts primitives into a group: next to one of its members, or at the end."""
    neighbour_name = before or after
    neighbour = None if neighbour_name is None else cib.resource_named(neighbour_name)
    if neighbour_name and neighbour and cib.parent(neighbour) is not group:
        cib.refuse(
            f"'{neighbour_name.text}' is not in group '{group.id}'",
            neighbour_name.at,
            RefusalTopic.MEMBER,
        )
        neighbour = None
    for primitive in primitives:
        if primitive is neighbour:
            continue
        move(cib, primitive, group)
        if neighbour is not None:
            # Without `before`, each primitive goes one place after the neighbour and becomes the next
            # neighbour.
            cib.move(primitive, group, group.children.index(neighbour) + (before is None))
            neighbour = primitive if before is None else neighbour


def new_clone(
    cib: Cib, resource: Element, keyword: Word, name: Word | None, meta: list[PcsPair], at: Span
) -> Element:
    """Wraps a resource in a new clone and returns the clone. `keyword` is clone, promotable or master. An
    existing clone of the resource is replaced."""
    kind = keyword.text.lstrip("-")
    tag = "master" if kind == "master" and cib.targets.pcs.before("0.10") else "clone"
    if kind == "promotable" and any(pair.name.text == kind for pair in meta):
        cib.refuse("promotable is given as both a keyword and an option", at, RefusalTopic.SYNTAX)
    if kind != "clone" and tag == "clone":
        meta = [*meta, implied_setting("promotable", "true", keyword.at)]
    parent = cib.parent(resource)
    if parent.tag in CLONES:
        move(cib, resource, cib.section("resources"))
    if name and (old := cib.find(name.text, *CLONES)):
        cib.remove(old)
    id_ = name or cib.new_id(f"{resource.id}-{'master' if kind == 'master' else 'clone'}")
    clone = cib.add(cib.section("resources"), tag, at, {"id": id_})
    if parent.tag in CLONES:
        cib.replaced.append((f"a clone of '{resource.id}'", clone, parent))
    move(cib, resource, clone)
    cib.set_list(clone, META, sorted_by_name(meta))
    return clone


def parse_id_and_settings(words: Sequence[Word]) -> tuple[Word | None, ResourceSettings]:
    """Parses an optional leading word, such as the id of a clone, and the settings after it."""
    if words and "=" not in words[0].text and words[0].text not in ("op", "meta"):
        return words[0], parse_settings(words[1:])
    return None, parse_settings(words)


def is_remote_node(resource: Element) -> bool:
    return all(resource.get(name) == value for name, value in REMOTE_AGENT.items())


def setting_value(resource: Element, tag: str, name: str) -> str | None:
    """Returns the value of the pair `name` in the resource's lists with this tag, or None."""
    nvpairs = (pair for nvset in resource.all(tag) for pair in nvset.children)
    return next((pair.get("value") for pair in nvpairs if pair.get("name") == name), None)


_MEMBER_TAGS = ("obj_ref", "resource_ref")


def delete(cib: Cib, resource: Element) -> None:
    """Deletes a resource, the group or clone that it leaves empty, and all references to them."""
    removed = outermost_wrapper(cib, resource)
    for nested in with_descendants(removed):
        remove_references(cib, nested.id)
        if cib.targets.pcs.before("0.12") and (node := _remote_node_name(nested)):
            remove_locations(cib, node)
    cib.remove(removed)


def _remote_node_name(resource: Element) -> str | None:
    if is_remote_node(resource):
        return resource.id
    return setting_value(resource, META, "remote-node")


def remove_locations(cib: Cib, node: str) -> None:
    for referrer in cib.references_to(node):
        if referrer.tag == "rsc_location" and referrer.get("node") == node:
            cib.remove(referrer)


def remove_references(cib: Cib, id_: str) -> None:
    """Removes the references to an id from constraints, tags, fencing levels and permissions."""
    for referrer in cib.references_to(id_):
        if referrer.tag == "fencing-level":
            remaining = [name for name in (referrer.get("devices") or "").split(",") if name != id_]
            if remaining:
                cib.update(
                    referrer, {"devices": Word(",".join(remaining), referrer.place("devices"))}
                )
            else:
                cib.remove(referrer)
        elif referrer.tag in _MEMBER_TAGS:
            _remove_from_list(cib, referrer)
        elif id_ in map(referrer.get, ("rsc", "with-rsc", "first", "then", "reference")):
            cib.remove(referrer)


def _remove_from_list(cib: Cib, member: Element) -> None:
    """Removes a member from a tag or resource set. A tag, set or constraint that loses its last member is
    removed too."""
    parent = cib.parent(member)
    cib.remove(member)
    if parent.first(member.tag) is not None:
        return
    if parent.tag == "resource_set":
        _remove_from_list(cib, parent)
    else:
        cib.remove(parent)
        remove_references(cib, parent.id)
