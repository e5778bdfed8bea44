"""Describes the word at the cursor as a slot, with its completions and its explanation.

Each language has a `…_slots` module that finds the slot. The text is usually incomplete at the cursor,
so they work on its syntax, not on the model."""

from __future__ import annotations

import re
import shlex
import string
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from enum import IntEnum
from typing import NamedTuple

from hadoctor.model.cib import load
from hadoctor.model.cib.schema.grammar import ElementForm, forms_of
from hadoctor.model.cib.schema.shape import BOOLEAN, INFINITY, SCORE
from hadoctor.model.crm.objects import CONSTRAINTS, CONTAINERS, KINDS, default_provider
from hadoctor.model.options import Schema, schema_for
from hadoctor.model.pacemaker import agents, options
from hadoctor.model.pacemaker.agents import Agent
from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.model.pcs.resources import ocf_agent
from hadoctor.report import explain
from hadoctor.report.explain import agent_pages, summarize_parameter
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.crm import parse as parse_crm
from hadoctor.syntax.tree import Section
from hadoctor.target import Target, Targets

_WORD_CHARACTERS = string.ascii_letters + string.digits + "_-."


class CompletionKind(IntEnum):
    """The values are the protocol's CompletionItemKind, by which editors choose an icon."""

    AGENT = 7
    SECTION = 9
    OPTION = 10
    VALUE = 12
    KEYWORD = 14
    REFERENCE = 18


class Completion(NamedTuple):
    """A word that the editor can offer as a completion."""

    word: str
    kind: CompletionKind
    detail: str = ""
    separator: str = ""
    """What must follow the word, such as `=`."""


class Slot(NamedTuple):
    """The place of one word in a text, with its completions and its explanation."""

    start: int
    end: int
    word: str
    """The word that is there now, which may be empty."""
    choices: Sequence[Completion] = ()
    page: str = ""
    """The explanation of the word; for a value, that of its option."""

    def with_choices(self, choices: Iterable[Completion], page: str = "") -> Slot:
        """Returns this slot with further completions. A non-empty `page` replaces its explanation."""
        return self._replace(choices=(*self.choices, *choices), page=page or self.page)


def word_at(text: str, offset: int, extra: str = "") -> Slot:
    """Returns the slot of the word at an offset. `extra` has further characters that belong to a word."""
    start = len(text[:offset].rstrip(_WORD_CHARACTERS + extra))
    end = len(text) - len(text[offset:].lstrip(_WORD_CHARACTERS + extra))
    return Slot(start, end, text[start:end])


def completions_of(
    words: Iterable[str], kind: CompletionKind = CompletionKind.VALUE
) -> list[Completion]:
    return [Completion(word, kind) for word in dict.fromkeys(words)]


def corosync_slot_at(source: Source, offset: int, targets: Targets) -> Slot | None:
    slot, options_schema = word_at(source.text, offset), schema_for(targets.corosync)
    line_start = source.text.rfind("\n", 0, offset) + 1
    key, colon, value = source.text[line_start : slot.start].strip().partition(":")
    if key.startswith("#") or (key and not colon):
        return None
    section = ".".join(_enclosing_sections(parse(source, targets.corosync).root, line_start))
    if not colon:
        return slot.with_choices(
            _corosync_names(options_schema, section), _corosync_page(section, slot.word)
        )
    option = options_schema.option(section, key.strip())
    words = option.words if option and not value else ()
    return slot.with_choices(completions_of(words), _corosync_page(section, key.strip()))


def _enclosing_sections(section: Section, line_start: int) -> Iterator[str]:
    """Yields the names of the sections around a line, from the outside in."""
    while above := [child for child in section.children if child.start < line_start]:
        last = above[-1]
        if not isinstance(last, Section) or (last.closed and last.close_start < line_start):
            return
        section = last
        yield section.name


def _corosync_page(section: str, name: str) -> str:
    if not name:
        return ""
    path = f"{section}.{name}"
    return explain.corosync_text(explain.find_corosync(path)) or "".join(
        explain.section_pages(path)
    )


