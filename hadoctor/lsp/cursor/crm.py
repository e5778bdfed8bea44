"""The cursor in crm text. The words before it in its statement say what belongs there."""

from __future__ import annotations

import re

from hadoctor.lsp.cursor import pacemaker
from hadoctor.lsp.cursor.pacemaker import META_PLACES, Vocabulary
from hadoctor.lsp.cursor.slot import Kind, Slot, choices, word_at
from hadoctor.model.crm.dialect import provider
from hadoctor.model.crm.kinds import CONSTRAINTS, CONTAINERS, KINDS
from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.option import Place
from hadoctor.source import Source
from hadoctor.syntax.crm import parse
from hadoctor.target import Target, Targets

_TAGS = {kind.keyword: kind.tag for kind in KINDS.values()}
_WITH_AGENT = ("primitive", "template")
_PARTS = {
    **dict.fromkeys(_WITH_AGENT, ("params", "meta", "op", "utilization", "op_params", "op_meta")),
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
_PLACES = {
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
"""The options that follow a keyword."""
_RESOURCE = r"(?m)^[ \t]*(?:primitive|group|clone|ms|master|bundle)[ \t]+([\w.-]+)"
_NODE = r"(?m)^[ \t]*node[ \t]+(?:\S+:[ \t]+|\$id=\S+[ \t]+)?([\w.-]+)"


def slot_at(source: Source, offset: int, targets: Targets) -> Slot | None:
    text = source.text
    slot = word_at(text, offset)
    words = _words_before(source, slot.start)
    if not words:
        return None
    *before, begun = words
    if not before:
        return None if begun else slot.offering(choices(_TAGS, Kind.KEYWORD))
    tag = _TAGS.get(before[0], before[0])
    if len(before) == 1 and before[0] not in _PLACES:
        return None  # The user chooses the id.
    if tag in _WITH_AGENT and len(before) == 2:
        slot = word_at(text, offset, ":@")
        page = pacemaker.agent_page(agents.agent(*_agent_name(text, slot.word)))
        return slot.offering(choices(agents.names(), Kind.AGENT), page)
    if tag in _WITH_AGENT and before[-1] == "op":
        return pacemaker.action(slot, agents.agent(*_agent_name(text, before[2])))
    parts = _PARTS.get(tag, ())
    part = next((word for word in reversed(before[2:]) if word in parts), before[0])
    vocabulary = _vocabulary(text, before, part, targets.pacemaker)
    if begun:
        return vocabulary.within(slot, begun)
    if tag in CONTAINERS | CONSTRAINTS and part in (before[0], "primitive"):
        pattern = _NODE if tag == "rsc_location" and len(before) > 2 else _RESOURCE
        ids = (one for one in re.findall(pattern, text, re.ASCII) if one not in before)
        slot = slot.offering(choices(ids, Kind.REFERENCE))
    return vocabulary.name(slot, "=").offering(choices(parts, Kind.KEYWORD))


def _words_before(source: Source, offset: int) -> list[str]:
    """The words of a statement up to an offset; the last is the beginning of the word there, and may be
    empty. No words in a comment."""
    line = source.line_number(offset)
    while line > 1 and source.line_bytes(line - 1).rstrip().endswith(b"\\"):
        line -= 1
    typed = source.data[source.line_starts[line - 1] : offset]
    typed = re.sub(rb"\A\s*(?:(?:sudo\s+)?crm\s+)?configure\s+", b"", typed)
    # The x stands in for the rest of the word, which may be in quotes.
    for ending in (b"x", b'x"', b"x'"):
        for statement in parse(Source("", typed + ending)).statements:
            if statement.words and not statement.fault:
                *before, last = (word.text for word in statement.words)
                return [*before, last[:-1]]
    return []


def _vocabulary(text: str, before: list[str], part: str, release: Target) -> Vocabulary:
    tag = _TAGS.get(before[0], before[0])
    if part == "meta":
        return Vocabulary(release, META_PLACES.get(tag))
    # The keyword `params` is optional right after the agent.
    if tag in _WITH_AGENT and part in ("params", before[0]):
        name = _agent_name(text, before[2])
        return pacemaker.parameters(release, agents.agent(*name), name[0])
    return Vocabulary(release, _PLACES.get(part))


def _agent_name(text: str, word: str) -> tuple[str, str, str]:
    """Class, provider and type of `[CLASS:[PROVIDER:]]TYPE` or `@TEMPLATE`."""
    if word.startswith("@"):
        template = rf"(?m)^[ \t]*rsc_template[ \t]+{re.escape(word[1:])}[\s\\]+([\w:.-]+)"
        word = match[1] if (match := re.search(template, text)) else ""
    *given, name = word.split(":", 2)
    if len(given) == 2:
        return given[0], given[1], name
    agent_class = given[0] if given else "stonith" if name.startswith("fence_") else "ocf"
    return agent_class, provider(name) if agent_class == "ocf" else "", name
