"""Finds what can be typed at the cursor in crm text, from the words before it in its statement."""

from __future__ import annotations

import re

from hadoctor.cli.lsp.cursor import CompletionKind, Slot, completions_of, word_at
from hadoctor.cli.lsp.vocabulary import (
    META_PLACES,
    TAGS_WITH_AGENT,
    Vocabulary,
    agent_page,
    agent_vocabulary,
    offer_actions,
)
from hadoctor.model.crm.dialect import default_provider
from hadoctor.model.crm.object_kinds import CONSTRAINTS, CONTAINERS, KINDS
from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.option import Place
from hadoctor.source import Source
from hadoctor.syntax.crm import parse as parse_crm
from hadoctor.target import Target, Targets

_TAG_BY_KEYWORD = {kind.keyword: kind.tag for kind in KINDS.values()}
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