def _corosync_names(options_schema: Schema, section: str) -> Iterator[Completion]:
    """Yields the options and subsections that have an effect in a section."""
    for option in options_schema.options.values():
        if option.section != section or option.why_ignored:
            continue
        keys = [option.key]
        if option.key == "ringX_addr":
            # corosync 3 supports eight links, and corosync 2 two rings.
            keys = [
                f"ring{link}_addr" for link in range(8 if options_schema.target.since("3.0") else 2)
            ]
        yield from (Completion(key, CompletionKind.OPTION, option.meaning, ": ") for key in keys)
    effective = [
        option.path for option in options_schema.options.values() if not option.why_ignored
    ]
    for path in sorted(options_schema.sections):
        parent, _, name = path.rpartition(".")
        if parent == section and any(
            option_path.startswith(f"{path}.") for option_path in effective
        ):
            yield Completion(name, CompletionKind.SECTION, separator=" {")


BOOLEANS = ("true", "false")
META_PLACES = {
    "primitive": Place.RESOURCE,
    "template": Place.RESOURCE,
    "rsc_defaults": Place.RESOURCE,
    "group": Place.GROUP,
    "clone": Place.CLONE,
    "master": Place.CLONE,
    "bundle": Place.BUNDLE,
    "op": Place.OPERATION,
    "op_defaults": Place.OPERATION,
}
"""Which meta attributes an element takes, by its tag."""
_BASIC_ACTIONS = ("monitor", "start", "stop")
_OTHER_ACTIONS = (
    "promote",
    "demote",
    "notify",
    "reload",
    "reload-agent",
    "migrate_to",
    "migrate_from",
)


class Vocabulary(NamedTuple):
    """The names that a list of name-value pairs can have: Pacemaker's options for a place, and the
    parameters of an agent."""

    release: Target
    place: Place | None = None
    """The kind of Pacemaker's options that are offered, such as cluster properties, if any."""
    agent: Agent | None = None
    """The agent whose parameters are offered, if any."""

    def offer_names(self, slot: Slot, separator: str = "") -> Slot:
        """Returns the slot with the names as completions."""
        names = (
            Completion(name, CompletionKind.OPTION, detail, separator)
            for name, detail in self._names()
        )
        return slot.with_choices(names, self.page(slot.word))

    def offer_values(self, slot: Slot, name: str) -> Slot:
        """Returns the slot with the values of the option or parameter `name` as completions."""
        words: tuple[str, ...] = ()
        if self.agent and (parameter := self.agent.parameters.get(name)):
            words = BOOLEANS if parameter.type == "boolean" else parameter.words
        elif option := self._option(name):
            words = BOOLEANS if option.type is OptionType.BOOLEAN else option.words
        return slot.with_choices(completions_of(words), self.page(name))

    def offer_after_equals(self, slot: Slot, prefix: str) -> Slot | None:
        """Returns the slot for the value in NAME=VALUE. `prefix` is the part of that word before the
        slot."""
        name, equals, value = prefix.partition("=")
        if not equals:
            return None
        return slot.with_choices((), self.page(name)) if value else self.offer_values(slot, name)

    def page(self, name: str) -> str:
        """Returns the explanation of an option or parameter, or an empty string."""
        if self.agent and (parameter := self.agent.parameters.get(name)):
            what = "a deprecated parameter" if parameter.deprecated else "a parameter"
            return f"{name}\n  {what} of {self.agent.name}\n  {summarize_parameter(parameter)}"
        option = self._option(name)
        place = option.place if option else self.place
        return "".join(explain.pacemaker_pages(f"{place.value}.{name}")) if place else ""

    def _option(self, name: str) -> PacemakerOption | None:
        return options.option(self.place, name, self.release) if self.place else None

    def _names(self) -> Iterator[tuple[str, str]]:
        declared = self.agent.parameters if self.agent else {}
        for parameter in sorted(
            declared.values(), key=lambda declaration: not declaration.required
        ):
            if not parameter.deprecated:
                yield parameter.name, summarize_parameter(parameter)
        names = options.names(self.place, self.release) if self.place else ()
        for option in filter(None, map(self._option, sorted(set(names) - set(declared)))):
            if not option.is_set_by_cluster and not option.deprecated_for(self.release):
                yield option.name, option.meaning


