"""Finds what can be typed at the cursor in a pcs command, which may be part of a script or a document."""

from __future__ import annotations

import re
import shlex
from contextlib import suppress

from hadoctor.cli.lsp.cursor import CompletionKind, Slot, completions_of, word_at
from hadoctor.cli.lsp.vocabulary import Vocabulary, agent_page, agent_vocabulary, offer_actions
from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pcs.resources import ocf_agent
from hadoctor.source import Source
from hadoctor.target import Target, Targets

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
    typed = re.sub(r"\\\r?\n", "", source.text[max(0, offset - _MAX_PCS_COMMAND_LENGTH) : offset])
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
