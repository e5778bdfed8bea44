"""The cursor in a pcs command, which may be part of a script or a document."""

from __future__ import annotations

import re
import shlex
from contextlib import suppress

from hadoctor.lsp.cursor import pacemaker
from hadoctor.lsp.cursor.pacemaker import Vocabulary
from hadoctor.lsp.cursor.slot import Kind, Slot, choices, word_at
from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pcs.resources import ocf_agent
from hadoctor.source import Source
from hadoctor.target import Target, Targets

_LONGEST = 4096
_WITH_VALUE = ("-f", "--group", "--before", "--after")
_PARTS = {
    "op": Place.OPERATION,
    "meta": Place.RESOURCE,
    "clone": Place.CLONE,
    "promotable": Place.CLONE,
}
"""The keywords that begin a part of `resource create`, and the options that follow."""


def slot_at(source: Source, offset: int, targets: Targets) -> Slot | None:
    slot = word_at(source.text, offset)
    *before, begun = _words_before(source, slot.start)
    topic, verb = (*before, "", "")[:2]
    if not before or slot.word.startswith("-"):
        return None
    if (topic, verb, len(before)) == ("stonith", "create", 3):
        names = (one.removeprefix("stonith:") for one in agents.names() if _is_device(one))
        page = pacemaker.agent_page(_agent(topic, slot.word))
        return slot.offering(choices(names, Kind.AGENT), page)
    if (topic, verb, len(before)) == ("resource", "create", 3):
        slot = word_at(source.text, offset, ":@")
        names = (one for one in agents.names() if not _is_device(one))
        page = pacemaker.agent_page(_agent(topic, slot.word))
        return slot.offering(choices(names, Kind.AGENT), page)
    vocabulary = Vocabulary(targets.pacemaker, _place(before))
    keywords: tuple[str, ...] = ()
    if topic in ("resource", "stonith") and verb in ("create", "update") and len(before) > 2:
        rest = before[4:] if verb == "create" else before[3:]
        name = before[3] if verb == "create" else _created(source.text, before[2])
        agent = _agent(topic, name)
        if rest[-1:] == ["op"]:
            return pacemaker.action(slot, agent)
        vocabulary = _of_resource(topic, rest, agent, targets.pacemaker)
        keywords = tuple(_PARTS) if (topic, verb) == ("resource", "create") else ("op", "meta")
    if begun:
        return vocabulary.within(slot, begun)
    return vocabulary.name(slot, "=").offering(choices(keywords, Kind.KEYWORD))


def _words_before(source: Source, offset: int) -> list[str]:
    """The arguments of pcs up to an offset, without options; the last is the beginning of the word
    there, and may be empty. It is the only one outside a pcs command."""
    typed = re.sub(r"\\\r?\n", "", source.text[max(0, offset - _LONGEST) : offset])
    command = re.split(r"(?<![\w.-])pcs[ \t]", typed.rpartition("\n")[2])[1:]
    # The x stands in for the rest of the word, which may be in quotes.
    for ending in ("x", 'x"', "x'") if command else ():
        with suppress(ValueError):
            *words, last = shlex.split(command[-1] + ending)
            if any(re.search(r"\A[#&|]|[;`]\Z", word) for word in words):
                break
            pairs = zip(("", *words), (*words, last[:-1]), strict=True)
            kept = [word for after, word in pairs if after not in _WITH_VALUE]
            if words and words[-1] not in _WITH_VALUE:
                return [*(word for word in kept[:-1] if not word.startswith("-")), kept[-1]]
            break
    return [""]


def _place(words: list[str]) -> Place | None:
    """The options in a command that needs no agent."""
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


def _of_resource(
    topic: str, words: list[str], agent: agents.Agent | None, release: Target
) -> Vocabulary:
    part = next((word for word in reversed(words) if word in _PARTS), None)
    return (
        Vocabulary(release, _PARTS[part]) if part else pacemaker.parameters(release, agent, topic)
    )


def _created(text: str, resource: str) -> str:
    """The agent in the command that creates a resource."""
    found = re.search(rf" create[ \t]+{re.escape(resource)}[\s\\]+([\w:.-]+)", text)
    return found[1] if found else ""


def _agent(topic: str, word: str) -> agents.Agent | None:
    if topic == "stonith":
        return agents.agent(topic, "", word)
    *given, name = word.split(":", 2)
    if given:
        return agents.agent(given[0], "".join(given[1:]), name)
    return agents.agent("ocf", *ocf_agent(name))


def _is_device(agent: str) -> bool:
    return agent.startswith("stonith:")