def agent_vocabulary(release: Target, agent: Agent | None, agent_class: str) -> Vocabulary:
    """Returns the vocabulary for the parameters of an agent. A fence device also takes the parameters that
    Pacemaker defines for all fence devices."""
    return Vocabulary(release, Place.FENCE if agent_class == "stonith" else None, agent)


def agent_page(agent: Agent | None) -> str:
    return "".join(agent_pages(agent.copied_from or agent.name)) if agent else ""


def offer_actions(slot: Slot, agent: Agent | None) -> Slot:
    """Returns the slot with the names of operations as completions. Its explanation is the agent's
    documentation, which has the recommended timeouts and intervals."""
    others = (name for name in _OTHER_ACTIONS if agent and agent.declared_action(name))
    return slot.with_choices(completions_of((*_BASIC_ACTIONS, *others)), agent_page(agent))


_TAG_BY_KEYWORD = {kind.keyword: kind.tag for kind in KINDS.values()}
TAGS_WITH_AGENT = ("primitive", "template")
_CRM_PARTS = {
    **dict.fromkeys(
        TAGS_WITH_AGENT, ("params", "meta", "op", "utilization", "op_params", "op_meta")
    ),
    **dict.fromkeys(("group", "clone", "master"), ("meta", "params")),
    "bundle": (
        "docker",
        "podman",
        "network",
        "port-mapping",
        "storage",
        "storage-mapping",
        "meta",
        "primitive",
    ),
    "node": ("attributes", "utilization"),
}
"""The keywords that begin a part of a statement."""
_CRM_PLACES = {
    "property": Place.PROPERTY,
    "rsc_defaults": Place.RESOURCE,
    "op_defaults": Place.OPERATION,
    "op": Place.OPERATION,
    "op_meta": Place.OPERATION,
    "attributes": Place.NODE,
    "docker": Place.CONTAINER,
    "podman": Place.CONTAINER,
    "network": Place.NETWORK,
    "port-mapping": Place.PORT_MAPPING,
    "storage-mapping": Place.STORAGE_MAPPING,
}
"""For each keyword, the kind of Pacemaker's options that can follow it."""
_CRM_RESOURCE_ID = r"(?m)^[ \t]*(?:primitive|group|clone|ms|master|bundle)[ \t]+([\w.-]+)"
_CRM_NODE_NAME = r"(?m)^[ \t]*node[ \t]+(?:\S+:[ \t]+|\$id=\S+[ \t]+)?([\w.-]+)"


def crm_slot_at(source: Source, offset: int, targets: Targets) -> Slot | None:
    text = source.text
    slot = word_at(text, offset)
    words = _crm_words_before(source, slot.start)
    if not words:
        return None
    # `before` has the complete words of the statement, such as keyword, id and agent. `prefix` is the
    # text that directly precedes the slot, such as `ip=`.
    *before, prefix = words
    if not before:
        return (
            None
            if prefix
            else slot.with_choices(completions_of(_TAG_BY_KEYWORD, CompletionKind.KEYWORD))
        )
    tag = _TAG_BY_KEYWORD.get(before[0], before[0])
    if len(before) == 1 and before[0] not in _CRM_PLACES:
        return None  # The user chooses the id.
    if tag in TAGS_WITH_AGENT and len(before) == 2:
        slot = word_at(text, offset, ":@")
        page = agent_page(agents.agent(*_crm_agent_name(text, slot.word)))
        return slot.with_choices(completions_of(agents.names(), CompletionKind.AGENT), page)
    if tag in TAGS_WITH_AGENT and before[-1] == "op":
        return offer_actions(slot, agents.agent(*_crm_agent_name(text, before[2])))
    parts = _CRM_PARTS.get(tag, ())
    part = next((word for word in reversed(before[2:]) if word in parts), before[0])
    vocabulary = _crm_vocabulary(text, before, part, targets.pacemaker)
    if prefix:
        return vocabulary.offer_after_equals(slot, prefix)
    # Containers and constraints refer to resources by id. A location has a node after its resource.
    if tag in CONTAINERS | CONSTRAINTS and part in (before[0], "primitive"):
        pattern = _CRM_NODE_NAME if tag == "rsc_location" and len(before) > 2 else _CRM_RESOURCE_ID
        ids = (name for name in re.findall(pattern, text, re.ASCII) if name not in before)
        slot = slot.with_choices(completions_of(ids, CompletionKind.REFERENCE))
    return vocabulary.offer_names(slot, "=").with_choices(
        completions_of(parts, CompletionKind.KEYWORD)
    )


