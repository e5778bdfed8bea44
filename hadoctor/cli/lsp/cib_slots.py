"""Finds what can be typed at the cursor in CIB XML. An XML parser gives up at a half-typed tag, so tags
are found by a pattern."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.cli.lsp.cursor import Completion, CompletionKind, Slot, completions_of, word_at
from hadoctor.cli.lsp.vocabulary import (
    BOOLEANS,
    META_PLACES,
    TAGS_WITH_AGENT,
    Vocabulary,
    agent_page,
    agent_vocabulary,
    offer_actions,
)
from hadoctor.model.cib.releases import SCHEMA_NAMES, newest_schema, schema_version
from hadoctor.model.cib.schema.attribute_types import BOOLEAN, INFINITY, SCORE
from hadoctor.model.cib.schema.forms import ElementForm, forms_of
from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.option import Place
from hadoctor.source import Source
from hadoctor.target import Target, Targets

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
    schema = declared if declared in SCHEMA_NAMES else newest_schema(release)
    forms = forms_of(schema_version(schema))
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