def _crm_words_before(source: Source, offset: int) -> list[str]:
    """Returns the words of a statement up to an offset, or none in a comment. The last one is the beginning
    of the word at the offset, and may be empty."""
    line = source.line_number(offset)
    while line > 1 and source.line_bytes(line - 1).rstrip().endswith(b"\\"):
        line -= 1
    typed = source.data[source.line_starts[line - 1] : offset]
    typed = re.sub(rb"\A\s*(?:(?:sudo\s+)?crm\s+)?configure\s+", b"", typed)
    # Parsing up to the cursor would lose an empty last word, and fail within quotes. So a dummy letter x is
    # appended, with each possible closing quote, and removed from the result.
    for ending in (b"x", b'x"', b"x'"):
        for statement in parse_crm(Source("", typed + ending)).statements:
            if statement.words and not statement.fault:
                *before, last = (word.text for word in statement.words)
                return [*before, last[:-1]]
    return []


def _crm_vocabulary(text: str, before: list[str], part: str, release: Target) -> Vocabulary:
    tag = _TAG_BY_KEYWORD.get(before[0], before[0])
    if part == "meta":
        return Vocabulary(release, META_PLACES.get(tag))
    # The keyword `params` is optional right after the agent.
    if tag in TAGS_WITH_AGENT and part in ("params", before[0]):
        name = _crm_agent_name(text, before[2])
        return agent_vocabulary(release, agents.agent(*name), name[0])
    return Vocabulary(release, _CRM_PLACES.get(part))


def _crm_agent_name(text: str, word: str) -> tuple[str, str, str]:
    """Returns the class, provider and type of `[CLASS:[PROVIDER:]]TYPE` or `@TEMPLATE`."""
    if word.startswith("@"):
        template = rf"(?m)^[ \t]*rsc_template[ \t]+{re.escape(word[1:])}[\s\\]+([\w:.-]+)"
        word = match[1] if (match := re.search(template, text)) else ""
    *qualifiers, name = word.split(":", 2)
    if len(qualifiers) == 2:
        return qualifiers[0], qualifiers[1], name
    agent_class = qualifiers[0] if qualifiers else "stonith" if name.startswith("fence_") else "ocf"
    return agent_class, default_provider(name) if agent_class == "ocf" else "", name


_MAX_PCS_COMMAND_LENGTH = 4096
_PCS_OPTIONS_WITH_VALUE = ("-f", "--group", "--before", "--after")
_PCS_PARTS = {
    "op": Place.OPERATION,
    "meta": Place.RESOURCE,
    "clone": Place.CLONE,
    "promotable": Place.CLONE,
}
"""The keywords that begin a part of `resource create`, and the options that follow."""


def pcs_slot_at(source: Source, offset: int, targets: Targets) -> Slot | None:
    slot = word_at(source.text, offset)
    *before, prefix = _pcs_words_before(source, slot.start)
    topic, verb = (*before, "", "")[:2]
    if not before or slot.word.startswith("-"):
        return None
    # After `stonith create ID` or `resource create ID`, the next word is the agent.
    if (topic, verb, len(before)) == ("stonith", "create", 3):
        names = (
            agent_name.removeprefix("stonith:")
            for agent_name in agents.names()
            if _is_fence_agent(agent_name)
        )
        page = agent_page(_pcs_agent(topic, slot.word))
        return slot.with_choices(completions_of(names, CompletionKind.AGENT), page)
    if (topic, verb, len(before)) == ("resource", "create", 3):
        slot = word_at(source.text, offset, ":@")
        names = (agent_name for agent_name in agents.names() if not _is_fence_agent(agent_name))
        page = agent_page(_pcs_agent(topic, slot.word))
        return slot.with_choices(completions_of(names, CompletionKind.AGENT), page)
    vocabulary = Vocabulary(targets.pacemaker, _pcs_place(before))
    keywords: tuple[str, ...] = ()
    if topic in ("resource", "stonith") and verb in ("create", "update") and len(before) > 2:
        # The commands are `TOPIC create ID AGENT ARGUMENT...` and `TOPIC update ID ARGUMENT...`.
        arguments = before[4:] if verb == "create" else before[3:]
        name = before[3] if verb == "create" else _agent_in_create_command(source.text, before[2])
        agent = _pcs_agent(topic, name)
        if arguments[-1:] == ["op"]:
            return offer_actions(slot, agent)
        vocabulary = _pcs_resource_vocabulary(topic, arguments, agent, targets.pacemaker)
        keywords = tuple(_PCS_PARTS) if (topic, verb) == ("resource", "create") else ("op", "meta")
    if prefix:
        return vocabulary.offer_after_equals(slot, prefix)
    return vocabulary.offer_names(slot, "=").with_choices(
        completions_of(keywords, CompletionKind.KEYWORD)
    )


def _pcs_words_before(source: Source, offset: int) -> list[str]:
    """Returns the arguments of pcs up to an offset, without options. The last one is the beginning of the
    word at the offset, and may be empty. Outside a pcs command, the result is one empty word."""
    typed = re.sub(
        r"\\\r?\n", "", source.text[max(0, offset - _MAX_PCS_COMMAND_LENGTH) : offset]
    )
    command = re.split(r"(?<![\w.-])pcs[ \t]", typed.rpartition("\n")[2])[1:]
    if not command:
        return [""]
    # Splitting up to the cursor would lose an empty last word, and fail within quotes. So a dummy letter x
    # is appended, with each possible closing quote, and removed from the result.
    for ending in ("x", 'x"', "x'"):
        with suppress(ValueError):
            *words, last = shlex.split(command[-1] + ending)
            # The pcs command has ended before the cursor, at a comment, `&`, `|`, `;` or a backtick.
            if any(re.search(r"\A[#&|]|[;`]\Z", word) for word in words):
                break
            pairs = zip(("", *words), (*words, last[:-1]), strict=True)
            arguments = [
                word for previous, word in pairs if previous not in _PCS_OPTIONS_WITH_VALUE
            ]
            if words and words[-1] not in _PCS_OPTIONS_WITH_VALUE:
                return [
                    *(word for word in arguments[:-1] if not word.startswith("-")),
                    arguments[-1],
                ]
            break
    return [""]


def _pcs_place(words: list[str]) -> Place | None:
    """Returns which of Pacemaker's options a pcs command takes, if that does not depend on an agent."""
    match words:
        case ["property", "set" | "unset", *_]:
            return Place.PROPERTY
        case ["resource" | "stonith", "op", "add", _, _, *_] | ["resource", "op", "defaults", *_]:
            return Place.OPERATION
        case ["resource" | "stonith", "meta", _, *_] | ["resource", "defaults", *_]:
            return Place.RESOURCE
        case ["resource", "clone" | "promotable" | "master", _, *_]:
            return Place.CLONE
        case ["node", "attribute", _, *_]:
            return Place.NODE
    return None


def _pcs_resource_vocabulary(
    topic: str, words: list[str], agent: agents.Agent | None, release: Target
) -> Vocabulary:
    part = next((word for word in reversed(words) if word in _PCS_PARTS), None)
    return (
        Vocabulary(release, _PCS_PARTS[part]) if part else agent_vocabulary(release, agent, topic)
    )


def _agent_in_create_command(text: str, resource: str) -> str:
    """Returns the agent in the command that creates a resource."""
    match = re.search(rf" create[ \t]+{re.escape(resource)}[\s\\]+([\w:.-]+)", text)
    return match[1] if match else ""


def _pcs_agent(topic: str, word: str) -> agents.Agent | None:
    if topic == "stonith":
        return agents.agent(topic, "", word)
    *qualifiers, name = word.split(":", 2)
    if qualifiers:
        return agents.agent(qualifiers[0], "".join(qualifiers[1:]), name)
    return agents.agent("ocf", *ocf_agent(name))


def _is_fence_agent(agent: str) -> bool:
    return agent.startswith("stonith:")


_TAG = re.compile(
    r"<!--.*?(?:-->|\Z)|<[?!][^<>]*"
    r"|<(?P<closing>/?)(?P<name>[\w.-]*)"
    r"""(?P<body>(?:[^<>"']+|"[^"<]*"|'[^'<]*'|["']){0,1000})""",
    re.DOTALL,
)
_ATTRIBUTE = re.compile(r"""(?<![\w.-])([\w.-]+)\s*=\s*("[^"\n]*|'[^'\n]*)["']?""")
_AGENT_ATTRIBUTES = ("class", "provider", "type")

_CIB_PLACES = {
    "op": Place.OPERATION,
    "docker": Place.CONTAINER,
    "podman": Place.CONTAINER,
    **{place.value: place for place in (Place.NETWORK, Place.PORT_MAPPING, Place.STORAGE_MAPPING)},
}
"""Elements whose attributes are options."""


class _Tag(NamedTuple):
    name: str
    body: str
    """The text after the name."""
    start: int
    """The offset of the body."""

    def get(self, attribute: str) -> str:
        # Group 1 is the name, and group 2 is the value with its opening quote.
        values = (match[2][1:] for match in _ATTRIBUTE.finditer(self.body) if match[1] == attribute)
        return next(values, "")


def cib_slot_at(source: Source, offset: int, targets: Targets) -> Slot | None:
    text, release = source.text, targets.pacemaker
    path = _tag_path(text, offset)
    if not path:
        return None
    tag, slot = path[-1], word_at(text, offset)
    if offset <= tag.start:
        parent = _schema_form(path[:-1], release)
        return slot.with_choices(
            completions_of(parent.children if parent else (), CompletionKind.SECTION)
        )
    for match in _ATTRIBUTE.finditer(tag.body):
        if match.start(2) < offset - tag.start <= match.end(2):
            return _offer_attribute_values(
                text, word_at(text, offset, "+"), path, match[1], release
            )
    form = _schema_form(path, release)
    unset = [name for name in form.attributes if not tag.get(name)] if form else []
    page = Vocabulary(release, _CIB_PLACES.get(tag.name)).page(slot.word)
    return slot.with_choices(
        (Completion(name, CompletionKind.OPTION, separator="=") for name in unset), page
    )


def _tags(text: str) -> Iterator[tuple[_Tag, bool]]:
    """Yields each tag, and whether it is an end tag."""
    for match in _TAG.finditer(text):
        if match["name"] is not None:
            yield _Tag(match["name"], match["body"], match.end("name")), bool(match["closing"])


def _tag_path(text: str, offset: int) -> list[_Tag]:
    """Returns the start tag at an offset, after those of its ancestors. Outside a start tag, the list is
    empty."""
    path: list[_Tag] = []
    for tag, closing in _tags(text):
        if offset <= tag.start + len(tag.body):
            return [] if closing or offset < tag.start - len(tag.name) else [*path, tag]
        if closing:
            while path and path.pop().name != tag.name:
                pass
        elif not tag.body.endswith("/"):
            path.append(tag)
    return []


def _schema_form(path: list[_Tag], release: Target) -> ElementForm | None:
    """Returns what the schema of the CIB allows in the last element of a path."""
    if not path:
        return None
    declared = path[0].get("validate-with")
    schema = declared if declared in load.SCHEMA_NAMES else load.newest_schema(release)
    forms = forms_of(load.schema_version(schema))
    form = forms.get(path[0].name)
    for tag in path[1:]:
        child = form.children.get(tag.name) if form else None
        form = forms.get(child.shape) if child else None
    return form


def _offer_attribute_values(
    text: str, slot: Slot, path: list[_Tag], attribute: str, release: Target
) -> Slot:
    """Returns the slot with the completions for the value of an XML attribute."""
    tag = path[-1]
    if tag.name == "nvpair" and attribute in ("name", "value"):
        vocabulary = _cib_vocabulary(text, path, release)
        return (
            vocabulary.offer_names(slot)
            if attribute == "name"
            else vocabulary.offer_values(slot, tag.get("name"))
        )
    if tag.name in TAGS_WITH_AGENT and attribute in _AGENT_ATTRIBUTES:
        name = _cib_agent_name(text, path)
        parts = _next_agent_parts(name[: _AGENT_ATTRIBUTES.index(attribute)])
        return slot.with_choices(
            completions_of(parts, CompletionKind.AGENT), agent_page(agents.agent(*name))
        )
    if (tag.name, attribute) == ("op", "name"):
        return offer_actions(slot, agents.agent(*_cib_agent_name(text, path)))
    form = _schema_form(path, release)
    if form and attribute in form.attributes:
        kind = form.attributes[attribute].type
        words = BOOLEANS if kind == BOOLEAN else INFINITY if kind == SCORE else kind.words
        slot = slot.with_choices(completions_of(words))
    return slot.with_choices((), Vocabulary(release, _CIB_PLACES.get(tag.name)).page(attribute))


def _cib_vocabulary(text: str, path: list[_Tag], release: Target) -> Vocabulary:
    """Returns the names that the nvpair at the end of `path` can have. They depend on its set, and on the
    element that owns the set."""
    *_, owner, nvset = ("", "", *(tag.name for tag in path[:-1]))
    if nvset == "cluster_property_set":
        return Vocabulary(release, Place.PROPERTY)
    if nvset == "meta_attributes":
        return Vocabulary(release, META_PLACES.get(owner))
    if nvset == "instance_attributes" and owner in TAGS_WITH_AGENT:
        name = _cib_agent_name(text, path)
        return agent_vocabulary(release, agents.agent(*name), name[0])
    is_node_attribute = (owner, nvset) == ("node", "instance_attributes")
    return Vocabulary(release, Place.NODE if is_node_attribute else None)


def _cib_agent_name(text: str, path: list[_Tag]) -> tuple[str, str, str]:
    resource = next((tag for tag in reversed(path) if tag.name in TAGS_WITH_AGENT), path[-1])
    if template_id := resource.get("template"):
        templates = (tag for tag, _ in _tags(text) if tag.name == "template")
        resource = next((tag for tag in templates if tag.get("id") == template_id), resource)
    return resource.get("class"), resource.get("provider"), resource.get("type")


def _next_agent_parts(leading: tuple[str, ...]) -> Iterator[str]:
    """Yields the parts that can follow the `leading` parts of an agent's class, provider and type."""
    for name in agents.names():
        agent_class, *provider, agent_type = name.split(":")
        parts = (agent_class, "".join(provider), agent_type)
        if parts[len(leading)] and all(
            part in ("", parts[index]) for index, part in enumerate(leading)
        ):
            yield parts[len(leading)]
    if not leading:
        yield from ("systemd", "service", "lsb")
